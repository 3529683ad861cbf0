/** Finds settings that are valid but do not do what their author expects. Former releases accept them, so they get a warning. */
import { isEmptyValue } from '../../grpc/empty-value.js';
import { shardCount } from '../sharding.js';
import type { Step } from '../../grpc/generated/lts/v1/Step.js';
import { declaredUndoes } from '../../workflow/undoes.js';
import type { AnyJob, JobFieldName } from '../job-field.js';
import { bothDayFields, shortMonths } from './cron-days.js';

const maxWarnings = 5;
const notForWaits = [
  'payload',
  'content_type',
  'ext_params',
  'data_period',
  'on_worker_loss',
  'max_lost',
  'ignore_on_exist',
] as const;

/** Returns the warnings about a job and its steps. This runs for every submit. */
export function voidSettings(job: AnyJob): string[] {
  const found: string[] = [];
  const ofDays = job.cron_expression ? (bothDayFields(job) ?? shortMonths(job)) : undefined;
  if (ofDays !== undefined) found.push(ofDays);
  collect(job, outermost, (text) => found.length < maxWarnings && found.push(text));
  return found;
}

/** The shortest timeout and the outermost key of the workflows around a job. */
interface Around {
  limitMs: number;
  key: string;
}

const outermost: Around = { limitMs: Infinity, key: '' };

type Warn = (text: string) => unknown;

function collect(job: AnyJob, { limitMs, key }: Around, warn: Warn): void {
  if (job.retry_policy) ofRetries(job, warn);
  if (job.wait) ofWait(job, limitMs, warn);
  if (job.max_lost && job.on_worker_loss === 'ON_WORKER_LOSS_FAIL')
    warn(
      'max_lost has no effect: with on_worker_loss FAIL the first loss ends the job, unless it only waits for its parts',
    );
  if (job.sharding && Number(job.start_within))
    warn('start_within only limits when the job is cut into shards, which may start later');
  if (job.sharding?.loads?.[1] && shardCount(job.sharding) === 0)
    warn(
      `sharding.loads has ${job.sharding.loads.length} entries, but without count there is one shard for each worker`,
    );
  if (job.submit_node_group && !job.need_feedback) warn('submit_node_group has no effect without need_feedback');
  if (job.ignore_on_exist && (job.cron_expression || Number(job.repeat_interval)))
    warn('ignore_on_exist has no effect on a schedule; its runs follow blocking_policy');
  if (job.web_call || job.grpc_call) unused(job, ['ext_params'], 'on a call', warn);
  // Clients set these two types themselves.
  if (job.script && !/^(application\/json|text\/plain)/.test(job.content_type ?? ''))
    unused(job, ['content_type'], 'on a script', warn);
  if (key && job.limit_key && job.limit_key !== key)
    warn('limit_key has no effect: the step runs under the key of the run around it');
  if (!job.workflow) return;
  const { steps = [], total_timeout: total } = job.workflow;
  const innerMs = Math.min(limitMs, Number(job.execution_timeout) || Infinity, Number(total) || Infinity);
  const inner = { limitMs: innerMs, key: key || (job.limit_key ?? '') };
  const early =
    job.workflow.on_failure === 'FAILURE_ACTION_HOLD' &&
    steps.find((step) => step.on_any_failure && declaredUndoes(step));
  if (early)
    warn(`with HOLD, step ${early.name} undoes work before the decision, so lts step retry then needs --force`);
  ofEdges(steps, warn);
  for (const { name, job: step } of steps) if (step) collect(step, inner, (text) => warn(`step ${name}: ${text}`));
}

function ofEdges(steps: readonly Step[], warn: Warn): void {
  const disabled = new Set(steps.filter((step) => step.disabled).map(({ name }) => name));
  const waits = new Set(steps.filter(isOptionalWait).map(({ name }) => name));
  if (disabled.size + waits.size === 0) return;
  const edges = steps.flatMap((next) => (next.after ?? []).map((edge) => ({ edge, next })));
  // A handler shows that the timeout is meant to take another branch.
  for (const { edge } of edges) if (edge.when === 'EDGE_WHEN_FAILURE') waits.delete(edge.step);
  for (const { edge, next } of edges) {
    const { step, when, conditions = [] } = edge;
    if (disabled.has(step) && conditions.length > 0 && when !== 'EDGE_WHEN_FAILURE')
      warn(
        `step ${next.name} fails when it needs its condition on step ${step}, which is disabled and has no result; remove that condition`,
      );
    if (waits.has(step) && conditions.length === 0 && isEmptyValue(when) && !next.any)
      warn(
        `step ${next.name} does not run if the optional wait ${step} times out; give the wait succeed_on_timeout to go on, or the dependency when: SUCCESS if that is meant`,
      );
  }
}

/** Whether a step is an optional wait for a signal that fails at its timeout. */
function isOptionalWait({ optional, disabled, job }: Step): boolean {
  const { signal, timeout, succeed_on_timeout: succeeds } = job?.wait ?? {};
  return Boolean(optional && !disabled && signal && Number(timeout) && !succeeds);
}

function unused(job: AnyJob, fields: readonly JobFieldName[], where: string, warn: Warn): void {
  for (const field of fields) if (!isEmptyValue(job[field])) warn(`${field} has no effect ${where}`);
}

function ofRetries({ retry_policy: policy, max_retry_times: retries }: AnyJob, warn: Warn): void {
  const { law, delay, delays = [], max_delay: maxDelay } = policy ?? {};
  if (!Number(retries)) warn('retry_policy has no effect without max_retry_times: the job is not retried');
  if (delays.length > 0 && law !== 'RETRY_LAW_LIST') warn('retry_policy.delays has no effect without the law LIST');
  if (Number(delay) && law === 'RETRY_LAW_LIST') warn('retry_policy.delay has no effect with the law LIST');
  if (Number(maxDelay) && law !== 'RETRY_LAW_EXPONENTIAL')
    warn('retry_policy.max_delay has no effect without the law EXPONENTIAL');
}

function ofWait(job: AnyJob, limitMs: number, warn: Warn): void {
  const { text, approval, signal, timeout, succeed_on_timeout: succeeds } = job.wait ?? {};
  if (text && !approval)
    warn(
      `wait.text asks nobody, and the wait succeeds ${signal ? 'with its signal' : 'after its timeout'}; add approval: true`,
    );
  if (succeeds && !approval && !signal) warn('wait.succeed_on_timeout has no effect on a pause');
  if (succeeds && !Number(timeout)) warn('wait.timeout is 0 or missing, so succeed_on_timeout comes after 366 days');
  if (Number(timeout) >= limitMs)
    warn('wait.timeout is never reached, because the timeout of its workflow comes first');
  unused(job, notForWaits, 'on a wait', warn);
}
