import type { Condition } from '../grpc/generated/lts/v1/Condition.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { Placement } from '../grpc/generated/lts/v1/Placement.ts';
import type { Sharding } from '../grpc/generated/lts/v1/Sharding.ts';
import type { StreamSettings } from '../grpc/generated/lts/v1/StreamSettings.ts';
import type { Moment, TemporalDuration } from '../time/given-time.ts';

/*
 * Fields of jobs as programs write them: with short names of enums and other convenient values, which checkJob accepts.
 */

/** `T`, with optional members that also accept undefined. */
export type OrUndefined<T> = { [K in keyof T]: Record<never, never> extends Pick<T, K> ? T[K] | undefined : T[K] };

/** A duration: milliseconds, a `Temporal.Duration`, or a number with one of the units ms, s, m, h and d, such as "30s". */
export type Duration = number | string | TemporalDuration;

/** Names of the members of jobs that are durations or lists of them, at any depth. */
export const durationFields = [
  'execution_timeout',
  'start_within',
  'max_debounce',
  'repeat_interval',
  'delay',
  'delays',
  'max_delay',
  'threshold',
  'window',
  'timeout',
  'pause',
  'total_timeout',
  'connect_timeout',
  'response_timeout',
] as const;

/** `T` with durations also as text, and with `payload_json` beside each `payload`. */
export type AsInput<T> = T extends string | number | boolean | Uint8Array | Moment | null | undefined
  ? T
  : T extends readonly (infer Entry)[]
    ? AsInput<Entry>[]
    : string extends keyof T
      ? T
      : {
          [K in keyof T]: K extends (typeof durationFields)[number]
            ? T[K] | (K extends 'delays' ? Duration[] : Duration)
            : AsInput<T[K]>;
        } & ('payload' extends keyof T ? JsonPayload : unknown);

export interface JsonPayload {
  /** Data for the runner as a JSON value, in place of `payload`. The runner reads it with `job.json()`. */
  payload_json?: unknown;
}

/** An enum value of the contract, with or without its prefix. */
export type EnumName<Prefix extends string, Name extends string> = Name | `${Prefix}_${Name | 'UNSPECIFIED'}`;

/** Backoff between the attempts of a job: see RetryPolicy in job.proto. Durations are in milliseconds. */
export interface NewRetryPolicy {
  /** Rule for the delays. Default FIXED. */
  law?: EnumName<'RETRY_LAW', 'FIXED' | 'EXPONENTIAL' | 'LIST'>;
  /** FIXED: delay before each retry. EXPONENTIAL: delay before the first. Default 30,000. */
  delay?: number;
  /** EXPONENTIAL: maximum delay. Default 3,600,000. */
  max_delay?: number;
  /** LIST: the delay of each retry; the last one repeats. */
  delays?: number[];
  /** Share by which each delay may be shortened, 0 to 1, so that retries are spread. Default 0. */
  jitter?: number;
}

/** Rules for choosing the node that runs a job: see Placement in job.proto. */
export interface NewPlacement extends Omit<Placement, 'order' | 'resources'> {
  /** Amounts that the job needs on its node, such as `{ gpu: 1, memory: '8GiB' }`. At most 8 names. */
  resources?: Record<string, number | string>;
  /** Order in which the eligible nodes are tried. Default: the next free worker. */
  order?: EnumName<
    'NODE_ORDER',
    'FIRST' | 'LAST' | 'TURN' | 'RANDOM' | 'HASH' | 'LEAST_USED' | 'LONGEST_UNUSED' | 'LEAST_LOADED'
  >;
}

/** The shards of a job: see Sharding in job.proto. */
export interface NewSharding extends Omit<Sharding, 'allocation'> {
  /** Strategy that assigns shards to workers. Default: the next free worker. */
  allocation?: EnumName<'SHARD_ALLOCATION', 'AVERAGE' | 'ODD_EVEN' | 'ROTATED' | 'CONTIGUOUS' | 'BALANCED' | 'CUSTOM'>;
}

/** Settings that replace those in the code of a stream: see StreamSettings in job.proto. */
export interface NewStreamSettings extends Omit<StreamSettings, 'pause' | '_pause'> {
  /** Milliseconds between the items of one fetch and the next fetch. */
  pause?: number;
}

/** A dependency on another step: see Edge in job.proto. */
export interface NewEdge {
  step: string;
  /** Outcome that the dependent step waits for. Default SUCCESS. */
  when?: EnumName<'EDGE_WHEN', 'SUCCESS' | 'FAILURE' | 'ALWAYS'>;
  /** Comparisons with the result of the step. All must hold. */
  conditions?: (Pick<Condition, 'path' | 'above' | 'below'> & { equals?: string | number | boolean })[];
}

