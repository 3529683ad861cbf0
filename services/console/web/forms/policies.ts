import { formatCount, formatDuration, formatShare, formatTime } from '../format.js';
import { type Job, num } from '../state/calls.js';
import { t } from '../texts/texts.js';
import type { FieldName } from './field-table.js';

/** The fields whose values `policiesOf` states. */
export const statedFields: readonly FieldName[] = [
  'max_retry_times',
  'retry_policy.law',
  'retry_policy.delay',
  'retry_policy.jitter',
  'execution_timeout',
  'on_worker_loss',
  'priority',
  'limit_key',
  'start_within',
  'need_feedback',
  'submit_node_group',
  'placement.resources',
  '_period',
  'data_period.unit',
  'data_period.length',
  'data_period.offset',
  'data_period.from',
  'data_period.until',
  'blocking_policy.strategy',
  'misfire_policy.action',
];

function periodText({ unit, offset, length, from, until }: NonNullable<Job['data_period']>): string {
  if (unit === undefined) return t.policy.fixedPeriod(formatTime(num(from)), formatTime(num(until)));
  const count = num(length) || 1;
  return t.policy.period(unit.replace('PERIOD_UNIT_', '').toLowerCase(), Number(offset ?? -count), count);
}

/** Describes the policies of a job, one sentence each, including defaults. */
export function policiesOf(job: Job): string[] {
  const retries = num(job.max_retry_times);
  const { retry_policy: retry, placement } = job;
  const delay = retry?.law === 'RETRY_LAW_LIST' ? num(retry.delays?.[0]) : num(retry?.delay) || 30_000;
  const isScheduled = job.cron_expression !== undefined || job.repeat_interval !== undefined;
  const blocking = (job.blocking_policy?.strategy ?? '').replace('BLOCKING_STRATEGY_', '') as keyof typeof t.blocking;
  const misfire = (job.misfire_policy?.action ?? '').replace('MISFIRE_ACTION_', '') as keyof typeof t.misfire;
  const needs = Object.entries(placement?.resources ?? {}).map((need) => need.join('='));
  return [
    retries === 0
      ? t.policy.noRetry
      : t.policy.retries(retries, formatDuration(delay), retry?.law === 'RETRY_LAW_EXPONENTIAL'),
    ...(retries > 0 && num(retry?.jitter) > 0 ? [t.policy.jitter(formatShare(num(retry?.jitter)))] : []),
    num(job.execution_timeout) > 0 ? t.policy.timeout(formatDuration(num(job.execution_timeout))) : t.policy.noTimeout,
    job.on_worker_loss === 'ON_WORKER_LOSS_FAIL' ? t.policy.atMostOnce : t.policy.atLeastOnce,
    ...(job.priority === undefined ? [] : [t.policy.priority(formatCount(job.priority as number))]),
    ...(job.limit_key === undefined ? [] : [t.policy.limitKey(job.limit_key)]),
    ...(num(job.start_within) > 0 ? [t.policy.startWithin(formatDuration(num(job.start_within)))] : []),
    ...(job.need_feedback === true ? [t.policy.feedback(job.submit_node_group ?? '')] : []),
    ...(needs.length === 0 ? [] : [t.policy.needs(needs.join(', '))]),
    ...(job.data_period === undefined ? [] : [periodText(job.data_period)]),
    ...(isScheduled
      ? [t.blocking[job.rely_on_prev_cycle === false ? 'CONCURRENT' : blocking] ?? t.blocking.DISCARD_LATER]
      : []),
    ...(isScheduled ? [t.misfire[misfire] ?? t.misfire.FIRE_ONCE] : []),
  ];
}
