import { shareClass } from '../../../shared/errors/share-class.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import type { StepError } from '../../../shared/workflow/journal.ts';
import type { Duration } from '../../../shared/job/new-fields.ts';
import { DoNotRetry, type Outcome, type RetryWhen } from '../run/outcome.ts';
import type { RunnerContext } from '../run/runner.ts';

/** The result of a step as it is stored: an instance of another class becomes what its `toJSON` returns, or loses its methods. */
export type AsJson<T> = T extends
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | Date
  | Error
  | ArrayBuffer
  | ArrayBufferView
  ? T
  : T extends { toJSON(): infer Json }
    ? Json
    : T extends ReadonlyMap<infer Key, infer Value>
      ? Map<AsJson<Key>, AsJson<Value>>
      : T extends ReadonlySet<infer Item>
        ? Set<AsJson<Item>>
        : T extends object
          ? { [Name in keyof T]: T[Name] extends CallableFunction ? undefined : AsJson<T[Name]> }
          : T;

/** The argument of a step's function. */
export interface StepContext {
  /** Idempotency key: a UUID, the same for each try and for a retry of the run, unless that is `from_start`. */
  readonly key: string;
  /** Signal that aborts when the attempt should stop, and at the timeout of the step. See `markDone`. */
  readonly signal: AbortSignal;
  /** Adds a value to the run's feed, as `emit` of a runner does. All values of a try are stored before its end. */
  emit(this: void, value: unknown): Promise<void>;
}

/** Settings of a step, or of all steps of a runner. */
export interface StepSettings {
  /** Number of further tries after an error. Default 3, or 0 if the job has `on_worker_loss: FAIL` and no retries. */
  max_retry_times?: number | undefined;
  /** Delays before further tries, as for a job. Default: 30 s each. */
  retry_policy?: JobInput['retry_policy'];
  /** Time after which the signal of a try aborts. Once its work has ended, it fails with the code STEP_TIMEOUT. Default 0: none. */
  execution_timeout?: Duration | undefined;
  /** Short for `max_retry_times`. */
  retries?: number | undefined;
  /** Short for a `retry_policy` with this delay. */
  delay?: Duration | undefined;
}

/** Options of a step. */
export interface StepOptions extends StepSettings {
  /** Whether the step takes back earlier work, as a refund does. Once it has run, code that goes on without it fails the run. */
  undoes?: boolean | undefined;
  /** Gives the step up: after the abort no try begins, and its promise stays unsettled. A running try completes. */
  signal?: AbortSignal | undefined;
}

/** The signal that has ended a wait. */
export interface ReceivedSignal<Name extends string = string> {
  name: Name;
  value: string;
}

/** A message that a run has received. */
export interface ReceivedMessage<Name extends string = string> extends ReceivedSignal<Name> {
  id: string;
}

/** A Date, a time in ISO 8601 with its offset, or milliseconds or a duration such as '7d' from now. */
type Until = RetryWhen | (string & {});

/** The context of a durable runner. Each step, sleep and wait needs a name of its own within the run. */
export interface DurableContext extends Omit<RunnerContext, 'save' | 'checkpoint' | 'signals'> {
  /** Runs the function until it has succeeded once, and resolves with its stored result. Rejects with StepFailed. */
  readonly step: <Result>(
    name: string,
    work: (step: StepContext) => Result,
    options?: StepOptions,
  ) => Promise<Awaited<Result> extends infer Value ? (Value extends Outcome ? string : AsJson<Value>) : never>;
  /** Resolves at a Date or an ISO time, or after milliseconds or a duration such as '7d'. The run needs no worker meanwhile. */
  readonly sleep: (name: string, until: Until) => Promise<void>;
  /** Resolves with the first listed signal that the run has, or with undefined at the timeout. Default: no timeout. */
  readonly waitFor: <Name extends string>(
    name: string,
    signals: readonly Name[],
    timeout?: Until,
  ) => Promise<ReceivedSignal<Name> | undefined>;
  /** Takes the oldest unread message with one of these names, or resolves with undefined at the timeout. Default: no timeout. */
  readonly receive: {
    <Name extends string>(name: string, messages: Name | readonly Name[]): Promise<ReceivedMessage<Name>>;
    <Name extends string>(
      name: string,
      messages: Name | readonly Name[],
      timeout: Until | undefined,
    ): Promise<ReceivedMessage<Name> | undefined>;
  };
}

/** Error of a step that has failed for good. It is the same in each attempt, and fails the run unless it is caught. */
export class StepFailed extends DoNotRetry {
  /** Name of the step. */
  readonly step: string;
  /** The `code` of the step's error, if it had one. */
  readonly code: string | number | undefined;
  /** A copy of the step's error, with its name, message, stack, and own fields that are no objects, such as `status`. */
  declare cause?: Error & Record<string, unknown>;

  constructor(step: string, { message, code, cause }: StepError) {
    super(`step ${step} failed: ${message}`);
    this.name = 'StepFailed';
    this.step = step;
    this.code = code;
    if (cause) this.cause = Object.assign(new Error(cause.message), cause, code !== undefined && { code });
  }
}
shareClass(StepFailed, 'StepFailed');
