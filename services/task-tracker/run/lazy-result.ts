import { types } from 'node:util';
import { DoNotRetry } from './outcome.ts';

/** Levels of lists and plain objects in which a result is searched. */
const maxDepth = 3;

type Members = Record<PropertyKey, unknown>;

/** Objects that must not be searched, because a read of their members fails the run. */
export const opaque: WeakSet<object> = new WeakSet();

/**
 * Returns a result whose work is done. If it contains promises, as from `items.map(async …)`, returns a promise of it with
 * their values. Throws DoNotRetry for a value whose work has not begun or not ended.
 */
export function completed(value: unknown, depth = 0): unknown {
  try {
    return search(value, depth);
  } catch (error) {
    // A getter of a finished result may throw, which must not cause a retry.
    if (error instanceof DoNotRetry) throw error;
    return value;
  }
}

function search(value: unknown, depth: number): unknown {
  if (depth === 0 && typeof value === 'function') refuse('a function', 'call it');
  if (typeof value !== 'object' || value === null || opaque.has(value)) return value;
  if (isPromiseLike(value)) return Promise.resolve(value).then((inner) => completed(inner, depth));
  const isList = Array.isArray(value);
  if (!isList) refuseLazy(value as Members, depth === 0);
  if (depth === maxDepth || !(isList || Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null))
    return value;
  // An object may name a query builder that has run, and would run again.
  const isBuilder = (member: unknown): boolean => !isList && isPromiseLike(member) && !types.isPromise(member);
  const members = Object.values(value).map((member) => (isBuilder(member) ? undefined : completed(member, depth + 1)));
  if (!members.some(isPromiseLike)) return value;
  // A retry must not begin beside the work that is left.
  return Promise.allSettled(members).then(async () => {
    const values = await Promise.all(members);
    return isList ? values : Object.fromEntries(Object.keys(value).map((name, i) => [name, values[i]]));
  });
}

export function isPromiseLike(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && typeof (value as Members)['then'] === 'function';
}

/** @param isWhole whether the value is the result itself. The response of a finished call may contain streams and timers */
function refuseLazy(value: Members, isWhole: boolean): void {
  const has = (name: PropertyKey): boolean => typeof value[name] === 'function';
  if (has('subscribe') && (has('@@observable') || has((Symbol as { observable?: symbol }).observable ?? 'pipe')))
    refuse('an Observable', 'await lastValueFrom(…)');
  if (has('execute') && (has('compile') || has('getQuery')))
    refuse('a query that is not executed', 'await its execute()');
  if (has('next') && (has(Symbol.asyncIterator) || (has(Symbol.iterator) && has('return'))))
    refuse('a generator or cursor', 'iterate over it');
  if (!isWhole) return;
  if (has('pipe') && Symbol.for('effect/Effect') in value && !('_tag' in value))
    refuse('an Effect', 'await Effect.runPromise(…)');
  if (has('kill') && value['exitCode'] === null && value['signalCode'] === null)
    refuse('a running process', 'await its end');
  if (has('hasRef') && has('unref')) refuse('a timer', 'await the promise of node:timers/promises');
  if (has('flushHeaders') && value['res'] === null)
    refuse('a request without its response', 'await that, or use fetch');
  // Loggers are streams too, and some return themselves.
  const isPipedInto = has('listenerCount') && (value as unknown as NodeJS.EventEmitter).listenerCount('unpipe') > 0;
  const isUnread = has('pipe') && value['readable'] === true && value['writable'] !== true && !value['statusCode'];
  if ((isPipedInto && value['writableFinished'] === false) || isUnread)
    refuse('an unfinished stream', 'await pipeline(…)');
}

function refuse(kind: string, remedy: string): never {
  throw new DoNotRetry(`the result is or contains ${kind}, so its work may not be done; ${remedy} before you return`);
}
