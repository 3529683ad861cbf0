import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { hasLostPart, lostPartsText } from '../dispatch/require-confirmed.ts';
import { endCauseOf } from '../../../../shared/job/ends/end-cause.ts';
import type { EndTaskRequest__Output } from '../../../../shared/grpc/generated/lts/v1/EndTaskRequest.ts';
import type { ExtendTaskRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ExtendTaskRequest.ts';
import type { ResultRefusal } from '../../../../shared/grpc/generated/lts/v1/ResultRefusal.ts';
import type { StopReason__Output } from '../../../../shared/grpc/generated/lts/v1/StopReason.ts';
import type { TaskResult__Output } from '../../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import { timedOut } from '../../../../shared/job/failure-output.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { Lease, Leases } from '../dispatch/polling/leases.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { Execution, OwnedGroups, OwnedPartition } from '../queue/owned-groups.ts';
import type { RunParts } from './run-parts.ts';
import { type LogIntake, recordProgress } from './take-logs.ts';
import type { ResultIntake } from './take-results.ts';

/** The fields with which both calls name an attempt, and its log lines. */
export type AttemptReport = Omit<ExtendTaskRequest__Output, 'progress' | 'text' | 'waiting'>;

export type AttemptName = Omit<AttemptReport, 'logs'>;

export interface PolledDeps {
  groups: OwnedGroups;
  ownership: Pick<Ownership, 'notOwner' | 'checkEpochs'>;
  directory: WorkerDirectory;
  store: WithStatus<'findInstance'>;
  leases: Leases;
  results: ResultIntake;
  logs: LogIntake;
  runParts: Pick<RunParts, 'waits'>;
  dispatcher: Pick<Dispatcher, 'slotsChanged'>;
  clock: Clock;
}

/** Renews the lease of an attempt of a worker that polls. Returns why it must stop, if it must. */
export async function extendTask(deps: PolledDeps, request: ExtendTaskRequest__Output): Promise<StopReason__Output> {
  const { leases } = deps;
  const owned = partitionOf(deps, request);
  const held = heldAttempt(deps, request);
  if (held === undefined) {
    await confirmOwnership(deps, request);
    await storeLogs(deps, request);
    return 'STOP_REASON_OVER';
  }
  const { execution, lease } = held;
  if (!leases.renew(lease)) lease.knowsTimeout = true;
  // Libraries repeat the last report in each extension.
  const isNew = request.progress !== execution.progress || request.text !== execution.progressText;
  if (isNew && (request.progress !== 0 || request.text !== '')) recordProgress(execution, request);
  if (request.waiting && !execution.waitsForParts) {
    deps.runParts.waits(execution);
    deps.directory.find(execution.worker)?.executions.unbook(execution);
    deps.dispatcher.slotsChanged(execution.nodeGroup);
  }
  if (!leases.mayPromise(owned.confirmedAt)) throw unconfirmed(request);
  await storeLogs(deps, request);
  if (execution.finishing) return 'STOP_REASON_OVER';
  if (execution.cancelling) return 'STOP_REASON_CANCELLED';
  return lease.knowsTimeout ? 'STOP_REASON_TIMEOUT' : 'STOP_REASON_UNSPECIFIED';
}

/** Makes sure that an attempt which this tracker does not know is over. A later owner may have started it. Throws LOADING. */
export async function confirmOwnership(deps: PolledDeps, attempt: AttemptName): Promise<void> {
  const { clock, ownership } = deps;
  const [askedAt, owned] = [clock.monotonic(), partitionOf(deps, attempt)];
  await ownership.checkEpochs();
  // That query may have begun before this call.
  if (owned.confirmedAt < askedAt) await ownership.checkEpochs();
  if (partitionOf(deps, attempt) !== owned || owned.confirmedAt < askedAt) throw unconfirmed(attempt);
}

const lostParts = {
  outcome: 'ATTEMPT_OUTCOME_INTERRUPTED',
  message: lostPartsText,
  end_cause: 'END_CAUSE_ORDINARY',
} as const;

/** Stores the result of an attempt of a worker that polls. Returns whether the attempt was over before. */
export async function endTask(deps: PolledDeps, request: EndTaskRequest__Output): Promise<boolean> {
  const { node_group: group, instance_id: id, attempt } = request;
  const { partition } = partitionOf(deps, request);
  // After a return, the number of the attempt may have been given again.
  if (request.not_begun && (deps.groups.executions.get(id)?.fence ?? Infinity) > request.fencing_token) {
    await confirmOwnership(deps, request);
    return true;
  }
  const lacksParts = request.last_part && (await hasLostPart(deps, id, request.last_part));
  const held = heldAttempt(deps, request);
  const worker = held && deps.directory.find(held.execution.worker);
  // The lease must outlast a store that fails for a while, as long as the caller repeats its result.
  if (held !== undefined) deps.leases.renew(held.lease);
  const result = resultOf(lacksParts ? { ...request, ...lostParts } : request, held, deps.clock.now());
  const refusal = await new Promise<ResultRefusal['reason']>((settle) =>
    worker === undefined
      ? deps.results.takeLate(group, partition, result, settle)
      : deps.results.takeOne(worker, result, settle),
  );
  if (refusal === undefined || refusal === 'REFUSAL_REASON_STALE') return refusal !== undefined;
  if (refusal === 'REFUSAL_REASON_UNKNOWN')
    throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no attempt ${attempt} of run ${id}`);
  if (refusal === 'REFUSAL_REASON_NOT_OWNER') throw deps.ownership.notOwner(group);
  throw new LtsError('LOADING', `the end of attempt ${attempt} of run ${id} is not stored yet; call again`);
}

export interface HeldAttempt {
  execution: Execution;
  lease: Lease;
}

/** Returns the partition of the group, also while it is being handed over. */
export function partitionOf(
  { groups, ownership }: PolledDeps,
  { node_group: group }: { node_group: string },
): OwnedPartition {
  const owned = groups.partitions.get(groups.partitionOf(group));
  if (owned === undefined) throw ownership.notOwner(group);
  return owned;
}

/** Returns the named attempt, or undefined if it does not run. Throws ATTEMPT_FOREIGN. */
export function heldAttempt({ groups, leases }: PolledDeps, report: AttemptName): HeldAttempt | undefined {
  const { instance_id: id, attempt, node_id: nodeId, fencing_token: fence } = report;
  const execution = groups.executions.get(id);
  if (execution?.attempt !== attempt || execution.nodeGroup !== report.node_group) return undefined;
  // A rewind has lost the caller's attempt, and its number was given again.
  if (fence > 0 && fence < execution.fence && groups.isInDoubt({ fence, onWorker: false })) return undefined;
  const foreign = (why: string): LtsError => new LtsError('ATTEMPT_FOREIGN', `attempt ${attempt} of run ${id} ${why}`);
  const lease = leases.of(execution);
  if (lease === undefined) throw foreign(`runs on ${execution.worker.nodeId}, which has a stream`);
  if (execution.worker.nodeId !== nodeId) throw foreign(`was taken by ${execution.worker.nodeId}, not by ${nodeId}`);
  if (execution.fence !== fence) throw foreign(`does not have the fencing_token ${fence}; send that of its task`);
  return { execution, lease };
}

function unconfirmed({ node_group: group }: AttemptName): LtsError {
  return new LtsError('LOADING', `the store has not confirmed that this tracker still owns group ${group}; call again`);
}

function resultOf(request: EndTaskRequest__Output, held: HeldAttempt | undefined, now: number): TaskResult__Output {
  const { instance_id, attempt, outcome, message, delay } = request;
  const cause = endCauseOf(request);
  const result: TaskResult__Output = {
    instance_id,
    attempt,
    incarnation: held?.execution.worker.incarnation ?? '',
    outcome,
    message,
    // Only the tracker times these attempts.
    end_cause: cause === undefined || cause === 'END_CAUSE_TIMED_OUT' ? 'END_CAUSE_ORDINARY' : cause,
    truncated: false,
    retry_at: delay > 0 ? now + delay : request.retry_at,
    // An interruption without a start would let a job run again that must not run twice.
    started_at: request.not_begun ? 0 : Math.max(held?.execution.assignedAt ?? now, now - (request.ran_for ?? now)),
    ended_at: now,
    logs: request.logs.map((line) => (line.at ? line : { ...line, at: now })),
    ...(request.result !== undefined && { result: request.result }),
    ...(request.oversized_bytes !== undefined && { oversized_bytes: request.oversized_bytes }),
  };
  const isOwnEnd = outcome === 'ATTEMPT_OUTCOME_SUCCESS' || outcome === 'ATTEMPT_OUTCOME_FAILED';
  if (held?.lease.knowsTimeout !== true || held.execution.cancelling || isOwnEnd) return result;
  const text = [timedOut(held.execution.policy.timeoutMs), request.result ?? message].filter(Boolean).join('; ');
  const { result: _kept, ...timedOutResult } = result;
  return { ...timedOutResult, outcome: 'ATTEMPT_OUTCOME_EXCEPTION', message: text, end_cause: 'END_CAUSE_TIMED_OUT' };
}

async function storeLogs({ logs, clock }: PolledDeps, report: AttemptReport): Promise<void> {
  if (report.logs.length === 0) return;
  const { instance_id, attempt } = report;
  const lines = report.logs.map((line) => ({ ...line, instance_id, attempt, at: line.at || clock.now() }));
  await logs.store(report.node_group, lines);
}
