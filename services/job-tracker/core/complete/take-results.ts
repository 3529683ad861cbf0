import type { ResultRefusal } from '../../../../shared/grpc/generated/lts/v1/ResultRefusal.ts';
import type { ReturnedTask__Output } from '../../../../shared/grpc/generated/lts/v1/ReturnedTask.ts';
import type { Results__Output } from '../../../../shared/grpc/generated/lts/v1/Results.ts';
import type { TaskResult__Output } from '../../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import { isHandlerType } from '../../../../shared/definitions/failure.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { isId } from '../../../../shared/ids.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Worker } from '../dispatch/worker.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { WorkerSession } from '../dispatch/worker-session.ts';
import type { CommitPipeline } from '../queue/commit-pipeline.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { LostAttempts } from './lost-attempts.ts';
import { endOf, unknownMembersOf } from './reported-end.ts';
import type { AttemptSettlement } from './settle-attempt.ts';
import { linesForEnd, type LogIntake } from './take-logs.ts';
import type { AttemptEnd } from '../../store/transitions.ts';

export interface ResultIntakeDeps {
  groups: OwnedGroups;
  pipeline: CommitPipeline;
  settlement: AttemptSettlement;
  directory: WorkerDirectory;
  lost: LostAttempts;
  logs: LogIntake;
  /** False if no task may be sent ahead. */
  sendsAhead: boolean;
  clock: Clock;
  log: Logger;
}

/** Gets the reason for which a result is refused, or none once it is stored. */
type SettleResult = (reason?: ResultRefusal['reason']) => void;

/** Takes results from workers (step 5). Each frame is acknowledged once all of its results are stored or refused. */
export class ResultIntake {
  readonly #groups: OwnedGroups;
  readonly #pipeline: CommitPipeline;
  readonly #settlement: AttemptSettlement;
  readonly #workers: WorkerDirectory;
  readonly #lost: LostAttempts;
  readonly #logs: LogIntake;
  readonly #sendsAhead: boolean;
  readonly #clock: Clock;
  readonly #log: Logger;

  constructor(deps: ResultIntakeDeps) {
    this.#groups = deps.groups;
    this.#pipeline = deps.pipeline;
    this.#settlement = deps.settlement;
    this.#workers = deps.directory;
    this.#lost = deps.lost;
    this.#logs = deps.logs;
    this.#sendsAhead = deps.sendsAhead;
    this.#clock = deps.clock;
    this.#log = deps.log;
  }

