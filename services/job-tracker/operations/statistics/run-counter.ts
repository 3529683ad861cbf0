import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { EndName } from '../../core/queue/follow-commits.ts';
import type { GroupQueue, OwnedGroups } from '../../core/queue/owned-groups.ts';
import {
  type CountedRuns,
  hourMs,
  minuteMs,
  type StatisticsStore,
  type Bucket,
  typeKey,
} from '../../store/statistics-store.ts';
import { type CountName, RunCounts } from './run-counts.ts';
import { RunTotals } from './run-totals.ts';

/** Interval at which counts are stored. A killed tracker loses at most that much. */
export const storeCountsMs = 10_000;
/** Retention of counts, by bucket size. */
const keptMs: Readonly<Record<Bucket, number>> = { [minuteMs]: 2 * 86_400_000, [hourMs]: 400 * 86_400_000 };
/** Maximum number of groups and types that are counted in a bucket. Further ones count only in the total. */
const maxKinds = 2_000;

/** Maximum number of past buckets in memory while the store is unreachable. */
const maxPastBuckets = 100;

/** Counters in which the ends of parts are also counted. */
const namesOfParts = { succeeded: 'parts_succeeded', failed: 'parts_failed', lost: 'parts_lost' } as const;

/** The runs of one type, of one group, or all. */
interface Kind {
  nodeGroup: string;
  type: string | undefined;
  counts: RunCounts;
  isStored: boolean;
}

/** The counts of the current minute or hour. */
interface Current {
  bucket: Bucket;
  at: number;
  kinds: Map<string, Kind>;
}

export interface CounterDeps {
  store: { statistics: StatisticsStore };
  groups: OwnedGroups;
  /** Returns the number of a group's tasks that wait on a worker for a slot. They count as ready. */
  heldIn: (group: string) => number;
  clock: Clock;
  log: Logger;
}

/**
 * Counts the runs of the owned groups, by group and type. The counts of the last second are in `#fresh`; `settle` adds
 * them to the totals and to the current minute and hour, and `save` stores the latter.
 */
export class RunCounter {
  readonly totals = new RunTotals();
  readonly #deps: CounterDeps;
  /** Distinguishes the rows of this process from those of others. */
  readonly #process: number;
  #fresh = new Map<string, Map<string | undefined, RunCounts>>();
  #current: Current[] = [];
  /** Past buckets, until they are stored. */
  #past: Current[] = [];
  #saving = false;
  readonly #lastSuccesses = new Map<string, number>();

  constructor(deps: CounterDeps, incarnation: string) {
    this.#deps = deps;
    this.#process = Number.parseInt(incarnation.replaceAll(/[^0-9a-f]/gi, '').slice(-8), 16) || 0;
  }

  /** Counts an event. The type of runs that end before they start is not known. */
  count(nodeGroup: string, type: string | undefined, what: CountName, count = 1): void {
    this.#of(nodeGroup, type).numbers[what] += count;
  }

  /** Counts a run that was handed to a worker. Retries wait on purpose, so their wait is not counted. */
  started(nodeGroup: string, type: string, waitedMs: number | undefined): void {
    const counts = this.#of(nodeGroup, type);
    counts.numbers.started++;
    if (waitedMs !== undefined) counts.waited.add(waitedMs);
  }

  /** Counts the end of an attempt, of a run or of a part. */
  ended(nodeGroup: string, type: string, how: EndName, ranMs: number, isPart = false): void {
    const counts = this.#of(nodeGroup, type);
    counts.numbers[how]++;
    if (isPart && how in namesOfParts) counts.numbers[namesOfParts[how as keyof typeof namesOfParts]]++;
    counts.ran.add(ranMs);
  }

