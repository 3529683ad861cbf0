import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { finalMessage } from '../../../../shared/workflow/kept-ending.ts';
import type { TurnSlots } from '../dispatch/turn-slots.ts';
import type { CommitPipeline, Settle } from '../queue/commit-pipeline.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { AttemptEnd, Finish } from '../../store/transitions.ts';
import { decide, type EndHints } from './decide.ts';
import { type Failure, type LeftOutDeps, leftOutParts } from '../history/left-out-parts.ts';
import { refuseSleep } from './refuse-sleep.ts';
import type { RunParts } from './run-parts.ts';
import { withLossAhead, withNextMarks, withRulesOpen } from './next-marks.ts';

/** Time after which a check of parts counts as a delay. */
const slowCheckMs = 1_000;

/**
 * Called once the end is stored (applied), was not the current attempt's (not applied), or could not be stored.
 *
 * @param hasEnded whether the run has ended with it
 */
export type Settled = (applied: boolean, error?: LtsError, hasEnded?: boolean) => void;

/** Hints of an end, with those that only its settlement needs. */
export interface SettleHints extends EndHints {
  /** Called if the end has to wait for parts that are on workers, or for a slow check of its parts. */
  onDelayed?: () => void;
  /** Whether the parts of a run that reports a success have been read. */
  partsChecked?: boolean;
}

/** The end of an attempt on its way to the store. */
interface Ending {
  execution: Execution;
  end: AttemptEnd;
  hints: SettleHints;
  settled: Settled;
}

interface SettlementDeps extends LeftOutDeps {
  pipeline: CommitPipeline;
  follow: FollowCommits;
  turnSlots: Pick<TurnSlots, 'ending'>;
  /** Starts the downstream schedules of a run, and then calls `end` with the time of its end. */
  startFollowers: (run: Execution, end: (at: number) => Promise<void>) => Promise<void>;
  /** See `CoreCallbacks`. */
  withdrawValues: (execution: Execution, end: AttemptEnd) => Promise<void> | undefined;
  runParts: Pick<RunParts, 'hasUnfinished' | 'cancelBeforeEnd'>;
  groups: Pick<OwnedGroups, 'executions' | 'runningParts' | 'isInDoubt'>;
  clock: Pick<Clock, 'now' | 'after'>;
  /** See `admit/pass-messages.ts`. */
  passMessages: (run: Execution) => Promise<Failure | undefined>;
}

/**
 * Ends an attempt (step 5): decide, commit, follow up. One commit holds the record of the attempt, the end or the retry
 * of its instance, the owed result and the next instance of the task.
 */
export class AttemptSettlement {
  readonly #deps: SettlementDeps;
  readonly #barrier = (): Promise<unknown> => this.#deps.pipeline.barrier();

  constructor(deps: SettlementDeps) {
    this.#deps = deps;
  }

