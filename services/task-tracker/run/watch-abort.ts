import { getEventListeners } from 'node:events';

/** Calls `onSeen` when code notices the abort of a signal. Call this just before the abort, so other runs pay nothing. */
export function watchAbort(signal: AbortSignal, onSeen: () => void): void {
  if (subscribersOf(signal).length > 0) onSeen();
  // Node.js itself may read the members while it aborts.
  signal.addEventListener('abort', () => watchReads(signal, onSeen));
}

/** Calls `onRead` when code reads the state of an aborted signal. */
export function watchReads(signal: AbortSignal, onRead: () => void): void {
  // `AbortSignal.any` reads only the internal reason. It comes last, because the public members read it too.
  for (const name of ['aborted', 'reason', 'throwIfAborted', internalKey(signal, 'kReason') ?? 'reason']) {
    const value: unknown = Reflect.get(signal, name);
    const get = (): unknown => {
      onRead();
      return value;
    };
    Object.defineProperty(signal, name, { get, configurable: true });
  }
}

/** Returns a symbol under which Node.js keeps the state of a signal. */
const internalKey = (signal: AbortSignal, name: string): symbol | undefined =>
  Object.getOwnPropertySymbols(signal).find(({ description }) => description === name);

/** Calls `onUse` before a signal gains a subscriber, and also at other uses. */
export function watchSubscribing(signal: AbortSignal, onUse: () => void): void {
  // `AbortSignal.any` uses no public member, but reads the internal state first.
  for (const key of ['addEventListener', internalKey(signal, 'kAborted') ?? 'aborted']) {
    let value: unknown = Reflect.get(signal, key);
    const get = (): unknown => {
      onUse();
      return key === 'aborted' ? Reflect.get(AbortSignal.prototype, key, signal) : value;
    };
    const set = (changed: unknown): void => {
      value = changed;
    };
    Object.defineProperty(signal, key, { get, set, configurable: true });
  }
}

/** Lists the listeners of a signal, and the results of `AbortSignal.any`, for which Node.js has no public way to ask. */
export function subscribersOf(signal: AbortSignal): unknown[] {
  const key = internalKey(signal, 'kDependantSignals');
  const combined = key && (Reflect.get(signal, key) as Set<unknown> | undefined);
  return [...getEventListeners(signal, 'abort'), ...(combined ?? [])];
}
