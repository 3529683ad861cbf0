import type { Clock } from './clock.ts';

/** Time for which a loop may keep the thread. */
const sliceMs = 20;

export type SliceClock = Pick<Clock, 'monotonic' | 'soon'>;

/** Returns a function that a long loop awaits in each turn. It lets other work run when a slice of time is used up. */
export function timeSlices(clock: SliceClock): () => Promise<void> {
  let endsAt = clock.monotonic() + sliceMs;
  return async () => {
    if (clock.monotonic() < endsAt) return;
    await new Promise<void>((resolve) => clock.soon(resolve));
    endsAt = clock.monotonic() + sliceMs;
  };
}
