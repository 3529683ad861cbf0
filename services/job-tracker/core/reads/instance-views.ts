import type { Attempt } from '../../../../shared/grpc/generated/lts/v1/Attempt.ts';
import { nameOfBounds } from '../../../../shared/calendar/period-names.ts';
import { periodOfRow } from './run-periods.ts';
import type { RunWithPeriod } from './repairs/listed-periods.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { JobResult } from '../../../../shared/grpc/generated/lts/v1/JobResult.ts';
import type { LogLine } from '../../../../shared/grpc/generated/lts/v1/LogLine.ts';
import type { Queue } from '../../../../shared/grpc/generated/lts/v1/Queue.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { withoutSecrets } from '../../../../shared/job/built-in-jobs.ts';
import { isTruncated } from '../../../../shared/text/truncated.ts';
import { heldBy } from '../dispatch/ahead/choose-ahead.ts';
import { freeSlotsOf } from '../dispatch/worker.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { AttemptOutcome } from '../../store/instance-state.ts';
import { oldestReadyAt } from '../queue/oldest-ready.ts';
import { finalMessage } from '../../../../shared/workflow/kept-ending.ts';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { FeedbackRow, StoredLogRow } from '../../store/log-and-feedback-rows.ts';
import type { AttemptRow, InstanceRow } from '../../store/status-store.ts';
import { fitText } from './fit-texts.ts';
import { adoptionPause } from '../../store/group-limits.ts';
import { isStepKey, keyTextOf } from '../../store/key-store.ts';
import { declaredLimitsOf, pauseEndOf, toLimits } from './limit-views.ts';

/** Converts a stored instance to its message. Progress is only known to the owner's memory. */
export function toInstance(row: RunWithPeriod, groups: OwnedGroups): Instance {
  const execution = groups.executions.get(row.id);
  const message = row.endCause === 'END_CAUSE_OUTCOME_KEPT' ? finalMessage(row.message) : row.message;
  const job = row.job?.length ? decodeJob(row.job) : undefined;
  const period = job?.data_period ? periodOfRow(job, row).period : row.period;
  return {
    ...(period && { period: nameOfBounds(period) }),
    instance_id: row.id,
    job:
      // Scheduled times that never ran keep no job.
      job === undefined
        ? {
            task_id: row.taskId,
            node_group: row.nodeGroup,
            type: row.type,
            priority: row.priority,
            ...(row.limitKey && !isStepKey(row.limitKey) && { limit_key: keyTextOf(row.limitKey) }),
            ...(row.isSample && { sample: true }),
            ...(row.origin && batchOf(row) && { parent: { origin: row.origin } }),
          }
        : withWaitNumber(withoutSecrets(job), row),
    job_incomplete: row.job === undefined || row.job.length === 0,
    state: `INSTANCE_STATE_${row.state}`,
    created_at: row.createdAt,
    due_at: row.dueAt,
    ended_at: row.endedAt,
    attempt: row.attempts,
    retry_times: row.retryTimes,
    lost_times: row.lostTimes,
    task_tracker: row.worker,
    last_task_tracker: row.lastAttempt?.worker ?? '',
    last_assigned_at: row.lastAttempt?.assignedAt ?? 0,
    message: message === '' ? (execution?.cancelReason ?? '') : message,
    end_cause: toEndCause(row),
    progress: execution?.progress ?? 0,
    progress_text: execution?.progressText ?? '',
    scheduled_time: row.scheduledAt,
    parent: row.parent ?? '',
    ...(row.erased && { erased: true }),
    ...(row.fromType && { type_rules: row.fromType }),
    ...(row.inheritsAtMostOnce && { inherits_at_most_once: true }),
    truncated: isTruncated(row.message),
  };
}

/** The stored job lacks the number and the origin, because it must be the same in each attempt. */
function withWaitNumber(job: Job__Output, { waitNumber = 0, origin = '' }: InstanceRow): Job__Output {
  return job.parent ? { ...job, parent: { ...job.parent, wait_number: waitNumber, origin } } : job;
}

