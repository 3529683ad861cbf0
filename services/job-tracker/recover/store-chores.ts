import type { QueueStore } from '../queue/queue-store.js';
import { Retention, type RetentionOptions, retentionRoundMs } from './retention.js';

const noteRoundMs = 1_000;
const compactRoundMs = 60_000;

type ChoreOptions = RetentionOptions & { store: Pick<QueueStore, 'noteArrivals' | 'compact'> };

/** What is done for the whole store, by the one tracker that has partition 0. */
export class StoreChores {
  readonly #options: ChoreOptions;
  readonly #retention: Retention;
  readonly #running = new Set<string>();

  constructor(options: ChoreOptions) {
    this.#options = options;
    this.#retention = new Retention(options);
  }

  /** `often` repeats an action until the tracker stops. */
  start(often: (periodMs: number, action: () => void) => unknown): void {
    const { store } = this.#options;
    often(retentionRoundMs, () => void this.#round('purge', () => this.#retention.round()));
    often(noteRoundMs, () => void this.#round('note', () => store.noteArrivals()));
    often(compactRoundMs, () => void this.#round('compact', () => store.compact?.()));
  }

  /** Does a chore unless its last round is still running. */
  async #round(operation: string, work: () => Promise<void> | undefined): Promise<void> {
    const { log, isMine } = this.#options;
    if (this.#running.has(operation) || !isMine()) return;
    this.#running.add(operation);
    try {
      await work();
    } catch (error) {
      log.warn('store.failed', { operation, error });
    } finally {
      this.#running.delete(operation);
    }
  }
}
