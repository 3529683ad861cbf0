import type { Logger } from '../../../../shared/log/logger.ts';
import type { EndCause } from '../../../../shared/job/ends/end-cause.ts';
import { isTruncated } from '../../../../shared/text/truncated.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { AttemptSettlement } from './settle-attempt.ts';
import type { Lease, Leases } from '../dispatch/polling/leases.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { AttemptOutcome } from '../../store/instance-state.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import { timedOut } from '../../../../shared/job/failure-output.ts';

const notBegunText = 'the run had not begun';
const retryMs = 1_000;
/** Delay after a timeout before the owner ends the attempt. Normally the worker reports the timeout itself. */
const overdueMs = 30_000;
/**
 * Minimum time for which the worker waits until the code of a timed-out run has ended, unless the worker names another.
 */
const minStopWaitMs = 60_000;
/** A longer time between two sweeps means that this process was paused. */
const pauseMs = 3_000;

/** Ends attempts that no worker will end, so that nothing runs forever. */
export class LostAttempts {
  readonly #groups: OwnedGroups;
  readonly #settlement: AttemptSettlement;
  readonly #workers: WorkerDirectory;
  readonly #leases: Leases;
  readonly #clock: Clock;
  readonly #log: Logger;
  #sweptAt: number;

  constructor(
    groups: OwnedGroups,
    settlement: AttemptSettlement,
    workers: WorkerDirectory,
    leases: Leases,
    clock: Clock,
    log: Logger,
  ) {
    this.#groups = groups;
    this.#settlement = settlement;
    this.#workers = workers;
    this.#leases = leases;
    this.#clock = clock;
    this.#sweptAt = clock.monotonic();
    this.#log = log;
  }

  /** Ends an attempt whose worker is lost. The run gets a new attempt, or ends. */
  lost(execution: Execution, how = 'was lost'): void {
    this.#log.warn('run.lost', {
      instanceId: execution.id,
      attempt: execution.attempt,
      worker: execution.worker.nodeId,
    });
    this.#end(execution, 'LOST', `worker ${execution.worker.nodeId} (${execution.worker.incarnation}) ${how}`);
  }

  /**
   * Ends the remaining attempts of dead workers, after another worker has taken over their FailStore and delivered
   * their results.
   */
  ended(group: string, incarnations: readonly string[]): void {
    for (const incarnation of incarnations) {
      const worker = this.#workers.find({ nodeId: '', incarnation });
      if (worker === undefined || worker.group !== group || worker.session !== undefined || worker.polls) continue;
      for (const execution of [...worker.executions]) if (!execution.finishing) this.lost(execution);
    }
  }

  /** Requeues an attempt that never started, or whose record a rewind has lost. Neither a retry nor a loss is counted. */
  unstarted(execution: Execution): void {
    if (this.#groups.isInDoubt(execution) || this.#workers.find(execution.worker)?.hasStray(execution))
      return this.#end(execution, 'INTERRUPTED', 'the store went back in time; the attempt may have done its work');
    if (execution.isAhead) return this.returned(execution);
    this.#end(execution, 'INTERRUPTED', `worker ${execution.worker.nodeId} left before it began`, { neverBegan: true });
  }

  /**
   * Undoes an attempt that its worker does not have, such as one that was sent ahead.
   *
   * @param heldUntil when the run is due again. By default it keeps its place in the queue
   */
  returned(execution: Execution, heldUntil?: number): void {
    execution.onWorker = false;
    this.#end(execution, 'INTERRUPTED', notBegunText, { neverBegan: true, isReturned: true, heldUntil });
  }

  /** Ends an attempt, in place of its worker, with a result that is known from an earlier attempt or run. */
  repeated(execution: Execution, result: string): void {
    this.#end(execution, 'SUCCESS', result);
  }

  /** Ends attempts whose lease has run out, or that are far beyond their timeout. Call this about every second. */
  sweep(): void {
    const now = this.#clock.monotonic();
    const sweptAt = this.#sweptAt;
    this.#sweptAt = now;
    for (const execution of this.#groups.executions.values()) {
      const since = (execution.knownSince ??= now);
      const lease = execution.finishing ? undefined : this.#leases.of(execution);
      // Nobody could extend during a pause. Otherwise calls that came in time have had one round to be read.
      if (lease !== undefined && now - sweptAt > pauseMs) this.#leases.renew(lease);
      else if (lease !== undefined && lease.until < sweptAt) this.#leaseOver(execution, lease);
      const { timeoutMs } = execution.policy;
      if (timeoutMs === 0 || execution.finishing) continue;
      const stopsBy = execution.stopping?.until ?? since + timeoutMs + Math.max(timeoutMs, minStopWaitMs);
      if (now < stopsBy + overdueMs) continue;
      this.#timedOut(execution);
    }
  }

  #leaseOver(execution: Execution, { until, timesOutAt, lengthMs }: Lease): void {
    if (until >= timesOutAt) return this.#timedOut(execution);
    const advice = 'a job that takes longer needs ExtendTask or a longer lease';
    this.lost(execution, `let its lease of ${lengthMs} ms run out; ${advice}`);
  }

  #timedOut(execution: Execution): void {
    const { policy, worker } = execution;
    this.#end(execution, 'EXCEPTION', `${timedOut(policy.timeoutMs)}; worker ${worker.nodeId} did not report`, {
      endCause: 'END_CAUSE_TIMED_OUT',
    });
    this.#workers.cancel(execution);
  }

  #end(
    execution: Execution,
    outcome: AttemptOutcome,
    message: string,
    facts: { neverBegan?: true; isReturned?: true; heldUntil?: number | undefined; endCause?: EndCause } = {},
  ): void {
    const { neverBegan = false, isReturned = false, heldUntil, endCause } = facts;
    this.#settlement.finish(
      execution,
      { outcome, message, endCause, truncated: isTruncated(message), startedAt: 0 },
      {
        neverBegan,
        isReturned,
        heldUntil,
        wasJoined: this.#workers.find(execution.worker)?.executions.wasJoined(execution) === true,
      },
      (_applied, error) => {
        if (error === undefined) return;
        this.#clock.after(
          retryMs,
          () => {
            // After an inventory, the worker may have got the task again.
            if (isReturned && (execution.onWorker || execution.resending)) return;
            if (this.#groups.executions.get(execution.id) === execution && !execution.finishing)
              this.#end(execution, outcome, message, facts);
          },
          { unref: true },
        );
      },
    );
  }
}
