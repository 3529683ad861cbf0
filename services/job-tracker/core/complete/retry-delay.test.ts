import { expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { RetryPolicy } from '../../../../shared/grpc/generated/lts/v1/RetryPolicy.ts';
import { idGenerator } from '../../../../shared/ids.ts';
import { checkJob } from '../../../../shared/job/check-job.ts';
import { policyOf } from '../admit/run-policy.ts';
import { decide, type EndHints } from './decide.ts';

/** Ids of one batch, which differ only in their counter. */
const nextId = idGenerator((bytes) => bytes.fill(0));
const ids = Array.from({ length: 1_000 }, () => nextId(1_800_000_000_000));

/** The delays of 1,000 runs that fail at the same time. */
function delaysOf(retry: RetryPolicy, retryTimes = 0, hints: EndHints = {}): number[] {
  const policy = policyOf(decodeJob(encodeJob({ max_retry_times: 100, retry_policy: retry })));
  return ids.map((id) => {
    const run = { id, attempt: 1, dueAt: 0, isAhead: false, policy, retryTimes, lostTimes: 0, cancelling: false };
    const next = decide(run, 'LATER', hints, 0);
    return 'dueAt' in next ? next.dueAt : Number.NaN;
  });
}

it.each<[RetryPolicy, number, number, number]>([
  [{ jitter: 1 }, 0, 0, 30_000],
  [{ delay: 10_000, jitter: 0.5 }, 3, 5_000, 10_000],
  [{ law: 'RETRY_LAW_LIST', delays: [1, 80_000], jitter: 0.25 }, 1, 60_000, 80_000],
  [{ law: 'RETRY_LAW_EXPONENTIAL', delay: 1_000, max_delay: 60_000, jitter: 0.5 }, 20, 30_000, 60_000],
])('spreads 1,000 equal failures with %j evenly, and never beyond the delay', (retry, retryTimes, min, max) => {
  const delays = delaysOf(retry, retryTimes);
  expect(delays.filter((delay) => !(delay >= min && delay <= max))).toEqual([]);
  const tenthOf = (delay: number): number => Math.min(9, Math.floor((10 * (delay - min)) / (max - min)));
  const counts = Array.from({ length: 10 }, (_, tenth) => delays.filter((delay) => tenthOf(delay) === tenth).length);
  // Pearson's test: with 9 degrees of freedom, an even distribution stays below 27.88 in 99.9 % of all samples.
  expect(counts.reduce((sum, count) => sum + (count - 100) ** 2 / 100, 0)).toBeLessThan(27.88);
});

it('gives the same retry the same delay, and the next retry another', () => {
  const first = delaysOf({ jitter: 1 });
  expect(delaysOf({ jitter: 1 })).toEqual(first);
  expect(delaysOf({ jitter: 1 }, 1).filter((delay, at) => delay === first[at]).length).toBeLessThan(5);
});

it('changes neither a delay without jitter nor a time that the runner names', () => {
  expect(new Set(delaysOf({ delay: 700 }))).toEqual(new Set([700]));
  expect(new Set(delaysOf({ jitter: 1 }, 0, { retryAt: 900 }))).toEqual(new Set([900]));
});

it.each([-0.1, 1.5, Number.NaN, '0.5'])('refuses the jitter %j', (jitter) =>
  expect(() => checkJob({ task_id: 't', node_group: 'g', retry_policy: { jitter } })).toThrow(
    /^retry_policy\.jitter is .*; give a number from 0 to 1$/,
  ),
);
