import type { Server } from '@grpc/grpc-js';
import { HealthImplementation } from 'grpc-health-check';

/** The service name for readiness: the node accepts work, or was drained on purpose. */
export const readyService = 'ready';

/**
 * Health by grpc.health.v1. "" means the process lives, each service whether this node accepts work, and "ready" is for
 * rolling starts.
 */
export class Health {
  readonly #implementation: HealthImplementation;
  readonly #services: readonly string[];
  #isReady = false;

  constructor(services: readonly string[]) {
    this.#services = services;
    const all = [...services, readyService];
    this.#implementation = new HealthImplementation(
      Object.fromEntries([['', 'SERVING'], ...all.map((service) => [service, 'NOT_SERVING'])]),
    );
  }

  /** The reason why "ready" is not SERVING, or the empty text. */
  get unready(): string {
    return this.#isReady
      ? ''
      : 'it is on stand-by, takes over partitions, lacks its store or has a full disk; see lts cluster';
  }

  addTo(server: Pick<Server, 'addService'>): void {
    this.#implementation.addToServer(server);
  }

  /** Sets all services at once; "" stays SERVING. */
  setServing(serving: boolean, ready = serving): void {
    this.#isReady = ready;
    for (const service of this.#services) this.#implementation.setStatus(service, serving ? 'SERVING' : 'NOT_SERVING');
    this.#implementation.setStatus(readyService, ready ? 'SERVING' : 'NOT_SERVING');
  }
}
