import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { AwaitedRun__Output } from '../../../../shared/grpc/generated/lts/v1/AwaitedRun.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { LastAttempt } from '../queue/follow-commits.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { Admit } from '../../store/transitions.ts';
import { toInstance, withoutPayload } from './instance-views.ts';
import { RecentRuns } from './watches/recent-runs.ts';

export interface RunEndsDeps {
  store: WithStatus<'findInstances' | 'findStates'>;
  ownership: Pick<Ownership, 'require'>;
  groups: OwnedGroups;
  clock: Clock;
}

interface Waiter {
  group: string;
  done: (end: Instance | LtsError) => void;
}

const maxIdsPerRead = 500;
/** Number of awaited runs that each sweep checks. */
const idsPerSweep = 100;
/** New runs are remembered for this long after a caller has begun to wait, so that other loads do not pay for it. */
const rememberMs = 60_000;
const noReruns: ReadonlySet<string> = new Set();

/**
 * Wakes the callers who wait for runs of owned groups. A recent run that ends on a worker needs no read: its answer
 * comes from the commits of its admit and its end. Any other run is read when it is first awaited, unless memory knows that
 * it is live, and when a commit has ended it. One read is open at a time, and the next has all ids that came meanwhile. A
 * commit of unknown outcome reports no end, so the load of a partition reads all its runs again.
 */
export class RunEnds {
  readonly #deps: RunEndsDeps;
  readonly #waiters = new Map<string, Set<Waiter>>();
  /** Callbacks of `listen`, by the id of the run. */
  readonly #listeners = new Map<string, Set<(id: string) => void>>();
  /** Ids to read, and whether their run has ended just now, so that it has no rerun yet. */
  readonly #due = new Map<string, boolean>();
  readonly #recent = new RecentRuns();
  /** Monotonic time until which new runs are remembered. */
  #remembersUntil = -Infinity;
  #swept = this.#waiters.keys();
  #isReading = false;

  constructor(deps: RunEndsDeps) {
    this.#deps = deps;
  }

