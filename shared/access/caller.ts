import type { Rights } from './rights.ts';

/** The identity of a caller with a valid token. */
export interface Caller {
  name: string;
  rights: Rights;
  /** Id of the token. Empty if it has none. */
  tokenId?: string;
}

const callers = new WeakMap<object, Caller>();

/** Records the caller of a call. */
export function recordCaller(call: object, caller: Caller): void {
  callers.set(call, caller);
}

/** Returns the caller of a call, or undefined if the server requires no tokens. */
export function callerOf(call: object): Caller | undefined {
  return callers.get(call);
}
