import type { Contender } from '../contender.ts';
import { ProcessContender } from '../frame/process-contender.ts';
import { type Place, startDistantPostgres } from '../frame/relay.ts';
import { installExtraPeers } from '../peers/extra-peers.ts';

/** pg-boss, whose workers fetch batches without a pause while these are full. It has neither logs nor results. */
export function pgBoss(place: Place): Contender {
  return new ProcessContender<string, string>({
    name: 'pg-boss',
    fastestInFlight: 8,
    startServers: async () => {
      installExtraPeers();
      const { url, server, stop } = await startDistantPostgres(place);
      return { producer: url, worker: url, pids: [server.pid], stop };
    },
    producerScript: new URL('../peers/pg-boss-producer.js', import.meta.url),
    workerScript: new URL('../peers/pg-boss-worker.js', import.meta.url),
  });
}
