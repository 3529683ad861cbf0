import type { Contender } from '../contender.js';
import { ProcessContender } from '../frame/process-contender.js';
import { type Place, startDistantPostgres } from '../frame/relay.js';
import { documentedSettings, type GraphileSettings } from '../peers/graphile-settings.js';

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

/** graphile-worker with every setting at its default. Its worker is the limit, whatever is in flight. */
export function defaultGraphile(place: Place): Contender {
  return graphile('graphile-worker (default)', 4, place, { maxPoolSize: 10, worker: {} });
}

function graphile(
  name: string,
  fastestInFlight: number,
  place: Place,
  settings: Omit<GraphileSettings, 'url'>,
): Contender {
  return new ProcessContender({
    name,
    fastestInFlight,
    isSlowAtSingleJobs: true,
    startServers: async () => {
      const postgres = await startDistantPostgres(place);
      const reached: GraphileSettings = { ...settings, url: postgres.url };
      return { producer: reached, worker: reached, pids: [postgres.server.pid], stop: postgres.stop };
    },
    producerScript: new URL('../peers/graphile-producer.js', import.meta.url),
    workerScript: new URL('../peers/graphile-worker.js', import.meta.url),
    // Avoids a log line for each job.
    environment: { NO_LOG_SUCCESS: '1' },
  });
}
