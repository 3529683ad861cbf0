import type { Searches } from '../../core/reads/searches.ts';
import { newestRuns } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Number of earlier runs of a task whose message ids count. */
const checkedRuns = 20;
/** Maximum runs whose earlier runs are kept in memory. */
const maxCachedRuns = 2_000;

/** Finds the runs that may have got a message before it is sent again to a later run of their task. */
export class EarlierRuns {
  readonly #deps: { store: WithStatus<'listInstances'>; searches: Searches };
  readonly #idsByRun = new Map<string, Promise<string[]>>();

  constructor(deps: { store: WithStatus<'listInstances'>; searches: Searches }) {
    this.#deps = deps;
  }

  /** Returns the ids of the runs before this one. They never change, so only the first message of a run searches. */
  idsBefore({ id, seq, nodeGroup, taskId }: InstanceRow): Promise<string[]> {
    const known = this.#idsByRun.get(id);
    if (known !== undefined) return known;
    const { store, searches } = this.#deps;
    const ids = searches
      .run(() => newestRuns(store, { nodeGroup, taskId, states: [], before: seq }, checkedRuns))
      .then((runs) => runs.map((run) => run.id));
    ids.catch(() => this.#idsByRun.delete(id));
    this.#idsByRun.set(id, ids);
    if (this.#idsByRun.size > maxCachedRuns) this.#idsByRun.delete(this.#idsByRun.keys().next().value as string);
    return ids;
  }
}
