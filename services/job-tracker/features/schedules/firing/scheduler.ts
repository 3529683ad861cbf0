import type { Logger } from '../../../../../shared/log/logger.ts';
import type { SkipSource } from './skipped-times.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { FollowCommits } from '../../../core/queue/follow-commits.ts';
import type { Dispatcher } from '../../../core/dispatch/dispatcher.ts';
import type { Backlog } from '../../../core/queue/backlog.ts';
import type { CommitPipeline } from '../../../core/queue/commit-pipeline.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { Fire, FireOutcome, FireRun, LoadedSchedules, ScheduleRow } from '../../../store/schedule-store.ts';
import { isManual, runKey, timeOf } from '../../../store/task-key.ts';
import { nameOf } from './blocking.ts';
import type { Calendars } from '../calendars/calendars.ts';
import { isGuardedPlan } from './decide-fire.ts';
import type { EndingRuns } from '../../../core/complete/ending-runs.ts';
import { FireTimer } from './fire-timer.ts';
import { type FireTotals, Firing } from './firing.ts';
import { UnguardedRuns } from './unguarded-runs.ts';
import type { GuardedRuns, GuardedTask } from './guarded-runs.ts';
import { HeldRuns } from './held-runs.ts';
import { PlanCache } from './plan-cache.ts';
import { RestingSchedules } from './resting-schedules.ts';
import { type ManualPeriod, type PeriodDeps, type PeriodFacts, Periods } from '../periods/periods.ts';
import { SubmitReviews } from '../periods/review-submit.ts';

export interface SchedulerDeps {
  groups: OwnedGroups;
  pipeline: CommitPipeline;
  dispatcher: Dispatcher;
  follow: FollowCommits;
  guarded: GuardedRuns;
  backlog: Backlog;
  calendars: Calendars;
  catalog?: SkipSource;
  store: Pick<QueueStore, 'readSchedules' | 'readSchedule' | 'readUnguardedRuns'> & PeriodDeps['store'];
  /** Called when a schedule was stored, changed or resumed. */
  onChanged?: (row: ScheduleRow) => void;
  newId: (now: number) => string;
  clock: Clock;
  endingRuns: EndingRuns;
  log: Logger;
}

/** A manual run. */
export interface ManualRun extends Pick<FireRun, 'runState' | 'policy'>, ManualPeriod {
  facts?: PeriodFacts | undefined;
  /** Maximum number of such runs at the same time. Only for schedules without a limit of their own. */
  atOnce?: number;
}

/**
 * Runs the schedules of the owned partitions: fires them (fire-timer.ts, firing.ts), releases held runs (held-runs.ts),
 * sets the next time of a fixed delay (resting-schedules.ts) and ends very many runs (ending-runs.ts). Each part that
 * commits a change of a schedule calls `changed` or `stopped`, in the order of commits.
 */
export class Scheduler {
  readonly plans = new PlanCache();
  readonly periods: Periods;
  readonly timer: FireTimer;
  readonly ending: EndingRuns;
  readonly #groups: OwnedGroups;
  readonly #guarded: GuardedRuns;
  readonly #unguarded: UnguardedRuns;
  readonly fires: FireTotals;
  readonly #firing: Firing;
  readonly reviews: SubmitReviews;
  readonly #held: HeldRuns;
  readonly #resting: RestingSchedules;
  readonly #clock: Clock;
  readonly #follow: FollowCommits;
  readonly #onChanged: SchedulerDeps['onChanged'];

  constructor(deps: SchedulerDeps) {
    const { groups, pipeline, follow, guarded, store, clock, log } = deps;
    this.#groups = groups;
    this.#guarded = guarded;
    this.#clock = clock;
    this.#follow = follow;
    this.#onChanged = deps.onChanged;
    this.#unguarded = new UnguardedRuns(deps);
    this.periods = new Periods({ ...deps, plans: this.plans });
    this.reviews = new SubmitReviews({ ...deps, periods: this.periods });
    this.#firing = new Firing({ ...deps, periods: this.periods, unguarded: this.#unguarded, plans: this.plans });
    this.fires = this.#firing.totals;
    this.ending = deps.endingRuns;
    this.#held = new HeldRuns(groups, pipeline, follow, this.#unguarded, clock);
    const ends = {
      fires: (partition: number, row: ScheduleRow) => this.timer.put(partition, row),
      unclear: (partition: number, nodeGroup: string, taskId: string) =>
        this.timer.readAgain(partition, nodeGroup, taskId),
    };
    this.#resting = new RestingSchedules(groups, pipeline, guarded, this.plans, ends, clock);
    this.timer = new FireTimer({
      groups,
      store,
      firing: this.#firing,
      rests: (partition, row) => this.#resting.put(partition, row),
      clock,
      log,
    });
  }

  /**
   * Takes a loaded partition before any of its jobs starts: releases held runs if their limit allows it, and reads the
   * next fires.
   */
  adopted(partition: number, { guarded, resting, left }: LoadedSchedules): void {
    this.ending.adopted(partition, left);
    this.#guarded.load(partition, guarded);
    this.#resting.drop(partition);
    for (const row of resting) this.#resting.put(partition, row);
    for (const task of [...this.#guarded.all()]) {
      if (task.partition !== partition) continue;
      this.#restoreCancelReasons(task);
      this.#held.releaseNext(task);
    }
    this.timer.adopted(partition);
  }

  /** The store does not keep why a run was cancelled, so the waiting run provides the reason. */
  #restoreCancelReasons({ runs }: GuardedTask): void {
    const next = runs.find(({ phase, taskKey }) => phase === 'held' && !isManual(taskKey));
    if (next === undefined) return;
    for (const { id } of runs) {
      const execution = this.#groups.executions.get(id);
      if (execution?.cancelling)
        execution.cancelReason = `cancelled while run ${nameOf({ id: next.id, scheduledAt: timeOf(next.taskKey) })} waited for its end`;
    }
  }

