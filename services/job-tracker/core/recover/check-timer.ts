import type { QueueStore } from '../../store/queue-store.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { DueTimer } from '../queue/due-timer.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Repairs } from './repairs.ts';
import { RepeatedFindings } from './repeated-findings.ts';

/** Tolerated delay of memory in milliseconds. A failed promotion is tried again within it. */
const toleratedMs = 2_000;

/**
 * Compares the next due time of a partition between store and memory. The time in memory may be earlier, never later.
 */
export class TimerCheck {
  readonly #groups: OwnedGroups;
  readonly #dueTimer: DueTimer;
  readonly #store: Pick<QueueStore, 'nextDue'>;
  readonly #clock: Clock;
  readonly #repairs: Repairs;
  readonly #findings = new RepeatedFindings();

  constructor(
    groups: OwnedGroups,
    dueTimer: DueTimer,
    store: Pick<QueueStore, 'nextDue'>,
    clock: Clock,
    repairs: Repairs,
  ) {
    this.#groups = groups;
    this.#dueTimer = dueTimer;
    this.#store = store;
    this.#clock = clock;
    this.#repairs = repairs;
  }

  /** Checks the partition, and returns true when it is complete. */
  async check(partition: number): Promise<boolean> {
    const stored = await this.#store.nextDue(partition);
    const owned = this.#groups.partitions.get(partition);
    if (owned !== undefined && stored !== undefined && !this.#dueTimer.promoting(partition)) {
      const checksAt = owned.nextDueAt ?? Number.POSITIVE_INFINITY;
      if (checksAt > Math.max(stored, this.#clock.now()) + toleratedMs) {
        this.#findings.add(`late ${owned.epoch}`, () => {
          this.#repairs.count('TIMER', { partition, dueAt: stored });
          this.#dueTimer.dueAt(partition, stored);
        });
      }
    }
    return !this.#findings.repair();
  }
}
