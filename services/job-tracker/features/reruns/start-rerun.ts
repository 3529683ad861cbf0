/* Stores the new run of a rerun: as a manual run of its schedule, or as a single job. */
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { type Reason, reasons } from '../../../../shared/errors/reasons.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { RetriedJob } from '../../../../shared/grpc/generated/lts/v1/RetriedJob.ts';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { asRepeated, decodeJob, encodeJob, withInstanceId } from '../../../../shared/grpc/codecs/job-codec.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { jobFieldNamed } from '../../../../shared/job/job-fields.ts';
import { unknownField } from '../../../../shared/job/unknown-field.ts';
import { fixedPeriodOf } from '../../../../shared/calendar/data-period.ts';
import { withLinkedTrace } from '../../../../shared/trace/job-bytes.ts';
import { closesPeriod, periodOfRow } from '../../core/reads/run-periods.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import type { TriggerOrder } from '../schedules/edits/trigger-order.ts';
import { taskOfStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { type RerunPlan } from './rerun-plan.ts';
import { jobOf } from '../waiting/run-state.ts';
import { type RerunTarget } from './rerun-target.ts';
import type { RerunDeps } from './rerun-many.ts';
import { workKeyOf } from './later-runs.ts';
import type { NewRerun } from '../../core/admit/job-admission.ts';

export type Outcome = Omit<RetriedJob, 'instance'>;

/** How a rerun meets the live runs of its task. */
export interface TaskPlace {
  /** Whether it waits behind them. Otherwise it is an ordinary job, which may be a duplicate. */
  waitsInLine: boolean;
  /** The id of the run that it waits for. */
  behind?: string;
}

/** Decides that a rerun waits in line, unless the newest live run of its task does the same work, or may be replaced. */
export async function placeInTask(
  { store }: RerunDeps,
  row: InstanceRow,
  payload: Buffer | undefined,
): Promise<TaskPlace> {
  const job = { ...decodeJob(withTaskOfPart(row, row.job ?? Buffer.alloc(0))), ...(payload && { payload }) };
  const live = await store.status.findInstance({ nodeGroup: row.nodeGroup, taskId: job.task_id || row.taskId });
  // The runs of a live schedule follow its own rules.
  if (live?.endedAt !== 0 || live.scheduledAt > 0) return { waitsInLine: true };
  // The times of an ended schedule have the same data, but are different work.
  const isComparable = !job.passes_messages && (row.scheduledAt === 0 || job.data_period !== null);
  const isSameWork = isComparable && workKeyOf(live, jobOf(live)) === workKeyOf(row, job);
  // The next submit would replace the rerun, as the last in the line, and let this job run.
  const isReplaceable = live.attempts === 0 && jobOf(live).replace_on_exist && jobOf(live).repeats === '';
  return isSameWork || isReplaceable ? { waitsInLine: false } : { waitsInLine: true, behind: live.id };
}

/** @param hasLedger whether the rerun must be entered into the ledger of an ended schedule */
export async function startRerun(
  deps: RerunDeps,
  target: RerunTarget & TaskPlace & { hasLedger: boolean },
  payload: Buffer | undefined,
  again: InheritedFields,
): Promise<Outcome> {
  const { source: row, id, isSample, waitsInLine, hasLedger } = target;
  const job = row.job ?? Buffer.alloc(0);
  try {
    // Earlier releases stored bytes that decode as another job once fields are cut out of them.
    unknownField(job);
    if (row.scheduledAt > 0) {
      const { nodeGroup, taskId } = row;
      if ((await deps.store.status.findSchedule(nodeGroup, taskId)) !== undefined)
        return await trigger(deps, target, job, payload, again);
      if (job.length === 0)
        throw new LtsError(
          'NOT_FOUND',
          `the schedule of task ${taskId} has ended, and run ${row.id} has no copy of its job; submit the job again`,
        );
    }
    deps.checkStart?.(decodeJob(job));
    const now = deps.clock.now();
    const { bytes, dueAt } = oneShotOf(row, withTaskOfPart(row, isSample ? asSample(job) : job), id, payload, now);
    const admit = (): Promise<Outcome> =>
      admitRerun(deps, asRepeated(withLinkedTrace(bytes), again), { id, dueAt, waitsInLine });
    return await (hasLedger ? deps.pastReruns.run(row, { id, job: bytes }, admit, hasNoRun) : admit());
  } catch (error) {
    return refused(toLtsError(error), id);
  }
}

async function admitRerun({ admission }: RerunDeps, job: Buffer, rerun: NewRerun): Promise<Outcome> {
  const { id } = rerun;
  try {
    return toOutcome(await admission.rerun(job, rerun), id);
  } catch (error) {
    return refused(toLtsError(error), id);
  }
}

function asSample(job: Buffer): Buffer {
  return encodeJob({ ...decodeJob(job), sample: true });
}

function hasNoRun({ new_instance_id: id }: Outcome): boolean {
  return id === undefined;
}

/** Fields that the new run inherits from the ended one. */
type InheritedFields = RerunPlan['again'];

/** Reruns a run of a live schedule as a manual run for the same scheduled time, under the rules of the schedule. */
async function trigger(
  { store, schedules, checkStart }: RerunDeps,
  { source: row, id: instanceId, isSample }: RerunTarget,
  job: Buffer,
  payload: Buffer | undefined,
  again: InheritedFields,
): Promise<Outcome> {
  const { nodeGroup, taskId, scheduledAt: scheduledTime } = row;
  const { pin } = decodeJob(job);
  await schedules.trigger({
    pin: pin && { ...pin, process_id: '' },
    nodeGroup,
    taskId,
    instanceId,
    scheduledTime,
    payload,
    extParams: {},
    checkStart,
    isSample,
    mayBeEarly: !row.manual,
    isRepair: !(await closesPeriod(store, row)),
    // A scheduled time that never ran may have no stored job.
    nominal: job.length === 0 ? undefined : decodeJob(job).nominal_time || scheduledTime,
    given: job.length === 0 ? undefined : { ...givenIn(decodeJob(job), scheduledTime), ...again },
  });
  return { outcome: 'RETRY_OUTCOME_ACCEPTED', new_instance_id: instanceId };
}

/** Returns the fields that a rerun keeps, because the schedule may have changed since. */
function givenIn(
  job: Job__Output,
  scheduledAt: number,
): Omit<NonNullable<TriggerOrder['given']>, keyof InheritedFields> {
  const { payload, whole_payload, content_type, ext_params, data_period: period, time_zone: zone } = job;
  return {
    payload,
    whole_payload,
    content_type,
    ext_params,
    ...(job.sample && { sample: true }),
    ...(period && { data_period: fixedPeriodOf(period, zone, scheduledAt) }),
  };
}

/** Gives a part that is rerun alone a task of its own, because parts of different runs have the same names. */
function withTaskOfPart({ parent, taskId }: InstanceRow, job: Buffer): Buffer {
  return parent === undefined ? job : encodeJob({ ...decodeJob(job), task_id: taskOfStep(parent, taskId) });
}

/** Builds the one-time job of a rerun. Its runner sees the same scheduled time again. */
function oneShotOf(
  { scheduledAt, createdAt }: InstanceRow,
  stored: Buffer,
  id: string,
  payload: Buffer | undefined,
  now: number,
): { bytes: Buffer; dueAt: number } {
  const job = decodeJob(stored);
  const dueAt = scheduledAt > 0 ? scheduledAt : job.trigger_time > 0 ? Math.max(job.trigger_time, createdAt) : now;
  if (payload === undefined && !isSchedule(job) && !job.data_period)
    return { bytes: withInstanceId(stored, id), dueAt };
  // The period gets fixed bounds, because the rerun may lack the zone or the due time from which they follow.
  const { period = null, nominal, isGiven } = periodOfRow(job, { scheduledAt, createdAt });
  const time = period && !isGiven && { nominal_time: nominal };
  const changed = {
    ...job,
    instance_id: id,
    data_period: period,
    ...time,
    ...(payload === undefined ? {} : { payload, whole_payload: false }),
  };
  if (!isSchedule(job)) return { bytes: encodeJob(changed), dueAt };
  const oneShot = Object.entries(changed).filter(([field]) => jobFieldNamed(field)?.kind !== 'timetable');
  return { bytes: encodeJob({ ...Object.fromEntries(oneShot), trigger_time: dueAt }), dueAt };
}

function toOutcome(result: SubmitResult, id: string): Outcome {
  if (result.outcome === 'SUBMIT_OUTCOME_ACCEPTED' || result.outcome === 'SUBMIT_OUTCOME_REPLACED')
    return { outcome: 'RETRY_OUTCOME_ACCEPTED', new_instance_id: id };
  if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
    return {
      outcome: 'RETRY_OUTCOME_DUPLICATE_IGNORED',
      existing_instance_id: result.existing_instance_id ?? '',
    };
  const reason = (result.reason ?? '') in reasons ? (result.reason as Reason) : 'INTERNAL';
  return refused(new LtsError(reason, result.message ?? '', { owner: result.owner ?? '' }), id);
}

/**
 * Converts a refusal to an outcome. A transient error, such as a group that moves to another tracker, fails the whole
 * call, which may be repeated.
 */
export function refused(error: LtsError, id: string): Outcome {
  const { reason, message } = error;
  // A concurrent call has rerun it first, with another payload.
  if (reason === 'INSTANCE_ID_CONFLICT') return alreadyRerun(id);
  if (reason === 'INTERNAL' || transientCodes.has(reasons[reason].code)) throw error;
  return { outcome: 'RETRY_OUTCOME_REJECTED', reason, message };
}

const transientCodes = new Set<number>([reasons.NOT_OWNER.code, reasons.STALE_EPOCH.code]);

export function alreadyRerun(id: string): Outcome {
  return { outcome: 'RETRY_OUTCOME_ALREADY_RETRIED', new_instance_id: id };
}
