import type { Server, ServerWritableStream } from '@grpc/grpc-js';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { contract, methodNamed } from '../../../shared/grpc/contract.ts';
import type { WatchClusterRequest__Output } from '../../../shared/grpc/generated/lts/v1/WatchClusterRequest.ts';
import type { WatchClusterResponse } from '../../../shared/grpc/generated/lts/v1/WatchClusterResponse.ts';
import { failStream, type Handlers, onEnd } from '../../../shared/grpc/handlers.ts';
import { every } from '../../../shared/time/every.ts';
import { type RelayDeps, sameBytes, type WorkerCall, WorkRelay } from './work-relay.ts';

type WatchCall = ServerWritableStream<WatchClusterRequest__Output, WatchClusterResponse>;

/** Interval between repeated offers, because proxies close silent streams. */
const keepAliveMs = 20_000;
/** Maximum tracker addresses in the error. */
const maxListedTrackers = 5;

/** Serves the two streams of a worker: WatchCluster offers the relay, and Work is relayed. */
export class RelayedWorkers {
  readonly #deps: RelayDeps;
  readonly #open = new Set<WatchCall | WorkerCall>();

  constructor(deps: RelayDeps) {
    this.#deps = deps;
  }

  /** @param accepting throws while the gateway is leaving */
  addTo(server: Pick<Server, 'addService'>, handlers: Handlers, accepting: () => void): void {
    const admitted =
      <Call extends WatchCall | WorkerCall>(serve: (call: Call) => void) =>
      (call: Call): void => {
        accepting();
        // The caller may have left while its token was checked.
        if (call.cancelled) return;
        this.#open.add(call);
        onEnd(call, () => this.#open.delete(call));
        serve(call);
      };
    server.addService(contract.ClusterService.service, {
      WatchCluster: handlers.serverStream(admitted((call: WatchCall) => this.#offer(call))),
    });
    server.addService(
      { Work: { ...methodNamed('WorkerService/Work'), requestDeserialize: sameBytes, responseSerialize: sameBytes } },
      { Work: handlers.duplex(admitted((call: WorkerCall) => new WorkRelay(call, this.#deps))) },
    );
  }

  /** Sends all workers to another gateway. */
  endAll(): void {
    const error = new LtsError('DRAINING', 'this gateway is leaving; connect to another one');
    for (const call of this.#open) failStream(call as never, error, this.#deps.log);
  }

  #offer(call: WatchCall): void {
    const { router, clock } = this.#deps;
    const known = router.live.slice(0, maxListedTrackers).join(', ');
    const message = (what: string): string => `this is a gateway (JobClient); ${what}${known && `: ${known}`}`;
    if (!call.request.accepts_relay)
      throw new LtsError('UNSUPPORTED', message('it has no map of the cluster; name a JobTracker'));
    if (!router.connected) throw new LtsError('NO_TRACKER', message('it reaches no JobTracker'));
    const send = (): void => {
      if (!call.writableNeedDrain) call.write({ relays: true });
    };
    const timer = every(clock, keepAliveMs, send);
    onEnd(call, () => timer.cancel());
    send();
  }
}
