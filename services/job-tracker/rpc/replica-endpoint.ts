/*
 * The port of a tracker in a replica of an application. It has mutual TLS and no tokens: whoever can read the authority
 * in the store can also change all else there. Clients and workers of this thread find the credentials by its address.
 */
import { experimental } from '@grpc/grpc-js';
import { nameAccess } from '../../../shared/access/access.ts';
import { certificateFiles } from '../../../shared/access/certificate-files.ts';
import { formatAddress } from '../../../shared/config/address.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { checkHealth } from '../../../shared/grpc/health-client.ts';
import { replicaAccess } from '../../../shared/grpc/in-process.ts';
import { createServer, freePort, listen, shutDown } from '../../../shared/grpc/listen.ts';
import { newId } from '../../../shared/ids.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { isGood } from '../../../shared/registry/registry.ts';
import { systemClock, type Timer } from '../../../shared/time/clock.ts';
import { every } from '../../../shared/time/every.ts';
import type { TrackerDeps } from '../wire-tracker.ts';
import { callsTimeoutMs, type Endpoint } from './endpoint.ts';
import { currentCertificates } from './replica-certificates.ts';

const roundMs = 5_000;
/** Failed rounds before each warning. They outlast the session of a killed replica. */
const roundsPerWarning = 4;

type Deps = Pick<TrackerDeps, 'store' | 'view' | 'registry' | 'member'>;

/** @param findHost is called when the store is open */
export function replicaEndpoint(findHost: () => Promise<string>, port: number, deps: Deps, log: Logger): Endpoint {
  const [server, access] = [createServer(log), `replica ${newId()}`];
  let address = '';
  let timer: Timer | undefined;
  return {
    server,
    requireFree: async () => undefined,
    listen: async (health) => {
      health.addTo(server);
      const host = await findHost();
      let own = await currentCertificates(deps.store.catalog, systemClock.now());
      const feed = certificateFiles({ authorities: () => own.ca, identity: () => own }, systemClock);
      const credentials = experimental.createCertificateProviderServerCredentials(feed, feed, true);
      // With port 0, the workers of node:cluster would all share one.
      address = formatAddress({ host, port: await listen(server, host, await freePort(host, port), credentials) });
      nameAccess(access, feed);
      replicaAccess.set(address, access);
      const checkPeers = peerCheck(deps, access, log);
      timer = every(systemClock, roundMs, () => {
        checkPeers();
        currentCertificates(deps.store.catalog, systemClock.now(), own).then(
          (current) => (own = current),
          (error: unknown) => log.debug('store.failed', { operation: 'certificates', error }),
        );
      });
      return address;
    },
    close: () => {
      timer?.cancel();
      replicaAccess.delete(address);
      return shutDown(server, callsTimeoutMs);
    },
  };
}

/** Returns a function that calls the other trackers, and warns of those that keep failing. */
function peerCheck({ view, registry, member }: Deps, access: string, log: Logger): () => void {
  const failures = new Map<string, number>();
  const call = async (address: string): Promise<void> => {
    if (address === member()?.address) throw new Error('it advertises the same address as this replica');
    await checkHealth(address, '', systemClock.now() + roundMs, access);
  };
  return () => {
    const trackers = (isGood(registry.state) && view.assignment?.trackers) || [];
    const peers = trackers.filter(({ nodeId }) => nodeId !== member()?.nodeId);
    for (const known of failures.keys()) if (!peers.some(({ nodeId }) => nodeId === known)) failures.delete(known);
    for (const { nodeId, address } of peers)
      call(address).then(
        () => failures.delete(nodeId),
        (error: unknown) => {
          const count = (failures.get(nodeId) ?? 0) + 1;
          failures.set(nodeId, count);
          if (count % roundsPerWarning === 0)
            log.warn('replica.unreachable', { nodeId, address, why: messageOf(error) });
        },
      );
  };
}
