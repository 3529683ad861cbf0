/*
 * The state of a failure, from which all lists, counts and problems follow. Only a dismissal is stored. The other states
 * follow from the runs that came later, so no write can be missed.
 *
 * A run and its reruns are one failure. If a rerun has failed too, that rerun stands for the failure, and the earlier run
 * has no state until the work is repaired. A rerun that was cancelled changes nothing.
 */
import { isDeepStrictEqual } from 'node:util';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Instance } from '../../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { maxRepeats } from '../../../../../shared/job/repeats.ts';
import type { FailureState } from '../../../../../shared/job/run-states.ts';
import { runNamedIn } from '../../../../../shared/workflow/step-elsewhere.ts';
import { newestRuns } from '../../../store/find-runs.ts';
import { isFinal } from '../../../store/instance-state.ts';
import { rerunIdOf } from '../../../store/rerun-id.ts';
import type { InstanceRow, KnownState, WithStatus } from '../../../store/status-store.ts';
import { outermostRunOf } from '../enclosing-run.ts';
import { hasFailed } from '../failure-cause.ts';
import { type RunWithPeriod, withListedPeriods } from './listed-periods.ts';

export type RepairStore = WithStatus<'findStates' | 'findInstance' | 'findJobs' | 'listInstances'>;

/** The present state of a run that has ended without success. */
export interface Verdict {
  /** Undefined if a later rerun stands for the failure. */
  state: FailureState | undefined;
  /** Whether a later run has done this very work. That is not so if the schedule has only succeeded at a later time. */
  isRedone: boolean;
}

const redone: Verdict = { state: 'REPAIRED', isRedone: true };
const verdictOf = (state: FailureState | undefined): Verdict => ({ state, isRedone: false });

/** The search for triggers and backfills reads many successes of the first schedules in a request, and a few of the others. */
const deepSearch = { schedules: 100, successes: 400 };
const shallowSuccesses = 10;
/** Number of later manual runs whose payload and parameters are compared with those of a failed run. */
const maxComparedRuns = 5;

/** Finds the states of failed runs. Make one for each request, and give it the newest runs first. */
export class FailureStates {
  readonly #store: RepairStore;
  readonly #verdicts = new Map<string, Verdict>();
  /** Ids of the judged runs that have failed, as opposed to cancelled reruns. */
  readonly #failed = new Set<string>();
  /** Successes by group and task. */
  readonly #successes = new Map<string, RunWithPeriod[]>();

  constructor(store: RepairStore) {
    this.#store = store;
  }

  /** Returns the verdict on a run that was added. Undefined for a part, and for a run that has not failed. */
  of(id: string): Verdict | undefined {
    return this.#failed.has(id) ? this.#verdicts.get(id) : undefined;
  }

  /** Returns the state of a run that was added, also of one in a backoff and of a dismissed part. */
  stateOf({ id, parent, inBackoff, dismissal }: InstanceRow): FailureState | undefined {
    if (inBackoff) return 'RETRYING';
    return parent !== undefined && dismissal ? 'DISMISSED' : this.of(id)?.state;
  }

  /** Returns the fields of the contract's Instance that tell of the failure of a run that was added. */
  fieldsOf(row: InstanceRow): Pick<Instance, 'repaired' | 'failure_state' | 'dismissal'> {
    const state = this.stateOf(row);
    return {
      repaired: this.of(row.id)?.isRedone === true,
      ...(state && { failure_state: `FAILURE_STATE_${state}` }),
      ...(row.dismissal && { dismissal: row.dismissal }),
    };
  }

