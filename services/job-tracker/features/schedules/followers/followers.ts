import { toLtsError } from '../../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { maxRepeats } from '../../../../../shared/job/repeats.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { ObstacleStore } from '../../../core/history/done-work.ts';
import type { ScheduleControl } from '../edits/schedule-control.ts';
import type { Execution } from '../../../core/queue/owned-groups.ts';
import type { RepairLocks } from '../../../core/history/repair-locks.ts';
import { haveSameData } from '../../../core/history/same-data.ts';
import { findPart } from '../../../core/queue/find-part.ts';
import {
  type PeriodRule,
  periodRuleOf,
  unitOfPeriod,
  zonesDisagree,
} from '../../../../../shared/calendar/data-period.ts';
import { isOncePerPeriod } from '../periods/periods.ts';
import { mayBeOpen } from '../periods/open-slots.ts';
import { parseLedger } from '../periods/stored-ledger.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import {
  closesPeriod,
  followedTime,
  isForPastPeriod,
  keptRuns,
  periodOfRow,
  type RunPeriod,
  runPeriodOf,
} from '../../../core/reads/run-periods.ts';
import { withFollowerId } from './follower-id.ts';
import { join, type Joined, type JoinStore, type Leader, newest } from './join.ts';
import { misnamedSchedule } from './misnamed-schedules.ts';

/** Number of schedules behind a follower from which the search for a data period goes no deeper. */
const maxSearchedFollowers = 100;

export interface FollowerDeps {
  store: JoinStore & ObstacleStore;
  schedules: () => Pick<ScheduleControl, 'trigger'>;
  repairLocks: RepairLocks;
  clock: Pick<Clock, 'now'>;
  log: Logger;
  /** Called when a run has succeeded, and a follower has no schedule, joins a misnamed one, or its zone gives it another period. */
  onMissing?(nodeGroup: string, taskId: string, leader: Pick<Leader, 'id' | 'taskId'>): void;
}

/**
 * Starts the schedules that follow a run.
 *
 *   the runner has succeeded → make the runs of the followers → store the end of the run
 *
 * Their ids are derived from the run. So if the tracker dies in between, the worker delivers its result to the next
 * owner, which finds the runs that are there: none is lost, and none is made twice. Runs with followers end one after
 * the other in each group, so the last one of a join sees that the others have ended. Each ends before its followers
 * are made, and after all earlier ones were: by these times, a join knows which ends are new.
 */
export class Followers {
  readonly #ports: FollowerDeps;
  /** Promise of the last end of a run with followers, by group. */
  readonly #last = new Map<string, Promise<void>>();
  /** Time at which the last follower was created. */
  #madeAt = 0;

  constructor(ports: FollowerDeps) {
    this.#ports = ports;
  }

