import type { ServerWritableStream, UntypedHandleCall } from '@grpc/grpc-js';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { WatchClusterRequest__Output } from '../../../shared/grpc/generated/lts/v1/WatchClusterRequest.ts';
import type { WatchClusterResponse } from '../../../shared/grpc/generated/lts/v1/WatchClusterResponse.ts';
import { failStream, type Handlers } from '../../../shared/grpc/handlers.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import type { Membership } from '../cluster/membership/membership.ts';

/** Interval between repeated maps. Proxies close silent streams, HAProxy after 50 s in its examples. */
const keepAliveMs = 20_000;
/** Time for which an unconfirmed map is served. It is the best one if all trackers are cut off, but another may know more. */
const unconfirmedForMs = 2_000;

/**
 * Serves ClusterService: sends the map to watchers, and repeats it when nothing changes for long. A slow watcher gets
 * only the newest map. A watcher that already knows a newer map is sent to another tracker.
 */
export function clusterService(
  handlers: Handlers,
  view: ClusterView,
  clock: Clock,
  log: Logger,
  membership?: Pick<Membership, 'called'>,
): Record<string, UntypedHandleCall> {
  return {
    WatchCluster: handlers.serverStream<WatchClusterRequest__Output, WatchClusterResponse>(
      (call: ServerWritableStream<WatchClusterRequest__Output, WatchClusterResponse>) => {
        if (membership !== undefined && call.request.probe) return holdProbe(call, membership);
        let full = false;
        let missed = false;
        const sendAway = (): void => {
          stop();
          failStream(call as never, stale(), log);
        };
        const send = (): void => {
          if (view.stale) return sendAway();
          missed = full;
          if (!full) full = !call.write({ map: view.map });
          next?.cancel();
          next = view.isUnconfirmed
            ? clock.after(unconfirmedForMs, sendAway, { unref: true })
            : clock.after(keepAliveMs, send, { unref: true });
        };
        if (view.stale) throw stale();
        let next: Timer | undefined;
        const ignore = view.onChange(send);
        const stop = (): void => {
          next?.cancel();
          ignore();
        };
        call.on('drain', () => {
          full = false;
          if (missed) send();
        });
        call.on('cancelled', stop);
        call.on('close', stop);
        call.on('error', stop);
        send();
      },
    ) as UntypedHandleCall,
  };
}

/** Counts the caller as one that reaches this tracker, for as long as its stream is open. */
function holdProbe(
  call: ServerWritableStream<WatchClusterRequest__Output, WatchClusterResponse>,
  membership: Pick<Membership, 'called'>,
): void {
  const ended = membership.called();
  for (const event of ['cancelled', 'close', 'error']) call.on(event, ended);
}

function stale(): LtsError {
  return new LtsError(
    'REGISTRY_UNAVAILABLE',
    'this tracker has not joined the cluster, or has lost the registry: its map may be old; watch another tracker',
  );
}
