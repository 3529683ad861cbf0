import { systemClock } from '../../shared/time/clock.ts';

/** Options of a wait. */
export interface EventuallyOptions {
  /** Maximum wait in milliseconds. Default 180,000, which no busy machine needs and which does not judge speed. */
  timeoutMs?: number;
  /** Pause between two checks in milliseconds. Default 20. */
  everyMs?: number;
  /** Name of the condition for the message of a failure. */
  what?: string;
}

/**
 * Waits until `check` returns something truthy, and returns that. An exception counts as "not yet". After the deadline,
 * this fails with the last value or error.
 */
export async function eventually<T>(
  check: () => T | Promise<T>,
  options: EventuallyOptions = {},
): Promise<Exclude<T, undefined | null | false>> {
  const { timeoutMs = 180_000, everyMs = 20, what = check.toString() } = options;
  const until = systemClock.monotonic() + timeoutMs;
  let last: unknown;
  for (;;) {
    try {
      const value = await check();
      if (value) return value as Exclude<T, undefined | null | false>;
      last = value;
    } catch (error) {
      last = error;
    }
    if (systemClock.monotonic() > until)
      throw new Error(`not within ${timeoutMs} ms: ${what} (last: ${String(last)})`, { cause: last });
    await systemClock.sleep(everyMs);
  }
}
