import { AsyncLocalStorage } from 'node:async_hooks';

/** The use of `Outcome.sleep` by the code of an attempt. */
export interface SleepUse {
  sleep: 'made' | 'awaited' | undefined;
}

const key: unique symbol = Symbol.for('light-task-scheduler.sleepUse');
const shared = globalThis as { [key]?: AsyncLocalStorage<SleepUse> };

/** The attempt whose code is running. Copies of the package share it, as they do their outcomes. */
export const sleepUse: AsyncLocalStorage<SleepUse> = (shared[key] ??= new AsyncLocalStorage());

export function noteSleep(use: 'made' | 'awaited'): void {
  const attempt = sleepUse.getStore();
  if (attempt !== undefined && attempt.sleep !== 'awaited') attempt.sleep = use;
}
