import type { Mastership } from '../../../shared/master/master-lease.js';
import type { GrpcCall__Output } from '../../../shared/grpc/generated/lts/v1/GrpcCall.js';
import type { Script__Output } from '../../../shared/grpc/generated/lts/v1/Script.js';
import type { WebCall__Output } from '../../../shared/grpc/generated/lts/v1/WebCall.js';
import type { CommonFields, OrUndefined } from '../../../shared/job/new-fields.js';
import type { AbortReason } from '../session/messages.js';
import { shareClass } from './share-class.js';

/** The job that a runner gets, as it was submitted. */
export interface RunnerJob {
  /** The user's id, unique with the group while the job lives. */
  readonly taskId: string;
  readonly nodeGroup: string;
  /** The runner that was asked for; empty means "default". */
  readonly type: string;
  /** The bytes that were submitted. Shares memory with its batch: copy it before you change it. */
  readonly payload: Buffer;
  /** Media type of the payload, or empty. */
  readonly contentType: string;
  readonly extParams: Readonly<Record<string, string>>;
  /** Smaller runs first. */
  readonly priority: number;
  /** How many retries the job has in all. */
  readonly maxRetryTimes: number;
  /** Longest run in milliseconds; 0 means no limit. */
  readonly executionTimeoutMs: number;
  /** Group that receives the result, or empty. */
  readonly submitNodeGroup: string;
  /** What a job without a runner of its own does: see Job in job.proto. */
  readonly script?: Script__Output | null | undefined;
  readonly webCall?: WebCall__Output | null | undefined;
  readonly grpcCall?: GrpcCall__Output | null | undefined;
  /** Names of the secrets to which these refer. */
  readonly secrets?: readonly string[] | undefined;
  /** The payload as UTF-8. */
  text(): string;
  /** The payload as JSON; undefined when it is empty. Throws SyntaxError when it is none. */
  json<T = unknown>(): T;
}

/**
 * Lines that a runner writes end up in the scheduler's store, by instance and attempt. Kept to 64 KiB each. A line is a text,
 * an object, which becomes JSON, or both in either order.
 */
export interface RunnerLog {
  debug(line: string | object, more?: unknown): void;
  info(line: string | object, more?: unknown): void;
  warn(line: string | object, more?: unknown): void;
  error(line: string | object, more?: unknown): void;
}

interface PartMembers extends CommonFields {
  /** Unique within the run; adding the same name again finds the first one. Default: 1, 2, 3, … in the order of adding. */
  name?: string;
  /** Earliest start: milliseconds since 1970 UTC, or a Date. */
  trigger_time?: number | Date;
}

/** A part to add: a job of the same group, without what its run decides. */
export type NewPart = OrUndefined<PartMembers>;

/** How a part has ended. */
export interface PartResult {
  name: string;
  instanceId: string;
  succeeded: boolean;
  /** What its runner has returned, or the error. */
  result: string;
  /** Whether `result` is only the beginning of a text above 64 KiB. */
  truncated: boolean;
}

/** The parts of a run after the end of the last one. */
export interface EndedParts {
  /** How many did not succeed. */
  failed: number;
  /** Reads how each part has ended, in the order of adding. */
  results: () => AsyncIterable<PartResult>;
}

/** One of the shards into which a job is cut. */
export interface Shard {
  /** From 0. */
  index: number;
  /** How many there are, including disabled ones. */
  count: number;
  /** The text for this shard, or empty. */
  parameter: string;
}

/** What a runner gets. Members may be taken apart: `({ job, signal, log, progress }) => …`. */
export interface RunnerContext {
  readonly job: RunnerJob;
  /** Aborts when the run should stop. Its reason is a `RunAborted` that says why. */
  readonly signal: AbortSignal;
  readonly log: RunnerLog;
  /** Tells how far the run is, 0 to 1, with a text of at most 1,024 characters. The newest call counts. */
  progress(fraction: number, text?: string): void;
  /** The run that is owed; the same in every attempt. */
  readonly instanceId: string;
  /** Number of this try, from 1. */
  readonly attempt: number;
  /**
   * When the run was due at first, retries not counted; of a run of a schedule the time for which it stands. Steps, shards and
   * parts have the time of their outermost run.
   */
  readonly scheduledTime: Date;
  /**
   * Whether this is a run of a schedule, or a step, shard or part of one. `rootTaskId` and `scheduledTime` then identify the
   * scheduled time, also if the run was triggered by hand for it.
   */
  readonly scheduled: boolean;
  /** For a step, shard or part, the task id of its outermost run. Otherwise `job.taskId`. */
  readonly rootTaskId: string;
  /** Grows with every attempt of the same task. Store it with your writes and refuse smaller ones. */
  readonly fencingToken: number;
  /** Retries that were used before this attempt. */
  readonly retryTimes: number;
  /** Results of the steps of a workflow that this one follows, by their names. Errors of those that failed. */
  readonly inputs: Readonly<Record<string, string>>;
  /** Names of the `inputs` that are only the beginning of a result above 64 KiB. */
  readonly truncatedInputs: readonly string[];
  /** Which part of the job's work to do. A job without shards is number 0 of 1. */
  readonly shard: Shard;
  /**
   * Adds parts: jobs of this group that run on any of its workers. Resolves with their number when they are stored. An
   * attempt that follows this one adds them again, and finds what has run. Not in a thread of its own.
   */
  readonly addParts: (parts: Iterable<NewPart> | AsyncIterable<NewPart>) => Promise<number>;
  /**
   * Waits until all parts of the run have ended, also those that parts have added. Meanwhile the run occupies no slot. A run
   * that returns without waiting is waited for, and fails if a part did not succeed.
   */
  readonly waitForParts: () => Promise<EndedParts>;
  /** The present master of the group. In a thread of its own: the master when the run started. */
  readonly mastership: Mastership;
}

/**
 * User code that runs a task. What it returns is the result: nothing, a text, a value that JSON can hold, or an Outcome.
 * What it throws is a failure: any error is retried by the job's policy; see DoNotRetry and RetryLater.
 */
export type Runner = (context: RunnerContext) => unknown;

/** A runner with wishes. */
export interface RunnerWithOptions {
  run: Runner;
  /**
   * Runs in a thread of its own, where it may block. Needs runners that are given as a module, which is loaded again in
   * each such thread. A run that does not stop within 2 s after its abort loses its thread.
   */
  thread?: boolean;
  /** Runs before the first shard of a job with shards begins. Runs again only while no shard exists. */
  before?: Runner;
  /**
   * Runs after the last shard of a job with shards has ended. What it returns or throws is the result of the job, also
   * if shards have failed.
   */
  after?: (context: RunnerContext, shards: EndedParts) => unknown;
}

/** What a runner does beside the shards. */
export type ShardSteps = Pick<RunnerWithOptions, 'before' | 'after'>;

/** Runners by job type; `default` gets jobs without a type. A single function gets all jobs. */
export type Runners = Runner | Readonly<Record<string, Runner | RunnerWithOptions>>;

const texts: Record<AbortReason, string> = {
  cancelled: 'the job was cancelled',
  timeout: 'the run took longer than its job allows',
  lost: 'no tracker could be reached for so long that the run may have been given to another worker',
  shutdown: 'the worker is shut down',
};

/** The reason of a runner's abort signal. */
export class RunAborted extends Error {
  readonly why: AbortReason;

  constructor(why: AbortReason) {
    super(texts[why]);
    this.name = 'RunAborted';
    this.why = why;
  }
}
shareClass(RunAborted, 'RunAborted');
