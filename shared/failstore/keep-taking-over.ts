import type { Clock, Timer } from '../time/clock.ts';
import type { FailStore } from './fail-store.ts';

/** Delay of the first poll in milliseconds. Later ones follow at the interval below. */
const firstPollDelayMs = 1_000;
const pollIntervalMs = 10_000;
/** Pause between two steps, so that other work can run. */
const stepPauseMs = 5;

/**
 * Takes over the entries of dead processes until it is closed. Calls `moved` when there are new predecessors, or new
 * entries after the given sequence number.
 */
export function keepTakingOver(store: FailStore, clock: Clock, moved: (afterSeq: number) => void): { close(): void } {
  let timer: Timer;
  const step = (): void => {
    const { predecessors } = store;
    const { moved: count, afterSeq, more } = store.takeOver();
    arm(more ? stepPauseMs : pollIntervalMs);
    if (count > 0 || store.predecessors !== predecessors) moved(afterSeq);
  };
  const arm = (delayMs: number): void => {
    timer = clock.after(delayMs, step, { unref: true });
  };
  arm(firstPollDelayMs);
  return { close: () => timer.cancel() };
}
