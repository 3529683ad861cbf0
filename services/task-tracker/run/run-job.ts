import type { Mastership } from '../../../shared/master/master-lease.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Tracer } from '../../../shared/trace/open-telemetry.ts';
import { endedFeedError, type FeedSink } from '../feed/run-feed.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import { storedWaitError } from '../parts/refused-runs.ts';
import { resumeEarlier } from '../parts/resume-earlier.ts';
import { runShards } from '../shards/run-shards.ts';
import type { ReportBuffer } from '../report/report-buffer.ts';
import { JobContext } from './job-context.ts';
import { keepEnding, keptEnding, resumeEnding } from './kept-ending.ts';
import { completed, isPromiseLike } from './lazy-result.ts';
import { ownRunners, type Perform, type RunnerTable } from './runner-table.ts';
import type { Run } from './run.ts';
import type { ShardSteps } from './runner.ts';
import { settleReturned, settleThrown } from './settle.ts';
import { endAttemptSpan, startAttemptSpan } from './attempt-span.ts';
import { DoNotRetry, Postpone } from './outcome.ts';

export interface RunJobDeps {
  runners: RunnerTable;
  reportBuffer: ReportBuffer;
  clock: Clock;
  mastership: () => Mastership;
  namespace?: string | undefined;
  logLines?: number | undefined;
  stopWaitMs?: number | undefined;
  calls?: OwnerCalls | undefined;
  openFeed: (run: Run) => FeedSink;
  tracer?: Tracer | undefined;
  /** Called when the run only waits for its parts, and needs no slot. */
  onWaiting?: (run: Run) => void;
  /** Called when the run no longer needs its slot. */
  onEnd: (run: Run) => void;
}

/*
 * The way of one task through this worker, over one record:
 *
 *   resolve → start timeout → perform → settle → report
 *
 * All of it happens in one go when the runner returns at once; when it returns a promise, the last two steps follow when
 * that settles. Nothing here can throw: whatever the user's code does becomes the outcome.
 */
export function runJob(run: Run, deps: RunJobDeps): void {
  run.startedAt = deps.clock.now();
  let returned: unknown;
  try {
    if (deps.tracer !== undefined) startAttemptSpan(run, deps.tracer);
    const perform = findRunner(run, deps);
    if (perform === undefined) return report(run, deps);
    const { knownResult } = run.job;
    if (knownResult !== undefined) {
      settleReturned(run, knownResult);
      return report(run, deps);
    }
    startTimeout(run, deps);
    const context = new JobContext(run, deps);
    // Runs in a runner's own thread have already passed this point on the main thread.
    if (deps.calls !== undefined) {
      // The runner may add no parts this time, for example if it has marked its rows as taken. A workflow reads its
      // steps itself.
      if (run.facts.hasParts && !run.job.fields.workflow) context.parts.inherit();
    }
    returned =
      deps.tracer === undefined
        ? callRunner(run, context, perform, deps)
        : deps.tracer.within(run.span?.context ?? deps.tracer.contextOf(run.trace), () =>
            callRunner(run, context, perform, deps),
          );
  } catch (error) {
    return onThrown(run, error, deps);
  }
  if (isPromiseLike(returned)) performLater(run, returned, deps);
  else onValue(run, returned, deps);
}

function callRunner(run: Run, context: JobContext, perform: Perform, { runners, calls }: RunJobDeps): unknown {
  const { toShard, repeats, isPart, type } = run.job;
  if (run.facts.hasReplayMark) throw storedWaitError();
  if (run.facts.keptEnding !== undefined) return resumeEnding(context, run.facts.keptEnding);
  const { hasParts, state } = run.facts;
  if (toShard !== undefined) {
    const steps = withContext(runners.steps(toShard.type), context);
    // A hook may have added parts and returned.
    if (!hasParts || !(steps.before || steps.after)) return runShards(context.unwatched, toShard, steps);
    return keptEnding(context.unwatched).then((ending) => ending ?? runShards(context.unwatched, toShard, steps));
  }
  const mayResume = repeats !== '' && !state?.checkpoint;
  if (!(mayResume || hasParts) || !calls || isPart || Object.hasOwn(ownRunners, type)) return perform(context, run);
  return (async () => {
    const ending = hasParts ? await keptEnding(context.unwatched) : undefined;
    if (ending === undefined && mayResume)
      await resumeEarlier(context.unwatched, repeats, run.facts.hasWithheldCheckpoint === true);
    return ending ?? perform(context, run);
  })();
}

/** Gives the hooks of shards the runner's context in place of the worker's own. */
function withContext({ before, after, allocate }: ShardSteps, context: JobContext): ShardSteps {
  return {
    ...(before && { before: () => before(context) }),
    ...(after && { after: (_, shards) => after(context, shards) }),
    ...(allocate && { allocate: (shards, workers) => allocate(shards, workers, context) }),
  };
}

