import type { Server } from '@grpc/grpc-js';
import type { HealthImplementation } from 'grpc-health-check';
import { loadHealthCheck } from '../on-demand.cjs';

/** The service name for readiness: the node accepts work, or was drained on purpose. */
export const readyService = 'ready';

/**
 * Health by grpc.health.v1. "" means the process lives, each service whether this node accepts work, and "ready" is for
 * rolling starts.
 */
export class Health {
  #implementation: HealthImplementation | undefined;
  readonly #services: readonly string[];
  #isServing = false;
  #isReady = false;

  constructor(services: readonly string[]) {
    this.#services = services;
  }

  /** The reason why "ready" is not SERVING, or the empty text. */
  get unready(): string {
    return this.#isReady
      ? ''
      : 'it is on stand-by, takes over partitions, lacks its store or has a full disk; see lts cluster';
  }

  addTo(server: Pick<Server, 'addService'>): void {
    this.#implementation ??= new (loadHealthCheck().HealthImplementation)({ '': 'SERVING' });
    this.setServing(this.#isServing, this.#isReady);
    this.#implementation.addToServer(server);
  }

  /** Sets all services at once; "" stays SERVING. */
  setServing(serving: boolean, ready = serving): void {
    [this.#isServing, this.#isReady] = [serving, ready];
    for (const service of this.#services) this.#implementation?.setStatus(service, serving ? 'SERVING' : 'NOT_SERVING');
    this.#implementation?.setStatus(readyService, ready ? 'SERVING' : 'NOT_SERVING');
  }
}
