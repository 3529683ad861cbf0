import type { StartCheck } from '../../../../../shared/access/job-rights.ts';
import { invalidField, LtsError, toLtsError } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { isId } from '../../../../../shared/ids.ts';
import { groupForm } from '../../../../../shared/job/job-names.ts';
import { isTaskId } from '../../../../../shared/job/names/name-rule.ts';
import { formatInstant } from '../../../../../shared/schedule/instant.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { timeSlices } from '../../../../../shared/time/time-slices.ts';
import type { PreviewTriggerResponse } from '../../../../../shared/grpc/generated/lts/v1/PreviewTriggerResponse.ts';
import { refuseCircle } from '../followers/follower-circle.ts';
import { forgottenId, type IdCheck } from '../../../core/admit/check-id.ts';
import type { DiskGuard } from '../../../core/queue/disk-guard.ts';
import type { FollowCommits } from '../../../core/queue/follow-commits.ts';
import type { Ownership } from '../../../core/ownership/ownership.ts';
import type { Backlog } from '../../../core/queue/backlog.ts';
import type { CommitPipeline, Settle } from '../../../core/queue/commit-pipeline.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { RepairLocks } from '../../../core/history/repair-locks.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import { type Alter, type AlterOutcome, type PastSchedule, type ScheduleRow } from '../../../store/schedule-store.ts';
import { newestRuns } from '../../../store/find-runs.ts';
import { newSeries } from '../../../store/ran-record.ts';
import type { Searches } from '../../../core/reads/searches.ts';
import { type Calendars, mayHavePeriods } from '../calendars/calendars.ts';
import { type GuardedRuns, taskName } from '../firing/guarded-runs.ts';
import { RanTimes } from '../firing/ran-times.ts';
import { resumedTime } from '../firing/resumed-time.ts';
import { ScheduleEdits, type UpdateOrder } from './schedule-edits.ts';
import type { Scheduler } from '../firing/scheduler.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { checkCalendar } from '../admit/check-calendar.ts';
import { reviewEdit } from '../periods/review-edit.ts';
import type { Triggered, TriggerOrder } from './trigger-order.ts';
import {
  checkChoice,
  choiceOf,
  planTrigger,
  planOf,
  type TriggerChoice,
  triggerPeriod,
  type TriggerStore,
} from './trigger-period.ts';
import { type TriggerTurn, TriggerTurns } from './trigger-turns.ts';
import { manualJob, takenOver } from './manual-job.ts';
import type { WorkerDirectory } from '../../../core/dispatch/worker-directory.ts';

/** The name of a schedule: its group and task. */
export interface ScheduleName {
  nodeGroup: string;
  taskId: string;
}

/** A schedule that a caller wants to start. */
export interface StartedSchedule extends ScheduleName {
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
}

/** A schedule with its next fire times. */
export interface ShownSchedule {
  schedule: ScheduleRow;
  /** Up to 10 times; none while it is suspended. For a fixed delay only the first one is known. */
  nextTimes: number[];
}

export interface ScheduleControlDeps {
  ownership: Ownership;
  pipeline: CommitPipeline;
  follow: FollowCommits;
  directory: WorkerDirectory;
  scheduler: Scheduler;
  calendars: Calendars;
  guarded: GuardedRuns;
  groups: OwnedGroups;
  backlog: Backlog;
  repairLocks: RepairLocks;
  store: Pick<QueueStore, 'readSchedule'> &
    TriggerStore &
    WithStatus<'findSchedule' | 'findPastSchedule' | 'findInstance' | 'listByIds' | 'listInstances'>;
  searches: Searches;
  disk: DiskGuard;
  checkId: IdCheck;
  newId: (now: number) => string;
  clock: Clock;
}

/** The runs of a schedule that was suspended or deleted. */
export interface StoppedRuns {
  /** Ids of runs that continue. */
  running: string[];
  /** Ids of waiting runs that were cancelled. */
  cancelled: string[];
  /** Whether further runs end later, because there are very many. */
  more: boolean;
}

