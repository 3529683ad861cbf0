import type { Mastership } from '../../../shared/master/master-lease.ts';
import type { GrpcCall__Output } from '../../../shared/grpc/generated/lts/v1/GrpcCall.ts';
import type { Script__Output } from '../../../shared/grpc/generated/lts/v1/Script.ts';
import type { WebCall__Output } from '../../../shared/grpc/generated/lts/v1/WebCall.ts';
import type { AsInput, CommonFields, NewStepJob, OrUndefined } from '../../../shared/job/new-fields.ts';
import type { TraceContext } from '../../../shared/trace/trace-context.ts';
import type { AbortReason } from '../session/messages.ts';
import { shareClass } from '../../../shared/errors/share-class.ts';
import type { StreamSettings__Output } from '../../../shared/grpc/generated/lts/v1/StreamSettings.ts';
import type { Duration } from '../../../shared/job/new-fields.ts';
import type { Moment } from '../../../shared/time/given-time.ts';

/** The job that a runner gets, as it was submitted. */
export interface RunnerJob {
  /** Your name for the job, unique in its group while the job is live. */
  readonly taskId: string;
  readonly nodeGroup: string;
  /** Job type, which selects the runner. Empty means "default". */
  readonly type: string;
  /** Payload as submitted. It shares memory with other jobs, so copy it before you change it. */
  readonly payload: Buffer;
  /** Media type of the payload, or empty. */
  readonly contentType: string;
  readonly extParams: Readonly<Record<string, string>>;
  /** Priority. Smaller numbers run first. */
  readonly priority: number;
  /** Maximum number of retries. */
  readonly maxRetryTimes: number;
  /** Timeout of one attempt in milliseconds. 0 means no limit. */
  readonly executionTimeoutMs: number;
  /** The `limit_key` of the job, if it has one. */
  readonly limitKey?: string | undefined;
  /** Group that receives the result, or empty. */
  readonly submitNodeGroup: string;
  /** Script of a job that needs no runner: see Job in job.proto. */
  readonly script?: Script__Output | null | undefined;
  readonly webCall?: WebCall__Output | null | undefined;
  readonly grpcCall?: GrpcCall__Output | null | undefined;
  /** Names of the secrets that the script or call refers to. */
  readonly secrets?: readonly string[] | undefined;
  /** Settings that replace the options of a stream. */
  readonly stream?: StreamSettings__Output | null | undefined;
  /** Amounts that the job has booked on its node. */
  readonly resources?: Readonly<Record<string, string>> | undefined;
  /** The payload as UTF-8. */
  text(): string;
  /** The payload parsed as JSON, or undefined if it is empty. Throws SyntaxError for invalid JSON. */
  json<T = unknown>(): T;
}

/**
 * Log of an attempt, which the scheduler stores. A line is a string, an object (logged as JSON), or both in either
 * order. Lines are truncated at 64 KiB.
 */
export interface RunnerLog {
  debug(line: string | object, more?: unknown): void;
  info(line: string | object, more?: unknown): void;
  warn(line: string | object, more?: unknown): void;
  error(line: string | object, more?: unknown): void;
}

interface PartMembers extends CommonFields {
  /** Name of the part, unique within the run. Adding the same name again reuses the first part. */
  name: string;
  /** Earliest start: milliseconds since 1970 UTC, or a Date. */
  trigger_time?: number | Moment;
}

/** A part to add: a job in the same group, without the fields that it inherits from its run. */
export type NewPart = OrUndefined<PartMembers> & { name: string };

/** A part as `runParts` and `addParts` take it: it may have `payload_json`, and durations such as "30s". */
export type NamedPart = AsInput<NewPart>;

/**
 * A part that is a job of its own, as `part` of a job type makes it. It runs in its `node_group` under its `limit_key`,
 * and can have parts itself.
 */
export type JobPart = AsInput<OrUndefined<NewStepJob>> & { name: string; as_job: true };

/** A part of a type with a `result` schema. */
export type TypedPart<Result> = JobPart & {
  /** Type of the result. It exists only for the compiler. */
  readonly '~result': Result;
};

