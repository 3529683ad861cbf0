import type { Clock } from '../../../../shared/time/clock.ts';
import type { DemandsRead } from '../queue/further-rows.ts';
import type { GroupQueue, OwnedGroups } from '../queue/owned-groups.ts';
import type { ReadyRow } from '../../store/queue-rows.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import { justBefore } from '../../store/ready-key.ts';
import { wantedDemands } from './claiming-rows.ts';
import type { GroupWorkers } from './group-workers.ts';
import { ruleFor } from '../../store/run-marks.ts';

export type ReadyStore = Pick<QueueStore, 'readReady' | 'seekReady' | 'readDemands'>;

/** Delay after a failed read. */
const retryMs = 500;

/** Reads ready rows from the store into the memory of their group, and then dispatches the group. */
export class ReadyReads {
  readonly #groups: OwnedGroups;
  readonly #store: ReadyStore;
  readonly #clock: Clock;
  readonly #dispatch: (group: GroupQueue) => void;

  constructor(groups: OwnedGroups, store: ReadyStore, clock: Clock, dispatch: (group: GroupQueue) => void) {
    this.#groups = groups;
    this.#store = store;
    this.#clock = clock;
    this.#dispatch = dispatch;
  }

  /** Puts a row into memory once the store has shown that its task is not halted. */
  placeUnlessHalted(group: GroupQueue, row: ReadyRow): void {
    const { seq } = row;
    this.#store.readReady(group.name, justBefore(row), 1).then(
      ([found]) => {
        if (found?.seq !== seq || this.#groups.groups.get(group.name) !== group || this.#isHalted(group, found)) return;
        // Another read may have brought the row meanwhile.
        group.ready.remove(seq);
        group.ready.insert(row);
        this.#dispatch(group);
      },
      () => undefined,
    ); // The end of the halt reads the row again.
  }

  /** Reads the next rows if memory has too few. */
  refill(group: GroupQueue): void {
    const { ready } = group;
    const { wanted, boundary, generation } = ready;
    if (wanted === 0 || group.refilling) return;
    this.#read(group, this.#store.readReady(group.name, boundary, wanted), (rows) => {
      ready.refill(rows, wanted, generation, (row) => this.#isHalted(group, row));
      if (rows.length > 0 || ready.wanted > 0) this.#dispatch(group);
    });
  }

  /**
   * Called when no free worker can run the ready rows in memory. Searches the rows behind them in the store for demands
   * that free workers meet, and records which demands occur there.
   */
  searchFurther(group: GroupQueue, workers: GroupWorkers): void {
    const { name, ready, refilling } = group;
    if (refilling || ready.whole || ready.wanted > 0) return;
    const demands = wantedDemands(workers, ready);
    if (demands.length === 0 && !workers.differ && !workers.isHeld && !hasPlacement(ready.first())) return;
    const read = ready.further.next(demands);
    if (read?.kind === 'demands') this.#indexDemands(group, read);
    else if (read?.kind === 'seek') {
      this.#read(group, this.#store.seekReady(name, read.after, read.types), (first) => {
        ready.further.applySeek(read, first);
        this.#dispatch(group);
      });
    } else if (read !== undefined) {
      this.#read(group, this.#store.readReady(name, read.after, read.limit, read.only), (rows) => {
        ready.further.applyRows(read, rows, (row) => this.#isHalted(group, row));
        this.#dispatch(group);
      });
    }
  }

  /** Indexes the demands of the next ready rows in the store. This read is slow, so other reads do not wait for it. */
  #indexDemands(group: GroupQueue, read: DemandsRead): void {
    const { further } = group.ready;
    this.#store.readDemands(group.name, read.after, read.rows).then(
      (demands) => {
        further.applyDemands(read, demands);
        this.#dispatch(group);
      },
      () => {
        further.applyDemands(read, undefined);
        this.#clock.after(retryMs, () => this.#dispatch(group), { unref: true });
      },
    );
  }

  #read<T>(group: GroupQueue, found: Promise<T>, take: (rows: T) => void): void {
    group.refilling = true;
    found.then(
      (rows) => {
        group.refilling = false;
        if (this.#groups.groups.get(group.name) === group) take(rows);
      },
      () => {
        group.refilling = false;
        this.#clock.after(retryMs, () => this.#dispatch(group), { unref: true });
      },
    );
  }

  #isHalted({ name }: GroupQueue, { taskId = '' }: ReadyRow): boolean {
    return this.#groups.isHalted(name, taskId);
  }
}

export function hasPlacement(row: ReadyRow | undefined): boolean {
  return row !== undefined && ruleFor(row.policy) !== undefined;
}
