import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import type { Reservation } from '../dispatch/reservation.ts';
import type { FinalState } from '../../store/instance-state.ts';
import type { Execution, GroupQueue, OwnedGroups } from './owned-groups.ts';
import { heldByKeyUntil, type HurryOutcome, type KeyHold, leavesHold } from '../../store/key-store.ts';
import { type ExecutingRow, type NewlyReady, type ReadyRow, smallJobBytes } from '../../store/queue-rows.ts';
import type { RunState } from '../../store/run-state-store.ts';
import type {
  Admit,
  AdmitOutcome,
  CancelOutcome,
  Finish,
  FinishOutcome,
  Placement,
  PromoteOutcome,
} from '../../store/transitions.ts';

/** How an attempt has ended, for the statistics. */
export type EndName = 'succeeded' | 'failed' | 'lost' | 'cancelled' | 'retried';

/** A new instance as its transition describes it. */
export type NewInstance = Pick<
  Admit,
  'partition' | 'id' | 'nodeGroup' | 'type' | 'priority' | 'dueAt' | 'createdAt' | 'policy'
> & { job: Buffer | undefined };

/** The attempt with which a run has ended, and the transition that stored the end. */
export interface LastAttempt {
  execution: Execution;
  finish: Pick<Finish, 'next' | 'at' | 'end'>;
}

/** A slot that is kept for a run of this type that a turn may release. */
export interface TurnReservation {
  group: GroupQueue;
  type: string;
  reservation: Reservation;
}

/** The use that a promote has made of its slots. */
interface TurnStarts {
  at: number;
  /** The slot of each run that has started, by its arrival. */
  started: ReadonlyMap<number, Reservation>;
  /** The groups that had slots reserved, which may be free again. */
  groups: readonly GroupQueue[];
}

/** Callbacks for committed changes, implemented in `core/commit-listener.ts`. */
export interface CommitListener {
  /** Called when an instance became ready. */
  ready(group: GroupQueue, row: ReadyRow): void;
  /** Called when ready rows, slots or limits of the group have changed. */
  dispatch(group: GroupQueue): void;
  /** Called when an attempt is stored and its task can be sent. */
  sendTask(execution: Execution, reservation: Reservation, job: Buffer, state?: RunState): void;
  /** Called when a running attempt was cancelled and its worker must stop it. */
  cancelling(execution: Execution): void;
  /** Called when an instance was cancelled between two attempts. */
  retryCancelled(group: GroupQueue, id: string): void;
  /** Called when a cancelled run may have left a hold on its key. */
  keyHeld(): void;
  /** Called when a run that waits for its next attempt has a hold on its key. */
  keyHeldForParts(hold: KeyHold): void;
  /** Called when an instance has ended that was not on a worker. */
  queuedEnded(id: string): void;
  /** Called when a run has ended without success and may get a handler. `execution` is missing if it has ended in a queue. */
  mayNeedHandler(nodeGroup: string, id: string, execution?: Execution): void;
  /** Called when a step of a workflow has reached its final state. */
  stepEnded(execution: Execution, state: FinalState, end: Finish['end']): void;
  /** Called when an attempt has ended and its slot is free. */
  attemptEnded(execution: Execution, isRetried: boolean): void;
  /** Called when a row of the partition waits until this time. */
  waitsUntil(partition: number, at: number): void;
  /** Called when a result is owed to the JobClient group, with the attempt if that has ended the run. */
  resultOwed(
    submitNodeGroup: string,
    id: string,
    execution?: Execution,
    finish?: Pick<Finish, 'next' | 'at' | 'end'>,
  ): void;
  /** Callbacks for the phases of a run, for callers who wait and for schedules that limit their runs. */
  runs: {
    admitted(admit: Admit): void;
    /** `last` is missing if the run has ended in a queue. */
    ended(id: string, last?: LastAttempt): void;
    waiting(id: string, sleeps: boolean): void;
    active(id: string): void;
  };
  /** The counter for the statistics. */
  counter: {
    count(
      nodeGroup: string,
      type: string | undefined,
      what: 'submitted' | 'cancelled' | 'failed' | 'missed',
      count?: number,
    ): void;
    started(nodeGroup: string, type: string, waitedMs: number | undefined): void;
    ended(nodeGroup: string, type: string, how: EndName, ranMs: number, isPart: boolean): void;
  };
}

const endNames = { SUCCEEDED: 'succeeded', FAILED: 'failed', LOST: 'lost' } as const;

/**
 * Keeps the memory of the owner in step with the store: nothing else changes the counts of a group or its executions after
 * a commit. Callers release their reservation first, then call the method for their transition, then answer.
 */
export class FollowCommits {
  readonly #groups: OwnedGroups;
  readonly #listener: CommitListener;

