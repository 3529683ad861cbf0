import type { Clock } from '../../../shared/time/clock.ts';
import type { WorkerNode } from './worker-node.ts';

/** Maximum time for aborted runs to stop, in milliseconds. Then they are reported as interrupted. */
const stopTimeoutMs = 3_000;
const goodbyeTimeoutMs = 1_000;
/** Wait for acks before results go to the disk, in milliseconds. Acks usually come within it. */
const ackWaitMs = 300;

/** Timeouts of a shutdown, in milliseconds. */
export interface LeaveLimits {
  /** Grace period in which runs may finish before they are aborted. */
  graceMs: number;
  /** Maximum wait for acks. */
  deliverMs: number;
}

/*
 * A graceful leave:
 *
 *   take no more tasks → stop what only waits for its parts → let runs finish → abort the rest → deliver results and lines → Goodbye → close
 *
 * Goodbye says that nothing is owed, so it is only said when everything was acked. Otherwise the stream just ends: what
 * is owed lies in the FailStore, and the tracker's grace time runs.
 *
 * Returns the number of attempts that arrived after the Goodbye. The tracker takes them back by itself. Their results
 * ("had not begun") are stored all the same, in case it dies first.
 */
export async function leave(node: WorkerNode, limits: LeaveLimits, clock: Clock): Promise<number> {
  node.stopTaking();
  // Waiting runs continue on another worker, where they find their parts.
  const stopWaiting = (): void => node.abortAll('shutdown', node.waiting.takeUnstopped());
  stopWaiting();
  const unsubscribe = node.onChange(stopWaiting);
  const idle = (): boolean => node.attempts.running === 0;
  const isIdle = await waitUntil(node, idle, limits.graceMs, clock);
  unsubscribe();
  if (!isIdle) {
    node.abortAll('shutdown');
    if (!(await waitUntil(node, idle, stopTimeoutMs, clock)))
      node.giveUpRunning('the worker was shut down and the run did not stop');
  }
  const delivered = (): boolean => node.results.unacked === 0 && node.lines.unacked === 0;
  const hasNoOwner = (): boolean => node.link.owned === undefined;
  node.pump();
  await waitUntil(node, () => delivered() || hasNoOwner(), Math.min(ackWaitMs, limits.deliverMs), clock);
  // Once the results are stored, a kill loses nothing.
  node.results.storeAll();
  // The owner may be back soon, as in a deployment. Results that stay here may never arrive, and their jobs run again.
  const awaitsOwner = (): boolean => node.results.unacked > 0 && limits.graceMs > 0;
  await waitUntil(node, () => delivered() || (hasNoOwner() && !awaitsOwner()), limits.deliverMs, clock);
  const session = node.link.owned;
  node.link.stop();
  const saysGoodbye = session !== undefined && node.results.unacked === 0;
  if (saysGoodbye) {
    node.resign();
    session.leave();
    await waitUntil(node, () => session.closed, goodbyeTimeoutMs, clock);
  }
  node.close();
  return saysGoodbye ? node.results.unacked : 0;
}

/** Waits for a condition. Resolves with whether it came true in time. */
function waitUntil(node: WorkerNode, condition: () => boolean, limitMs: number, clock: Clock): Promise<boolean> {
  if (condition()) return Promise.resolve(true);
  return new Promise((resolve) => {
    const end = (met: boolean): void => {
      timer.cancel();
      unsubscribe();
      resolve(met);
    };
    const timer = clock.after(limitMs, () => end(condition()));
    const check = (): void => {
      if (condition()) end(true);
    };
    // Checks after the whole frame, because its acks come before its tasks, which owe further results.
    const unsubscribe = node.onChange(() => queueMicrotask(check));
  });
}
