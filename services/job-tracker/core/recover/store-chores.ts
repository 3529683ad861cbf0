import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { StoreWarning } from '../../store/store-health.ts';
import { Retention, type RetentionOptions, retentionRoundMs } from './retention.ts';

const indexRoundMs = 1_000;
const compactRoundMs = 60_000;
/** Number of failed rounds in a row from which there is a warning. */
const warnFromFailures = 3;

/** The consequence of each chore's failure. */
const consequences = {
  purge: 'old runs are not deleted, so the store grows',
  note: 'ended runs are not indexed, so searches get slow',
  compact: 'indexes are not rebuilt, so the queues get slow',
};
type Chore = keyof typeof consequences;

type ChoreOptions = RetentionOptions & {
  store: Pick<QueueStore, 'indexArrivals' | 'compact'>;
  clock: Pick<Clock, 'monotonic'>;
};

/** Runs the periodic maintenance of the whole store, on the tracker that owns partition 0. */
export class StoreChores {
  readonly #options: ChoreOptions;
  readonly #retention: Retention;
  readonly #running = new Set<Chore>();
  readonly #failing = new Map<Chore, { rounds: number; why: string }>();
  readonly #throttle: LogThrottle;

  constructor(options: ChoreOptions) {
    this.#options = options;
    this.#retention = new Retention(options);
    this.#throttle = new LogThrottle(options.clock);
  }

  /** A warning for each chore that keeps failing. */
  get warnings(): StoreWarning[] {
    return [...this.#failing]
      .filter(([, { rounds }]) => rounds >= warnFromFailures)
      .map(([chore, { rounds, why }]) => ({
        reason: 'CHORE_FAILS',
        message: `${consequences[chore]}; the last of ${rounds} tries failed with: ${why}`,
      }));
  }

  /** `often` repeats an action until the tracker stops. */
  start(often: (periodMs: number, action: () => void) => unknown): void {
    const { store } = this.#options;
    often(retentionRoundMs, () => void this.#round('purge', () => this.#retention.round()));
    often(indexRoundMs, () => void this.#round('note', () => store.indexArrivals()));
    often(compactRoundMs, () => void this.#round('compact', () => store.compact?.()));
  }

  /** Does a chore unless its last round is still running. */
  async #round(operation: Chore, work: () => Promise<void> | undefined): Promise<void> {
    const { log, isMine } = this.#options;
    if (!isMine()) return this.#failing.clear();
    if (this.#running.has(operation)) return;
    this.#running.add(operation);
    try {
      await work();
      this.#failing.delete(operation);
    } catch (error) {
      this.#failing.set(operation, { rounds: (this.#failing.get(operation)?.rounds ?? 0) + 1, why: messageOf(error) });
      if (this.#throttle.shouldLog(`${operation} ${messageOf(error)}`)) log.warn('store.failed', { operation, error });
    } finally {
      this.#running.delete(operation);
    }
  }
}
