import type { Method, Request, Response } from './calls.ts';
import { narrowAnswer, narrowRequest } from './namespace.ts';
import { endSession } from './session.ts';
import { withoutCommands } from '../plain-text.ts';
import { t } from '../texts/texts.ts';

/** Error body of a failed call. */
export interface Failure {
  code: string;
  reason: string;
  message: string;
}

/** Codes of transient failures. All others are final answers, such as that there is no such run. */
const transientCodes = ['unavailable', 'deadline_exceeded', 'resource_exhausted', 'unknown', 'internal'];

export function isTransient({ code }: Failure): boolean {
  return transientCodes.includes(code);
}

/** Words a failure for a page: without advice about commands, and in the viewer's language if it has a fixed text. */
export function failureText({ reason, message }: Failure): string {
  return t.fixedErrors[reason]?.(message) ?? withoutCommands(message);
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
    throw noAnswer();
  }
  if (response.status === 204) return undefined;
  const answer: unknown = await response.json().catch(() => undefined);
  if (response.ok && answer === undefined) throw noAnswer();
  if (response.ok) return answer;
  const fallback = { code: 'unavailable', reason: 'PROXY', message: `HTTP ${response.status}` };
  const failure = (answer as Failure | undefined) ?? fallback;
  if (response.status === 401) endSession('refusal');
  throw new CallError(failure);
}

function noAnswer(): CallError {
  return new CallError({ code: 'unavailable', reason: 'CONSOLE_AWAY', message: 'the console does not answer' });
}
