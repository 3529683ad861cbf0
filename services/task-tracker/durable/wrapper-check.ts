import { DoNotRetry } from '../run/outcome.js';
import type { RunnerContext } from '../run/runner.js';
import { CallWindow } from './call-window.js';

type Job = RunnerContext['job'];

/** All runners that are called together share a window, so that a job pays for no ticks of its own. */
const window = new CallWindow();

/** The opening of the window in which the runner of each attempt was called. */
const openings = new WeakMap<Job, number>();

/** Whether the hooks around an attempt allow a durable runner. One refusal takes precedence. */
const allowed = new WeakMap<Job, boolean>();

export function noteRunnerCall(job: Job): void {
  window.open();
  openings.set(job, window.openings);
}

export function noteHooks(job: Job, allowDurable: boolean): void {
  allowed.set(job, allowDurable && allowed.get(job) !== false);
}

/** Whether the runner has awaited I/O, a timer or a lock since its call. False for a context that a test has made. */
export function hasAwaitedIo(job: Job): boolean {
  const opening = openings.get(job);
  return opening !== undefined && !(window.isOpen && opening === window.openings);
}

/** Throws DoNotRetry if code around a durable runner may hold a transaction. Connecting looks the same. */
export function checkWrappers(job: Job): void {
  if (allowed.get(job) ?? !hasAwaitedIo(job)) return;
  const place = allowed.has(job) ? 'inside around hooks' : 'after awaited I/O, a timer or a lock';
  throw new DoNotRetry(
    `a durable runner ${place} needs allowDurable: true in withHooks. Set it only if no hook or wrapper holds a transaction, whose rollback would undo stored steps, or marks the job as done after one attempt`,
  );
}