  /** Returns for each group a time that is not before its last success on this tracker. */
  lastSuccesses(): ReadonlyMap<string, number> {
    for (const [nodeGroup, types] of this.#fresh)
      for (const { numbers } of types.values())
        if (numbers.succeeded > 0) this.#lastSuccesses.set(nodeGroup, this.#deps.clock.now());
    return this.#lastSuccesses;
  }

  /** Adds the fresh counts to the totals, and to the current minute and hour. Call this every second. */
  settle(): void {
    const now = this.#deps.clock.now();
    const fresh = this.#fresh;
    this.lastSuccesses();
    this.#fresh = new Map();
    const groups = [...this.#deps.groups.groups.values()].filter(isBusy);
    if (fresh.size === 0 && groups.length === 0) return;
    for (const [nodeGroup, types] of fresh)
      for (const [type, counts] of types) this.totals.add(nodeGroup, type, counts);
    for (const bucket of [minuteMs, hourMs] as const) {
      const current = this.#currentOf(bucket, now);
      for (const [nodeGroup, types] of fresh)
        for (const [type, counts] of types)
          for (const kind of kindsOf(current, nodeGroup, type)) {
            kind.counts.merge(counts);
            kind.isStored = false;
          }
      recordGauges(current, groups, this.#deps.heldIn);
    }
  }

  /** Stores the counts. Those that cannot be stored now are stored later. */
  async save(): Promise<void> {
    if (this.#saving) return;
    this.#saving = true;
    this.settle();
    const changed = [...this.#past, ...this.#current].flatMap(({ bucket, at, kinds }) =>
      [...kinds.values()].filter(({ isStored }) => !isStored).map((kind) => ({ kind, bucket, at })),
    );
    for (const { kind } of changed) kind.isStored = true;
    try {
      if (changed.length > 0) await this.#deps.store.statistics.writeCounts(this.#process, changed.map(toRow));
      this.#past = this.#past.filter(({ kinds }) => [...kinds.values()].some(({ isStored }) => !isStored));
    } catch (error) {
      for (const { kind } of changed) kind.isStored = false;
      this.#deps.log.warn('store.failed', { operation: 'statistics', error });
    } finally {
      this.#saving = false;
    }
  }

  /** Deletes old numbers, for the whole store. */
  async forget(): Promise<void> {
    const { store, clock, groups, log } = this.#deps;
    try {
      for (const bucket of [minuteMs, hourMs] as const)
        while (groups.hasChores && (await store.statistics.forgetCounts(bucket, clock.now() - keptMs[bucket])) > 0);
    } catch (error) {
      log.warn('store.failed', { operation: 'statistics', error });
    }
  }

  #of(nodeGroup: string, type: string | undefined): RunCounts {
    const types = this.#fresh.getOrInsertComputed(nodeGroup, () => new Map());
    return types.getOrInsertComputed(type, () => new RunCounts());
  }

  #currentOf(bucket: Bucket, now: number): Current {
    const at = now - (now % bucket);
    const known = this.#current.find((each) => each.bucket === bucket);
    if (known?.at === at) return known;
    if (known !== undefined) this.#past = [...this.#past.slice(1 - maxPastBuckets), known];
    const next: Current = { bucket, at, kinds: new Map() };
    this.#current = [...this.#current.filter((each) => each !== known), next];
    return next;
  }
}

function isBusy({ readyCount, executing }: GroupQueue): boolean {
  return readyCount > 0 || executing > 0;
}

/** Returns the counts to which runs of a type belong: those of the type, of its group, and the total. */
function kindsOf(current: Current, nodeGroup: string, type: string | undefined): Kind[] {
  const all = [
    ['', undefined],
    [nodeGroup, undefined],
    [nodeGroup, type],
  ] as const;
  return all.flatMap(([group, ofType], i) => {
    if (i === 2 && type === undefined) return [];
    const key = `${group}\n${typeKey(ofType)}`;
    const known = current.kinds.get(key);
    if (known !== undefined) return [known];
    if (current.kinds.size >= maxKinds) return [];
    const kind: Kind = { nodeGroup: group, type: ofType, counts: new RunCounts(), isStored: false };
    current.kinds.set(key, kind);
    return [kind];
  });
}

/** Records the numbers of ready and running runs, if they are the highest in this bucket. */
function recordGauges(current: Current, groups: readonly GroupQueue[], heldIn: CounterDeps['heldIn']): void {
  const busy = groups.map(({ name, readyCount, executing }) => {
    const held = heldIn(name);
    return { name, ready: readyCount + held, running: executing - held };
  });
  const sum = (field: 'ready' | 'running'): number => busy.reduce((all, group) => all + group[field], 0);
  for (const { name, ready, running } of [...busy, { name: '', ready: sum('ready'), running: sum('running') }]) {
    const kind = kindsOf(current, name, undefined).at(-1);
    if (kind === undefined || kind.nodeGroup !== name) continue;
    const { numbers } = kind.counts;
    if (ready <= numbers.ready && running <= numbers.running) continue;
    numbers.ready = Math.max(numbers.ready, ready);
    numbers.running = Math.max(numbers.running, running);
    kind.isStored = false;
  }
}

function toRow({ kind, bucket, at }: { kind: Kind; bucket: Bucket; at: number }): CountedRuns {
  return { nodeGroup: kind.nodeGroup, type: kind.type, bucket, at, counts: kind.counts.toText() };
}
