import { LtsError, toLtsError } from '../../../../../shared/errors/lts-error.ts';
import type { SubmitResult } from '../../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { withoutSuspended } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { timeOfId } from '../../../../../shared/ids.ts';
import { formatInstant } from '../../../../../shared/schedule/instant.ts';
import { planOf, planToText, type SchedulePlan, timetableOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import { unclearZone } from '../../../../../shared/schedule/zone-names.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { CommitPipeline } from '../../../core/queue/commit-pipeline.ts';
import type { Enroll, ScheduleRow } from '../../../store/schedule-store.ts';
import type { Admit } from '../../../store/transitions.ts';
import { taskName } from '../firing/guarded-runs.ts';
import type { Scheduler } from '../firing/scheduler.ts';
import { smallJobBytes } from '../../../store/queue-rows.ts';
import { refusal, toResult, withWarnings } from '../../../core/admit/answers.ts';
import { refuse } from '../../../../../shared/job/field-checks.ts';

/** Maximum time for which a replaced schedule may catch up with its due times, and the interval between checks. */
const maxCatchUpMs = 5_000;
const pollIntervalMs = 100;

/** Maximum delay of the reply for a stored schedule, which must come before its caller's timeout. */
const maxReviewMs = 500;
const unreviewed =
  'its earlier periods have not been read yet; if it had any, check its next time with "lts schedule get"';

type Settle = (result: SubmitResult) => void;

/** Admits schedules (step 1): commits them durably, then replies. From then on they fire. */
export class Enrollment {
  readonly #pipeline: CommitPipeline;
  readonly #scheduler: Scheduler;
  readonly #clock: Clock;
  /** Submissions that wait until an earlier one has replaced the schedule, by task. */
  readonly #behind = new Map<string, (() => void)[]>();

  constructor(pipeline: CommitPipeline, scheduler: Scheduler, clock: Clock) {
    this.#pipeline = pipeline;
    this.#scheduler = scheduler;
    this.#clock = clock;
  }

  /**
   * Accepts a job that is a schedule. Throws INVALID_ARGUMENT if it would never fire. A schedule that it replaces first
   * fires for the times that have passed.
   */
  enroll(job: Job__Output, admit: Admit, settle: Settle): void {
    for (const field of ['nominal_time', 'pin', 'sample'] as const)
      if (job[field]) refuse(field, job[field], 'only runs have it; leave it out of a schedule');
    const until = this.#clock.monotonic() + maxCatchUpMs;
    const behind = this.#behind.get(taskName(admit.nodeGroup, admit.taskId));
    if (behind === undefined) this.#enroll(job, admit, settle, until);
    else behind.push(() => this.#again(job, admit, settle, until));
  }

  /**
   * @param until how long the submission may wait; monotonic milliseconds
   * @param isFirst whether others of the task wait for this one
   */
  #enroll(job: Job__Output, admit: Admit, settle: Settle, until: number, isFirst = false): void {
    const { dueAt: _dueAt, start: _start, ...submitted } = admit;
    const { plan, nextAt } = firstTime(job, submitted.createdAt);
    const enroll: Enroll = { ...submitted, kind: 'enroll', plan: planToText(plan), nextAt };
    // The stored job lacks the field, which would be wrong after a resume.
    if (job.suspended) Object.assign(enroll, { suspended: true, nextAt: undefined, job: withoutSuspended(admit.job) });
    this.#pipeline.add(
      enroll,
      (enrolled, error) => {
        if (error !== undefined) return settle(refusal(enroll.id, error));
        if (enrolled.result === 'owes')
          return isFirst ? this.#poll(job, admit, settle, until) : this.#wait(job, admit, settle, until);
        const result = toResult(enroll.id, enrolled);
        const answer = (warning?: string): void =>
          withWarnings([unclearZone(job.time_zone) ?? [], warning ?? []].flat(), settle)(result);
        // The first reply to a resent submit may be lost, and its warning with it.
        const first = enrolled.result === 'again' ? enrolled.first : enrolled.result;
        if (first === 'duplicate') return void this.#inTime(this.#scheduler.reviews.ofDuplicate(enroll)).then(answer);
        if (first !== 'accepted' && first !== 'replaced') return answer();
        const stored = 'sched' in enrolled ? enrolled : undefined;
        const row = rowOf(
          enroll,
          stored ?? { sched: 0, version: 0 },
          stored?.result === 'replaced' ? stored : { lastAt: undefined },
        );
        if (stored) this.#scheduler.enrolled(enroll.partition, row);
        if (!job.data_period) return answer();
        const review = this.#scheduler.reviewPeriods(
          enroll.partition,
          { ...row, job: enroll.job },
          first === 'accepted',
        );
        void this.#inTime(review, unreviewed).then(answer);
      },
      enroll.job.length,
    );
  }

  /** Returns the warning of a review, or the fallback if it fails or takes too long. */
  #inTime(review: Promise<string | undefined>, fallback?: string): Promise<string | undefined> {
    return new Promise((resolve) => {
      const giveUp = (): void => resolve(fallback);
      const timer = this.#clock.after(maxReviewMs, giveUp, { exact: true });
      void review.then(resolve, giveUp).finally(() => timer.cancel());
    });
  }

  #wait(job: Job__Output, admit: Admit, settle: Settle, until: number): void {
    const name = taskName(admit.nodeGroup, admit.taskId);
    const before = this.#behind.get(name);
    if (before !== undefined) return void before.push(() => this.#again(job, admit, settle, until));
    const behind: (() => void)[] = [];
    this.#behind.set(name, behind);
    const settled = (result: SubmitResult): void => {
      settle(result);
      this.#behind.delete(name);
      for (const next of behind) next();
    };
    this.#poll(job, admit, settled, until);
  }

  #poll(job: Job__Output, admit: Admit, settle: Settle, until: number): void {
    if (this.#clock.monotonic() < until)
      return void this.#clock.after(pollIntervalMs, () => this.#again(job, admit, settle, until, true));
    settle(
      refusal(
        admit.id,
        new LtsError(
          'TOO_MANY_CALLS',
          `the schedule of task ${job.task_id} cannot be replaced yet, because it still has to fire for times that have passed; send the same id again`,
        ),
      ),
    );
  }

  /** Tries again with the present time, because the old schedule has fired until now. */
  #again(job: Job__Output, admit: Admit, settle: Settle, until: number, isFirst = false): void {
    try {
      this.#enroll(job, { ...admit, createdAt: this.#clock.now() }, settle, until, isFirst);
    } catch (error) {
      settle(refusal(admit.id, toLtsError(error)));
    }
  }
}