/** Options of `runParts`. */
export interface BatchOptions {
  /** Maximum number of its parts that have begun and not ended, up to 1,000. Default: no limit. */
  max_parallel?: number | undefined;
}

/** Result of one part. */
export interface PartResult {
  name: string;
  instanceId: string;
  succeeded: boolean;
  /** Return value of its runner, or the error. Reading the truncated output of a script or call throws. */
  result: string;
  /** Whether `result` is an error or an output that was cut at 64 KiB. */
  truncated: boolean;
}

/** The ended parts of a batch, or shards of a run. Failed ones fail the run, unless its code reads one of these members. */
export interface EndedParts {
  /** Number of parts that did not succeed. */
  readonly failed: number;
  /** Yields the result of each part, in the order of adding. */
  results: () => AsyncIterable<PartResult>;
}

/** One shard of a job. */
export interface Shard {
  /** Index of the shard, from 0. */
  index: number;
  /** Total number of shards, including disabled ones. */
  count: number;
  /** Parameter of this shard, or empty. */
  parameter: string;
}

/** The period whose data a run processes. */
export interface Period {
  /** Start, inclusive. */
  readonly from: Date;
  /** End, exclusive. */
  readonly until: Date;
  /** Local date of the start, such as 2026-10-01. */
  readonly date: string;
}

/** The argument of a runner. It can be destructured: `({ job, signal, log, progress }) => …`. */
export interface RunnerContext {
  readonly job: RunnerJob;
  /**
   * Signal that aborts when the attempt should stop. Its reason is a `RunAborted`. Once the runner has read this member, a
   * return after the abort is a success only with `markDone`.
   */
  readonly signal: AbortSignal;
  /** Says that the work is complete: a return is then a success, also after an abort. In a durable step, it applies to that step. */
  markDone(this: void): void;
  readonly log: RunnerLog;
  /** Reports progress from 0 to 1, with a text of at most 1,024 characters. The latest call wins. */
  progress(this: void, fraction: number, text?: string): void;
  /**
   * Adds a JSON value to the run's feed, which clients read with `followFeed`. All values are stored before the result.
   * Await it, so that a fast runner waits for the store. Rejects with DoNotRetry above 64 KiB, or 16 MiB in an attempt.
   * A durable runner emits only inside steps.
   */
  emit(this: void, value: unknown): Promise<void>;
  /** Returns the time like `Date.now()`, but follows the time of a test scheduler. */
  now(this: void): number;
  /** Id of the run, the same in every attempt. */
  readonly instanceId: string;
  /** Number of this attempt, from 1. */
  readonly attempt: number;
  /**
   * Time at which the run was first due, ignoring retries; for a schedule, its scheduled time. Steps, shards and parts
   * have the time of their outermost run.
   */
  readonly scheduledTime: Date;
  /**
   * Whether this is a run of a schedule, or a step, shard or part of one. `rootTaskId` and `scheduledTime` then
   * identify the scheduled time, even if the run was triggered manually for it.
   */
  readonly scheduled: boolean;
  /** The period that the run is for, if the job has a `data_period`. Steps, shards and parts have that of their run. */
  readonly period?: Period | undefined;
  /** Task id of the outermost run for a step, shard or part, otherwise `job.taskId`. */
  readonly rootTaskId: string;
  /**
   * Fencing token, which grows with every attempt of the same task. Store it with your writes and refuse smaller ones.
   */
  readonly fencingToken: number;
  /** Number of retries used before this attempt. */
  readonly retryTimes: number;
  /** Results of the preceding steps of a workflow by name, or their errors if they failed. */
  readonly inputs: Readonly<Record<string, string>>;
  /** Names of the `inputs` that are truncated. Reading such a result throws, unless this was read before. */
  readonly truncatedInputs: readonly string[];
  /** Shard to process. A job without shards is shard 0 of 1. */
  readonly shard: Shard;
  /**
   * Runs one other job, from `type.part`, and waits for it without a slot. Resolves with its result: typed if its type has
   * a `result` schema, and otherwise as text. Rejects with PartFailed. It follows the rules of `runParts`.
   */
  readonly runPart: { <Result>(part: TypedPart<Result>): Promise<Result>; (part: JobPart): Promise<string> };
  /**
   * Runs parts, such as those of `type.part`, and waits for them without a slot. Reports every part that was ever given
   * under this `name`, also by earlier attempts. A part whose name has succeeded does not run again. Failed parts
   * fail the run, unless the code reads `failed` or `results`. Not available in a shard, in a part without `as_job`, or with `thread: true`.
   */
  readonly runParts: (
    name: string,
    parts: Iterable<NamedPart | JobPart> | AsyncIterable<NamedPart | JobPart>,
    options?: BatchOptions,
  ) => Promise<EndedParts>;
  /**
   * Fans out from a shard or a part without `as_job`, which cannot call `runParts`. The parts belong to the run around it,
   * which waits for them. Resolves with their number when they are stored. Not available with `thread: true`.
   */
  readonly addParts: (parts: Iterable<NamedPart> | AsyncIterable<NamedPart>) => Promise<number>;
  /** The last value that this run has saved, in this attempt or an earlier one. Undefined if there is none. */
  readonly checkpoint: unknown;
  /**
   * Saves a JSON value of at most 64 KiB for later attempts of this run, and resolves when it is durable. Rejects with
   * ATTEMPT_OVER if the run has gone to another attempt. Not available with `thread: true`.
   */
  readonly save: (value: unknown) => Promise<void>;
  /**
   * Starts no job or step of this run's `limit_key` for a time, such as after a status 429: milliseconds, or a duration
   * such as '30s'. This attempt goes on. Rejects if the run has no key, and with `thread: true`.
   */
  readonly restKey: (delay: Duration) => Promise<void>;
  /** Values of the signals that the run had when this attempt began, by name. See `Outcome.sleep`. */
  readonly signals: Readonly<Record<string, string | undefined>>;
  /** Namespace of the worker, such as "test". Empty if it has none. */
  readonly namespace: string;
  /** Current master of the group. With `thread: true`, the master when the attempt started. */
  readonly mastership: Mastership;
  /** W3C trace context of this attempt, as headers for your own calls. Undefined if it is in no trace. */
  readonly trace?: TraceContext | undefined;
}

