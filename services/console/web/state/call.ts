import type { Method, Request, Response } from './calls.ts';
import { narrowAnswer, narrowRequest } from './namespace.ts';
import { clearSession } from './session.ts';

/** Error body of a failed call. */
export interface Failure {
  code: string;
  reason: string;
  message: string;
}

/** Error of a failed call. */
export class CallError extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}

/** Calls the cluster. Rejects with a CallError. */
export async function call<M extends Method>(
  method: M,
  request: Request<M>,
  signal?: AbortSignal,
): Promise<Response<M>> {
  const answer = await send('POST', `lts.v1.${method}`, narrowRequest(method, request), signal);
  return narrowAnswer(method, request, answer) as Response<M>;
}

/** Sends a request to the console and returns the JSON of its answer. */
export async function send(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<unknown> {
  let response: globalThis.Response;
  try {
    response = await fetch(path, {
      method,
      signal: signal ?? null,
      headers: body === undefined ? {} : { 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
  } catch {
    throw new CallError({ code: 'unavailable', reason: 'CONSOLE_AWAY', message: 'the console does not answer' });
  }
  if (response.status === 204) return undefined;
  const answer: unknown = await response.json().catch(() => undefined);
  if (response.ok) return answer;
  if (response.status === 401) clearSession();
  const fallback = { code: 'unavailable', reason: 'PROXY', message: `HTTP ${response.status}` };
  throw new CallError((answer as Failure | undefined) ?? fallback);
}