const maxNextTimes = 10;
/** Maximum number of tries, since others may change the schedule in between. */
const maxTries = 5;
/** Maximum number of live runs at which a schedule still accepts a manual run. */
const maxRunsForTrigger = 1_000;

/**
 * Manages schedules on request. Every method throws INVALID_ARGUMENT for an invalid name, NOT_FOUND if no live schedule
 * has it, NOT_OWNER, LOADING or DRAINING if this tracker does not serve the group, and the errors of the store.
 */
export class ScheduleControl {
  readonly #deps: ScheduleControlDeps;
  readonly #edits: ScheduleEdits;
  /** Manual runs that are being stored, by id. */
  readonly #triggering = new Map<string, Promise<unknown>>();
  readonly #turns = new TriggerTurns();

  constructor(deps: ScheduleControlDeps) {
    this.#deps = deps;
    this.#edits = new ScheduleEdits(deps);
  }

  /** Returns a schedule. Past ones are returned until the retention ends, unless `liveOnly` is set. */
  async get(name: ScheduleName, liveOnly = false): Promise<ShownSchedule | PastSchedule> {
    this.#require(name);
    const { nodeGroup, taskId } = name;
    const { store } = this.#deps;
    const row = await store.status.findSchedule(nodeGroup, taskId);
    if (row !== undefined) return this.#show(row);
    if (liveOnly) throw notFound(name);
    const past = await this.#deps.searches.run(() => store.status.findPastSchedule(nodeGroup, taskId));
    if (past !== undefined) return past;
    throw new LtsError(
      'NOT_FOUND',
      `group ${nodeGroup} has no schedule ${taskId}; check the task and the group with "lts schedule list", or it ended too long ago to be kept (--retention, --retention-size)`,
    );
  }