  /** Forgets partitions that are not owned any more. */
  dropped(partitions: readonly number[]): void {
    for (const partition of partitions) {
      if (this.#groups.partitions.has(partition)) continue;
      this.#guarded.drop(partition);
      this.#resting.drop(partition);
    }
    this.timer.dropped();
  }

  /** Handles the end of a run: another one may start, and a fixed delay begins. */
  runEnded(task: GuardedTask): void {
    this.#held.releaseNext(task);
    this.#resting.setIfIdle(task.nodeGroup, task.taskId);
  }

  /** Takes the new state of a schedule. */
  changed(partition: number, row: ScheduleRow): void {
    this.#resting.remove(row.nodeGroup, row.taskId);
    this.timer.put(partition, row);
    if (row.nextAt !== undefined && this.periods.mayHaveSlots(row)) this.timer.review(partition, row);
    this.#onChanged?.(row);
    // It may have been suspended, with parked sleepers.
    if (row.state === 'ACTIVE' && row.version > 1) this.#follow.woke(partition, row.updatedAt);
    if (row.state === 'ACTIVE' && row.nextAt === undefined) this.#resting.put(partition, row);
  }

  /** Takes a new or replaced schedule. Runs of an earlier one may live. */
  enrolled(partition: number, row: ScheduleRow): void {
    this.#guarded.replaced(row.nodeGroup, row.taskId);
    this.changed(partition, row);
  }

  /** Settles which periods a submitted schedule inherits. Returns a warning if it leaves one out. */
  async reviewPeriods(partition: number, submitted: ScheduleRow, isNew: boolean): Promise<string | undefined> {
    const { warning, first } = await this.reviews.of(submitted, isNew);
    const owned = this.#groups.partitions.get(partition);
    if (first === undefined || owned === undefined) return warning;
    const { row, ledger } = first;
    const fire = { ...unmovedFire(partition, row, this.#clock.now()), periods: { from: undefined, to: ledger } };
    await new Promise((resolve) => this.#firing.store(owned, row, 0, fire, resolve));
    return warning;
  }

  /** Removes a schedule that does not fire any more, because it is suspended or over. */
  stopped(partition: number, nodeGroup: string, taskId: string): void {
    this.#resting.remove(nodeGroup, taskId);
    this.timer.remove(partition, nodeGroup, taskId);
  }

  /** Releases held runs of the task if the limit allows it. */
  releaseRuns(task: GuardedTask): void {
    this.#held.releaseNext(task);
  }

  /** Returns the ids of the live runs that are not held, if the schedule limits its runs. */
  unheldRuns(nodeGroup: string, taskId: string): string[] {
    return this.#guarded.find(nodeGroup, taskId)?.runs.flatMap(({ id, phase }) => (phase === 'held' ? [] : [id])) ?? [];
  }

  /** Starts a manual run. Returns undefined if `isOnlyFirst` prevents it. Rejects with the error of the store. */
  async runManually(
    partition: number,
    row: ScheduleRow,
    manual: ManualRun,
  ): Promise<(FireOutcome & { held: boolean }) | undefined> {
    const { id, scheduledAt, runState, policy, facts, atOnce = 0 } = manual;
    const owned = this.#groups.partitions.get(partition);
    const { plan } = this.plans.of(row);
    if (owned !== undefined && isGuardedPlan(plan) && this.#unguarded.mayExist(row))
      await new Promise<boolean>((resolve) => this.#unguarded.count(owned, row, resolve));
    // The count may have found the run of an earlier call. Memory must not get it twice, or one entry would never end.
    if (this.#guarded.has(id)) return { kind: 'fire', applied: false, again: true, runs: [], held: false };
    const { nodeGroup, taskId } = row;
    const task = this.#guarded.find(nodeGroup, taskId);
    // Without a limit of the schedule, that of the caller counts.
    const limit = isGuardedPlan(plan) ? plan.blocking.limit : atOnce;
    const held = limit > 0 && task !== undefined && task.runs.length >= limit;
    if (owned === undefined) throw new Error('the partition is not owned');
    const at = this.#clock.now();
    const entered = facts ? this.periods.enter(row, facts, manual, at) : { job: manual.job };
    if (entered === undefined) return undefined;
    const { job, periods } = entered;
    const run: FireRun = {
      id,
      taskKey: runKey(taskId, limit > 0, id),
      scheduledAt,
      held,
      counts: false,
      runState,
      ...(policy && { policy }),
      ...(job === undefined ? {} : { job }),
    };
    const fire: Fire = { ...unmovedFire(partition, row, at), runs: [run], periods };
    return new Promise((resolve, reject) => {
      this.#firing.store(owned, policy ? { ...row, policy } : row, limit, fire, (outcome, error) => {
        this.periods.settled(fire, outcome?.applied === true);
        if (outcome === undefined) reject(error);
        else resolve({ ...outcome, held });
      });
    });
  }
}

/** Returns an empty fire that leaves the next time as it is. */
function unmovedFire(partition: number, { nodeGroup, sched, version }: ScheduleRow, at: number): Fire {
  const unmoved = { from: undefined, nextAt: undefined, over: false };
  return { kind: 'fire', partition, nodeGroup, sched, version, ...unmoved, at, runs: [], passed: [] };
}
