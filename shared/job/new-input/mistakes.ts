/** Refuses settings that would be ignored or misread. Stored jobs may have them, so only new input is checked. */
import { periodRuleOf } from '../../calendar/data-period.ts';
import { LtsError } from '../../errors/lts-error.ts';
import { isEmptyValue } from '../../grpc/empty-value.ts';
import { shardCount } from '../sharding.ts';
import type { Step } from '../../grpc/generated/lts/v1/Step.ts';
import type { Sharding } from '../../grpc/generated/lts/v1/Sharding.ts';
import type { AnyJob, JobFieldName } from '../job-field.ts';
import { bothDayFields, shortMonths } from './cron-days.ts';
import { lacksEveryIndex } from './every-index.ts';

const maxListedMistakes = 5;
const notForWaits = [
  'payload',
  'content_type',
  'ext_params',
  'data_period',
  'on_worker_loss',
  'max_lost',
  'ignore_on_exist',
] as const;

/** Throws INVALID_ARGUMENT for the mistakes of a job, except those that the stored job which it replaces has too. */
export function refuseMistakes(job: AnyJob, stored?: AnyJob): void {
  const known = new Set(stored && mistakesOf(stored));
  const added = mistakesOf(job).filter((mistake) => !known.has(mistake));
  if (added.length > 0) throw new LtsError('INVALID_ARGUMENT', added.slice(0, maxListedMistakes).join('. '));
}

/** Returns the mistakes of a job and its steps, each with its correction. This runs for every submit. */
export function mistakesOf(job: AnyJob): string[] {
  const found: string[] = [];
  const ofDays = job.cron_expression ? (bothDayFields(job) ?? shortMonths(job)) : undefined;
  if (ofDays !== undefined) found.push(ofDays);
  const { calendar } = job;
  if (calendar && isEmptyValue(calendar.shift) && !calendar.open_day && job.data_period && periodRuleOf(job))
    found.push(
      'the periods of closed days would get no run; give calendar.shift NEXT to run them on the next open day, or SKIP to leave them out',
    );
  collect(job, Infinity, (text) => found.push(text));
  return found;
}

type Note = (text: string) => unknown;

/** @param limitMs the shortest timeout of the workflows around the job */
function collect(job: AnyJob, limitMs: number, note: Note): void {
  if (job.retry_policy) ofRetries(job, note);
  if (job.wait) ofWait(job, limitMs, note);
  if (job.sharding) ofShards(job, job.sharding, note);
  if (job.submit_node_group && !job.need_feedback)
    note('submit_node_group gets no results; add need_feedback: true, or leave it out');
  if (job.ignore_on_exist && (job.cron_expression || Number(job.repeat_interval)))
    note('ignore_on_exist has no effect on a schedule; leave it out, and control overlaps with blocking_policy');
  if (job.web_call || job.grpc_call) unused(job, ['ext_params'], 'on a call', note);
  // Clients set these two types themselves.
  if (job.script && !/^(application\/json|text\/plain)/.test(job.content_type ?? ''))
    unused(job, ['content_type'], 'on a script', note);
  if (!job.workflow) return;
  const { steps = [], total_timeout: total } = job.workflow;
  const innerMs = Math.min(limitMs, Number(job.execution_timeout) || Infinity, Number(total) || Infinity);
  ofEdges(steps, note);
  for (const { name, job: step } of steps) if (step) collect(step, innerMs, (text) => note(`step ${name}: ${text}`));
}

function ofEdges(steps: readonly Step[], note: Note): void {
  const disabled = new Set(steps.filter((step) => step.disabled).map(({ name }) => name));
  const waits = new Set(steps.filter(isOptionalWait).map(({ name }) => name));
  if (disabled.size + waits.size === 0) return;
  const edges = steps.flatMap((next) => (next.after ?? []).map((edge) => ({ edge, next })));
  // A handler shows that the timeout is meant to take another branch.
  for (const { edge } of edges) if (edge.when === 'EDGE_WHEN_FAILURE') waits.delete(edge.step);
  for (const { edge, next } of edges) {
    const { step, when, conditions = [] } = edge;
    if (disabled.has(step) && conditions.length > 0 && when !== 'EDGE_WHEN_FAILURE')
      note(
        `step ${next.name} fails when it needs its condition on step ${step}, which is disabled and has no result; remove that condition`,
      );
    if (waits.has(step) && conditions.length === 0 && isEmptyValue(when) && !next.any)
      note(
        `step ${next.name} does not run if the optional wait ${step} times out; give the wait succeed_on_timeout to go on, or the dependency when: SUCCESS if that is meant`,
      );
  }
}

/** Whether a step is an optional wait for a signal that fails at its timeout. */
function isOptionalWait({ optional, disabled, job }: Step): boolean {
  const { signal, timeout, succeed_on_timeout: succeeds } = job?.wait ?? {};
  return Boolean(optional && !disabled && signal && Number(timeout) && !succeeds);
}

function unused(job: AnyJob, fields: readonly JobFieldName[], where: string, note: Note): void {
  for (const field of fields) if (!isEmptyValue(job[field])) note(`${field} has no effect ${where}; leave it out`);
}

function ofShards(job: AnyJob, sharding: Sharding, note: Note): void {
  if (sharding.loads?.[1] && shardCount(sharding) === 0)
    note(`sharding.loads has ${sharding.loads.length} entries, but the number of shards is open; give sharding.count`);
  if (lacksEveryIndex(job) && job.on_worker_loss === 'ON_WORKER_LOSS_FAIL')
    note(
      'a broadcast with on_worker_loss FAIL needs sharding.every_index: true moves the shard of a worker that has left to another one, and false skips it',
    );
}

function ofRetries({ retry_policy: policy }: AnyJob, note: Note): void {
  const { law, delay, delays = [], max_delay: maxDelay } = policy ?? {};
  if (delays.length > 0 && law !== 'RETRY_LAW_LIST')
    note('retry_policy.delays needs the law LIST; give that law, or leave them out');
  if (Number(delay) && law === 'RETRY_LAW_LIST')
    note('retry_policy.delay has no effect with the law LIST; make it the first of the delays, or leave it out');
  if (Number(maxDelay) && law !== 'RETRY_LAW_EXPONENTIAL')
    note('retry_policy.max_delay needs the law EXPONENTIAL (a backoff); give that law, or leave it out');
}

function ofWait(job: AnyJob, limitMs: number, note: Note): void {
  const { text, approval, signal, timeout, succeed_on_timeout: succeeds } = job.wait ?? {};
  if (text && !approval)
    note(
      `wait.text asks nobody, and the wait would succeed ${signal ? 'with its signal' : 'after its timeout'}; add approval: true, or leave the text out`,
    );
  if (succeeds && !Number(timeout)) note('wait.succeed_on_timeout would come after 366 days; give wait.timeout');
  if (Number(timeout) >= limitMs)
    note(
      'wait.timeout is never reached, because the timeout of its workflow comes first; shorten the wait, or give the workflow more time',
    );
  unused(job, notForWaits, 'on a wait', note);
}
