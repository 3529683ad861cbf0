import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import type { FieldCheck } from './field-checks.ts';
import type { NewStepJob } from './new-fields.ts';

/** The name of a field of a job. Members that begin with `_` only say that an optional field is set. */
export type JobFieldName = Exclude<keyof Job, `_${string}`>;

/** A job as a program writes it, or as it is decoded. */
export type AnyJob = Job | Job__Output;

/**
 * The callers that may set a field, besides needing the right to submit or change the job:
 * - `anyone`
 * - `attempt`: a running attempt, for the steps, shards and parts that it adds. Needs `work` or `operate`
 * - `operator`: needs `operate`, like the call that sets the field otherwise
 * - `scheduler`: no caller
 */
export type Writer = 'anyone' | 'attempt' | 'operator' | 'scheduler';

/** The groups and runs that a value names. A caller needs its role in all of these groups, and in those of the runs. */
export interface Named {
  groups?: readonly string[];
  runs?: readonly string[];
}

/** The form of a value in files. In a cell of CSV, `message` and `json` are JSON, and `bytes` is base64. */
export type FileForm = 'text' | 'number' | 'time' | 'flag' | 'bytes' | 'params' | 'message' | 'json';

/** One row of the table of job fields. It holds at any depth: for steps, shards, parts, updates, triggers and retries. */
export interface JobField<Value> {
  /** Checks the value by itself. */
  check: FieldCheck;
  form: FileForm;
  writer: Writer;
  /** Returns the groups and runs that the value names. Null if it names none. */
  names: ((value: Value, job: AnyJob) => Named) | null;
  /** Returns the value as callers without the role `inspect` see it. Null if they see all of it. */
  hide: ((value: Value) => Value) | null;
  /**
   * The kind of field:
   * - `identity`: names the job or its submission, so an update of a schedule cannot change it
   * - `timetable`: says when a schedule fires, so a single run that is made from the schedule drops it
   * - `content`: a runner sees it, so a part whose value differs does not take the result of an earlier run
   * - `policy`: anything else
   */
  kind: 'identity' | 'timetable' | 'content' | 'policy';
  /** Whether the shards of a job inherit it. Parts inherit no field: their runner gives them what they need. */
  inShards: boolean;
  /**
   * The use in steps. `own`: a step may have it. `merged`: it also inherits the entries of its workflow. Otherwise the
   * reason why it is refused.
   */
  inSteps: 'own' | 'merged' | { refused: string };
  /**
   * The capability that a worker needs, if dropping the field would make it do wrong work. The job and each run around
   * it then demand the tag `lts.can:NAME`, which only workers that know the field have.
   */
  capability?: string;
  /** Members of the value that came with a later release than the field, by path. A path passes through lists. */
  laterMembers?: Readonly<Record<string, LaterMember>>;
}

/** A member of a field that some workers would drop. */
export interface LaterMember {
  /** The values that are new. Default: all but the empty one. */
  values?: readonly unknown[] | RegExp;
  /** The capability of the worker that splits the job into shards, or runs its workflow. */
  capability: string;
}

/**
 * A row for each field, so that a new field of the contract does not compile until it has one. Steps may have the same
 * fields as in the types of the libraries.
 */
export type JobFields = {
  readonly [Name in JobFieldName]: JobField<NonNullable<Job[Name]>> & {
    inSteps: Name extends keyof NewStepJob ? string : object;
  };
};
