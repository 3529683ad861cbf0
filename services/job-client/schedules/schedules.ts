import type { DeleteScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/DeleteScheduleResponse.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import { timesOfPeriods } from '../../../shared/rerun/period-times.ts';
import type { ListSchedulesRequest } from '../../../shared/grpc/generated/lts/v1/ListSchedulesRequest.ts';
import type { ListSchedulesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListSchedulesResponse.ts';
import type { PreviewScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/PreviewScheduleResponse.ts';
import type { RestoreScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/RestoreScheduleResponse.ts';
import type { ResumeScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/ResumeScheduleResponse.ts';
import type { Schedule__Output } from '../../../shared/grpc/generated/lts/v1/Schedule.ts';
import type { SuspendScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/SuspendScheduleResponse.ts';
import type { TriggerScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/TriggerScheduleResponse.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { newId } from '../../../shared/ids.ts';
import { checkDeclaredJobs, refuseDelay } from '../../../shared/definitions/checks.ts';
import type { PutScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/PutScheduleResponse.ts';
import { withEndlessRepeat } from '../../../shared/job/library/shorthands.ts';
import { checkJob, checkJobFields } from '../../../shared/job/check-job.ts';
import {
  checkBackfill,
  checkPreview,
  checkScheduleList,
  checkScheduleName,
  checkTrigger,
  type ScheduleName,
} from '../../../shared/job/check-schedule-request.ts';
import { backfillFailure, triggerFailure } from '../../../shared/errors/trigger-failure.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import type { CronReading, EnumName, JobInput } from '../../../shared/job/new-job.ts';
import type { BackfillScheduleRequest } from '../../../shared/grpc/generated/lts/v1/BackfillScheduleRequest.ts';
import type { BackfillScheduleResponse__Output } from '../../../shared/grpc/generated/lts/v1/BackfillScheduleResponse.ts';
import { dryTrigger } from '../../../shared/rerun/dry-trigger.ts';
import { delayOf } from '../../../shared/time/relative-time.ts';
import { stepTimeoutMs } from '../../../shared/access/rpc-table.ts';
import type { Moment } from '../../../shared/time/given-time.ts';

/** Filter and page of `schedules.list`. */
export interface ScheduleFilter extends Omit<ListSchedulesRequest, 'state'> {
  state?: EnumName<'SCHEDULE_STATE', 'ACTIVE' | 'SUSPENDED'>;
}

/** A manual run of a schedule, with optional overrides of the job's values. */
export interface NewTrigger extends ScheduleName {
  /** UUIDv7 of the run, which makes the call idempotent. Default: generated. */
  instance_id?: string;
  /** The only worker that may run it. It must be connected, and fit the job's placement. */
  node_id?: string;
  /** Parameters for this run. It also gets the other parameters of the job. */
  ext_params?: Record<string, string>;
  /** Payload for this run: bytes, or a string that is sent as UTF-8. */
  payload?: Uint8Array | string;
  /** Scheduled time of the run, such as a missed one: milliseconds since 1970 UTC, or a Date. Default: now. */
  scheduled_time?: number | Moment;
  /** The data period to run, such as 2026-12, in place of `scheduled_time`. */
  period?: string;
  /** Says that `payload` or `ext_params` select only some data of the period, so the run does not change its state. */
  sample?: boolean;
  /** Says that they are for the whole period. A schedule that runs each period once needs this or `sample` with them. */
  whole_period?: boolean;
  /** Rejects with VERSION_CONFLICT if the schedule has a run that was created after this time. */
  unless_run_after?: number | Moment;
  /** Returns the plan, and starts no run. */
  dry_run?: boolean;
}

/** A range of past scheduled times to run. */
export interface NewBackfill
  extends ScheduleName, Pick<BackfillScheduleRequest, 'instance_id' | 'at_once' | 'again' | 'dry_run'> {
  /** The data periods to run, such as 2026-12 or 2026-10..2026-12, in place of the fire times. */
  period?: string;
  /** First fire time, inclusive: milliseconds since 1970 UTC, or a Date. */
  time_from?: number | Moment;
  /** End of the range, exclusive. Default: now. */
  time_before?: number | Moment;
}

type Fixed =
  | 'task_id'
  | 'node_group'
  | 'instance_id'
  | 'request_id'
  | 'replace_on_exist'
  | 'ignore_on_exist'
  | 'passes_messages'
  | 'same_type_only'
  | 'warn_other_type'
  | 'original_task_id'
  | 'max_debounce'
  | 'suspended';

/**
 * Changes to a schedule, with the fields of NewJob. An omitted field keeps its value, and null restores its default.
 */
export type ScheduleChange = ScheduleName & {
  [K in Exclude<keyof JobInput, Fixed>]?: JobInput[K] | null;
} & {
  /** UUIDv7 of the change, which makes the call idempotent. Default: generated. */
  instance_id?: string;
  /** Expected version of the schedule. If it has another one, the call throws VERSION_CONFLICT. */
  version?: number;
};

/** A cron expression to preview. */
export interface NewPreview extends CronReading {
  cron_expression: string;
  /** First instant of the preview, inclusive: milliseconds since 1970 UTC, or a Date. Default: now. */
  from?: number | Moment;
  /** Number of fire times, 1 to 1,000. Default 10. */
  count?: number;
}

/**
 * Manages schedules through ScheduleService. All methods throw LtsError: INVALID_ARGUMENT, NOT_FOUND,
 * NO_TRACKER, DEADLINE_PASSED.
 */
export class Schedules {
  readonly #deps: CallDeps;
  readonly #timeoutMs: number;
  readonly #requireOpen: () => void;
  readonly #submitNodeGroup: string;

  constructor(deps: CallDeps, timeoutMs: number, requireOpen: () => void, submitNodeGroup = '') {
    this.#deps = deps;
    this.#timeoutMs = timeoutMs;
    this.#requireOpen = requireOpen;
    this.#submitNodeGroup = submitNodeGroup;
  }

  /**
   * Makes the schedule exist as given, and changes nothing if it already does. Its suspension and its count stay, and so
   * does its next time unless the times change. Throws NOT_CHANGEABLE if an owner declares it or a single job has its
   * task.
   */
  async put(schedule: JobInput): Promise<PutScheduleResponse__Output> {
    const job = checkJob(withEndlessRepeat(schedule), this.#submitNodeGroup);
    const { node_group = '' } = job;
    checkDeclaredJobs(node_group, [job]);
    // A typed job has turned its delay into a time.
    const delayMs = delayOf(schedule, schedule.trigger_time);
    if (delayMs !== undefined) refuseDelay({ delay: `${delayMs}ms` });
    const reply = await this.#call('ScheduleService/PutSchedule', { node_group, job });
    for (const warning of reply.warnings) this.#deps.warn?.(`${job.task_id}: ${warning}`);
    return reply;
  }

  /** Returns the schedule with its next ten scheduled times. */
  async get(name: ScheduleName): Promise<Schedule__Output> {
    const request = checkScheduleName(name);
    const { schedule } = await this.#call('ScheduleService/GetSchedule', request);
    if (schedule === null) throw new LtsError('INTERNAL', `the answer for ${request.task_id} holds no schedule`);
    return schedule;
  }

  /** Returns a page of schedules, by group and task. With `with_jobs: false`, their jobs are incomplete. */
  async list(filter: ScheduleFilter = {}): Promise<ListSchedulesResponse__Output> {
    const request = { ...checkScheduleList(filter), with_jobs: filter.with_jobs ?? true };
    return this.#call('ScheduleService/ListSchedules', request);
  }

  /**
   * Changes the given fields and keeps the rest, including a suspension. Never overwrites a concurrent change. Throws
   * VERSION_CONFLICT, or NEVER_FIRES if the schedule would never fire again.
   */
  async update(change: ScheduleChange): Promise<Schedule__Output> {
    const { task_id, node_group, instance_id = newId(this.#deps.clock.now()), version = 0, ...job } = change;
    const name = checkScheduleName({ task_id, node_group });
    // An undefined version must not let the change overwrite another one.
    if (Object.hasOwn(change, 'version') && !Number.isSafeInteger(change.version))
      throw new LtsError(
        'INVALID_ARGUMENT',
        `version is ${String(change.version)}; give that of the schedule, or leave it out`,
      );
    const given = Object.entries(job).filter(([, value]) => value !== undefined);
    const request = {
      ...name,
      instance_id,
      version,
      job: checkJobFields(job),
      fields: given.map(([field]) => field),
    };
    const { schedule, warnings } = await this.#call('ScheduleService/UpdateSchedule', request);
    if (schedule === null) throw new LtsError('INTERNAL', `the answer for ${task_id} holds no schedule`);
    for (const warning of warnings) this.#deps.warn?.(warning);
    return schedule;
  }

  /**
   * Stops firing until the schedule is resumed. Waiting runs are cancelled; active ones continue and are not retried.
   */
  async suspend(name: ScheduleName): Promise<SuspendScheduleResponse__Output> {
    const request = checkScheduleName(name);
    return this.#call('ScheduleService/SuspendSchedule', request);
  }

  /**
   * Resumes firing from now on, and skips the times in between. Throws FAILED_PRECONDITION if the schedule would never
   * fire again.
   */
  async resume(name: ScheduleName): Promise<ResumeScheduleResponse__Output> {
    const request = checkScheduleName(name);
    return this.#call('ScheduleService/ResumeSchedule', request);
  }

  /**
   * Deletes the schedule. Waiting runs are cancelled; active ones continue and are not retried. To stop them too, call
   * `cancel` by task afterwards.
   */
  async delete(name: ScheduleName): Promise<DeleteScheduleResponse__Output> {
    const request = checkScheduleName(name);
    return this.#call('ScheduleService/DeleteSchedule', request);
  }

  /**
   * Brings a deleted schedule back until the retention ends. It returns suspended, and fires no missed time. Throws
   * NOT_CHANGEABLE if a single job has its task.
   */
  async restore(name: ScheduleName): Promise<RestoreScheduleResponse__Output> {
    const request = checkScheduleName(name);
    const reply = await this.#call('ScheduleService/RestoreSchedule', request);
    for (const warning of reply.warnings) this.#deps.warn?.(`${request.task_id}: ${warning}`);
    return reply;
  }

  /**
   * Starts an extra run, even if the schedule is suspended. If the LtsError has `mayBeStored`, the run may start: repeat
   * the call only with its `instanceId`.
   */
  async trigger(trigger: NewTrigger): Promise<TriggerScheduleResponse__Output> {
    const { dry_run: isDryRun, period, ...checked } = checkTrigger(trigger);
    if (period !== undefined) {
      if (checked.scheduled_time || period.includes('..'))
        refuse('period', period, 'give one period, without scheduled_time');
      const { node_group, task_id } = checked;
      [checked.scheduled_time = 0] = await timesOfPeriods({ node_group, task_id, period }, (name, request) =>
        this.#call(name, request),
      );
    }
    if (isDryRun) return dryTrigger(checked, (name, request) => this.#call(name, request));
    const request = { ...checked, instance_id: checked.instance_id || newId(this.#deps.clock.now()) };
    const name = request.node_id ? 'ScheduleService/TriggerOnNode' : 'ScheduleService/TriggerSchedule';
    return this.#call(name, request).catch((error: unknown) => {
      throw triggerFailure(error, request.instance_id, `instance_id ${request.instance_id}`);
    });
  }

  /** Runs the past scheduled times in which nothing was done, and returns them with the plan. */
  async backfill(range: NewBackfill): Promise<BackfillScheduleResponse__Output> {
    this.#requireOpen();
    const request = checkBackfill(range);
    request.instance_id ||= newId(this.#deps.clock.now());
    return callOwner(this.#deps, 'ScheduleService/BackfillSchedule', request, stepTimeoutMs).catch((error: unknown) => {
      throw request.dry_run ? error : backfillFailure(error);
    });
  }

  /** Returns the fire times of a cron expression. */
  async preview(preview: NewPreview): Promise<PreviewScheduleResponse__Output> {
    const request = checkPreview(preview);
    return this.#call('ScheduleService/PreviewSchedule', request);
  }

  #call<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    this.#requireOpen();
    return callOwner(this.#deps, name, request, this.#timeoutMs);
  }
}
