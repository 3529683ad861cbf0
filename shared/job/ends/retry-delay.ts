import type { RetryPolicy__Output } from '../../grpc/generated/lts/v1/RetryPolicy.ts';
import { spread } from '../../text/text-hash.ts';

/** Delays of retries, in milliseconds. `jitter` is the share by which each may be shortened. */
export type RetryLaw = { jitter?: number } & (
  | { law: 'FIXED'; delay: number }
  | { law: 'EXPONENTIAL'; delay: number; maxDelay: number }
  | { law: 'LIST'; delays: number[] }
);

const defaultRetryDelayMs = 30_000;

/** Returns the delay before retry number `retry` (from 1) of a run, in milliseconds. Its jitter follows from both. */
export function retryDelay(law: RetryLaw | undefined, retry: number, runId: string): number {
  const delayMs = fullDelay(law, retry);
  return law?.jitter === undefined
    ? delayMs
    : Math.round(delayMs * (1 - (law.jitter * spread(retry, runId)) / 2 ** 32));
}

function fullDelay(law: RetryLaw | undefined, retry: number): number {
  switch (law?.law) {
    case undefined:
      return defaultRetryDelayMs;
    case 'FIXED':
      return law.delay;
    case 'EXPONENTIAL':
      return Math.min(law.delay * 2 ** Math.min(retry - 1, 52), law.maxDelay);
    case 'LIST':
      return law.delays[Math.min(retry, law.delays.length) - 1] ?? defaultRetryDelayMs;
  }
}

export function retryLawOf(policy: Partial<RetryPolicy__Output>): RetryLaw {
  return { ...retryLaw(policy), ...(policy.jitter ? { jitter: policy.jitter } : {}) };
}

function retryLaw({ law, delay, max_delay, delays = [] }: Partial<RetryPolicy__Output>): RetryLaw {
  if (law === 'RETRY_LAW_LIST') return { law: 'LIST', delays };
  if (law === 'RETRY_LAW_EXPONENTIAL')
    return { law: 'EXPONENTIAL', delay: delay || defaultRetryDelayMs, maxDelay: max_delay || 3_600_000 };
  return { law: 'FIXED', delay: delay || defaultRetryDelayMs };
}
