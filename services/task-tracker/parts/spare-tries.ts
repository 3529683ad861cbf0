import type { Clock, Timer } from '../../../shared/time/clock.ts';

const firstPauseMs = 1_000;
/** Factor by which the pauses grow, so that a slow tracker gets few copies. */
const pauseGrowth = 1.25;
/** Speed of the slowest supported link. Copies of a large request must not crowd out the first. */
const bytesPerMs = 100;

/**
 * Gets a repeatable call past a frozen gateway, which stays in a load balancer's rotation. While the first try has no
 * answer, spare ones begin. All stay open, so a slow gateway loses only to a faster one. Settles with the first success
 * or refusal, or with any error of the first try, and cancels the rest.
 *
 * A cancelled try may still arrive after the thaw. All have the same request, so the tracker recognizes a late save by
 * its sequence number, and late parts by their ids.
 */
export async function withSpareTries<T>(
  clock: Clock,
  requestBytes: number,
  isRefusal: (error: unknown) => boolean,
  send: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const open = new Set<AbortController>();
  let timer: Timer | undefined;
  try {
    return await new Promise<T>((resolve, reject) => {
      const begin = (tries: number): void => {
        const control = new AbortController();
        open.add(control);
        send(control.signal)
          .finally(() => open.delete(control))
          .then(resolve, (error: Error) => (tries === 0 || isRefusal(error)) && reject(error));
        // With equal pauses, round robin could give one of two callers the frozen gateway each time.
        const pauseMs = (firstPauseMs * pauseGrowth ** tries * (1 + Math.random())) / 2;
        timer = clock.after(pauseMs + requestBytes / bytesPerMs, () => begin(tries + 1), { unref: true });
      };
      begin(0);
    });
  } finally {
    timer?.cancel();
    for (const control of open) control.abort();
  }
}