/** Builds the row of a new schedule as the store has it. */
export function rowOf(
  enroll: Enroll,
  { sched, version }: { sched: number; version: number },
  { ran, lastAt }: { ran?: string | undefined; lastAt: number | undefined },
): ScheduleRow {
  const { id, nodeGroup, taskId, type, priority, needFeedback, submitNodeGroup, policy, plan, nextAt, job, createdAt } =
    enroll;
  return {
    sched,
    version,
    id,
    nodeGroup,
    taskId,
    type,
    priority,
    needFeedback,
    submitNodeGroup,
    policy,
    plan,
    nextAt,
    lastAt,
    ran,
    createdAt,
    state: enroll.suspended ? 'SUSPENDED' : 'ACTIVE',
    fires: 0,
    updatedAt: createdAt,
    job: job.length <= smallJobBytes ? Buffer.from(job) : undefined,
  };
}

/**
 * Searches the first time from now on. A repeated submission may be too late for that, so it counts from when its id
 * was made.
 */
function firstTime(job: Job__Output, now: number): { plan: SchedulePlan; nextAt: number } {
  try {
    return timesFrom(job, now);
  } catch (error) {
    const madeAt = job.instance_id === '' ? now : timeOfId(job.instance_id);
    if (toLtsError(error).reason !== 'INVALID_ARGUMENT' || madeAt >= now) throw error;
    return timesFrom(job, madeAt);
  }
}

function timesFrom(job: Job__Output, from: number): { plan: SchedulePlan; nextAt: number } {
  const plan = planOf(job, from);
  if (plan === undefined) throw new Error(`task ${job.task_id} has no schedule`);
  const nextAt = timetableOf(plan, spreadOf(job.node_group, job.task_id)).next(from);
  if (nextAt !== undefined) return { plan, nextAt };
  throw new LtsError(
    'INVALID_ARGUMENT',
    `the schedule of task ${job.task_id} would never fire${plan.endAt === 0 ? '' : ` before end_time ${formatInstant(plan.endAt) ?? plan.endAt}`}; give it a time in the future`,
  );
}
