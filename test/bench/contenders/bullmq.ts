import { startRedis } from '../../kit/redis.ts';
import type { Contender } from '../contender.ts';
import { ProcessContender } from '../frame/process-contender.ts';
import { type Place, startDistantPostgres, startRelay } from '../frame/relay.ts';
import type { BullmqSettings } from '../peers/bullmq-settings.ts';

const scripts = {
  producerScript: new URL('../peers/bullmq-producer.js', import.meta.url),
  workerScript: new URL('../peers/bullmq-worker.js', import.meta.url),
};

/**
 * BullMQ on Redis.
 *
 * @param synced whether Redis syncs its file before each answer. Otherwise a crash of the machine loses up to a second of
 *   acknowledged jobs
 */
export function bullmq({ parent, delay }: Place, synced: boolean): Contender {
  return new ProcessContender<BullmqSettings, BullmqSettings>({
    name: synced ? 'bullmq (synced)' : 'bullmq',
    // 4 calls in flight are as fast within the error of measurement.
    fastestInFlight: 8,
    startServers: async () => {
      const redis = await startRedis({ parent, synced });
      const relay = await startRelay(redis.port, delay);
      // More slots only pay while jobs are on their way.
      const settings: BullmqSettings = {
        server: { host: redis.host, port: relay.port },
        concurrency: delay ? 1_000 : 100,
      };
      return {
        producer: settings,
        worker: settings,
        pids: [redis.pid],
        stop: () => relay.stop().then(() => redis.stop()),
      };
    },
    ...scripts,
  });
}

/** BullMQ 6 with its PostgreSQL backend. It is spared the results. */
export function bullmqOnPostgres(place: Place): Contender {
  return new ProcessContender<BullmqSettings, BullmqSettings>({
    name: 'bullmq 6 (PostgreSQL)',
    fastestInFlight: 8,
    isSlowAtSingleJobs: true,
    startServers: async () => {
      const { url, server, stop } = await startDistantPostgres(place);
      const settings: BullmqSettings = { server: { connectionString: url, migrate: true, max: 4 }, concurrency: 100 };
      return { producer: settings, worker: settings, pids: [server.pid], stop };
    },
    ...scripts,
  });
}