  /** Judges a page of runs, usually with one read. */
  async add(rows: readonly InstanceRow[]): Promise<this> {
    const failed = rows.filter((row) => row.parent === undefined && hasFailed(row) && !this.#verdicts.has(row.id));
    await this.#judge(failed, 0);
    // The job of a step in another group has the state of its workflow.
    for (const step of failed.filter(({ id, taskId }) => runNamedIn(taskId) && this.of(id)?.state === 'OPEN')) {
      const run = await outermostRunOf(this.#store, step);
      if (run.endedAt > 0 && run.state !== 'SUCCEEDED' && !this.#verdicts.has(run.id)) await this.#judge([run], 0);
      this.#verdicts.set(step.id, this.#verdicts.get(run.id) ?? verdictOf('OPEN'));
    }
    return this;
  }

  async #judge(runs: readonly InstanceRow[], depth: number): Promise<void> {
    if (runs.length === 0 || depth === maxRepeats) return;
    const rerunIds = runs.map(rerunIdOf);
    const reruns = new Map((await this.#store.status.findStates(rerunIds)).map((rerun) => [rerun.id, rerun]));
    for (const [at, run] of runs.entries()) {
      const rerun = reruns.get(rerunIds[at] ?? '');
      const byRerun = rerun && (await this.#byRerun(rerun, depth));
      const bySchedule = byRerun?.isRedone ? undefined : await this.#bySchedule(run);
      // A rerun that goes on is still news, unless the very same work is done.
      const isRetrying = byRerun?.state === 'RETRYING' && !bySchedule?.isRedone;
      const later = isRetrying ? byRerun : (bySchedule ?? byRerun);
      this.#verdicts.set(run.id, later ?? verdictOf(run.dismissal ? 'DISMISSED' : 'OPEN'));
      if (hasFailed(run)) this.#failed.add(run.id);
    }
  }

  /** Returns what a rerun means for the run that it repeats. Undefined if it means nothing, as after its cancel. */
  async #byRerun({ id, state }: KnownState, depth: number): Promise<Verdict | undefined> {
    if (state === 'SUCCEEDED') return redone;
    if (!isFinal(state)) return verdictOf('RETRYING');
    // A rerun that has ended without success may have been rerun too.
    const row = this.#verdicts.has(id) ? undefined : await this.#store.status.findInstance({ id });
    if (row) await this.#judge([row], depth + 1);
    const verdict = this.#verdicts.get(id);
    if (verdict?.state === 'REPAIRED') return verdict;
    if (hasFailed({ state })) return verdictOf(undefined);
    return verdict?.state === 'OPEN' ? undefined : verdict;
  }

  /** Returns REPAIRED if the schedule has succeeded since: for the same period or, without one, for that time or a later one. */
  async #bySchedule(failed: InstanceRow): Promise<Verdict | undefined> {
    const { nodeGroup, taskId, scheduledAt, endedAt } = failed;
    if (scheduledAt === 0) return undefined;
    const name = `${nodeGroup} ${taskId}`;
    if (!this.#successes.has(name)) {
      const count = this.#successes.size < deepSearch.schedules ? deepSearch.successes : shallowSuccesses;
      const rows = await newestRuns(this.#store, { nodeGroup, taskId, states: ['SUCCEEDED'] }, count, 1);
      this.#successes.set(name, await withListedPeriods(this.#store, rows));
    }
    const later = this.#successes.get(name)?.filter((run) => run.endedAt >= endedAt && !run.isSample) ?? [];
    if (later.length === 0) return undefined;
    const period = (await withListedPeriods(this.#store, [failed]))[0]?.period;
    const isSameWork = (run: RunWithPeriod): boolean =>
      period && run.period
        ? run.period.from === period.from && run.period.until === period.until
        : run.scheduledAt === scheduledAt;
    if (later.some(isSameWork)) return redone;
    const newer = period ? [] : later.filter((run) => !run.period && run.scheduledAt > scheduledAt);
    return (await this.#coversWork(newer, failed)) ? verdictOf('REPAIRED') : undefined;
  }

  /** Whether one of these successes counts as a repair. A manual run with other data may have served only one customer. */
  async #coversWork(successes: readonly InstanceRow[], failed: InstanceRow): Promise<boolean> {
    if (successes.length === 0) return false;
    if (successes.some(({ manual }) => !manual)) return true;
    const jobs = await this.#store.status.findJobs(
      [failed, ...successes.slice(0, maxComparedRuns)].map(({ id }) => id),
    );
    const [own, ...others] = jobs.map((bytes) => {
      const { payload, ext_params: params } = decodeJob(bytes);
      return { payload, params };
    });
    return others.some((data) => isDeepStrictEqual(data, own));
  }
}
