import {
  type RuleName,
  type RunWithRules,
  sourceOfRule,
  withRulesInForce,
} from '../../../../shared/job/rules/run-rules.ts';
import { formatCount, formatDuration, formatShare, formatTime } from '../format.ts';
import { type Job, num } from '../state/calls.ts';
import { policyTexts } from '../texts/policies/policy-texts.ts';
import type { FieldName } from './field-table.ts';

/** The fields whose values `policiesOf` states. */
export const statedFields: readonly FieldName[] = [
  'max_retry_times',
  'retry_policy.law',
  'retry_policy.delay',
  'retry_policy.jitter',
  'execution_timeout',
  'on_worker_loss',
  'max_lost',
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
  if (unit === undefined) return policyTexts.fixedPeriod(formatTime(num(from)), formatTime(num(until)));
  const count = num(length) || 1;
  return policyTexts.period(unit.replace('PERIOD_UNIT_', '').toLowerCase(), Number(offset ?? -count), count);
}

/** Returns the labels and values of the policies in which a job differs from the defaults. Those of a run name their source. */
export function policiesOf(submitted: Job, run?: RunWithRules): [label: string, value: string][] {
  const job = withRulesInForce(submitted, run ?? {});
  const sourced = (name: RuleName, text: string | false): string | false => {
    const source = run && sourceOfRule(run, name);
    return text && source ? policyTexts.sources[source](text) : text;
  };
  const { retry_policy: retry, priority = 100 } = job;
  const { labels } = policyTexts;
  const duration = (ms: string | number | undefined): string => (num(ms) > 0 ? formatDuration(num(ms)) : '');
  const isRetried = num(job.max_retry_times) > 0;
  // A list of delays is shown as a field of its own.
  const delay = isRetried && retry?.law !== 'RETRY_LAW_LIST' ? formatDuration(num(retry?.delay) || 30_000) : '';
  const typeDelays = submitted.retry_policy
    ? ''
    : (retry?.delays ?? []).map((ms) => formatDuration(num(ms))).join(', ');
  const blocking = job.rely_on_prev_cycle === false ? 'BLOCKING_STRATEGY_CONCURRENT' : job.blocking_policy?.strategy;
  const isScheduled = job.cron_expression !== undefined || job.repeat_interval !== undefined;
  const needs = Object.entries(job.placement?.resources ?? {}).map((need) => need.join('='));
  const pairs: [string, string | false | undefined][] = [
    [
      labels.retries,
      sourced('max_retry_times', job.max_retry_times !== undefined && formatCount(num(job.max_retry_times))),
    ],
    [
      labels.retryDelay,
      sourced(
        'retry_policy',
        delay && retry?.law === 'RETRY_LAW_EXPONENTIAL' ? policyTexts.doubling(delay) : delay || typeDelays,
      ),
    ],
    [labels.jitter, isRetried && num(retry?.jitter) > 0 && formatShare(num(retry?.jitter))],
    [
      labels.timeout,
      sourced(
        'execution_timeout',
        job.execution_timeout !== undefined && (duration(job.execution_timeout) || policyTexts.noTimeout),
      ),
    ],
    [labels.workerLoss, sourced('on_worker_loss', policyTexts.workerLoss[job.on_worker_loss ?? ''] ?? false)],
    [labels.maxLost, sourced('max_lost', job.max_lost !== undefined && formatCount(num(job.max_lost)))],
    [labels.priority, priority !== 100 && formatCount(Number(priority))],
    [labels.limitKey, job.limit_key],
    [labels.startWithin, duration(job.start_within)],
    [labels.feedback, job.need_feedback === true && job.submit_node_group],
    [labels.resources, needs.join(', ')],
    [labels.period, job.data_period && periodText(job.data_period)],
    [labels.overlap, isScheduled && policyTexts.blocking[blocking ?? '']],
    [labels.misfire, isScheduled && policyTexts.misfire[job.misfire_policy?.action ?? '']],
  ];
  return pairs.filter((pair): pair is [string, string] => Boolean(pair[1]));
}
