import type { Method } from './calls.ts';
import type * as Narrowing from './narrowing.ts';
import { preferences } from './preferences.ts';

type Message = Record<string, unknown>;

/** The chosen namespace, or the empty text for all groups. A new choice loads the page again. */
export const { namespace } = preferences.value;

let narrowing: typeof Narrowing | undefined;

/** Loads what the functions below need. Call this before the first request. */
export async function loadNamespace(): Promise<void> {
  if (namespace) narrowing = await import('./narrowing.ts');
}

/** Limits a list of all groups to the namespace. Other requests stay as they are, so links to other groups work. */
export function narrowRequest(method: Method, request: unknown): unknown {
  return narrowing?.narrowedList(namespace, narrowing.rpcNamed(method), request as Message) ?? request;
}

/** Removes the entries of other namespaces from a list of all groups. */
export function narrowAnswer(method: Method, request: unknown, answer: unknown): unknown {
  if (narrowing === undefined || !answer) return answer;
  return narrowing.narrowedAnswer(namespace, narrowing.rpcNamed(method), request as Message, answer as Message);
}
