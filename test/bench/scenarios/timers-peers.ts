import { systemClock } from '../../../shared/time/clock.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { startRedis } from '../../kit/redis.ts';
import { Child } from '../frame/child.ts';
import { storeParent } from '../frame/disk.ts';
import type { Starts } from '../frame/start-record.ts';
import { percentilesOf } from '../frame/statistics.ts';
import type { BullmqSettings } from '../peers/bullmq-settings.ts';
import { documentedSettings, type GraphileSettings } from '../peers/graphile-settings.ts';
import { roundMs } from '../report.ts';

const minuteMs = 60_000;
/** Number of schedules that the other systems can load in a reasonable time. */
const schedules = 10_000;
/** Time for late runs after the measurement. */
const settleMs = 5_000;

/** Results of another job system with schedules that fire once a minute. */
export interface PeerTimers {
  schedules: number;
  load_per_s: number;
  lateness_ms: { p50: number; p99: number; max: number };
  /** Number of watched scheduled times. */
  fires: number;
  lost: number;
}

/** BullMQ's job schedulers, spread over the minute, and graphile-worker's crontab, whose grain is the minute. */
export async function timersOfPeers(minutes: number): Promise<Record<string, PeerTimers>> {
  const parent = storeParent();
  const redis = await startRedis({ parent });
  const bullmq = await watch(
    redis,
    new URL('../peers/bullmq-schedules.js', import.meta.url),
    { server: { host: redis.host, port: redis.port }, concurrency: 100 } satisfies BullmqSettings,
    minutes,
  );
  const postgres = await startPostgres({ parent });
  const settings: GraphileSettings = { ...documentedSettings, url: postgres.url };
  return {
    bullmq,
    'graphile-worker (as documented)': await watch(
      postgres,
      new URL('../peers/graphile-schedules.js', import.meta.url),
      settings,
      minutes,
    ),
  };
}

/** Watches whole minutes, in each of which every schedule fires once. */
async function watch(
  server: { stop(): Promise<void> },
  script: URL,
  settings: unknown,
  minutes: number,
): Promise<PeerTimers> {
  const child = new Child(script, { NO_LOG_SUCCESS: '1' });
  try {
    await child.call('open', settings);
    const perSecond = await child.call<number>('load', schedules);
    const from = Math.ceil(systemClock.now() / minuteMs) * minuteMs;
    const to = from + Math.ceil(minutes) * minuteMs;
    await systemClock.sleep(to + settleMs - systemClock.now());
    const { job, scheduledAt, startedAt } = await child.call<Starts>('starts');
    const late = new Map<string, number>();
    for (const [i, time] of scheduledAt.entries()) {
      const key = `${job[i]} ${time}`;
      if (time >= from && time < to && !late.has(key)) late.set(key, (startedAt[i] ?? Number.NaN) - time);
    }
    const all = Float64Array.from(late.values());
    const { p50, p99 } = percentilesOf(all);
    const fires = schedules * Math.ceil(minutes);
    return {
      schedules,
      load_per_s: Math.round(perSecond),
      lateness_ms: { p50: roundMs(p50), p99: roundMs(p99), max: roundMs(Math.max(...all)) },
      fires,
      lost: fires - late.size,
    };
  } finally {
    await child.end();
    await server.stop();
  }
}
