import { getEventListeners } from 'node:events';

/** Calls `onSeen` when code notices the abort of a signal. Call this just before the abort, so other runs pay nothing. */
export function watchAbort(signal: AbortSignal, onSeen: () => void): void {
  if (subscribersOf(signal).length > 0) onSeen();
  // Node.js itself may read the members while it aborts.
  signal.addEventListener('abort', () => watchReads(signal, onSeen));
}

/** Calls `onRead` when code reads the state of an aborted signal. */
export function watchReads(signal: AbortSignal, onRead: () => void): void {
  for (const name of ['aborted', 'reason', 'throwIfAborted']) {
    const value: unknown = Reflect.get(signal, name);
    const get = (): unknown => {
      onRead();
      return value;
    };
    Object.defineProperty(signal, name, { get, configurable: true });
  }
}

/** Lists the listeners of a signal, and the results of `AbortSignal.any`, for which Node.js has no public way to ask. */
export function subscribersOf(signal: AbortSignal): unknown[] {
  const key = Object.getOwnPropertySymbols(signal).find(({ description }) => description === 'kDependantSignals');
  const combined = key && (Reflect.get(signal, key) as Set<unknown> | undefined);
  return [...getEventListeners(signal, 'abort'), ...(combined ?? [])];
}
