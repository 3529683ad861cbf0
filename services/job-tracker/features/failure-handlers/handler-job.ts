/* The job that handles the failure or the cancel of a run. Its id is derived from the run, so that a run gets one at most. */
import {
  type Cancellation,
  cleanUpPrefix,
  type Failure,
  failureInput,
} from '../../../../shared/definitions/failure.ts';
import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { errorOf } from '../../../../shared/grpc/submit-refusal.ts';
import { handlerIdOf } from '../../core/reads/handler-id.ts';
import { type RuleFields, rulesIn } from '../../../../shared/job/rules/run-rules.ts';
import type { JobRules } from '../../../../shared/job/rules/type-rules.ts';
import type { Admission } from '../../core/admit/admission.ts';
import { shownState } from '../../core/queue/stored-journal.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { withStepResults } from './step-results.ts';

export interface HandlerJobDeps {
  store: WithStatus<'listChunks' | 'findInstance'>;
  admission: Pick<Admission, 'submit'>;
}

/** An entry of the catalog, or an announced handler in that form. */
export interface Handler extends RuleFields {
  type: string;
  handler_type: string;
  undoes?: boolean | undefined;
  /** Whether it also handles parts, which no entry does. */
  handlesParts?: boolean;
}

/** The retries of an announced handler: about five minutes, which outlast a blip and do not hold the next run for long. */
const handlerRetries: JobRules = {
  max_retry_times: 10,
  retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: 1_000, max_delay: 60_000, delays: [], jitter: 0.2 },
};

/** Returns the retries of a run's announced handlers. Those of its type count only if they are more. */
export function retriesOf({ handlers }: InstanceRow): JobRules {
  const ofType = handlers?.retries ?? {};
  return (ofType.max_retry_times ?? 0) > (handlerRetries.max_retry_times ?? 0) ? ofType : handlerRetries;
}

/** Maximum length of the message. */
const maxMessageLength = 8_000;

/** Whether the row of a run calls for its cancel handler. Only its attempts say for sure that it has begun. */
export function wantsCleanUp({ state, handlers, attempts, skipsHandlers }: InstanceRow): boolean {
  return isCancelled(state) && handlers?.onCancel === true && attempts > 0 && !skipsHandlers;
}

/** Whether the row of a run calls for its announced failure handler. */
export function wantsFailureHandler({ state, handlers, skipsHandlers }: InstanceRow): boolean {
  return (state === 'FAILED' || state === 'LOST') && handlers?.onFailure !== undefined && !skipsHandlers;
}

export function isCancelled(state: InstanceRow['state']): boolean {
  return state === 'CANCELLED' || state === 'REPLACED';
}

/**
 * Admits the handler's job of an ended run. Returns false if the run needs no further job. Throws for a temporary refusal.
 *
 * @param onRefused gets a refusal for good
 */
export async function admitHandler(
  { store, admission }: HandlerJobDeps,
  run: InstanceRow,
  handler: Handler,
  onRefused: (error: LtsError) => void,
): Promise<boolean> {
  const id = handlerIdOf(run);
  if ((await store.status.findInstance({ id })) !== undefined) return false;
  const { job: bytes, runState } = (await store.status.findInstance({ id: run.id })) ?? {};
  const job = bytes && decodeJob(bytes);
  // A step in another group has no parent. A handler stays one after its entry has changed.
  if (!job || ((job.root_run || run.parent) && !handler.handlesParts) || Object.hasOwn(job.inputs, failureInput))
    return false;
  const facts = {
    instance_id: run.id,
    task_id: run.taskId,
    type: run.type,
    state: run.state as (Failure | Cancellation)['state'],
    attempt: run.attempts,
    message: run.message.slice(0, maxMessageLength),
    scheduled_time: run.scheduledAt,
    ...(await shownState(store, { id: run.id, runState })),
    ...(handler.type === '*' && { undoes: false }),
    ...(typeof handler.undoes === 'boolean' && { undoes: handler.undoes }),
  };
  const { payload, whole_payload, content_type, ext_params, trace_parent, trace_state, baggage, limit_key } = job;
  const inputs = { [failureInput]: await withStepResults(store, { id: run.id, runState }, facts) };
  const taskId = `${isCancelled(run.state) ? cleanUpPrefix : 'failure:'}${run.id}`;
  const name = { instance_id: id, task_id: taskId, node_group: run.nodeGroup, type: handler.handler_type };
  const content = { payload, whole_payload, content_type, ext_params, inputs, trace_parent, trace_state, baggage };
  const [result = {}] = await admission.submit(
    [encodeJob({ ...name, ...content, limit_key, ...(rulesIn(handler) as JobRules) })],
    false,
    'scheduler',
  );
  const error = errorOf(result, ` (the ${isCancelled(run.state) ? 'cancel' : 'failure'} handler of run ${run.id})`);
  if (error === undefined) return true;
  // An id that is older than the retention is refused for good.
  if (error.reason === 'INVALID_ARGUMENT') onRefused(error);
  else if (error.reason !== 'INSTANCE_ID_CONFLICT') throw error;
  return false;
}
