import type { ValuesOf } from '../../../shared/config/settings.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { RetryPolicy } from '../../../shared/grpc/generated/lts/v1/RetryPolicy.ts';
import { newId } from '../../../shared/ids.ts';
import { durationMs } from '../../../shared/job/field-checks.ts';
import type { submitOptions } from './submit-options.ts';
import { builtInFromOptions } from './built-in-from-options.ts';
import { firingFromOptions } from './firing-from-options.ts';
import { definedFields } from './defined-fields.ts';
import { parseTime } from '../options/parse-time.ts';
import { placementFromOptions } from './placement-from-options.ts';
import { readPayload } from '../options/read-input.ts';
import { shardingFromOptions } from './sharding-from-options.ts';
import { UsageError } from '../usage-error.ts';

/** Parsed options of `lts job submit`. */
export type SubmitOptions = ValuesOf<typeof submitOptions>;

function payloadOf(options: SubmitOptions): Pick<Job, 'payload' | 'content_type'> {
  const given = [options.payload, options.payloadFile, options.json].filter((value) => value !== undefined);
  if (given.length > 1) throw new UsageError('give only one of --payload, --payload-file, --json');
  const contentType = options.contentType;
  if (options.json !== undefined) {
    try {
      JSON.parse(options.json);
    } catch (error) {
      throw new UsageError(`--json is not JSON: ${messageOf(error)}`);
    }
    return { payload: Buffer.from(options.json), content_type: contentType ?? 'application/json' };
  }
  if (options.payload !== undefined)
    return { payload: Buffer.from(options.payload), content_type: contentType ?? 'text/plain' };
  return {
    ...(options.payloadFile === undefined ? {} : { payload: readPayload(options.payloadFile) }),
    ...(contentType === undefined ? {} : { content_type: contentType }),
  };
}

function delayOf({ delay, triggerTime }: SubmitOptions): string | undefined {
  if (delay === undefined) return undefined;
  if (triggerTime !== undefined) throw new UsageError('give only one of --delay, --trigger-time');
  if (durationMs(delay) === undefined)
    throw new UsageError(`--delay ${delay} is not a duration such as 90s or 1h30m, up to 366 days`);
  return delay;
}

function retryPolicyOf(options: SubmitOptions): RetryPolicy | undefined {
  const delays = retryDelaysOf(options);
  return options.retryJitter === undefined ? delays : { ...delays, jitter: options.retryJitter };
}

function retryDelaysOf({ retryDelay = [], retryMaxDelay }: SubmitOptions): RetryPolicy | undefined {
  const first = retryDelay[0];
  if (retryMaxDelay !== undefined) {
    if (retryDelay.length > 1) throw new UsageError('--retry-max-delay goes with one --retry-delay, not with a list');
    return { law: 'RETRY_LAW_EXPONENTIAL', ...(first === undefined ? {} : { delay: first }), max_delay: retryMaxDelay };
  }
  if (first === undefined) return undefined;
  return retryDelay.length === 1
    ? { law: 'RETRY_LAW_FIXED', delay: first }
    : { law: 'RETRY_LAW_LIST', delays: retryDelay };
}

function streamOf(options: SubmitOptions): Job['stream'] {
  const settings = definedFields({
    threads: options.streamThreads,
    fetch_size: options.streamFetchSize,
    pause: options.streamPause,
    windows: options.streamWindow,
    time_zone: options.streamZone,
  });
  return Object.keys(settings).length === 0 ? undefined : settings;
}

/** Builds the job that the options describe. Throws UsageError. */
export function jobFromOptions(options: SubmitOptions, nowMs: number, shardingOf = shardingFromOptions): Job {
  if (options.taskId === undefined || options.group === undefined)
    throw new UsageError('--task-id and --group are needed (or --file)');
  if (options.needFeedback === true && options.submitGroup === undefined)
    throw new UsageError('--need-feedback needs --submit-group');
  const builtIn = builtInFromOptions(options);
  const losses = { requeue: 'ON_WORKER_LOSS_REQUEUE', fail: 'ON_WORKER_LOSS_FAIL' } as const;
  return definedFields({
    task_id: options.taskId,
    node_group: options.group,
    title: options.title,
    description: options.description,
    ...builtIn,
    type: options.type ?? builtIn.type,
    secrets: options.secret,
    ...payloadOf(options),
    ext_params: options.param === undefined ? undefined : paramsOf(options.param),
    priority: options.priority,
    trigger_time:
      options.triggerTime === undefined ? undefined : parseTime('--trigger-time', options.triggerTime, nowMs),
    delay: delayOf(options),
    max_retry_times: options.maxRetryTimes,
    retry_policy: retryPolicyOf(options),
    need_feedback: options.needFeedback,
    submit_node_group: options.submitGroup,
    replace_on_exist: options.replace,
    ignore_on_exist: options.ignoreOnExist,
    max_debounce: options.maxDebounce,
    execution_timeout: options.timeoutRun,
    start_within: options.startWithin,
    limit_key: options.limitKey,
    on_worker_loss: options.onWorkerLoss === undefined ? undefined : losses[options.onWorkerLoss],
    max_lost: options.maxLost,
    placement: placementFromOptions(options),
    sharding: shardingOf(options),
    stream: streamOf(options),
    followers: options.followers,
    follows_all: options.followsAll,
    ...firingFromOptions(options, nowMs),
    request_id: options.requestId,
    instance_id: options.instanceId ?? newId(),
  });
}

/** Parses name=value. */
export function paramsOf(params: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    params.map((param) => [param.slice(0, param.indexOf('=')).trim(), param.slice(param.indexOf('=') + 1)]),
  );
}
