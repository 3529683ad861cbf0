import { LtsError } from '../errors/lts-error.ts';
import { type Clock, systemClock } from './clock.ts';

/** Settles like `work`, or rejects with DEADLINE_PASSED after `timeoutMs`; `work` itself is not stopped. */
export function withDeadline<T>(
  work: Promise<T>,
  timeoutMs: number,
  what: string,
  clock: Clock = systemClock,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const timer = clock.after(timeoutMs, () =>
      reject(
        new LtsError('DEADLINE_PASSED', `${what} did not finish within ${timeoutMs} ms; its outcome is not known`),
      ),
    );
    work.then(resolve, reject).finally(() => timer.cancel());
  });
}