/**
 * A function that runs a job. Its return value is the result: nothing, a string, a JSON value or an Outcome. If it
 * throws, the job is retried by its policy; see also DoNotRetry, RetryLater and Postpone.
 */
export type Runner = (context: RunnerContext) => unknown;

/** A runner with options. */
export interface RunnerWithOptions {
  run: Runner;
  /**
   * Runs the runner in its own thread, where it may block. `runners` must then be the path of a module, which each such
   * thread loads. If an attempt does not stop within 2 s of its abort, its thread is terminated.
   */
  thread?: boolean;
  /** Hook that runs before the first shard of a job starts. It runs again only if no shard exists yet. */
  before?: Runner;
  /**
   * Hook that runs after the last shard of a job has ended. Its return value or error is the result of the job. Failed
   * shards fail the job, unless the hook reads `failed` or `results`.
   */
  after?: (context: RunnerContext, shards: EndedParts) => unknown;
  /** Chooses the workers for the shards of a job with the allocation CUSTOM. */
  allocate?: Allocate;
}

/** Indexes of shards by node id. It must have each shard exactly once. */
export type ShardAssignment = Readonly<Record<string, readonly number[]>>;

/** An allocation function. It gets the enabled shards, and the workers that may run them, sorted by node id. */
export type Allocate = (
  shards: readonly (Shard & { load: number })[],
  workers: readonly { nodeId: string; running: number; tags: readonly string[] }[],
  context: RunnerContext,
) => ShardAssignment | Promise<ShardAssignment>;

/** The hooks of a runner before and after its shards. */
export type ShardSteps = Pick<RunnerWithOptions, 'before' | 'after' | 'allocate'>;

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