  /** Takes back tasks that were sent ahead. The fence tells each from a later task with the same number. */
  takeReturns(worker: Worker, tasks: readonly ReturnedTask__Output[]): void {
    for (const { instance_id: id, fencing_token: fence } of tasks) {
      const execution = this.#groups.executions.get(id);
      if (execution?.fence !== fence || !execution.isAhead || !worker.executions.has(execution)) continue;
      if (execution.finishing || this.#groups.isInDoubt(execution)) continue;
      worker.pace.returned();
      this.#lost.returned(execution);
    }
  }

  take(worker: Worker, session: WorkerSession, frame: Results__Output): void {
    const refusals: ResultRefusal[] = [];
    const count = frame.results.length;
    let left = count;
    session.received(count);
    this.#workers.recordEnded(worker, frame.predecessors);
    const settle = (result: TaskResult__Output, reason?: ResultRefusal['reason'], message = ''): void => {
      const { instance_id, attempt } = result;
      if (reason !== undefined) refusals.push({ instance_id, attempt, reason, message });
      if (--left > 0) return;
      session.ack({ sequence: frame.sequence, refusals }, count);
      this.#workers.touched(session);
    };
    if (left === 0) session.ack({ sequence: frame.sequence, refusals }, count);
    this.#lost.ended(worker.group, frame.ended);
    for (const sent of frame.results) {
      // An empty incarnation means the worker's own.
      const result = sent.incarnation === '' ? { ...sent, incarnation: worker.identity.incarnation } : sent;
      this.takeOne(worker, result, (reason) => settle(result, reason, this.#wrongIncarnation(worker, result)));
    }
    this.#workers.touched(session);
    // No result of the frame waits for the store, so no commit will write the ack.
    if (left === 0) session.flush();
  }

  /**
   * Detects a worker that reports its own current attempt under another incarnation, which it would repeat forever.
   * Returns a message for the worker's author, or ''.
   */
  #wrongIncarnation(
    { identity, predecessors, delivers }: Worker,
    { instance_id: id, attempt, incarnation }: TaskResult__Output,
  ): string {
    const execution = this.#groups.executions.get(id);
    if (execution?.attempt !== attempt || execution.worker.incarnation !== identity.incarnation) return '';
    if (incarnation === identity.incarnation || predecessors.has(incarnation) || delivers.has(incarnation)) return '';
    const message = `worker ${identity.nodeId} reports attempt ${attempt} under incarnation ${quoted(incarnation)}, but runs as ${identity.incarnation}: send that, or leave the field empty`;
    if (execution.refused === '')
      this.#log.warn('result.odd', { instanceId: id, attempt, worker: identity.nodeId, message });
    execution.refused = message;
    return message;
  }

  /** Takes one result. LOADING tells the worker to keep the result and send it again. */
  takeOne(worker: Worker, result: TaskResult__Output, settle: SettleResult): void {
    const { instance_id: id } = result;
    const partition = this.#groups.partitionOf(worker.group);
    const owned = this.#groups.partitions.get(partition);
    if (owned === undefined) return settle('REFUSAL_REASON_LOADING');
    const execution = this.#groups.executions.get(id);
    if (execution === undefined || !isCurrent(execution, result))
      return this.takeLate(worker.group, partition, result, settle);
    const speaks = this.#workers.speaksFor(worker, execution);
    if (speaks === 'no') return settle('REFUSAL_REASON_UNKNOWN');
    if (speaks === 'later' || execution.finishing) return settle('REFUSAL_REASON_LOADING');
    // The inventory decides whether an attempt survives a rewind.
    if (this.#groups.isInDoubt(execution) && worker.executions.has(execution) && !worker.polls)
      return settle('REFUSAL_REASON_LOADING');
    const isUnread = isUnreadable(result) && !execution.cancelling;
    const hasNextReader = isUnread && this.#workers.ofGroup(worker.group).hasNextReader(execution);
    // After a takeover, the worker that can read the payload may not have come back yet.
    if (isUnread && !hasNextReader && this.#workers.masters.settlesInMs(owned) > 0)
      return settle('REFUSAL_REASON_LOADING');
    const reader = this.#workers.find(execution.worker);
    const unknownMembers = unknownMembersOf(result);
    if (unknownMembers !== undefined) reader?.lacks(execution.type, unknownMembers);
    const handsOver = hasNextReader || (isUnread && mayRelyOnNextReader(execution));
    // The library's coordinator has read its steps. It leaves parts that only record holds and decisions.
    const partsChecked = execution.type === builtInTypes.workflow && worker.runsWorkflows;
    let isAnswered = false;
    // The ack of the whole frame must not wait for the parts of one run.
    const onDelayed = (): void => {
      if (!isAnswered) settle('REFUSAL_REASON_LOADING');
      isAnswered = true;
    };
    const end = this.#endOf(worker, execution, result);
    this.#settlement.finish(
      execution,
      end,
      {
        retryAt: this.#workers.clocks.retryAt(worker, result),
        neverBegan: neverBegan(result),
        // Only a call names its fence. A stream has a frame for returns.
        isReturned: worker.polls && execution.isAhead && neverBegan(result),
        unreadBy: handsOver ? (reader?.readerId ?? execution.worker.incarnation) : undefined,
        unknownMembers,
        onDelayed,
        partsChecked,
      },
      (applied, error, hasEnded) => {
        if (isAnswered) return;
        if (error !== undefined)
          settle(error.reason === 'NOT_OWNER' ? 'REFUSAL_REASON_NOT_OWNER' : 'REFUSAL_REASON_LOADING');
        else if (!applied) this.takeLate(worker.group, partition, result, settle);
        else if (hasEnded && end.lines !== undefined) settle();
        else this.#storeLines(worker.group, result, settle);
      },
    );
  }

  /** Reads the end of an attempt, and learns from its duration what may be sent ahead. */
  #endOf(worker: Worker, { type, isAhead, assignedAt }: Execution, result: TaskResult__Output): AttemptEnd {
    const end = endOf(result);
    end.lines = linesForEnd(result.attempt, result.logs);
    if (neverBegan(result) && isAhead) worker.pace.returned();
    if (end.startedAt === 0 || !this.#sendsAhead) return end;
    const ranMs = Math.max(0, result.ended_at - result.started_at);
    this.#workers.ofGroup(worker.group).runTimes.ran(type, ranMs);
    worker.pace.ended(this.#clock.monotonic());
    // The attempt will count as assigned then, so neither the worker's clock nor a delay of the result may move it much.
    if (isAhead) end.startedAt = Math.max(assignedAt, Math.min(end.startedAt, this.#clock.now() - ranMs));
    return end;
  }

  /** Stores the lines of a result that are not in the end of its run, and then settles the result. */
  #storeLines(
    nodeGroup: string,
    result: TaskResult__Output,
    settle: SettleResult,
    reason?: ResultRefusal['reason'],
  ): void {
    const { instance_id, attempt, logs } = result;
    if (logs.length === 0) return settle(reason);
    const lines = logs.map((line) => ({ ...line, instance_id, attempt }));
    void this.#logs
      .store(nodeGroup, lines)
      .then(
        () => settle(reason),
        () => settle('REFUSAL_REASON_LOADING'),
      )
      .then(() => this.#workers.flush());
  }

  /** Records a result whose attempt is over or unknown. A success spares the next attempt: `dispatch/late-result.ts`. */
  takeLate(nodeGroup: string, partition: number, result: TaskResult__Output, settle: SettleResult): void {
    const { instance_id: id, attempt } = result;
    if (!isId(id)) return settle('REFUSAL_REASON_UNKNOWN');
    const { outcome, message } = endOf(result);
    this.#pipeline.add(
      { kind: 'late', partition, nodeGroup, id, attempt, outcome, message },
      (late, error) => {
        if (error !== undefined)
          return settle(error.reason === 'NOT_OWNER' ? 'REFUSAL_REASON_NOT_OWNER' : 'REFUSAL_REASON_LOADING');
        const { known } = late;
        if (known) this.#log.info('run.late', { instanceId: id, attempt, outcome });
        if (known) this.#storeLines(nodeGroup, result, settle, 'REFUSAL_REASON_STALE');
        else settle('REFUSAL_REASON_UNKNOWN');
      },
      undefined,
      nodeGroup,
    );
  }
}

/** The fence: only the current attempt, from the incarnation that has it, can end a run. */
function isCurrent(execution: Execution, result: TaskResult__Output): boolean {
  return execution.attempt === result.attempt && execution.worker.incarnation === result.incarnation;
}

/** A worker that shuts down returns attempts that it has not begun, without a start time. */
function neverBegan(result: TaskResult__Output): boolean {
  return result.outcome === 'ATTEMPT_OUTCOME_INTERRUPTED' && result.started_at === 0;
}

function isUnreadable({ outcome, end_cause: cause }: TaskResult__Output): boolean {
  return (
    cause === 'END_CAUSE_UNREADABLE_PAYLOAD' &&
    (outcome === 'ATTEMPT_OUTCOME_FAILED' || outcome === 'ATTEMPT_OUTCOME_EXCEPTION')
  );
}

/**
 * A failure handler that was told of a next reader has not called its code for unreadable payloads. If that reader has left,
 * the run needs another attempt, whose task says that there is none.
 */
function mayRelyOnNextReader({ type, toldOfNextReader }: Execution): boolean {
  return toldOfNextReader ?? isHandlerType(type);
}
