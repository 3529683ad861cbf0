import { AsyncResource } from 'node:async_hooks';

// Jest would report a resource that is never destroyed as an open handle. Its scope stays usable.
const empty = new AsyncResource('lts.empty').emitDestroy();
// The package may be loaded inside a request. Node.js has no public way to drop the stores that a resource has inherited.
for (const key of Object.getOwnPropertySymbols(empty))
  if (key.description === 'kResourceStore' || key.description === 'context_frame') Reflect.set(empty, key, undefined);

const newScope = (): AsyncResource => new AsyncResource('lts.clean', { requireManualDestroy: true });

/** Calls a function without the stores of any AsyncLocalStorage. Those that it enters stay within the call. */
export function inCleanContext<Args extends unknown[], Result>(work: (...args: Args) => Result, ...args: Args): Result {
  const scope = empty.runInAsyncScope(newScope);
  try {
    return scope.runInAsyncScope(work, undefined, ...args);
  } finally {
    scope.emitDestroy();
  }
}
