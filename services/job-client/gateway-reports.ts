import { hostname } from 'node:os';
import type { Node } from '../../shared/grpc/generated/lts/v1/Node.ts';
import type { ReportGatewayRequest } from '../../shared/grpc/generated/lts/v1/ReportGatewayRequest.ts';
import type { Member, Subscription } from '../../shared/registry/registry.ts';
import type { Timer } from '../../shared/time/clock.ts';
import { every } from '../../shared/time/every.ts';
import { callAt } from './discover/call-owner.ts';
import type { ClientDeps } from './wire-client.ts';

const reportIntervalMs = 5_000;
const reportTimeoutMs = 1_000;

/** Tells all trackers of this gateway, so that they can list it with any registry or none. */
export class GatewayReports {
  readonly #deps: ClientDeps;
  #identity: ReportGatewayRequest = {};
  #timer: Timer | undefined;
  #subscription: Subscription | undefined;
  #mapVersion = 0;

  constructor(deps: ClientDeps) {
    this.#deps = deps;
  }

  /** This gateway as it is now. */
  get node(): Node {
    return { ...this.#facts, kind: 'NODE_KIND_GATEWAY', state: 'NODE_STATE_ONLINE' };
  }

  get #facts(): ReportGatewayRequest {
    return { ...this.#identity, stored: this.#deps.unsentJobs?.store.counts.entries ?? 0 };
  }

  /** Reports now, regularly, and at each new map of the cluster. */
  start({ nodeId, incarnation, address, version, startedAt }: Member): void {
    const { clock, router } = this.#deps;
    this.#identity = {
      node_id: nodeId,
      incarnation,
      address,
      version,
      since: startedAt,
      host: hostname(),
      pid: process.pid,
    };
    this.#timer = every(clock, reportIntervalMs, () => void this.#report());
    this.#subscription = router.onChange(() => {
      if (router.mapVersion !== this.#mapVersion) void this.#report();
    });
    void this.#report();
  }

  /** Sends the last report. Never rejects. */
  close(): Promise<void> {
    this.#timer?.cancel();
    this.#subscription?.close();
    return this.#report(true);
  }

  /** Ignores failures: the next report follows. */
  async #report(stopped = false): Promise<void> {
    const { live, mapVersion } = this.#deps.router;
    this.#mapVersion = mapVersion;
    const call = { name: 'AdminService/ReportGateway', request: { ...this.#facts, stopped } } as const;
    await Promise.allSettled(live.map((address) => callAt(this.#deps, address, call, reportTimeoutMs)));
  }
}
