import type { AttemptOutcome__Output } from '../../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import { notedCause } from './noted-cause.ts';
import type { RunState__Output } from '../../../shared/grpc/generated/lts/v1/RunState.ts';
import type { HookMark } from '../../../shared/shards/hook-mark.ts';
import type { RunFeed } from '../feed/run-feed.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { Span } from '../../../shared/trace/open-telemetry.ts';
import { linkState, type TraceContext, traceContextOf, traceOfJob } from '../../../shared/trace/trace-context.ts';
import type { EndDetails } from '../report/ended-batch.ts';
import type { RunParts } from '../parts/run-parts.ts';
import type { AbortReason } from '../session/messages.ts';
import { DecodedJob } from './decoded-job.ts';
import type { RunLog } from './run-log.ts';
import { RunAborted } from './runner.ts';

const failures = new Set<AttemptOutcome__Output>([
  'ATTEMPT_OUTCOME_FAILED',
  'ATTEMPT_OUTCOME_EXCEPTION',
  'ATTEMPT_OUTCOME_LATER',
]);

/** Metadata that arrives with a task. */
export interface TaskFacts {
  /** Number of the run within this process. */
  handle: number;
  instanceId: string;
  attempt: number;
  /** Scheduled time in milliseconds since 1970 UTC. */
  scheduledTime: number;
  fencingToken: number;
  retryTimes: number;
  /** Whether an earlier attempt has added parts. */
  hasParts?: boolean;
  /** Message that keeps the outcome of an at-most-once runner. If it is set, the runner must not be called. */
  keptEnding?: string | undefined;
  /** Whether the run needs the checkpoint of a run that it repeats. */
  hasWithheldCheckpoint?: true;
  /** For a failure handler: whether another worker gets the job if this one cannot read its payload. */
  hasNextReader?: true;
  /** Checkpoint and signals, if the run has any. */
  state?: RunState__Output | undefined;
  /** The mark that was stored behind the checkpoint. */
  hookMark?: HookMark | undefined;
  /** Whether the checkpoint has the replay mark of a `waitForParts`. */
  hasReplayMark?: boolean;
  /** In a runner's own thread: the trace context that the attempt has on the main thread. */
  trace?: TraceContext | undefined;
}

/** One attempt on this worker, from its arrival to its report. The steps of runJob fill it in. */
export class Run {
  readonly facts: TaskFacts;
  readonly #jobBytes: Uint8Array;
  #job: DecodedJob | undefined;
  #controller: AbortController | undefined;
  /** The first reason for which the run was asked to stop. */
  aborted: AbortReason | undefined;
  /** Whether the runner has read `signal` from its context, or a call on that has failed after the abort. */
  canSeeAbort = false;
  /** Whether the runner has called `markDone`. */
  isMarkedDone = false;
  /** Log of the run, created lazily. */
  log: RunLog | undefined;
  /** Start as wall time in milliseconds since 1970 UTC. 0 before the start. */
  startedAt = 0;
  hasTimeout = false;
  endedAt = 0;
  outcome: AttemptOutcome__Output = 'ATTEMPT_OUTCOME_UNSPECIFIED';
  message = '';
  endCause: EndCause | undefined;
  truncated = false;
  /** Time of the retry in milliseconds since 1970 UTC. 0 means by the job's retry policy. */
  retryAt = 0;
  /** The delay that `retryAt` was made from, if the runner has given one. */
  retryDelayMs: number | undefined;
  /** Whether the run only waits for time to pass or for other runs. Default: it is at work. */
  isIdle: (() => boolean) | undefined;
  /** The parts that the run has added or waits for. */
  parts: RunParts | undefined;
  /** The saves of the attempt, created lazily. */
  checkpoints: Checkpoints | undefined;
  /** The feed of the attempt, created lazily. */
  feed: RunFeed | undefined;
  /** The span of the attempt, if the worker makes spans. */
  span: Span | undefined;

  constructor(facts: TaskFacts, jobBytes: Uint8Array) {
    this.facts = facts;
    this.#jobBytes = jobBytes;
  }

  /** The job, decoded lazily. Throws if the bytes are not a valid job. */
  get job(): DecodedJob {
    return (this.#job ??= new DecodedJob(this.#jobBytes));
  }

  /** Task id for messages. Empty if the bytes are not a valid job. */
  get taskId(): string {
    try {
      return this.job.taskId;
    } catch {
      return '';
    }
  }

  /** The trace context for all that the attempt starts: that of its span, or else that of its job. */
  get trace(): TraceContext | undefined {
    const trace = this.span?.trace ?? this.facts.trace ?? traceOfJob(this.job.fields);
    return trace?.tracestate === linkState ? traceContextOf(trace.traceparent, undefined, trace.baggage) : trace;
  }

  get jobBytes(): Uint8Array {
    return this.#jobBytes;
  }

  /** Abort signal, created lazily because most runners never use it. */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.aborted !== undefined) this.#abortSignal(this.aborted);
    }
    return this.#controller.signal;
  }

  /** Whether the runner could have seen an abort, and so may have left work undone. */
  get mayBeCutShort(): boolean {
    return this.aborted !== undefined && this.canSeeAbort && !this.isMarkedDone;
  }

  settle({ outcome, message, endCause, truncated, retryAt }: EndDetails): void {
    const noted = this.#controller && notedCause(this.#controller.signal);
    const fits = noted === 'END_CAUSE_STEP_BACKOFF' ? outcome === 'ATTEMPT_OUTCOME_SLEEPS' : failures.has(outcome);
    this.endCause = endCause ?? (fits ? noted : undefined);
    this.outcome = outcome;
    this.message = message;
    this.truncated = truncated;
    this.retryAt = retryAt;
    this.retryDelayMs = undefined;
  }

  abort(why: AbortReason): void {
    // A run may save where it was while its worker shuts down. Without a tracker it cannot.
    if (why === 'lost') this.checkpoints?.close(new RunAborted(why));
    if (why === 'lost') this.feed?.sink.close(new RunAborted(why));
    if (this.aborted !== undefined) return;
    this.aborted = why;
    this.#abortSignal(why);
  }

  #abortSignal(why: AbortReason): void {
    this.#controller?.abort(new RunAborted(why));
  }
}