  /** Starts the followers of a run, then lets `end` store when it ended. Rejects if a follower cannot be started now. */
  async before(run: Execution, end: (at: number) => Promise<void>): Promise<void> {
    const { nodeGroup } = run;
    const { store, repairLocks, log } = this.#ports;
    const turn = (this.#last.get(nodeGroup) ?? Promise.resolve()).then(async () => {
      const at = Math.max(this.#ports.clock.now(), this.#madeAt + 1);
      const { id, scheduledAt } = run;
      const row = await store.status.findInstance({ id });
      const { taskId = '', job = Buffer.alloc(0), manual: isManual = false } = row ?? {};
      // A plain job has no scheduled time in its row.
      const fields = decodeJob(job);
      const period = periodOfRow(fields, { scheduledAt: row?.scheduledAt ?? 0, createdAt: scheduledAt });
      const leader = { id, taskId, scheduledAt, isManual, ...period };
      const missed: string[] = [];
      for (const task of leader.isSample ? [] : (run.policy.followers ?? [])) {
        const schedule = await store.status.findSchedule(nodeGroup, task);
        const follower = schedule?.job && decodeJob(schedule.job);
        const rule = follower && periodRuleOf(follower);
        if (schedule === undefined) log.warn('follower.missing', { group: nodeGroup, task, instanceId: id });
        else if (rule === undefined) await this.#start(leader, schedule);
        else await repairLocks.run(schedule, () => this.#start(leader, schedule));
        const isMisnamed = await misnamedSchedule(store, nodeGroup, follower?.follows_all ?? []);
        if (schedule === undefined || isMisnamed || zonesDisagree(periodRuleOf(fields), rule, period.nominal))
          missed.push(task);
      }
      await end(at);
      for (const task of missed) this.#ports.onMissing?.(nodeGroup, task, leader);
    });
    const over = turn.catch(() => undefined);
    this.#last.set(nodeGroup, over);
    void over.then(() => this.#last.get(nodeGroup) === over && this.#last.delete(nodeGroup));
    return turn;
  }

  async #start(leader: Leader, schedule: ScheduleRow): Promise<void> {
    const { store, schedules, clock, log } = this.#ports;
    const { nodeGroup, taskId } = schedule;
    const job = decodeJob(schedule.job ?? Buffer.alloc(0));
    const withPeriod = await this.#firstWithPeriod(nodeGroup, job);
    const rule = withPeriod && periodRuleOf(withPeriod);
    const run = { ...leader, nominal: followedTime(rule, leader) };
    const joined: Joined | undefined =
      job.follows_all.length === 0
        ? { ids: [run.id], last: run, isByPeriod: false }
        : await join(store, run, schedule, job.follows_all, rule);
    if (joined === undefined) return;
    const { ids, last, isByPeriod } = joined;
    // After a shift, a backfill or a late rerun, the follower must process the same period.
    const time =
      withPeriod || isByPeriod
        ? { scheduledTime: Math.min(last.scheduledAt, clock.now()), nominal: last.nominal }
        : { scheduledTime: 0 };
    const own = runPeriodOf(job, last.nominal);
    const isPast = isForPastPeriod(job, own);
    const turn = isPast || isOncePerPeriod(schedule) ? await this.#turnOf(run, schedule, own) : undefined;
    // Its ledger lacks the runs from when its task had none.
    if (isPast && turn === 'closed')
      return log.info('follower.skipped', { group: nodeGroup, task: taskId, instanceId: run.id });
    const once = turn && {
      mayBeEarly: true,
      isRepair: turn === 'open',
      isOnlyFirst: turn === 'closed' || turn === 'unknown',
    };
    try {
      const order = { nodeGroup, taskId, extParams: {}, payload: undefined, ...time, ...once };
      const trigger = async (instanceId: string): Promise<string> =>
        (await schedules().trigger({ ...order, instanceId })).instanceId;
      const start = { follower: schedule, leaders: ids, endingId: leader.id, now: clock.now() };
      if ((await withFollowerId(store, start, trigger)) === '')
        log.info('follower.skipped', { group: nodeGroup, task: taskId, instanceId: run.id });
      this.#madeAt = this.#ports.clock.now();
    } catch (error) {
      const { reason } = toLtsError(error);
      // The schedule has ended meanwhile.
      if (reason !== 'NOT_FOUND' && reason !== 'NEVER_FIRES') throw error;
      log.warn('follower.missing', { group: nodeGroup, task: taskId, instanceId: run.id });
    }
  }

  /** Judges a follower's period by its known runs. If it is `unknown`, the ledger decides. */
  async #turnOf(run: Leader, follower: ScheduleRow, own: RunPeriod): Promise<'open' | 'repeat' | 'closed' | 'unknown'> {
    const { store } = this.#ports;
    const rule = periodRuleOf(decodeJob(follower.job ?? Buffer.alloc(0)));
    const isOwn = ({ period, isSample }: RunPeriod): boolean => !isSample && period?.from === own.period?.from;
    const done = await newest(store, follower, async (each) => isOwn(each) && closesPeriod(store, each));
    if (done === undefined && (await newest(store, follower, isOwn)) && (await this.#mayBeOpen(follower, rule, own)))
      return 'open';
    if (done !== undefined && done.endedAt > 0 && done.state !== 'SUCCEEDED') return 'closed';
    if (await this.#repeatsSuccess(run, follower.nodeGroup, rule)) return 'repeat';
    return done === undefined ? 'unknown' : 'closed';
  }

  async #mayBeOpen(follower: ScheduleRow, rule: PeriodRule | undefined, { period }: RunPeriod): Promise<boolean> {
    const { store } = this.#ports;
    const slot = rule && period && unitOfPeriod(rule, period);
    const kept = keptRuns(await store.status.findLastRuns(follower.sched));
    return slot === undefined || mayBeOpen(store, parseLedger(follower.periods) ?? {}, kept, slot);
  }

  /** Whether a leader's run repeats its success for a whole period of this rule, and without data of its own. */
  async #repeatsSuccess(run: Leader, nodeGroup: string, rule: PeriodRule | undefined): Promise<boolean> {
    const { store } = this.#ports;
    const leader = run.isManual ? await store.status.findSchedule(nodeGroup, run.taskId) : undefined;
    if (leader === undefined || !isOncePerPeriod(leader, rule) || (await this.#keepsSuccess(run.id))) return false;
    const isByPeriod = isOncePerPeriod(leader);
    const keyOf = ({ period, nominal }: RunPeriod): unknown => (isByPeriod ? period?.from : nominal);
    // If its scheduled run has failed since the success, it only makes up for that.
    const last = await newest(
      store,
      leader,
      (each) => keyOf(each) === keyOf(run) && (each.state === 'SUCCEEDED' || !each.manual),
    );
    if (last?.state !== 'SUCCEEDED') return false;
    const [own, earlier] = await Promise.all(
      [run, last].map(async ({ id }) => (await store.status.findInstance({ id }))?.job),
    );
    return haveSameData(own, leader.job) || (last.manual !== true && haveSameData(own, earlier));
  }

  /** Whether a run only makes up for the failed work of one that has succeeded, or is not stored any more. */
  async #keepsSuccess(id: string): Promise<boolean> {
    const { status } = this.#ports.store;
    let run = await status.findInstance({ id });
    for (let depth = 0; run !== undefined && depth < maxRepeats; depth++) {
      const { repeats, rerun, workflow } = decodeJob(run.job ?? Buffer.alloc(0));
      if (repeats === '') return false;
      for (const step of rerun?.from_steps ?? [])
        if (!workflow || (await findPart({ status }, repeats, step))?.state === 'SUCCEEDED') return false;
      run = await status.findInstance({ id: repeats });
      if (run?.state === 'SUCCEEDED') break;
    }
    return true;
  }

  /** Returns the first job with a data period, among a schedule and those that start after it. */
  async #firstWithPeriod(nodeGroup: string, first: Job__Output): Promise<Job__Output | undefined> {
    if (first.data_period) return first;
    const tasks = new Set(first.followers);
    for (const task of tasks) {
      const job = decodeJob((await this.#ports.store.status.findSchedule(nodeGroup, task))?.job ?? Buffer.alloc(0));
      if (job.data_period) return job;
      if (tasks.size < maxSearchedFollowers) for (const each of job.followers) tasks.add(each);
    }
    return undefined;
  }
}
