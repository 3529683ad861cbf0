import type { Logger } from '../../shared/log/logger.ts';
import { type JobTrackerConfig, registryOf } from './config.ts';

const minDefaultMs = 15_000;
/** Minimum time for a successor to load its partitions, and for workers to find it. */
const minReconnectMs = 5_000;

type LostAfterSettings = Pick<JobTrackerConfig, 'lostAfter' | 'sessionTimeout' | 'registry' | 'zookeeper'>;

/**
 * Returns the value of --lost-after in milliseconds, and warns if a given one is too short. Workers abort their runs
 * after that time without a tracker, so it must cover a takeover.
 */
export function lostAfterOf(config: LostAfterSettings, log: Logger): number {
  const { sessionTimeout } = config;
  // ZooKeeper ends a session up to one tick late, and a tick is at most half of the timeout.
  const takeoverMs =
    registryOf(config) === 'none' ? 0 : sessionTimeout + Math.max(minReconnectMs, Math.ceil(sessionTimeout / 2));
  const givenMs = config.lostAfter;
  if (givenMs === undefined) return Math.max(minDefaultMs, takeoverMs);
  if (givenMs < takeoverMs)
    log.warn('settings.risky', {
      setting: '--lost-after',
      why: `workers abort their running jobs after ${givenMs} ms without a JobTracker, but a takeover can take ${takeoverMs} ms with a --session-timeout of ${sessionTimeout} ms`,
      advice: `remove the setting, or raise it to at least ${Math.ceil(takeoverMs / 1_000)}s`,
    });
  return givenMs;
}
