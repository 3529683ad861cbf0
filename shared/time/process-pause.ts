/*
 * A process that was frozen finds old requests in its sockets, and behind each the news that its caller has given up. A
 * cancel or a replacement among them would hit what that caller has submitted since. So requests wait until all is read.
 */

const tickMs = 250;
/** Time without a tick from which the process counts as frozen. */
const minPauseMs = 1_000;
/** Time in which the sockets are read to their ends. */
const catchUpMs = 200;

let tickedAt: number | undefined;
let catchingUp: Promise<void> | undefined;

/** Starts to watch for pauses of this process. It uses real time, so only the command of a service calls it. */
export function watchPauses(): void {
  tickedAt = performance.now();
  setInterval(() => void afterPause(), tickMs).unref();
}

/** Right after a pause, returns a promise of the moment at which it is known which callers have left. */
export function afterPause(): Promise<void> | undefined {
  if (tickedAt === undefined) return undefined;
  const now = performance.now();
  if (now - tickedAt >= minPauseMs)
    catchingUp ??= new Promise((resolve) => {
      const end = (): void => {
        catchingUp = undefined;
        resolve();
      };
      // Timers run before sockets are read, so a late one needs one more turn.
      setTimeout(() => setImmediate(end), catchUpMs);
    });
  tickedAt = now;
  return catchingUp;
}
