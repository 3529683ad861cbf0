import type { Contender } from '../contender.ts';
import { ProcessContender } from '../frame/process-contender.ts';
import { type Place, startDistantPostgres } from '../frame/relay.ts';
import { documentedSettings, type GraphileSettings } from '../peers/graphile-settings.ts';

/** graphile-worker as its documentation tunes it for throughput: jobs fetched 500 at a time, completions in batches. */
export function documentedGraphile(place: Place): Contender {
  return graphile('graphile-worker (as documented)', 2, place, documentedSettings);
}

/**
 * The fastest graphile-worker: as documented, but with 10,000 jobs fetched at a time. The price is that a killed worker
 * keeps up to 10,000 jobs locked for 4 hours.
 */
export function largeQueueGraphile(place: Place): Contender {
  return graphile('graphile-worker (large queue)', 4, place, {
    ...documentedSettings,
    worker: { ...documentedSettings.worker, localQueue: { size: 10_000 } },
  });
}

/**
 * graphile-worker with a runner for each of our workers. Each runner fetches one job more than it has slots, and completes
 * jobs in batches.
 */
export function separateGraphile(place: Place): Contender {
  // Each runner listens on a connection of its own.
  return graphile('graphile-worker (same shape)', 2, place, { ...documentedSettings, hasRunnerForEach: true }, 600);
}

/**
 * graphile-worker with a named queue for each key. It has no local queue, because one fetch of several jobs can take two of the
 * same named queue, which then run at once.
 */
export function namedQueuesGraphile(place: Place): Contender {
  const { localQueue: _unused, ...worker } = documentedSettings.worker;
  return graphile('graphile-worker (named queues)', 2, place, { ...documentedSettings, worker });
}

/** graphile-worker with every setting at its default. Its worker is the limit, whatever is in flight. */
export function defaultGraphile(place: Place): Contender {
  return graphile('graphile-worker (default)', 4, place, { maxPoolSize: 10, worker: {} });
}

function graphile(
  name: string,
  fastestInFlight: number,
  place: Place,
  settings: Omit<GraphileSettings, 'url'>,
  maxConnections = 100,
): Contender {
  return new ProcessContender({
    name,
    fastestInFlight,
    isSlowAtSingleJobs: true,
    startServers: async () => {
      const postgres = await startDistantPostgres(place, { max_connections: String(maxConnections) });
      const reached: GraphileSettings = { ...settings, url: postgres.url };
      return { producer: reached, worker: reached, pids: [postgres.server.pid], stop: postgres.stop };
    },
    producerScript: new URL('../peers/graphile-producer.js', import.meta.url),
    workerScript: new URL('../peers/graphile-worker.js', import.meta.url),
    // Avoids a log line for each job.
    environment: { NO_LOG_SUCCESS: '1' },
  });
}
