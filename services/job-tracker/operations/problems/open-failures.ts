import type { FailureState } from '../../../../shared/job/run-states.ts';
import { lruCache } from '../../../../shared/lru-cache.ts';
import { failedStates } from '../../core/reads/failure-cause.ts';
import { FailureStates, type RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { newestRuns, type RunFilter, runPages } from '../../store/find-runs.ts';
import type { InstanceRow } from '../../store/status-store.ts';

/** The failed runs that a problem counts. */
export interface CountedFailures {
  filter: Omit<RunFilter, 'states'> & Partial<Pick<RunFilter, 'states'>>;
  /** Whether a run that the filter selects belongs to the problem. Default: all do. */
  includes?: (run: InstanceRow) => boolean;
}

/** Maximum number of runs that one check reads. A problem with more stays open until it ends by its other rules. */
const maxRuns = 100_000;
/** Size of the first read. Usually the newest failure is open, which settles the question. */
const firstRuns = 5;
/** The states, by how much attention they need. */
const byUrgency: readonly FailureState[] = ['OPEN', 'RETRYING', 'DISMISSED', 'REPAIRED'];

/** A failed run, by its arrival. */
interface Failure {
  seq: number;
  state: FailureState;
}

/** The open failures of a problem. */
export interface OpenRuns {
  count: number;
  /** End of the first. */
  since: number;
  newest: InstanceRow;
}

/** Pause after a count for each run that it has read, so that large problems are counted less often. */
const pausePerRunMs = 30;

/** Finds out which failures of a problem are still open. */
export class OpenFailures {
  readonly #store: RepairStore;
  /** The open failure that the last check of each problem has found, so that the next need not read the newer runs again. */
  readonly #lastOpen = lruCache<string, Failure>(10_000);
  /** The time of the next count of each problem. */
  readonly #countAt = lruCache<string, number>(10_000);

  constructor(store: RepairStore) {
    this.#store = store;
  }

  /** Counts the open failures of a problem. Undefined if it has none, has too many runs, or was counted lately. */
  async count(
    key: string,
    { filter, includes = () => true }: CountedFailures,
    now: number,
  ): Promise<OpenRuns | undefined> {
    const pauseMs = (this.#countAt.get(key) ?? 0) - now;
    // A longer pause is left by a clock that was set back.
    if (pauseMs > 0 && pauseMs <= 2 * maxRuns * pausePerRunMs) return undefined;
    const failures = new FailureStates(this.#store);
    let open: OpenRuns | undefined;
    let read = 0;
    for await (const rows of runPages(this.#store, { states: failedStates, ...filter })) {
      this.#countAt.set(key, now + (read += rows.length) * pausePerRunMs);
      if (read > maxRuns) return undefined;
      const runs = rows.filter(includes);
      await failures.add(runs);
      for (const run of runs.filter((each) => failures.stateOf(each) === 'OPEN')) {
        open ??= { count: 0, since: run.endedAt, newest: run };
        open.count++;
        open.since = Math.min(open.since, run.endedAt);
        if (run.endedAt > open.newest.endedAt) open.newest = run;
      }
    }
    return open;
  }

  /** Returns the most urgent state among the failures of a problem. It is OPEN if none of its runs is stored any more. */
  async stateOf(key: string, { filter: given, includes = () => true }: CountedFailures): Promise<FailureState> {
    const filter = { states: failedStates, ...given };
    const failures = new FailureStates(this.#store);
    const judge = async (rows: readonly InstanceRow[]): Promise<Failure[]> => {
      const runs = rows.filter(includes);
      await failures.add(runs);
      return runs.flatMap((run) => {
        const state = failures.stateOf(run);
        return state === undefined ? [] : [{ seq: run.seq, state }];
      });
    };
    const known = this.#lastOpen.get(key);
    const likely = await newestRuns(this.#store, { ...filter, before: known && known.seq + 1 }, firstRuns, 1);
    if ((await judge(likely)).some(({ state }) => state === 'OPEN')) return 'OPEN';
    const found = new Set<FailureState>();
    let read = 0;
    for await (const rows of runPages(this.#store, filter)) {
      const judged = await judge(rows);
      const open = judged.find(({ state }) => state === 'OPEN');
      if (open) this.#lastOpen.set(key, open);
      if (open || (read += rows.length) > maxRuns) return 'OPEN';
      for (const { state } of judged) found.add(state);
    }
    return byUrgency.find((state) => found.has(state)) ?? 'OPEN';
  }
}
