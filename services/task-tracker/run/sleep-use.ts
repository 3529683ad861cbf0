import { AsyncLocalStorage } from 'node:async_hooks';
import { systemClock } from '../../../shared/time/clock.js';

/** The fate of one call of `Outcome.sleep`. */
interface MadeSleep {
  use: 'made' | 'awaited' | 'returned';
}

/** The sleeps that were made in the context of an attempt. A shared queue may run the code of another attempt there. */
export interface SleepUse {
  sleeps: MadeSleep[] | undefined;
}

/** A timer that an attempt has started keeps its context for ever. */
const maxSleeps = 100;
/** Maximum time from the making of a sleep in a shared queue to its return by its runner. */
const maxClaimMs = 5_000;
const claimPollMs = 10;

const key: unique symbol = Symbol.for('light-task-scheduler.sleepUse');
const shared = globalThis as { [key]?: AsyncLocalStorage<SleepUse> };

/** The attempt whose code is running. Copies of the package share it, as they do their outcomes. */
export const sleepUse: AsyncLocalStorage<SleepUse> = (shared[key] ??= new AsyncLocalStorage());

/** Follows what happens to the outcome of a sleep. */
export function watchSleep<T extends object>(outcome: T): T {
  const [attempt, made]: [SleepUse | undefined, MadeSleep] = [sleepUse.getStore(), { use: 'made' }];
  if (attempt !== undefined && (attempt.sleeps ??= []).length < maxSleeps) attempt.sleeps.push(made);
  const onAwait = (): void => {
    if (made.use === 'made') made.use = 'awaited';
  };
  // oxlint-disable-next-line unicorn/no-thenable -- it is undefined: `await` reads this member, and goes on at once.
  return Object.defineProperties(outcome, { then: { get: onAwait }, [key]: { value: made } });
}

/** Notes that a runner has returned this value. */
export function noteReturned(value: object): void {
  const made = (value as { [key]?: MadeSleep })[key];
  if (made !== undefined) made.use = 'returned';
}

export function hasSleep(attempt: SleepUse | undefined, use: MadeSleep['use']): boolean {
  return attempt?.sleeps?.some((each) => each.use === use) ?? false;
}

/** Waits while another attempt may still return a sleep that this one seems to have dropped. */
export async function untilClaimed(attempt: SleepUse, hasOthers: () => boolean): Promise<void> {
  for (let ms = 0; ms < maxClaimMs && hasSleep(attempt, 'awaited') && hasOthers(); ms += claimPollMs)
    await systemClock.sleep(claimPollMs);
}
