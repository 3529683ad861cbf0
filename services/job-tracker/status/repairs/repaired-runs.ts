import { maxRepeats } from '../../../../shared/job/repeats.js';
import { newestRuns } from '../../store/find-runs.js';
import { type RunWithPeriod, withListedPeriods } from './listed-periods.js';
import { outermostRunOf } from '../enclosing-run.js';
import { runNamedIn } from '../../../../shared/workflow/step-elsewhere.js';
import { isFinal } from '../../store/instance-state.js';
import { rerunIdOf } from '../../store/rerun-id.js';
import type { InstanceRow, WithStatus } from '../../store/status-store.js';
import { failedStates } from '../failure-cause.js';

export type RepairStore = WithStatus<'findStates' | 'findInstance' | 'findJobs' | 'listInstances'>;

/** Bounds of the search for triggers and backfills: schedules in one request, and the newest successes of each. */
const [maxSchedules, maxSuccesses] = [100, 400];

/** Finds the failed runs whose work a later run has done. Make one for each request, and give it the newest runs first. */
export class RepairedRuns {
  readonly #store: RepairStore;
  readonly #verdicts = new Map<string, boolean>();
  /** Successes by group and task. */
  readonly #successes = new Map<string, RunWithPeriod[]>();

  constructor(store: RepairStore) {
    this.#store = store;
  }

  /** Whether a run that was added is repaired. */
  has(id: string): boolean {
    return this.#verdicts.get(id) === true;
  }

  /** Judges a page of runs, usually with one read. */
  async add(rows: readonly InstanceRow[]): Promise<this> {
    const failed = rows.filter(
      ({ parent, state }) => parent === undefined && failedStates.some((each) => each === state),
    );
    await this.#judge(failed, 0);
    // The job of a step in another group is repaired with its workflow.
    for (const step of failed.filter(({ id, taskId }) => runNamedIn(taskId) && !this.has(id))) {
      const run = await outermostRunOf(this.#store, step);
      if (run.endedAt > 0 && run.state !== 'SUCCEEDED' && !this.#verdicts.has(run.id)) await this.#judge([run], 0);
      this.#verdicts.set(step.id, this.has(run.id));
    }
    return this;
  }

  async #judge(runs: readonly InstanceRow[], depth: number): Promise<void> {
    if (runs.length === 0 || depth === maxRepeats) return;
    const { status } = this.#store;
    const rerunIds = runs.map(rerunIdOf);
    const states = new Map((await status.findStates(rerunIds)).map(({ id, state }) => [id, state]));
    for (const [at, run] of runs.entries()) {
      const id = rerunIds[at] ?? '';
      const state = states.get(id);
      // A rerun that has ended without success may have been rerun too.
      const mayGoOn = state !== undefined && state !== 'SUCCEEDED' && isFinal(state) && !this.#verdicts.has(id);
      const rerun = mayGoOn ? await status.findInstance({ id }) : undefined;
      if (rerun) await this.#judge([rerun], depth + 1);
      this.#verdicts.set(run.id, state === 'SUCCEEDED' || this.has(id) || (await this.#hasLaterSuccess(run)));
    }
  }

  /** Whether a run for the same period or scheduled time has succeeded since. */
  async #hasLaterSuccess(failed: InstanceRow): Promise<boolean> {
    const { nodeGroup, taskId, scheduledAt, endedAt } = failed;
    if (scheduledAt === 0) return false;
    const name = `${nodeGroup} ${taskId}`;
    if (!this.#successes.has(name) && this.#successes.size < maxSchedules) {
      const rows = await newestRuns(this.#store, { nodeGroup, taskId, states: ['SUCCEEDED'] }, maxSuccesses, 1);
      this.#successes.set(name, await withListedPeriods(this.#store, rows));
    }
    const later = this.#successes.get(name)?.filter((run) => run.endedAt >= endedAt && !run.isSample) ?? [];
    const period = later.some((run) => run.period) && (await withListedPeriods(this.#store, [failed]))[0]?.period;
    return later.some((run) =>
      period ? run.period?.from === period.from && run.period.until === period.until : run.scheduledAt === scheduledAt,
    );
  }
}
