import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { LtsError } from '../../shared/errors/lts-error.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { Started } from '../../shared/started.ts';
import { systemClock, type Timer } from '../../shared/time/clock.ts';
import { JobClient } from '../job-client/index.ts';
import { type RunningStandalone, startStandalone } from '../standalone/app.ts';
import type { StandaloneConfig } from '../standalone/config.ts';
import { TaskTracker } from '../task-tracker/index.ts';
import { playHistory } from './history.ts';
import { jobsOfMinute, minuteMs } from './orders.ts';
import { liveWorkers, newRelease, runnersOf } from './workers.ts';
import { startAlerts } from './alerts.ts';

/** Longest step of a runner in real time, so that one sees at once what a click does. */
const maxLiveStepMs = 300;

/**
 * Starts the suite with a made-up shop. The first start plays its last two days. Throws CONFIG_INVALID, and the errors
 * of `startStandalone`.
 */
export async function startSample(config: StandaloneConfig, { log }: { log: Logger }): Promise<RunningStandalone> {
  if (config.store !== 'sqlite')
    throw new LtsError('CONFIG_INVALID', 'sample: the shop has an SQLite store of its own; leave out --store');
  const dataDir = join(config.dataDir, 'sample');
  if (!existsSync(dataDir)) await fill(dataDir, log);
  const started = new Started();
  try {
    const suite = started.add(await startStandalone({ ...config, dataDir }, { log }));
    await startAlerts(suite.address, config.access && join(config.access, 'admin'), started);
    await openShop(suite, config.access, started);
    const about = `This is a made-up shop. To begin it anew, delete ${dataDir}.`;
    return { ...suite, lines: [...suite.lines, about], drain: () => started.drain() };
  } catch (error) {
    await started.drain();
    throw error;
  }
}

/** Makes the store under another name, so that a start that is cut off leaves no half of a history. */
async function fill(dataDir: string, log: Logger): Promise<void> {
  const unfinished = `${dataDir}.unfinished`;
  log.info('sample.filling', { folder: dataDir });
  rmSync(unfinished, { recursive: true, force: true });
  await playHistory(unfinished, systemClock.now());
  renameSync(unfinished, dataDir);
}

/** Starts the workers of the shop, and submits the jobs of its orders each minute. */
async function openShop(suite: RunningStandalone, access: string | undefined, started: Started): Promise<void> {
  const as = (folder: string): { trackers: string[]; access?: string } => ({
    trackers: [suite.trackerAddress],
    ...(access !== undefined && { access: join(access, folder) }),
  });
  const runners = runnersOf({
    release: newRelease,
    work: (ms, signal) => systemClock.sleep(Math.min(ms, maxLiveStepMs), signal),
  });
  for (const options of liveWorkers)
    await started.add(new TaskTracker({ ...as('worker'), ...options, runners, dataDir: false, graceMs: 0 })).start();
  const client = new JobClient(as('admin'));
  started.add({ drain: () => client.close() });
  await client.submit({ task_id: 'crm-sync-by-hand', node_group: 'reports', type: 'sync/crm', payload: 'all' });
  let timer: Timer;
  const takeOrders = (): void => {
    // An order that is refused, for a full disk or a limit that somebody has set, is not worth an exit.
    client.submitMany(jobsOfMinute(systemClock.now())).catch(() => undefined);
    timer = systemClock.after(minuteMs, takeOrders);
  };
  takeOrders();
  started.add({ drain: async () => timer.cancel() });
}
