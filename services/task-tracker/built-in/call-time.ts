import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { RunFailed } from './run-failed.ts';

/** Timeouts that all calls have, in milliseconds. 0 means the default. */
export interface CallLimits {
  connect_timeout: number;
  response_timeout: number;
}

export const timeoutOf = {
  connect: ({ connect_timeout: limit }: CallLimits): number => limit || 10_000,
  response: ({ response_timeout: limit }: CallLimits): number => limit || 60_000,
};

interface Limit {
  clock: Clock;
  /** Signal that aborts the step with its reason. */
  signal: AbortSignal;
  limitMs: number;
  /** Name of the step for the error message, such as "connecting to a host". */
  what: string;
}

/** Runs one step of a call. Throws RunFailed after the timeout, and the reason of the signal on an abort. */
export async function withTimeLimit<T>(
  { clock, signal, limitMs, what }: Limit,
  work: (limited: AbortSignal) => Promise<T>,
): Promise<T> {
  const limited = new AbortController();
  const stop = (): void => limited.abort(signal.reason);
  signal.throwIfAborted();
  signal.addEventListener('abort', stop, { once: true });
  const timer = clock.after(limitMs, () => limited.abort(new RunFailed(`${what} took longer than ${limitMs} ms`)));
  try {
    return await work(limited.signal);
  } catch (error) {
    limited.signal.throwIfAborted();
    throw error instanceof Error ? error : new RunFailed(messageOf(error));
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', stop);
  }
}