const noPayload = Buffer.alloc(0);

export function withoutPayload(instance: Instance): Instance {
  return Object.assign(instance, { job: { ...instance.job, payload: noPayload }, job_incomplete: true });
}

function toEndCause({ endedAt, endCause }: InstanceRow | AttemptRow): NonNullable<Instance['end_cause']> {
  return endedAt === 0 ? 'END_CAUSE_UNSPECIFIED' : (endCause ?? 'END_CAUSE_ORDINARY');
}

function toOutcome(outcome: AttemptOutcome | undefined): NonNullable<Attempt['outcome']> {
  return outcome === undefined ? 'ATTEMPT_OUTCOME_UNSPECIFIED' : `ATTEMPT_OUTCOME_${outcome}`;
}

/** @param maxBytes longer messages are cut */
export function toAttempt(row: AttemptRow, maxBytes: number): Attempt {
  const message = fitText(row.message, maxBytes);
  return {
    attempt: row.attempt,
    task_tracker: row.worker,
    incarnation: row.incarnation,
    assigned_at: row.assignedAt,
    started_at: row.startedAt,
    ended_at: row.endedAt,
    outcome: toOutcome(row.outcome),
    message,
    end_cause: toEndCause(row),
    truncated: row.truncated || message !== row.message,
    late_outcome: toOutcome(row.lateOutcome),
    late_message: fitText(row.lateMessage, maxBytes),
    fencing_token: row.fence,
  };
}

export function toLogLine(row: StoredLogRow): LogLine {
  return {
    instance_id: row.id,
    attempt: row.attempt,
    at: row.at,
    level: `LOG_LEVEL_${row.level}`,
    text: row.text,
    truncated: row.truncated,
    cursor: String(row.line),
    dropped: row.dropped,
    tail_number: row.tailNumber ?? 0,
  };
}

export function toQueue(
  name: string,
  groups: OwnedGroups,
  directory: WorkerDirectory,
  feedback: { owed: number; dead: number } | undefined,
  unclaimedSince = 0,
): Queue {
  const group = groups.groups.get(name);
  const limits = toLimits(group);
  const workers = [...directory.ofGroup(name).all].filter(
    (worker) => worker.session !== undefined && !worker.coordinator,
  );
  const held = heldBy(workers);
  return {
    node_group: name,
    waiting: group?.waiting ?? 0,
    held_by_key: group?.heldByKey ?? 0,
    has_keys: group?.keyLimits !== undefined,
    ready: (group?.readyCount ?? 0) + held,
    executing: (group?.executing ?? 0) - held,
    oldest_ready_at: (group && oldestReadyAt(group)) ?? 0,
    workers: workers.length,
    free_slots: workers.reduce((sum, worker) => sum + freeSlotsOf(worker), 0),
    feedback: feedback?.owed ?? 0,
    feedback_dead: feedback?.dead ?? 0,
    feedback_unclaimed_since: unclaimedSince,
    ...(limits === undefined ? {} : { limits }),
    ...pauseEndOf(group),
    ...declaredLimitsOf(directory.ofGroup(name)),
    ...(group?.gate.limits.pausedUntil === adoptionPause && { paused_by_adoption: true }),
  };
}

/** Converts a stored result to its message. */
export function toJobResult(row: FeedbackRow): JobResult {
  return {
    feedback_id: row.id,
    instance_id: row.id,
    task_id: row.taskId,
    node_group: row.nodeGroup,
    submit_node_group: row.submitNodeGroup,
    state: `INSTANCE_STATE_${row.state}`,
    outcome: row.outcome === undefined ? 'ATTEMPT_OUTCOME_UNSPECIFIED' : `ATTEMPT_OUTCOME_${row.outcome}`,
    message: row.message,
    attempt: row.attempt,
    ended_at: row.endedAt,
    deliveries: row.deliveries,
    truncated: isTruncated(row.message),
    scheduled_time: row.scheduledAt,
    type: row.type,
  };
}
