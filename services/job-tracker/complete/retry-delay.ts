import { spread } from '../dispatch/choose-worker.js';
import type { RetryLaw } from '../store/queue-rows.js';

export const defaultRetryDelayMs = 30_000;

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
