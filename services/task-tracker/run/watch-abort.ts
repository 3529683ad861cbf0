import { getEventListeners } from 'node:events';

/** Calls `onSeen` when code notices the abort of a signal. Call this just before the abort, so other runs pay nothing. */
export function watchAbort(signal: AbortSignal, onSeen: () => void): void {
  if (getEventListeners(signal, 'abort').length > 0 || isCombined(signal)) onSeen();
  // Node.js itself may read the members while it aborts.
  signal.addEventListener('abort', () => {
    for (const name of ['aborted', 'reason', 'throwIfAborted']) {
      const value: unknown = Reflect.get(signal, name);
      const get = (): unknown => {
        onSeen();
        return value;
      };
      Object.defineProperty(signal, name, { get, configurable: true });
    }
  });
}

/** Whether `AbortSignal.any` has taken the signal. It adds no listener, and Node.js has no public way to ask. */
function isCombined(signal: AbortSignal): boolean {
  const key = Object.getOwnPropertySymbols(signal).find(({ description }) => description === 'kDependantSignals');
  return key !== undefined && Boolean((Reflect.get(signal, key) as Set<unknown> | undefined)?.size);
}