/** Finds the runner for the job's type. Without one, the outcome lists the existing types. */
function findRunner(run: Run, { runners }: RunJobDeps): Perform | undefined {
  if (run.aborted !== undefined) {
    settleThrown(run, 'stopped before it began');
    run.startedAt = 0;
    return undefined;
  }
  const perform = runners.find(run.job.type);
  if (perform !== undefined) return perform;
  const type = run.job.type === '' ? 'default' : run.job.type;
  const own = runners.types.filter((each) => !Object.hasOwn(ownRunners, each));
  const types = own.length === 0 ? 'only what its runner does' : own.join(', ');
  settleThrown(run, `no runner for type ${type}; this worker has: ${types}`);
  return undefined;
}

/** Starts the timeout in the stream thread, so that it also bounds a run that blocks this thread. */
function startTimeout(run: Run, { reportBuffer }: RunJobDeps): void {
  const limitMs = run.job.executionTimeoutMs;
  // The timeout applies to each shard, not to the whole job.
  run.hasTimeout = limitMs > 0 && run.job.toShard === undefined;
  if (run.hasTimeout) reportBuffer.begun({ handle: run.facts.handle, startedAt: run.startedAt, limitMs });
}

function performLater(run: Run, returned: PromiseLike<unknown>, deps: RunJobDeps): void {
  returned.then(
    (value) => onValue(run, value, deps),
    (error: unknown) => onThrown(run, error, deps),
  );
}

function onValue(run: Run, value: unknown, deps: RunJobDeps): void {
  let result: unknown;
  try {
    result = completed(value);
  } catch (error) {
    return onThrown(run, error, deps);
  }
  if (isPromiseLike(result)) performLater(run, result, deps);
  else onReturned(run, result, deps);
}

function onReturned(run: Run, value: unknown, deps: RunJobDeps): void {
  const rest = run.parts?.finish(value);
  if (rest !== undefined) return void endAfterParts(run, value, rest, deps);
  settleUnlessUnread(run, value);
  report(run, deps);
}

/** Unread failures also fail a run that sleeps, because its next attempt may skip their batch. */
function settleUnlessUnread(run: Run, value: unknown): void {
  const unread = run.parts?.unread.error;
  settleReturned(run, value);
  if (unread !== undefined && (run.outcome === 'ATTEMPT_OUTCOME_SUCCESS' || run.outcome === 'ATTEMPT_OUTCOME_SLEEPS'))
    settleThrown(run, new DoNotRetry(unread));
}

/** Ends a run whose runner has returned `value` before its parts have ended. */
async function endAfterParts(run: Run, value: unknown, rest: Promise<unknown>, deps: RunJobDeps): Promise<void> {
  // The runner has returned, so a later abort has not cut its work short.
  const wasCutShort = run.mayBeCutShort;
  const [waited, saved] = await Promise.allSettled([rest, run.checkpoints?.last]);
  run.canSeeAbort = wasCutShort;
  if (waited.status === 'fulfilled') return onReturned(run, waited.value, deps);
  const isGivenUp = run.aborted === 'shutdown' || run.aborted === 'lost';
  if (!isGivenUp || !run.parts?.areStored || saved.status === 'rejected') return onThrown(run, waited.reason, deps);
  settleUnlessUnread(run, value);
  keepEnding(run);
  report(run, deps);
}

function onThrown(run: Run, error: unknown, deps: RunJobDeps): void {
  // Like any sleep, it begins when the parts have ended.
  if (error instanceof Postpone) return onReturned(run, error, deps);
  settleThrown(run, error);
  report(run, deps);
}

/** Reports the end, after the values of the feed. A success whose values are lost or refused becomes an error. */
function report(run: Run, deps: RunJobDeps): void {
  if (run.feed === undefined) return reportAfterSaves(run, deps);
  const { sink } = run.feed;
  const onLost = (error: unknown): void => {
    if (run.outcome === 'ATTEMPT_OUTCOME_SUCCESS' || run.outcome === 'ATTEMPT_OUTCOME_SLEEPS') settleThrown(run, error);
  };
  const refusal = run.feed.unseenRefusal();
  if (refusal !== undefined) onLost(refusal);
  void sink
    .flush()
    .catch(onLost)
    .then(() => {
      sink.close(endedFeedError('the attempt'));
      reportAfterSaves(run, deps);
    });
}

/** Reports the end, after the saves that the runner has not awaited. The next attempt, or a retry, must get their value. */
function reportAfterSaves(run: Run, deps: RunJobDeps): void {
  const { checkpoints } = run;
  if (checkpoints === undefined) return reportNow(run, deps);
  // The tracker fails a retry that has left out half-done parts.
  const goesOn = run.outcome !== 'ATTEMPT_OUTCOME_SUCCESS' || run.job.repeats !== '';
  const onFailed = (error: unknown): void => {
    if (run.outcome === 'ATTEMPT_OUTCOME_SLEEPS') settleThrown(run, error);
  };
  void (goesOn ? checkpoints.last.catch(onFailed) : Promise.resolve()).then(() => {
    checkpoints.close();
    reportNow(run, deps);
  });
}

function reportNow(run: Run, { clock, reportBuffer, onEnd }: RunJobDeps): void {
  run.endedAt = clock.now();
  if (clock.test !== undefined && run.retryDelayMs !== undefined) run.retryAt = run.endedAt + run.retryDelayMs;
  run.log?.close();
  endAttemptSpan(run);
  reportBuffer.ended(run);
  onEnd(run);
}