  /** Calls back with the ended run without its payload. Throws NOT_OWNER, LOADING or DRAINING. */
  watch({ instance_id: id, node_group: group }: AwaitedRun__Output, done: Waiter['done']): Timer {
    this.#deps.ownership.require(group);
    const waiter = { group, done };
    this.#waiters.getOrInsert(id, new Set()).add(waiter);
    this.#remembersUntil = this.#deps.clock.monotonic() + rememberMs;
    const isLive = this.#recent.isLive(id, group) || this.#deps.groups.executions.get(id)?.nodeGroup === group;
    if (!isLive) this.#check(id, false);
    return { cancel: () => this.#remove(id, waiter) };
  }

  /** Calls back whenever a commit of this tracker has ended one of the runs. Unlike `watch`, it reads nothing. */
  listen(ids: readonly string[], onEnd: (id: string) => void): Timer {
    for (const id of ids) this.#listeners.getOrInsert(id, new Set()).add(onEnd);
    const cancel = (): void => {
      for (const id of ids) {
        const listeners = this.#listeners.get(id);
        if (listeners?.delete(onEnd) && listeners.size === 0) this.#listeners.delete(id);
      }
    };
    return { cancel };
  }

  admitted(admit: Admit): void {
    if (this.#deps.clock.monotonic() < this.#remembersUntil) this.#recent.add(admit);
  }

  /** @param last missing if the run has ended in a queue */
  ended(id: string, last?: LastAttempt): void {
    if (this.#listeners.size > 0) for (const onEnd of this.#listeners.get(id) ?? []) onEnd(id);
    const row = last && this.#waiters.has(id) ? this.#recent.endedRow(last) : undefined;
    this.#recent.remove(id);
    if (row !== undefined) this.#settle(id, row, noReruns);
    else if (this.#waiters.has(id)) this.#check(id, true);
  }

  adopted(partition: number): void {
    // Another owner may have ended them.
    this.#recent.clear();
    for (const [id] of this.#of([partition])) this.#check(id, false);
  }

  dropped(partitions: readonly number[], notOwner: (nodeGroup: string) => LtsError): void {
    for (const [id, waiter] of this.#of(partitions)) this.#answer(id, waiter, notOwner(waiter.group));
  }

  /** Checks some runs in turn, for ends that no commit of this owner has named, such as those of a repair. */
  sweep(): void {
    if (this.#waiters.size === 0 && this.#deps.clock.monotonic() >= this.#remembersUntil) this.#recent.clear();
    // An old iterator keeps each table that the map has had since.
    if (this.#waiters.size === 0) this.#swept = this.#waiters.keys();
    for (let left = Math.min(idsPerSweep, this.#waiters.size); left > 0; left--) {
      const id = this.#swept.next().value ?? (this.#swept = this.#waiters.keys()).next().value ?? '';
      if (!this.#due.has(id) && !this.#deps.groups.executions.has(id)) this.#check(id, false);
    }
  }

  *#of(partitions: readonly number[]): Iterable<[string, Waiter]> {
    for (const [id, waiters] of this.#waiters)
      for (const waiter of waiters)
        if (partitions.includes(this.#deps.groups.partitionOf(waiter.group))) yield [id, waiter];
  }

  #check(id: string, isFresh: boolean): void {
    this.#due.set(id, isFresh);
    if (this.#isReading) return;
    this.#isReading = true;
    this.#deps.clock.soon(() => void this.#readAll());
  }

  async #readAll(): Promise<void> {
    while (this.#due.size > 0) {
      const batch = new Map<string, boolean>();
      for (const [id, isFresh] of this.#due) {
        this.#due.delete(id);
        if (batch.set(id, isFresh).size === maxIdsPerRead) break;
      }
      await this.#read(batch).catch((error: unknown) => {
        for (const id of batch.keys())
          for (const waiter of this.#waiters.get(id) ?? []) this.#answer(id, waiter, toLtsError(error));
      });
    }
    this.#isReading = false;
  }

  async #read(batch: ReadonlyMap<string, boolean>): Promise<void> {
    const { status } = this.#deps.store;
    for (const ids = [...batch.keys()]; ids.length > 0;) {
      const rows = await status.findInstances(ids);
      const mayHaveRerun = (row: InstanceRow | undefined): row is InstanceRow =>
        row !== undefined && row.endedAt > 0 && !batch.get(row.id);
      const reruns = await rerunsOf(this.#deps.store, rows.filter(mayHaveRerun));
      for (const [i, id] of ids.splice(0, rows.length).entries()) this.#settle(id, rows[i], reruns);
    }
  }

  #settle(id: string, row: InstanceRow | undefined, reruns: ReadonlySet<string>): void {
    for (const waiter of this.#waiters.get(id) ?? []) {
      if (row?.nodeGroup !== waiter.group)
        this.#answer(id, waiter, new LtsError('INSTANCE_NOT_FOUND', `group ${waiter.group} has no instance ${id}`));
      else if (row.endedAt > 0) this.#answer(id, waiter, toEndedInstance(row, reruns, this.#deps.groups));
    }
  }

  #answer(id: string, waiter: Waiter, end: Instance | LtsError): void {
    this.#remove(id, waiter);
    waiter.done(end);
  }

  #remove(id: string, waiter: Waiter): void {
    const waiters = this.#waiters.get(id);
    if (waiters?.delete(waiter) && waiters.size === 0) this.#waiters.delete(id);
  }
}

/** Returns the ids of the runs that repeat these ended ones. */
export async function rerunsOf(store: WithStatus<'findStates'>, rows: readonly InstanceRow[]): Promise<Set<string>> {
  const reruns = rows.length === 0 ? [] : await store.status.findStates(rows.map(rerunIdOf));
  return new Set(reruns.map(({ id }) => id));
}

/** Returns an ended run as a waiting caller gets it. `reruns` comes from `rerunsOf`. */
export function toEndedInstance(row: InstanceRow, reruns: ReadonlySet<string>, groups: OwnedGroups): Instance {
  const instance = withoutPayload(toInstance(row, groups));
  if (reruns.size > 0 && reruns.has(rerunIdOf(row))) instance.retried_as = rerunIdOf(row);
  return instance;
}