  /** Ends the attempt. The caller has made sure that it is the current one and that nothing else is ending it. */
  finish(execution: Execution, end: AttemptEnd, hints: SettleHints, settled: Settled): void {
    const { clock } = this.#deps;
    const refusal = end.outcome === 'SLEEPS' && refuseSleep(execution.attempt, (hints.retryAt ?? 0) - clock.now());
    execution.finishing = true;
    const ending = { execution, end: refusal ? { ...end, ...refusal } : end, hints, settled };
    const settling = this.#settle(ending).catch((error: unknown) => {
      execution.finishing = false;
      settled(false, toLtsError(error));
    });
    if (end.outcome === 'SUCCESS' && execution.policy.passesMessages)
      execution.passingMessages = settling.then(() => void (execution.passingMessages = undefined));
  }

  /** The effects in their order: check parts, pass messages, stop parts or withdraw values, start followers, commit. A plain job awaits only the commit. */
  async #settle(ending: Ending): Promise<void> {
    const { execution, end } = ending;
    const { runParts, startFollowers, clock } = this.#deps;
    const check = end.outcome === 'SUCCESS' && !ending.hints.partsChecked && this.#checkParts(execution, ending.hints);
    let failure = check && (await check);
    if (!failure && end.outcome === 'SUCCESS' && execution.policy.passesMessages)
      failure = await this.#deps.passMessages(execution);
    if (failure)
      ending.end = { ...end, ...failure, truncated: false, outcome: execution.cancelling ? 'CANCELLED' : 'FAILED' };
    const { outcome } = ending.end;
    // Such a failure is stored before the parts are cancelled: a new owner that got the success again would find no live part.
    const stopsParts = !failure || outcome === 'CANCELLED';
    // The store refuses a further attempt if a cancel or a stop of the schedule came first. Then the decision is made again.
    for (;;) {
      let decision = this.#decide(ending, clock.now());
      const cancelled =
        stopsParts &&
        'state' in decision.next &&
        runParts.cancelBeforeEnd(execution, outcome === 'SUCCESS' || outcome === 'FAILED');
      if (cancelled) {
        await this.#untilPartsStopped(ending, cancelled);
        decision = this.#decide(ending, clock.now());
      }
      const withdrawn = !('state' in decision.next) && this.#deps.withdrawValues(execution, ending.end);
      if (withdrawn) {
        await withdrawn;
        decision = this.#decide(ending, clock.now());
        // A cancel has come meanwhile, so the parts must stop first.
        if ('state' in decision.next) continue;
      }
      // Followers start before the end is stored, so that none is lost.
      if (outcome === 'SUCCESS' && execution.policy.followers !== undefined)
        return startFollowers(execution, async (at) => {
          await this.#commit(ending, this.#decide(ending, at));
        });
      const conflict = await this.#commit(ending, decision);
      if (conflict === undefined) return;
      if (conflict === 'scheduleStopped') ending.hints = { ...ending.hints, scheduleStopped: true };
    }
  }

  /** Returns the transition that the end makes at this moment, and changes nothing. */
  #decide({ execution, end, hints }: Ending, at: number): Finish {
    const { id, partition, seq, attempt } = execution;
    // After a rewind, the number of a run that was loaded before can be that of another.
    if (this.#deps.groups.executions.get(id) !== execution)
      throw new LtsError('LOADING', `the partition of run ${id} was released before its end`);
    const allHints = this.#withKeptEnding(execution, end, hints);
    const marked = withNextMarks(decide(execution, end.outcome, allHints, at), execution.policy, end.outcome, allHints);
    const next = withLossAhead(withRulesOpen(marked, execution, allHints), execution, end.outcome);
    const stored = 'state' in next ? lastEnd(end, next.state === 'CANCELLED' ? execution.cancelReason : '') : end;
    return { kind: 'finish', partition, seq, attempt, end: stored, next, at };
  }

  /** Stores a decision and settles the end, in the turn of the commit. Resolves with the change that has outdated it, if any. */
  #commit(
    { execution, hints, settled }: Ending,
    decision: Finish,
  ): Promise<'cancelled' | 'scheduleStopped' | undefined> {
    const { pipeline, follow, turnSlots } = this.#deps;
    return new Promise((resolve) => {
      const onCommit: Settle<Finish> = (finished, error) => {
        if (error !== undefined) {
          execution.finishing = false;
          resolve(undefined);
          return settled(false, error);
        }
        if (!finished.applied && !('state' in decision.next) && execution.cancelling) return resolve('cancelled');
        if (finished.scheduleStopped && !hints.scheduleStopped) return resolve('scheduleStopped');
        resolve(undefined);
        if (finished.applied) follow.finished(execution, decision, finished);
        settled(finished.applied, undefined, finished.applied && 'state' in decision.next);
      };
      turnSlots.ending(execution);
      pipeline.add(decision, onCommit, undefined, execution.nodeGroup);
    });
  }

  /**
   * Adds the hint that the outcome of an at-most-once runner is kept. There is none if a rewind may have lost parts or
   * later attempts.
   */
  #withKeptEnding(execution: Execution, { outcome, endCause }: AttemptEnd, hints: EndHints): EndHints {
    const { groups } = this.#deps;
    const isEndingKept =
      execution.policy.failOnLoss &&
      (execution.policy.marks?.onlyWaits || (outcome === 'INTERRUPTED' && endCause === 'END_CAUSE_OUTCOME_KEPT')) &&
      !groups.isInDoubt(execution);
    return isEndingKept ? { ...hints, isEndingKept } : hints;
  }

  /** Resolves with the reason why the parts of a run contradict its success, if any. Undefined if they cannot. */
  #checkParts(execution: Execution, { onDelayed }: SettleHints): Promise<Failure | undefined> | undefined {
    const { runParts, clock } = this.#deps;
    const unfinished = runParts.hasUnfinished(execution, this.#barrier);
    const { inherited } = execution.policy;
    if (unfinished === undefined && inherited === undefined) return undefined;
    return Promise.resolve(unfinished).then((isUnfinished) => {
      if (isUnfinished)
        return { message: 'the runner reported a success before its parts had ended; wait for them, or sleep' };
      if (inherited === undefined) return undefined;
      const timer = clock.after(slowCheckMs, () => onDelayed?.());
      return leftOutParts(this.#deps, execution).finally(() => timer.cancel());
    });
  }

  /** Waits until the parts of a run have stopped. A new owner starts over, with the result that the worker still keeps. */
  async #untilPartsStopped({ execution: { id }, hints }: Ending, cancelled: Promise<void>): Promise<void> {
    const { runningParts } = this.#deps.groups;
    await cancelled;
    if (runningParts.has(id)) hints.onDelayed?.();
    await runningParts.stopped(id);
  }
}

/** Returns the record of the attempt with which a run ends. */
function lastEnd(end: AttemptEnd, cancelReason: string): AttemptEnd {
  const last =
    end.endCause === 'END_CAUSE_OUTCOME_KEPT'
      ? { ...end, message: finalMessage(end.message), endCause: undefined }
      : end;
  if (cancelReason === '') return last;
  return { ...last, message: last.message === '' ? cancelReason : `${cancelReason}; ${last.message}` };
}