  constructor(groups: OwnedGroups, listener: CommitListener) {
    this.#groups = groups;
    this.#listener = listener;
  }

  /** Follows the admission of a job. */
  admitted(group: GroupQueue, admit: Admit, outcome: AdmitOutcome, reservation: Reservation | undefined): void {
    if (outcome.result === 'replaced') {
      admit = { ...admit, dueAt: outcome.dueAt ?? admit.dueAt };
      this.#left(group, outcome.existingSeq, outcome.existingPlacement);
      this.#listener.counter.count(group.name, undefined, 'cancelled');
      this.#listener.runs.ended(outcome.existingId);
      if (outcome.existingPlacement !== 'blocked') this.#listener.mayNeedHandler(group.name, outcome.existingId);
    }
    if (!('placement' in outcome)) return;
    this.#listener.runs.admitted(admit);
    this.created(group, admit, outcome.seq, outcome.placement, reservation);
    if (outcome.placement === 'waiting') this.#listener.waitsUntil(admit.partition, admit.dueAt);
    if (outcome.result === 'replaced') this.#dispatchAfterLeaving(group, [{ placement: outcome.existingPlacement }]);
  }

  /** Follows the creation of an instance. */
  created(
    group: GroupQueue,
    instance: NewInstance,
    seq: number,
    placement: Placement,
    reservation: Reservation | undefined,
  ): void {
    this.#listener.counter.count(group.name, instance.type, 'submitted');
    const { limitKey } = instance.policy;
    if (limitKey !== undefined) this.#usesKeys(group);
    if (placement === 'started') {
      if (reservation !== undefined && instance.job !== undefined)
        this.#startNew(instance, seq, reservation, instance.job);
      return;
    }
    if (placement !== 'ready') {
      group.waiting++;
      if (instance.type === builtInTypes.wait) group.waitArrivals++;
      if (placement !== 'heldByKey') return;
      group.heldByKey++;
      if (limitKey !== undefined) group.queuedKeys.held(limitKey, seq);
      return;
    }
    const { id, type, priority, dueAt, policy, job } = instance;
    group.readyCount++;
    this.#listener.ready(group, {
      seq,
      id,
      type,
      priority,
      dueAt,
      scheduledAt: dueAt,
      policy,
      attempts: 0,
      retryTimes: 0,
      lostTimes: 0,
      // The job is copied, because it may be a part of a whole batch that would stay in memory with it.
      job: job !== undefined && job.length <= smallJobBytes ? Buffer.from(job) : undefined,
    });
    this.#listener.dispatch(group);
  }

  /** Follows the start of a ready instance on a worker. */
  started(group: GroupQueue, row: ReadyRow, at: number, reservation: Reservation, job: Buffer, state?: RunState): void {
    group.readyCount--;
    this.#execute(group.partition, reservation, job, state, {
      seq: row.seq,
      id: row.id,
      nodeGroup: group.name,
      type: row.type,
      priority: row.priority,
      dueAt: row.dueAt,
      scheduledAt: row.scheduledAt,
      attempt: row.attempts + 1,
      fence: reservation.start.fence,
      worker: reservation.start.worker,
      assignedAt: at,
      isAhead: reservation.start.isAhead === true,
      cancelling: false,
      retryTimes: row.retryTimes,
      lostTimes: row.lostTimes,
      policy: reservation.policy,
    });
  }

  /** Follows the end of an attempt. Its instance ends too, or runs again. */
  finished(execution: Execution, { next, at, end }: Pick<Finish, 'next' | 'at' | 'end'>, outcome: FinishOutcome): void {
    const group = this.#groups.group(execution.nodeGroup, execution.partition);
    this.#groups.end(execution);
    const isReturned = !('state' in next) && next.isReturned === true;
    // Only the end of an attempt that was sent ahead tells when it has begun.
    if (execution.isAhead && !isReturned) {
      execution.assignedAt = Math.max(execution.assignedAt, end.startedAt);
      this.#countStart(execution);
    }
    this.#listener.attemptEnded(execution, !('state' in next) && ['EXCEPTION', 'LATER', 'LOST'].includes(end.outcome));
    if (outcome.owedTo !== undefined)
      this.#listener.resultOwed(outcome.owedTo, execution.id, execution, { next, at, end });
    // `waiting` already counts the next run of the task, which was blocked. It does not count the run whose attempt has just ended.
    const runsAgain = !('state' in next);
    const how = runsAgain
      ? 'retried'
      : next.state in endNames
        ? endNames[next.state as keyof typeof endNames]
        : 'cancelled';
    const isPart = execution.policy.parent !== undefined;
    const sleeps = runsAgain && end.outcome === 'SLEEPS';
    if (!sleeps && !isReturned)
      this.#listener.counter.ended(group.name, execution.type, how, at - execution.assignedAt, isPart);
    if (!runsAgain) group.places.ended(execution.id);
    if (!runsAgain && execution.policy.step) this.#listener.stepEnded(execution, next.state, end);
    if (!runsAgain) this.#listener.runs.ended(execution.id, { execution, finish: { next, at, end } });
    else if (!isReturned && (outcome.waitingUntil ?? heldByKeyUntil) !== heldByKeyUntil)
      this.#listener.runs.waiting(execution.id, sleeps);
    if (!runsAgain && next.state !== 'SUCCEEDED' && execution.policy.handlers !== undefined)
      this.#listener.mayNeedHandler(group.name, execution.id, execution);
    if (!runsAgain && next.state === 'CANCELLED' && leavesHold(execution.policy.limitKey, execution.attempt))
      this.#listener.keyHeld();
    if (outcome.holdsKey)
      this.#listener.keyHeldForParts({ nodeGroup: group.name, key: execution.policy.limitKey ?? '', id: execution.id });
    if (outcome.waitingUntil !== undefined) {
      if (runsAgain) group.waiting++;
      this.waits(group, outcome.waitingUntil);
    }
    if (outcome.ready !== undefined) {
      if (!runsAgain) group.waiting--;
      this.#enter(outcome.ready);
    }
    const { placement } = execution.policy;
    const lets =
      group.gate.limits.maxRunning ??
      group.types.limited.get(execution.type) ??
      placement?.maxPerNode ??
      placement?.resources;
    if (lets !== undefined || group.ready.aside.size + group.ready.parked.size > 0) this.#listener.dispatch(group);
  }

  /**
   * Follows a cancel. Runs that are still active begin their final message with `reason`.
   *
   * @param failedType the type of the runs, if they count as failed
   */
  cancelled(
    nodeGroup: string,
    outcome: Pick<CancelOutcome, 'cancelled' | 'cancelling' | 'ready' | 'waitingUntil'>,
    reason = '',
    failedType?: string,
  ): void {
    const group = this.#groups.group(nodeGroup, this.#groups.partitionOf(nodeGroup));
    for (const { id, seq, placement, attempts, owedTo } of outcome.cancelled) {
      this.#left(group, seq, placement);
      group.places.ended(id);
      this.#listener.counter.count(nodeGroup, failedType, failedType === undefined ? 'cancelled' : 'failed');
      if (attempts !== undefined) this.#listener.retryCancelled(group, id);
      if (owedTo !== undefined) this.#listener.resultOwed(owedTo, id);
      this.#listener.runs.ended(id);
      this.#listener.queuedEnded(id);
      if (attempts !== undefined || failedType !== undefined) this.#listener.mayNeedHandler(nodeGroup, id);
      if (attempts !== undefined && group.keyLimits !== undefined) this.#listener.keyHeld();
    }
    for (const { id } of outcome.cancelling) {
      const execution = this.#groups.executions.get(id);
      if (execution === undefined) continue;
      // The reason of the first cancel counts.
      if (!execution.cancelling) execution.cancelReason = reason;
      execution.cancelling = true;
      this.#listener.cancelling(execution);
    }
    if (outcome.ready !== undefined) this.released(group, outcome.ready);
    if (outcome.waitingUntil !== undefined) this.waits(group, outcome.waitingUntil);
    this.#dispatchAfterLeaving(group, outcome.cancelled);
  }

  /** Dispatches a group that rows have left, because they may have had claims on resources, or places in a batch. */
  #dispatchAfterLeaving(group: GroupQueue, left: readonly { placement: Placement }[]): void {
    if (group.ready.parked.size > 0 || left.some(({ placement }) => placement === 'ready'))
      this.#listener.dispatch(group);
  }

  /** Follows scheduled times that do not run. */
  passed({ nodeGroup, type }: Pick<NewInstance, 'nodeGroup' | 'type'>, count: number): void {
    if (count > 0) this.#listener.counter.count(nodeGroup, type, 'missed', count);
  }

  /** Follows the promotion of waiting instances that are due, and the turns of keys. */
  promoted(partition: number, { ready, held = [] }: Pick<PromoteOutcome, 'ready' | 'held'>, turn: TurnStarts): void {
    const touched = new Set(turn.groups);
    for (const { nodeGroup, id, seq, wasReady } of held) {
      const group = this.#groups.group(nodeGroup, partition);
      this.#left(group, seq, wasReady ? 'ready' : 'waiting');
      group.waiting++;
      this.waits(group, heldByKeyUntil);
      this.#listener.runs.active(id);
      if (wasReady) touched.add(group);
    }
    for (const row of ready) {
      const group = this.#groups.group(row.nodeGroup, partition);
      const { limitKey } = row.policy;
      this.#left(group, row.seq, limitKey === undefined ? 'waiting' : 'heldByKey');
      if (limitKey !== undefined) group.queuedKeys.released(limitKey, row.seq);
      group.readyCount++;
      const reservation = turn.started.get(row.seq);
      if (reservation === undefined) this.#listener.ready(group, row);
      else this.started(group, row, turn.at, reservation, row.job as Buffer);
      this.#listener.runs.active(row.id);
      touched.add(group);
    }
    for (const group of touched) this.#listener.dispatch(group);
  }

  /** Follows the release of an instance that has waited for another one. */
  released(group: GroupQueue, row: NewlyReady): void {
    group.waiting--;
    this.#enter(row);
  }

  /** Follows a waiting run that a signal or a resume may have made due. */
  woke(partition: number, at: number): void {
    this.#listener.waitsUntil(partition, at);
  }

  /** Follows a run that was moved to the front. */
  hurried(group: GroupQueue, id: string, { left, ready }: HurryOutcome): void {
    if (left === undefined) return;
    this.#left(group, left.seq, left.placement);
    this.#listener.runs.active(id);
    if (ready !== undefined) return this.#enter(ready);
    group.waiting++;
    this.waits(group, heldByKeyUntil);
    this.#dispatchAfterLeaving(group, [left]);
  }

  /** Follows a row that already counts as waiting, and now waits for this time or for its key. */
  waits(group: GroupQueue, until: number): void {
    if (until !== heldByKeyUntil) return this.#listener.waitsUntil(group.partition, until);
    group.heldByKey++;
    this.#usesKeys(group);
  }

  /** Lets all further commits of the group end with the turns of its keys, and makes up for those before. */
  #usesKeys(group: GroupQueue): void {
    if (group.keyLimits !== undefined) return;
    group.keyLimits = {};
    this.#listener.waitsUntil(group.partition, 0);
  }

  #enter(row: NewlyReady): void {
    const group = this.#groups.group(row.nodeGroup, this.#groups.partitionOf(row.nodeGroup));
    group.readyCount++;
    this.#listener.ready(group, row);
    this.#listener.dispatch(group);
  }

  #left(group: GroupQueue, seq: number, placement: Placement): void {
    if (placement === 'ready') {
      group.readyCount--;
      group.ready.remove(seq);
    } else group.waiting--;
    if (placement === 'heldByKey') group.heldByKey--;
  }

  #countStart(run: Execution): void {
    // The scheduled time of a run can be before its creation. A key gives its runs a new due time.
    const dueAt = run.policy.limitKey === undefined ? run.dueAt : Math.min(run.dueAt, run.scheduledAt);
    const waitedMs = run.attempt === 1 ? run.assignedAt - Math.max(dueAt, timeOfId(run.id)) : undefined;
    this.#listener.counter.started(run.nodeGroup, run.type, waitedMs);
  }

  #startNew(made: NewInstance, seq: number, reservation: Reservation, job: Buffer): void {
    this.#execute(made.partition, reservation, job, undefined, {
      seq,
      id: made.id,
      nodeGroup: made.nodeGroup,
      type: made.type,
      priority: made.priority,
      dueAt: made.dueAt,
      scheduledAt: made.dueAt,
      attempt: 1,
      fence: reservation.start.fence,
      worker: reservation.start.worker,
      assignedAt: made.createdAt,
      isAhead: reservation.start.isAhead === true,
      cancelling: false,
      retryTimes: 0,
      lostTimes: 0,
      policy: made.policy,
    });
  }

  #execute(
    partition: number,
    reservation: Reservation,
    job: Buffer,
    state: RunState | undefined,
    row: Omit<ExecutingRow, 'taskId'>,
  ): void {
    // The partition was handed over meanwhile. Its next owner, which may be this tracker, loads the attempt from the
    // store.
    if (!this.#groups.isOf(partition, row.fence)) return;
    const execution = this.#groups.execute(row, partition);
    if (!row.isAhead) this.#countStart(execution);
    reservation.worker.executions.add(execution);
    this.#listener.sendTask(execution, reservation, job, state);
    const group = row.policy.parent === undefined ? undefined : this.#groups.groups.get(row.nodeGroup);
    if (group === undefined) return;
    const gates = [group.gate, group.types.limited.get(row.type)].filter((gate) => gate?.limits.startsPerSecond);
    if (gates.length === 0 || decodeJob(job).known_result === undefined) return;
    // A part that a rerun keeps only reports its earlier result.
    for (const gate of gates) gate?.refund();
    this.#listener.dispatch(group);
  }
}
