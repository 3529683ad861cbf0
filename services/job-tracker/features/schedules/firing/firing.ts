import { LtsError, toLtsError } from '../../../../../shared/errors/lts-error.ts';
import { skippedTimeOf, type SkipSource } from './skipped-times.ts';
import { timeOfId } from '../../../../../shared/ids.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { Histogram } from '../../../../../shared/metrics/histogram.ts';
import type { Dispatcher } from '../../../core/dispatch/dispatcher.ts';
import { isTooLate } from '../../../core/dispatch/late-runs.ts';
import type { Reservation } from '../../../core/dispatch/reservation.ts';
import type { Backlog } from '../../../core/queue/backlog.ts';
import type { CommitPipeline, Settle } from '../../../core/queue/commit-pipeline.ts';
import type { FollowCommits } from '../../../core/queue/follow-commits.ts';
import type { GroupQueue, OwnedGroups, OwnedPartition } from '../../../core/queue/owned-groups.ts';
import type { Fire, FireOutcome, FireRun, ScheduleRow } from '../../../store/schedule-store.ts';
import { isManual, timeOf } from '../../../store/task-key.ts';
import type { Cancel } from '../../../store/transitions.ts';
import type { GivesWay, LiveRun } from './blocking.ts';
import { type Calendars, mayHavePeriods } from '../calendars/calendars.ts';
import { decideFire, type DueSchedule, type FireDecision, isGuardedPlan, lastAtAfter } from './decide-fire.ts';
import type { FiringRow } from './fire-window.ts';
import type { UnguardedRuns } from './unguarded-runs.ts';
import type { GuardedRuns, OwnedRun } from './guarded-runs.ts';
import type { PlanCache } from './plan-cache.ts';
import { decidePeriods } from '../periods/decide-periods.ts';
import type { PeriodFacts, Periods } from '../periods/periods.ts';

/** Called once, with the outcome or the error. */
export type Fired = (outcome: FireOutcome | undefined, error: LtsError | undefined) => void;

/** Called once, with the next state of the schedule too. */
type Advanced = (next: ScheduleRow | undefined, ...result: Parameters<Fired>) => void;

/** The scheduled times that this process has answered. Manual runs do not count. */
export interface FireTotals {
  readonly outcomes: Record<'fired' | 'missed' | 'discarded', number>;
  readonly lateness: Histogram;
}

/**
 * Fires a schedule: decides, stores the decision in one commit, then updates memory. A run starts in the same commit if
 * a worker is free.
 */
export class Firing {
  readonly totals: FireTotals = { outcomes: { fired: 0, missed: 0, discarded: 0 }, lateness: new Histogram() };
  readonly #groups: OwnedGroups;
  readonly #pipeline: CommitPipeline;
  readonly #dispatcher: Dispatcher;
  readonly #follow: FollowCommits;
  readonly #guarded: GuardedRuns;
  readonly #unguarded: UnguardedRuns;
  readonly #plans: PlanCache;
  readonly #calendars: Calendars;
  readonly #catalog: SkipSource | undefined;
  readonly #periods: Periods;
  /** Facts that were read for a fire, by its row. */
  readonly #facts = new WeakMap<ScheduleRow, PeriodFacts>();
  readonly #backlog: Backlog;
  readonly #clock: Clock;
  readonly #newId: (now: number) => string;
  readonly #log: Logger;
  /** Fires that wait for the outcome of an uncommitted run of their task. */
  #waiting: (() => unknown)[] = [];

  constructor(deps: {
    groups: OwnedGroups;
    pipeline: CommitPipeline;
    dispatcher: Dispatcher;
    follow: FollowCommits;
    guarded: GuardedRuns;
    unguarded: UnguardedRuns;
    plans: PlanCache;
    calendars: Calendars;
    catalog?: SkipSource;
    periods: Periods;
    backlog: Backlog;
    clock: Clock;
    newId: (now: number) => string;
    log: Logger;
  }) {
    this.#groups = deps.groups;
    this.#pipeline = deps.pipeline;
    this.#dispatcher = deps.dispatcher;
    this.#follow = deps.follow;
    this.#guarded = deps.guarded;
    this.#unguarded = deps.unguarded;
    this.#plans = deps.plans;
    this.#calendars = deps.calendars;
    this.#catalog = deps.catalog;
    this.#periods = deps.periods;
    this.#backlog = deps.backlog;
    this.#clock = deps.clock;
    this.#newId = deps.newId;
    this.#log = deps.log;
  }

