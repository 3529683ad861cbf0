import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { GroupQueue, OwnedGroups } from '../queue/owned-groups.ts';
import type { ExecutingCheck } from './check-executing.ts';
import type { GroupCheck } from './check-groups.ts';
import type { KeyCheck } from './check-keys.ts';
import type { TimerCheck } from './check-timer.ts';

/** Checks the next piece of a partition. Resolves with true when the partition is complete. */
export type PartitionCheck = (partition: number) => Promise<boolean>;

/** Minimum interval between two rounds over all owned partitions, in milliseconds. */
const roundMs = 10_000;

/**
 * Compares the owner's memory with the store during operation. Each step makes one small read per kind of check and
 * goes round everything that is owned.
 *
 * The store is always right. Reads take effect in the order of commits, so both sides show the same moment. A cursor
 * holds the position of each check; if its key is no longer owned, the check continues after it. A failed read ends the
 * step, and the next step tries again.
 */
export class Reconciliation {
  readonly #groups: OwnedGroups;
  readonly #checks: { check(): Promise<void> }[];
  readonly #clock: Clock;
  readonly #log: Logger;
  #running = false;

  constructor(
    groups: OwnedGroups,
    checks: {
      executing: ExecutingCheck;
      timer: TimerCheck;
      schedules: PartitionCheck;
      groups: GroupCheck;
      keys: KeyCheck;
    },
    clock: Clock,
    log: Logger,
  ) {
    this.#groups = groups;
    this.#clock = clock;
    this.#log = log;
    const partitions = (): number[] => [...groups.partitions.keys()].toSorted((a, b) => a - b);
    const names = (): string[] => [...groups.groups.keys()].toSorted();
    this.#checks = [
      this.#cycle(partitions, (partition) => checks.executing.check(partition)),
      this.#cycle(partitions, (partition) => checks.timer.check(partition)),
      this.#cycle(partitions, checks.schedules),
      this.#cycle(names, async (name) => {
        const group = this.#groups.groups.get(name);
        return group === undefined || (await checks.groups.check(group));
      }),
      this.#cycle(
        () => names().filter((name) => groups.groups.get(name)?.heldByKey),
        (name) => checks.keys.check(groups.groups.get(name) as GroupQueue).then(() => true),
      ),
    ];
  }

  /** Makes one step of each check. Call this about every second. */
  async step(): Promise<void> {
    if (this.#running || this.#groups.partitions.size === 0) return;
    this.#running = true;
    try {
      for (const check of this.#checks) await check.check();
    } catch (error) {
      this.#log.warn('store.failed', { operation: 'reconcile', error });
    } finally {
      this.#running = false;
    }
  }

  /** Visits all keys in order, then pauses. `check` returns whether its key is complete. */
  #cycle<K extends string | number>(keys: () => K[], check: (key: K) => Promise<boolean>): { check(): Promise<void> } {
    let last: K | undefined;
    let open: K | undefined;
    let begunAt = Number.NEGATIVE_INFINITY;
    return {
      check: async () => {
        const all = keys();
        let key =
          open !== undefined && all.includes(open) ? open : all.find((each) => last === undefined || each > last);
        if (key === undefined) {
          last = undefined;
          [key] = all;
        }
        if (key === undefined) return;
        const now = this.#clock.monotonic();
        const begins = last === undefined && open === undefined;
        if (begins && now - begunAt < roundMs) return;
        if (begins) begunAt = now;
        open = key;
        if (!(await check(key))) return;
        open = undefined;
        last = key;
      },
    };
  }
}
