import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { retryLawOf } from '../../../../shared/job/ends/retry-delay.ts';
import { type RuleName, ruleNames, sourceOfRule, withRulesInForce } from '../../../../shared/job/rules/run-rules.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';

const labels: Record<RuleName, string> = {
  max_retry_times: 'max retries',
  retry_policy: 'retry delay',
  execution_timeout: 'timeout',
  on_worker_loss: 'on worker loss',
  max_lost: 'max lost',
};

const sources = { job: 'as submitted', type: 'from its type', run: 'from the run that has added it' };

/** Returns a label and a text for each rule of a run that is not the default, with its source. */
export function ruleEntries(run: Instance__Output): [string, string][] {
  if (run.job === null) return [];
  const job = withRulesInForce(run.job, run);
  return ruleNames.flatMap((name): [string, string][] => {
    const source = sourceOfRule(run, name);
    return source === undefined ? [] : [[labels[name], `${valueText(job, name)} (${sources[source]})`]];
  });
}

function valueText(job: Job__Output, name: RuleName): string {
  if (name === 'execution_timeout') return job[name] ? formatDuration(job[name]) : 'none';
  if (name === 'on_worker_loss') return job[name].replace('ON_WORKER_LOSS_', '');
  if (name !== 'retry_policy') return String(job[name]);
  const law = retryLawOf(job[name] ?? {});
  if (law.law === 'LIST') return law.delays.map(formatDuration).join(', ');
  return (
    formatDuration(law.delay) + (law.law === 'EXPONENTIAL' ? `, doubling up to ${formatDuration(law.maxDelay)}` : '')
  );
}