/** A wait for a time, a signal or an approval: see Wait in job.proto. */
export interface NewWait {
  /** Milliseconds until the deadline. Required for a pause. Default and maximum: 366 days. */
  timeout?: number;
  /** Name of the signal that ends the wait. Its value is the result. */
  signal?: string;
  /** Waits until a person approves or rejects it. */
  approval?: boolean;
  /** Question for that person. */
  text?: string;
  /** Succeeds at the deadline instead of failing. */
  succeed_on_timeout?: boolean;
}

/** The fields that steps and parts share. */
export interface CommonFields extends Pick<
  Job,
  | 'title'
  | 'description'
  | 'type'
  | 'payload_text'
  | 'content_type'
  | 'whole_payload'
  | 'ext_params'
  | 'priority'
  | 'max_retry_times'
  | 'max_lost'
  | 'secrets'
  | 'script'
  | 'web_call'
  | 'grpc_call'
> {
  /** Data for the runner: bytes, or a string that is sent as UTF-8. Maximum 1 MiB. */
  payload?: Uint8Array | string;
  /** Timeout of one attempt in milliseconds. 0 means no limit. */
  execution_timeout?: number;
  /** Milliseconds within which the run must begin. Later it fails without running. 0 means no limit. */
  start_within?: number;
  retry_policy?: NewRetryPolicy | null;
  /** Handling of a running attempt whose worker is lost. Default REQUEUE. */
  on_worker_loss?: EnumName<'ON_WORKER_LOSS', 'REQUEUE' | 'FAIL'>;
  placement?: NewPlacement | null;
  stream?: NewStreamSettings | null;
}

/** Job of a step, without the fields that belong to its workflow. */
export interface NewStepJob extends CommonFields {
  /** Group that runs the step. Default: that of the workflow. */
  node_group?: string;
  /** Key whose limits apply to this step across all runs. Under a run with a key, they apply separately at each depth. */
  limit_key?: string;
  sharding?: NewSharding | null;
  workflow?: NewWorkflow | null;
  wait?: NewWait | null;
}

/** The list for whose items a step runs: see ForEach in job.proto. */
export interface NewForEach {
  /** The step in `after` whose result is the list or contains it. At most 1,000 items. */
  step: string;
  /** Path of the list in the result, such as `report.files`. Default: the whole result. */
  path?: string;
  /** Lets each item wait for the signal NAME.SUFFIX: `index`, `item`, or a value such as `item.order.id`. */
  signal_suffix?: string;
  /** Maximum number of items that have begun and not ended. Default: no limit. */
  max_parallel?: number;
}

/** A step of a workflow: see Step in job.proto. */
export interface NewStep {
  /** Name of the step, unique in the workflow. */
  name: string;
  job?: OrUndefined<NewStepJob> | null;
  /** Dependencies of the step. A bare name means a step that must succeed. */
  after?: string | (string | NewEdge)[];
  /** Starts the step as soon as one dependency is met. */
  any?: boolean;
  /** Ignores a failure of the step: the next steps start as after a success, unless the step is a wait. */
  optional?: boolean;
  /** Disables the step. It counts as succeeded when it would start. */
  disabled?: boolean;
  /** The step in `after` whose result becomes the payload. */
  input?: string;
  /** Runs the job once for each item of a list, with the item as payload. The result is the list of their results. */
  for_each?: NewForEach | null;
  /** Runs the step only if the run fails, after all others, with their errors as inputs. The run still fails. */
  on_any_failure?: boolean;
  /** Whether the step takes back earlier work, so that its workflow fails, and going on from the failure needs `force`. Every handler should state it. A list names the steps that it takes back, all of which must run again. */
  undoes?: boolean | string[];
  /** The list of `undoes`, under the name that it has in the contract. */
  undone_steps?: string[];
}

/** A graph of dependent steps. */
export interface NewWorkflow {
  steps: OrUndefined<NewStep>[];
  /** Action after an unhandled failure of a step. Default GO_ON. */
  on_failure?: EnumName<'FAILURE_ACTION', 'GO_ON' | 'STOP' | 'HOLD'>;
  /** Milliseconds from the first step after which the steps are cancelled, and those for any failure run. */
  total_timeout?: number;
  /** Maximum number of steps that have begun and not ended. Default: no limit. */
  max_parallel?: number;
}
