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

/** Finds out whether any failure of a problem is still open. */
export class OpenFailures {
  readonly #store: RepairStore;
  /** The open failure that the last check of each problem has found, so that the next need not read the newer runs again. */
  readonly #lastOpen = lruCache<string, Failure>(10_000);

  constructor(store: RepairStore) {
    this.#store = store;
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