  /**
   * Answers the due times of a schedule and calls `fired` with its next state, or undefined if it is over. First waits
   * for uncommitted runs of the task, manually or of a replaced schedule, so that no time is discarded for a run that
   * may never live. Returns the number of runs and passed times that are being committed, or 0 if it is not known yet.
   */
  fire(owned: OwnedPartition, row: FiringRow, fired: Advanced, counted = false, isSwept = false): number {
    const now = this.#clock.now();
    const { plan, timetable: candidates } = this.#plans.of(row);
    const again = (swept = isSwept): unknown =>
      this.#groups.partitions.get(owned.partition) === owned
        ? this.fire(owned, row, fired, false, swept)
        : fired(undefined, undefined, undefined);
    const reading = (plan.calendar && this.#calendars.pendingRead()) ?? this.#unguarded.readAfterFailure(row);
    if (reading !== undefined) {
      void reading.then((error) => (error === undefined ? again() : fired(undefined, undefined, error)));
      return 0;
    }
    if (!counted && isGuardedPlan(plan) && this.#unguarded.mayExist(row)) {
      this.#unguarded.count(owned, row, (isOwned) =>
        isOwned ? this.fire(owned, row, fired, true, isSwept) : fired(undefined, undefined, undefined),
      );
      return 0;
    }
    const live = this.#guarded.find(row.nodeGroup, row.taskId)?.runs ?? [];
    if (live.some(({ seq }) => seq === undefined)) {
      this.#waiting.push(again);
      return 0;
    }
    const sweep = isSwept ? undefined : this.#endLateRuns(owned, row, live);
    if (sweep !== undefined) {
      void sweep.then(() => again(true)).catch((error: unknown) => fired(undefined, undefined, toLtsError(error)));
      return 0;
    }
    const timetable = plan.calendar ? this.#calendars.firingTimetable(row, plan, candidates, now) : candidates;
    if (timetable instanceof LtsError) {
      fired(undefined, undefined, timetable);
      return 0;
    }
    const hasPeriods = mayHavePeriods(row) && this.#periods.concerns(row);
    const facts = hasPeriods ? (this.#facts.get(row) ?? this.#periods.known(row)) : undefined;
    if (hasPeriods && facts === undefined) {
      this.#readFacts(row, again).catch((error: unknown) => fired(undefined, undefined, toLtsError(error)));
      return 0;
    }
    const due = {
      row,
      plan,
      timetable: facts ? candidates : timetable,
      live: [...live, ...this.#unguarded.foundFor(row)].map((run) => this.#asLive(run)),
      skippedTime: skippedTimeOf(this.#catalog, row.nodeGroup, row.taskId),
      backlog: this.#backlogOf(row, owned),
    };
    const newId = (): string => this.#newId(now);
    if (facts) this.#facts.delete(row);
    const decision = facts ? decidePeriods(due, facts, now, newId) : decideFire(due, now, newId);
    return this.#commit(owned, row, plan.blocking.limit, decision, now, fired);
  }

  #asLive({ id, taskKey, phase }: Omit<LiveRun, 'begun'>): LiveRun {
    return { id, taskKey, phase, begun: this.#groups.executions.has(id) };
  }

  async #readFacts(row: ScheduleRow, again: () => unknown): Promise<void> {
    this.#facts.set(row, await this.#periods.read(row));
    again();
  }

  /** Ends the runs that have passed their `start_within`, so that no time is discarded for a run that will never start. */
  #endLateRuns(
    { partition }: OwnedPartition,
    { nodeGroup, policy }: FiringRow,
    live: readonly OwnedRun[],
  ): Promise<unknown> | undefined {
    if (policy.startWithinMs === undefined) return undefined;
    const suspects = live.filter(({ id, taskKey, phase }) => {
      const scheduledAt = isManual(taskKey) ? timeOfId(id) : timeOf(taskKey);
      const hasBegun = phase === 'waiting' || phase === 'asleep' || this.#groups.executions.has(id);
      return !hasBegun && isTooLate({ policy, scheduledAt }, this.#clock);
    });
    if (suspects.length === 0) return undefined;
    return Promise.all(
      suspects.map(({ id }) => this.#dispatcher.lateRuns.endIfLate({ name: nodeGroup, partition }, id)),
    );
  }

  #commit(
    owned: OwnedPartition,
    row: FiringRow,
    limit: number,
    decision: FireDecision,
    now: number,
    fired: Advanced,
  ): number {
    const { runs, passed, nextAt, over, record, periods } = decision;
    const { nodeGroup, sched, version } = row;
    const { partition } = owned;
    // The runs in the way may be among those that are being ended, so the time stays due until that is done.
    if (passed.some(({ state }) => state === 'DISCARDED') && this.#groups.isHalted(nodeGroup, row.taskId)) {
      fired(undefined, undefined, new LtsError('LOADING', `earlier runs of ${row.taskId} are being ended`));
      return 0;
    }
    const change = {
      nodeGroup,
      sched,
      version,
      from: row.nextAt,
      nextAt,
      over,
      at: now,
      runs,
      passed,
      record,
      periods,
    };
    this.store(owned, row, limit, { kind: 'fire', partition, ...change }, (outcome, error) => {
      if (error !== undefined && limit === 0) this.#unguarded.failed(row);
      if (outcome?.applied !== true) return fired(undefined, outcome, error);
      this.#followUp(partition, row, decision);
      this.#count(decision);
      this.#follow.passed(row, passed.length);
      const next = { ...row, nextAt, fires: row.fires + runs.length, lastAt: lastAtAfter(row, decision), ...record };
      if (periods !== undefined) next.periods = periods.to;
      fired(over ? undefined : next, outcome, undefined);
    });
    return runs.length + passed.length;
  }

  #count({ runs, passed, missed }: FireDecision): void {
    const { outcomes, lateness } = this.totals;
    outcomes.fired += runs.length;
    outcomes.missed += missed?.count ?? 0;
    for (const { state } of passed) if (state === 'DISCARDED') outcomes.discarded++;
    for (const { scheduledAt } of runs) lateness.observe(this.#clock.now() - scheduledAt);
  }

  /** Logs the missed times, and ends the runs that must give way to the new one. */
  #followUp(partition: number, { nodeGroup, taskId }: ScheduleRow, { missed, giveWay }: FireDecision): void {
    if (missed !== undefined)
      this.#log.warn('schedule.missed', {
        group: nodeGroup,
        task: taskId,
        times: missed.count,
        from: new Date(missed.from).toISOString(),
        to: new Date(missed.to).toISOString(),
      });
    for (const run of giveWay) this.#end(partition, nodeGroup, run);
  }

  #backlogOf({ nodeGroup }: ScheduleRow, { partition }: OwnedPartition): DueSchedule['backlog'] {
    const group = this.#groups.group(nodeGroup, partition);
    return { room: this.#backlog.room(group), full: this.#backlog.describeFull(group) };
  }

  /** Stores a fire. Memory is updated before `fired` is called. */
  store(owned: OwnedPartition, row: ScheduleRow, limit: number, fire: Fire, fired: Fired): void {
    const { runs, nodeGroup, partition } = fire;
    const group = this.#groups.group(nodeGroup, partition);
    const reserved = runs.map((run) => this.#reserve(group, row, run));
    this.#guarded.begin(partition, nodeGroup, row.taskId, limit, runs);
    this.#pipeline.add(
      fire,
      (stored, error) => {
        const applied = stored?.applied === true;
        runs.forEach((run, index) => {
          const made = applied ? stored.runs[index] : undefined;
          this.#release(group, run, reserved[index], made?.placement === 'started');
          // The partition was loaded again, and the load contains the run.
          if (this.#groups.partitions.get(partition) !== owned) return;
          if (made === undefined) this.#guarded.ended(run.id);
          else this.#made(group, row, fire, run, made, reserved[index]);
        });
        fired(stored, error);
        for (const again of this.#waiting.splice(0)) again();
      },
      runs.reduce(
        (bytes, { job, runState }) => bytes + (job?.length ?? 0) + (runState?.earlier?.bytes ?? 0),
        bytesOf(fire),
      ),
    );
  }

  #reserve(group: GroupQueue, row: ScheduleRow, run: FireRun): Reservation | undefined {
    const policy = this.#dispatcher.expectedPolicy(group, { type: row.type, policy: run.policy ?? row.policy });
    if (policy !== row.policy) run.policy = policy;
    if (run.held) return undefined;
    const job = run.job ?? row.job;
    const mayStart =
      job !== undefined &&
      row.policy.limitKey === undefined &&
      run.runState === undefined &&
      !isTooLate({ policy: row.policy, scheduledAt: run.scheduledAt }, this.#clock);
    const starting = { id: run.id, type: row.type, policy };
    const reservation = mayStart ? this.#dispatcher.reserve(group, starting, job.length) : undefined;
    if (reservation === undefined) group.admitting++;
    else if (reservation.policy !== policy) run.policy = reservation.policy;
    run.start = reservation?.start;
    return reservation;
  }

  #release(group: GroupQueue, run: FireRun, reservation: Reservation | undefined, started: boolean): void {
    if (run.held) return;
    if (reservation === undefined) group.admitting--;
    else reservation.release(started);
    if (reservation !== undefined && !started) this.#dispatcher.dispatch(group);
  }

  #made(
    group: GroupQueue,
    { type, priority, policy: ofSchedule, job }: ScheduleRow,
    { partition, at: createdAt }: Fire,
    { id, scheduledAt: dueAt, job: ownJob = job, policy = ofSchedule }: FireRun,
    { seq, placement }: FireOutcome['runs'][number],
    reservation: Reservation | undefined,
  ): void {
    const run = { partition, id, nodeGroup: group.name, type, priority, dueAt, createdAt, policy, job: ownJob };
    this.#follow.created(group, run, seq, placement, reservation);
    this.#guarded.made(id, seq);
  }

  /** Ends a run early. If that fails, the run ends by itself, and the new run is held until then. */
  #end(partition: number, nodeGroup: string, { id, state, message }: GivesWay): void {
    const ended: Settle<Cancel> = (outcome, error) => {
      if (error === undefined) this.#follow.cancelled(nodeGroup, outcome, message);
    };
    const cancel: Cancel = { kind: 'cancel', partition, nodeGroup, id, at: this.#clock.now() };
    this.#pipeline.add({ ...cancel, as: { state, message } }, ended);
    // The first transition leaves a run on a worker alone, so this one cancels it.
    if (state === 'CANCELLED') this.#pipeline.add(cancel, ended);
  }
}

/** Approximate size of a fire without the jobs of its runs. */
function bytesOf({ runs, passed }: Fire): number {
  return passed.reduce((bytes, { job }) => bytes + (job?.length ?? 0), 256 + 1_024 * (runs.length + passed.length));
}