  /** Suspends a schedule. `changed` is false if it was suspended before. */
  async suspend(name: ScheduleName): Promise<ShownSchedule & { changed: boolean; runs: StoppedRuns }> {
    const stopped = await this.#stop(name, 'suspend');
    return { ...(await this.#show(await this.#find(name))), ...stopped };
  }

  /** Resumes a schedule from now on. Throws NEVER_FIRES if it has no time left. */
  async resume(name: StartedSchedule): Promise<ShownSchedule & { changed: boolean }> {
    const partition = this.#require(name);
    for (let tries = 0; tries < maxTries; tries++) {
      const row = await this.#read(name);
      if (row.state === 'ACTIVE') return { ...(await this.#show(await this.#find(name))), changed: false };
      await this.#requireStart(name);
      const at = this.#deps.clock.now();
      const nextAt = resumedTime(row, this.#deps.scheduler.plans.of(row), at);
      const { result } = await this.#alter(
        {
          kind: 'alter',
          change: 'resume',
          partition,
          nodeGroup: name.nodeGroup,
          taskId: name.taskId,
          nextAt,
          version: row.version,
          at,
        },
        row,
      );
      if (result === 'unknown') throw notFound(name);
      if (result !== 'stale') return { ...(await this.#show(await this.#find(name))), changed: result === 'done' };
    }
    throw changedMeanwhile(name);
  }

  /** Changes some fields of the job. Throws VERSION_CONFLICT, NEVER_FIRES, INSTANCE_ID_CONFLICT, DISK_LOW. */
  async update(order: UpdateOrder): Promise<ShownSchedule & { warnings: string[] }> {
    const partition = this.#require(order);
    this.#deps.disk.requireRoom();
    const { taskId: task_id, nodeGroup: node_group, change } = order;
    if (change.followers.length > 0)
      await refuseCircle(this.#deps.store, { task_id, node_group, followers: change.followers });
    const { calendars, scheduler, clock } = this.#deps;
    if (change.calendar?.name) await calendars.read(change.calendar.name, node_group);
    const old = await this.#find(order);
    await this.#edits.change(partition, order);
    const row = await this.#find(order);
    const { ledger, warnings } = await reviewEdit(scheduler.periods, this.#deps.store, old, row, clock.now());
    const closed = await checkCalendar(calendars, decodeJob(row.job ?? Buffer.alloc(0)), clock.now()).catch(
      (error: unknown) => toLtsError(error).message,
    );
    return { ...(await this.#show({ ...row, periods: ledger?.text() })), warnings: warnings.concat(closed ?? []) };
  }

  /** Ends the schedule. */
  async remove(name: ScheduleName): Promise<StoppedRuns> {
    return (await this.#stop(name, 'delete')).runs;
  }

  async #stop(name: ScheduleName, change: 'suspend' | 'delete'): Promise<{ changed: boolean; runs: StoppedRuns }> {
    const partition = this.#require(name);
    const { result, running, cancelled, left } = await this.#alter({
      kind: 'alter',
      change,
      partition,
      nodeGroup: name.nodeGroup,
      taskId: name.taskId,
      at: this.#deps.clock.now(),
    });
    if (result === 'unknown') throw notFound(name);
    return {
      changed: result === 'done',
      runs: { running: running.map(({ id }) => id), cancelled: cancelled.map(({ id }) => id), more: left === true },
    };
  }

  /**
   * Starts a run now. The id is empty if `isOnlyFirst` prevents it. Throws INSTANCE_ID_CONFLICT if the id belongs to
   * something else, BACKLOG_FULL or DISK_LOW.
   */
  async trigger(order: TriggerOrder): Promise<Triggered> {
    if (!order.isByUser) return this.#triggerOnce(order);
    this.#require(order);
    const { store, repairLocks } = this.#deps;
    const row = await store.readSchedule(order.nodeGroup, order.taskId);
    return row && mayHavePeriods(row) ? repairLocks.run(row, () => this.#triggerOnce(order)) : this.#triggerOnce(order);
  }

  /** Returns what a trigger would do. */
  async previewTrigger(name: ScheduleName, choice: TriggerChoice): Promise<PreviewTriggerResponse> {
    this.#require(name);
    const { store, scheduler, clock } = this.#deps;
    const row = await this.#read(name);
    const facts = await scheduler.periods.find(row);
    refuseFuture(choice.scheduledTime, clock.now());
    checkChoice(row, facts, choice, clock.now());
    const period = facts && (await planTrigger(store, row, facts, choice, clock.now()));
    const sample = choice.isSample;
    return { ...period?.preview, plan: planOf(name.taskId, period), refusal: period?.refusal?.message ?? '', sample };
  }

  async #triggerOnce(order: TriggerOrder): Promise<Triggered> {
    const { instanceId } = order;
    // Concurrent repeats of a call take turns, so that the second finds the run of the first.
    for (let first = this.#triggering.get(instanceId); first !== undefined; first = this.#triggering.get(instanceId))
      await first.catch(() => undefined);
    const made = this.#turns.run(taskName(order.nodeGroup, order.taskId), (turn) => this.#trigger(order, turn));
    if (instanceId === '') return made;
    this.#triggering.set(instanceId, made);
    return made.finally(() => this.#triggering.delete(instanceId));
  }

  #checkTrigger({ instanceId, scheduledTime }: TriggerOrder, now: number): void {
    const { disk, checkId } = this.#deps;
    refuseFuture(scheduledTime, now);
    disk.requireRoom();
    if (instanceId !== '' && !isId(instanceId))
      throw invalidField(
        'instance_id',
        `instance_id is ${quoted(instanceId)}; use a UUIDv7 in lower case, or leave it out`,
      );
    if (instanceId !== '') checkId(instanceId, now);
  }

  async #trigger(order: TriggerOrder, turn: TriggerTurn): Promise<Triggered> {
    const { nodeGroup, taskId, instanceId, scheduledTime, isOnlyFirst, mayBeEarly } = order;
    this.#require(order);
    const { clock, newId, scheduler, guarded, groups, backlog, store } = this.#deps;
    const now = clock.now();
    this.#checkTrigger(order, now);
    const id = instanceId === '' ? newId(now) : instanceId;
    if (order.unlessRunAfter) await this.#refuseOvertaken(order, id, turn);
    let periods: string | undefined;
    for (let tries = 0; tries < maxTries; tries++) {
      const row = await this.#read(order);
      // A try that has lost against another run of the schedule does not count.
      if (row.periods !== periods) [periods, tries] = [row.periods, 0];
      const facts = await scheduler.periods.find(row);
      // Since the first call with this id, its worker may have left, or its run may have closed the period.
      const mayBeRefused = order.pin || (facts && order.isByUser);
      if (guarded.has(id) || (mayBeRefused && (await store.status.findInstance({ id })))) return this.#again(order, id);
      const runs = guarded.find(nodeGroup, taskId)?.runs.length ?? 0;
      if (runs >= maxRunsForTrigger)
        throw new LtsError(
          'BACKLOG_FULL',
          `task ${taskId} of group ${nodeGroup} has ${runs} runs that have not ended, at most ${maxRunsForTrigger} are possible; wait, or cancel some`,
        );
      await this.#requireStart(order);
      if (order.isByUser) checkChoice(row, facts, choiceOf(order), now);
      const period = facts && order.isByUser ? await triggerPeriod(store, row, facts, order, now) : undefined;
      const { nominal, isRepair } = period ?? order;
      const plan = order.isByUser && { plan: planOf(taskId, period) };
      // With facts, the scheduler writes the nominal time.
      const asked = facts ? { ...order, nominal: undefined } : order;
      const own = await manualJob(asked, () => this.#find(order), this.#deps.directory);
      const kept = await takenOver(store, order, own.policy ?? row.policy);
      await turn.entered;
      const group = groups.group(nodeGroup, this.#require(order));
      if (backlog.room(group) <= 0) {
        if (instanceId !== '' && (await store.status.findInstance({ id })) !== undefined) return this.#again(order, id);
        throw backlog.refusal(group);
      }
      turn.pass();
      const made = await scheduler.runManually(this.#require(order), row, {
        id,
        scheduledAt: scheduledTime === 0 ? now : scheduledTime,
        ...own,
        ...kept,
        facts,
        nominal,
        isOnlyFirst,
        mayBeEarly,
        isRepair,
        ...(order.atOnce === undefined ? {} : { atOnce: order.atOnce }),
      });
      if (made === undefined) return { instanceId: '', waits: false };
      if (made.again) return this.#again(order, id);
      if (made.forgotten) throw forgottenId(id);
      if (made.applied) return { instanceId: id, waits: made.held, ...plan };
      await turn.ended;
    }
    throw changedMeanwhile(order);
  }

  async #refuseOvertaken(
    { nodeGroup, taskId, unlessRunAfter = 0 }: TriggerOrder,
    id: string,
    turn: TriggerTurn,
  ): Promise<void> {
    const { store } = this.#deps;
    await turn.ended;
    const [newest] = await newestRuns(store, { nodeGroup, taskId, states: [] }, 1);
    if (newest === undefined || newest.createdAt <= unlessRunAfter || (await store.status.findInstance({ id }))) return;
    throw new LtsError(
      'VERSION_CONFLICT',
      `schedule ${taskId} has got the run ${newest.id} meanwhile; look at that first`,
    );
  }

  /** Replies to a repeated call. */
  async #again({ nodeGroup, taskId }: ScheduleName, id: string): Promise<Triggered> {
    const known = await this.#deps.store.status.findInstance({ id });
    if (known !== undefined && known.nodeGroup === nodeGroup && known.taskId === taskId)
      return { instanceId: id, waits: known.waitsFor === 'run', isResent: true };
    throw new LtsError(
      'INSTANCE_ID_CONFLICT',
      `instance_id ${id} was already used, but not for a run of task ${taskId} of group ${nodeGroup}; use a new id`,
    );
  }

  #require({ nodeGroup, taskId }: ScheduleName): number {
    if (!groupForm.test(nodeGroup))
      throw invalidField('node_group', `node_group is ${quoted(nodeGroup)}; name the group of the schedule`);
    if (!isTaskId(taskId))
      throw invalidField('task_id', `task_id is ${quoted(taskId)}; use the task_id of the schedule`);
    return this.#deps.ownership.require(nodeGroup);
  }

  /**
   * Checks that the caller may start the job. Call this after the row is read: if the job changes later, the commit
   * finds that row stale.
   */
  async #requireStart(name: StartedSchedule): Promise<void> {
    if (name.checkStart !== undefined) name.checkStart(decodeJob((await this.#find(name)).job ?? Buffer.alloc(0)));
  }

  /** Reads the schedule in the order of commits, as its owner must see it. */
  async #read(name: ScheduleName): Promise<ScheduleRow> {
    const row = await this.#deps.store.readSchedule(name.nodeGroup, name.taskId);
    if (row === undefined) throw notFound(name);
    return row;
  }

  /** Reads the schedule with its job. */
  async #find(name: ScheduleName): Promise<ScheduleRow> {
    const row = await this.#deps.store.status.findSchedule(name.nodeGroup, name.taskId);
    if (row === undefined) throw notFound(name);
    return row;
  }

  async #show(row: ScheduleRow): Promise<ShownSchedule> {
    const { scheduler, calendars, clock } = this.#deps;
    await calendars.refreshFor([row]);
    const schedule = calendars.shown(row);
    const { plan } = scheduler.plans.of(schedule);
    const timetable = calendars.shownTimetable(schedule, plan);
    const { nextAt, fires } = schedule;
    if (nextAt === undefined) return { schedule, nextTimes: [] };
    if (plan.times.kind === 'repeat' && plan.times.fixedDelay) return { schedule, nextTimes: [nextAt] };
    const left = plan.count < 0 ? maxNextTimes : Math.min(maxNextTimes, plan.count - fires);
    const ran = new RanTimes(schedule);
    const giveWay = timeSlices(clock);
    const nextTimes: number[] = [];
    let at = ran.isSetBack ? ran.next(timetable, nextAt) : nextAt;
    for (; at !== undefined && nextTimes.length < left; at = ran.next(timetable, at + 1)) {
      nextTimes.push(at);
      await giveWay();
    }
    return { schedule, nextTimes };
  }

  /** Stores the change, then updates memory. */
  #alter(alter: Alter, row?: ScheduleRow): Promise<AlterOutcome> {
    const { pipeline, scheduler, follow } = this.#deps;
    const { change, partition, nodeGroup, taskId, nextAt, at } = alter;
    return new Promise((resolve, reject) => {
      const settle: Settle<Alter> = (altered, error) => {
        if (error !== undefined) return reject(error);
        if (altered.result === 'done' && row !== undefined)
          scheduler.changed(partition, {
            ...row,
            ...newSeries(row, at),
            state: 'ACTIVE',
            nextAt,
            version: altered.version,
            updatedAt: at,
          });
        if (altered.result === 'done' && row === undefined) scheduler.stopped(partition, nodeGroup, taskId);
        follow.cancelled(nodeGroup, { cancelled: altered.cancelled, cancelling: [] });
        resolve(altered);
      };
      if (change === 'suspend' || change === 'delete') scheduler.ending.end(alter, change, settle);
      else pipeline.add(alter, settle);
    });
  }
}

function refuseFuture(scheduledTime: number, now: number): void {
  if (scheduledTime > now)
    throw invalidField(
      'scheduled_time',
      `scheduled_time is ${scheduledTime} (${formatInstant(scheduledTime) ?? 'beyond all calendars'}), which is in the future; give a time that has passed, or leave it out to run now`,
    );
}

function notFound({ nodeGroup, taskId }: ScheduleName): LtsError {
  return new LtsError(
    'NOT_FOUND',
    `group ${nodeGroup} has no live schedule ${taskId}; check the task and the group, and see with "lts schedule get" whether it has ended`,
  );
}

function changedMeanwhile({ nodeGroup, taskId }: ScheduleName): LtsError {
  return new LtsError(
    'VERSION_CONFLICT',
    `schedule ${taskId} of group ${nodeGroup} was changed by others at the same time, again and again; call again`,
  );
}
