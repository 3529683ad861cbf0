import { expect, it } from 'vitest';
import type { Job } from '../../grpc/generated/lts/v1/Job.ts';
import type { Edge } from '../../grpc/generated/lts/v1/Edge.ts';
import type { Step } from '../../grpc/generated/lts/v1/Step.ts';
import { mistakesOf } from './mistakes.ts';

const around = (job: Job): Job => ({ workflow: { steps: [{ name: 's', job }] } });
const held: Job = {
  workflow: { on_failure: 'FAILURE_ACTION_HOLD', steps: [{ name: 'refund', on_any_failure: true, undoes: true }] },
};
const pair = (first: Step, edge: Edge = {}, second: Step = {}): Job => ({
  workflow: {
    steps: [
      { name: 'a', ...first },
      { name: 'b', after: [{ step: 'a', ...edge }], ...second },
    ],
  },
});
const conditions = [{ path: 'rows', above: 0 }];
const wait = { signal: 'file', timeout: 9 };
const lateFile: Step = { optional: true, job: { wait } };

it.each<[Job, string]>([
  [{ sharding: { loads: [5, 1] } }, 'give sharding.count'],
  [{ wait: { signal: 'x', timeout: 0, succeed_on_timeout: true } }, 'after 366 days'],
  [pair({ disabled: true }, { conditions }), 'step b fails when it needs its condition on step a'],
  [pair(lateFile), 'give the wait succeed_on_timeout'],
])('finds the mistake of %j', (job, mistake) => {
  expect(mistakesOf(job)).toEqual([expect.stringContaining(mistake)]);
});

it.each<Job>([
  { workflow: { on_failure: 'FAILURE_ACTION_HOLD', steps: [{ name: 'notify', on_any_failure: true }] } },
  held,
  { sharding: { count: 2, loads: [5, 1] }, start_within: 1 },
  { on_worker_loss: 'ON_WORKER_LOSS_FAIL', max_lost: 2 },
  { wait: { timeout: 1, succeed_on_timeout: true } },
  pair({ disabled: true }),
  pair({}, { conditions }),
  pair({ job: { wait } }),
  pair(lateFile, { when: 'EDGE_WHEN_SUCCESS' }),
  pair(lateFile, {}, { any: true }),
  pair({ optional: true, job: { wait: { ...wait, succeed_on_timeout: true } } }),
  pair({ optional: true, job: { wait: { approval: true, timeout: 9 } } }),
  around({ limit_key: 'b' }),
  { limit_key: 'a', ...around(around({ limit_key: 'b' })) },
  { script: { program: 'sh' }, content_type: 'application/json' },
  { max_retry_times: 1, retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: 1, max_delay: 9 } },
  { execution_timeout: 9, ...around({ wait: { approval: true, text: 'Pay?', timeout: 8 } }) },
])('says nothing about %j', (job) => {
  expect(mistakesOf(job)).toEqual([]);
});
