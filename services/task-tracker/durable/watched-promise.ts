/** What the runner has done with the promise of a call. */
export interface PromiseUse {
  /** Whether it was awaited, or has a handler. */
  isAwaited: boolean;
  /** Whether a combinator such as `Promise.race` has got it, or a promise that is chained to it. */
  isCombined: boolean;
}

/** Records the use of a promise. */
export function watchedPromise<T>(promise: Promise<T>, use: PromiseUse): Promise<T> {
  const chain = promise.then.bind(promise);
  const watchedChain: typeof chain = (onValue, onError) => {
    // Combinators pass both handlers.
    use.isCombined ||= Boolean(onValue && onError);
    return watchedPromise(chain(onValue, onError), use);
  };
  // Both `await` and `then` read the constructor.
  void Object.defineProperty(promise, 'constructor', { get: () => ((use.isAwaited = true), Promise) });
  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise.
  return Object.defineProperty(promise, 'then', { value: watchedChain });
}
