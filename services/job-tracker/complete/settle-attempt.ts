import { LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import { isOlder } from '../../../shared/older-releases.js';
import type { Clock } from '../../../shared/time/clock.js';
import { finalMessage } from '../../../shared/workflow/kept-ending.js';
import type { CommitPipeline } from '../queue/commit-pipeline.js';
import type { FollowCommits } from '../queue/follow-commits.js';
import type { Execution, OwnedGroups } from '../queue/owned-groups.js';
import { onlyWaits } from '../store/only-waits.js';
import type { AttemptEnd } from '../store/transitions.js';
import { decide, type EndHints } from './decide.js';
import type { Followers } from './followers.js';
import { type Failure, type LeftOutDeps, leftOutParts } from './rerun/left-out-parts.js';
import { refuseSleep } from './refuse-sleep.js';
import type { ClusterView } from '../lead/cluster-view.js';
import type { RunParts } from './run-parts.js';

/** First release whose trackers send `kept_ending`. */
const keptEndingsSince = '0.23.0';
/** Time after which a check of parts counts as a delay. */
const slowCheckMs = 1_000;

/** Called once the end is stored (applied), was not the current attempt's (not applied), or could not be stored. */
export type Settled = (applied: boolean, error?: LtsError) => void;

/** Hints of an end, with those that only its settlement needs. */
export interface SettleHints extends EndHints {
  /** Called if the end has to wait for parts that are on workers, or for a slow check of its parts. */
  onDelayed?: () => void;
  /** Whether the parts of a run that reports a success have been read. */
  partsChecked?: boolean;
  /** Whether the end need not wait for parts to stop. */
  partsStopped?: true;
}

interface SettlementDeps extends LeftOutDeps {
  pipeline: CommitPipeline;
  follow: FollowCommits;
  followers: Pick<Followers, 'before'>;
  runParts: Pick<RunParts, 'hasUnfinished' | 'cancelBeforeEnd'>;
  groups: Pick<OwnedGroups, 'executions' | 'runningParts' | 'isInDoubt'>;
  clock: Pick<Clock, 'now' | 'after'>;
  view: Pick<ClusterView, 'older'>;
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
    const { pipeline, follow, runParts, clock, view, groups } = this.#deps;
    // After a rewind, the number of a run that was loaded before can be that of another.
    if (groups.executions.get(execution.id) !== execution)
      return settled(
        false,
        new LtsError('LOADING', `the partition of run ${execution.id} was released before its end`),
      );
    const at = hints.endedAt ?? clock.now();
    const refusal = end.outcome === 'SLEEPS' && refuseSleep(execution.attempt, (hints.retryAt ?? 0) - at, view.older);
    if (refusal) return this.finish(execution, { ...end, ...refusal }, { ...hints, retryAt: 0 }, settled);
    const isOwnEnd = end.outcome === 'SUCCESS' || end.outcome === 'FAILED';
    const next = decide(execution, end.outcome, this.#withKeptEnding(execution, end, hints), at);
    const { partition, seq, attempt } = execution;
    execution.finishing = true;
    const isUnchecked =
      end.outcome === 'SUCCESS' && !hints.partsChecked && !hints.partsStopped && hints.endedAt === undefined;
    const check = isUnchecked ? this.#checkParts(execution, hints) : undefined;
    if (check !== undefined) return this.#afterCheck(check, execution, end, hints, settled);
    const cancelled =
      'state' in next && !hints.partsStopped ? runParts.cancelBeforeEnd(execution, isOwnEnd) : undefined;
    if (cancelled !== undefined) return void cancelled.then(() => this.#afterParts(execution, end, hints, settled));
    if (execution.policy.followers !== undefined && end.outcome === 'SUCCESS' && hints.endedAt === undefined)
      return this.#afterFollowers(execution, end, hints, settled);
    const stored = 'state' in next ? lastEnd(end, next.state === 'CANCELLED' ? execution.cancelReason : '') : end;
    pipeline.add(
      { kind: 'finish', partition, seq, attempt, end: stored, next, at },
      (finished, error) => {
        if (error !== undefined) {
          execution.finishing = false;
          return settled(false, error);
        }
        // A cancel was stored between the decision and its commit: it does not run again.
        if (!finished.applied && !('state' in next) && execution.cancelling)
          return this.finish(execution, end, hints, settled);
        if (finished.scheduleStopped && hints.scheduleStopped !== true)
          return this.finish(execution, end, { ...hints, scheduleStopped: true }, settled);
        if (finished.applied) follow.finished(execution, { next, at, end: stored }, finished);
        settled(finished.applied);
      },
      undefined,
      execution.nodeGroup,
    );
  }

  /**
   * Adds the hint that the outcome of an at-most-once runner is kept. There is none while a tracker may take over that
   * would send the task again without it, or if a rewind may have lost parts or later attempts.
   */
  #withKeptEnding(execution: Execution, { outcome, endCause }: AttemptEnd, hints: EndHints): EndHints {
    const { view, groups } = this.#deps;
    const isEndingKept =
      execution.policy.failOnLoss &&
      (onlyWaits(execution.policy) || (outcome === 'INTERRUPTED' && endCause === 'END_CAUSE_OUTCOME_KEPT')) &&
      !groups.isInDoubt(execution) &&
      !view.older.some(({ version }) => isOlder(version, keptEndingsSince));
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

  /**
   * Turns a success over unfinished parts into a failure. That is stored before the parts are cancelled: a new owner that
   * got the result again would find no live part.
   */
  #afterCheck(
    check: Promise<Failure | undefined>,
    execution: Execution,
    end: AttemptEnd,
    hints: SettleHints,
    settled: Settled,
  ): void {
    const onRead = (failure: Failure | undefined): void => {
      if (failure === undefined) return this.finish(execution, end, { ...hints, partsChecked: true }, settled);
      const refused = { ...end, ...failure, truncated: false };
      if (execution.cancelling) this.finish(execution, { ...refused, outcome: 'CANCELLED' }, hints, settled);
      else this.finish(execution, { ...refused, outcome: 'FAILED' }, { ...hints, partsStopped: true }, settled);
    };
    check.then(onRead, (error: unknown) => {
      execution.finishing = false;
      settled(false, toLtsError(error));
    });
  }

  /**
   * Ends the run after its parts have stopped. A new owner starts over, with the result that the worker still keeps.
   */
  async #afterParts(execution: Execution, end: AttemptEnd, hints: SettleHints, settled: Settled): Promise<void> {
    const { runningParts } = this.#deps.groups;
    const { id } = execution;
    if (runningParts.has(id)) hints.onDelayed?.();
    await runningParts.stopped(id);
    this.finish(execution, end, { ...hints, partsStopped: true }, settled);
  }

  /** Starts the followers of the run before its end is stored, so that none is lost. */
  #afterFollowers(execution: Execution, end: AttemptEnd, hints: SettleHints, settled: Settled): void {
    const finish = (endedAt: number): Promise<void> =>
      new Promise((resolve) =>
        this.finish(execution, end, { ...hints, endedAt }, (applied, error) => {
          settled(applied, error);
          resolve();
        }),
      );
    this.#deps.followers.before(execution, finish).catch((error: unknown) => {
      execution.finishing = false;
      settled(false, toLtsError(error));
    });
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
