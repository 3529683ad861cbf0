import type { Logger } from '../../../../shared/log/logger.ts';
import { jobOfProxy } from '../queue/proxies.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

export type RunName = Pick<InstanceRow, 'id' | 'nodeGroup'>;

export interface CancelledRunDeps {
  store: WithStatus<'findInstance'>;
  /** Cancels a job of any group. */
  cancel: (job: RunName) => Promise<void>;
  log: Logger;
}

/**
 * Does for a cancelled proxy what its worker would do, since it may have none: cancels its job in another group. If this
 * tracker dies first, that job is cancelled before its next attempt (`dispatch/task-signals.ts`).
 */
export class CancelledRuns {
  readonly #deps: CancelledRunDeps;
  /** Resolves when the runs that were added so far are handled. They are read one at a time. */
  #handled: Promise<void> = Promise.resolve();

  constructor(deps: CancelledRunDeps) {
    this.#deps = deps;
  }

  add({ id }: RunName): void {
    const { store, cancel, log } = this.#deps;
    this.#handled = this.#handled
      .then(async () => {
        const job = jobOfProxy(await store.status.findInstance({ id }));
        if (job !== undefined) await cancel(job);
      })
      .catch((error: unknown) => log.warn('store.failed', { operation: 'cancels between workers', error }));
  }
}
