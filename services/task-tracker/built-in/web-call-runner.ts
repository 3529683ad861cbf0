import type { Socket } from 'node:net';
import { connectTo, type HttpRequest, redirectStatuses, sendRequest } from '../../../shared/calls/http-request.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { WebCall__Output } from '../../../shared/grpc/generated/lts/v1/WebCall.ts';
import type { Mask } from '../../../shared/secrets/mask.ts';
import { noSecrets, type Secrets } from '../../../shared/secrets/secrets-file.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { traceHeaders } from '../../../shared/trace/trace-context.ts';
import { DoNotRetry, Outcome, RetryLater } from '../run/outcome.ts';
import type { Runner, RunnerContext } from '../run/runner.ts';
import type { AttemptSecrets } from './attempt-secrets.ts';
import { timeoutOf, withTimeLimit } from './call-time.ts';
import { asCutResult } from './cut-result.ts';
import { maskedRunner } from './masked-runner.ts';
import { readBody, type ResponseBody } from './response-body.ts';
import { retryDelayOf } from '../../../shared/calls/retry-after.ts';
import type { Route, Routes } from '../../../shared/calls/routes.ts';
import { RunFailed } from './run-failed.ts';
import { requireSendable } from './sendable-headers.ts';
import { timeValues } from './time-values.ts';
import { shardHeaders } from './shard-headers.ts';

/** Characters of a response in the message of a failure. */
const maxFailureCharacters = 2_000;
/** Status codes that ask the caller to try again later. */
const tryLaterStatuses = new Set([408, 425, 429, 503]);

interface Response extends ResponseBody {
  status: number;
  location: string;
  retryAfter: string;
}

/** Makes the runner of jobs with a web call. */
export function webCallRunner(routes: Routes, clock: Clock, known: Secrets = noSecrets): Runner {
  return maskedRunner(known, async (context, secrets) => {
    const { webCall: call } = context.job;
    if (!call) throw new DoNotRetry('the job has no web_call; its sender does not know the field');
    requireSendable({ web_call: call });
    const first = requestOf(context, call, secrets);
    let request = first;
    for (let followed = 0; ; followed++) {
      const began = clock.monotonic();
      const { url, method, headers } = request;
      const check = (route: Route): void => secrets.requireWebTarget(route, first.url, url, headers);
      const response = await send(request, { routes, check, clock, call, signal: context.signal });
      const { status, location } = response;
      context.log.info(
        `${method} ${url.origin}${url.pathname}: ${status} in ${Math.round(clock.monotonic() - began)} ms`,
      );
      if (!redirectStatuses.has(status) || location === '' || isExpected(status, call))
        return outcomeOf(response, call, secrets.mask, clock);
      if (followed >= call.max_redirects)
        throw new DoNotRetry(
          `status ${status} leads to ${location}, and the call follows ${call.max_redirects} redirects (max_redirects)`,
        );
      request = redirected(request, response);
    }
  });
}

function requestOf(
  context: RunnerContext,
  { url, method, headers: given }: WebCall__Output,
  secrets: AttemptSecrets,
): HttpRequest {
  const { job, instanceId, trace } = context;
  const headers = secrets.fill('headers', given);
  return {
    url: secrets.fillUrl(url),
    method: method.toUpperCase() || (job.payload.length > 0 ? 'POST' : 'GET'),
    headers: {
      'user-agent': 'lts',
      ...(job.contentType === '' ? {} : { 'content-type': job.contentType }),
      'idempotency-key': instanceId,
      ...timeValues(context),
      ...shardHeaders(context.shard),
      ...traceHeaders(trace, headers),
      ...Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])),
    },
    body: job.payload,
  };
}

/**
 * Builds the request for a redirect, as browsers do. Another server does not get the job's headers, which may be
 * secrets.
 */
function redirected({ url, method, headers, body }: HttpRequest, { status, location }: Response): HttpRequest {
  const next = URL.canParse(location, url.href) ? new URL(location, url) : undefined;
  if (next?.protocol !== 'http:' && next?.protocol !== 'https:')
    throw new DoNotRetry(`status ${status} leads to ${location}, which is no web address`);
  const becomesGet = status === 303 ? method !== 'HEAD' : status <= 302 && method === 'POST';
  const { 'content-type': type, 'idempotency-key': key = '', ...others } = headers;
  const kept = next.origin === url.origin ? others : {};
  if (becomesGet) return { url: next, method: 'GET', headers: kept, body: Buffer.alloc(0) };
  const ofBody = type === undefined ? {} : { 'content-type': type };
  return { url: next, method, headers: { ...kept, ...ofBody, 'idempotency-key': key }, body };
}

interface ExchangeDeps {
  routes: Routes;
  /** Throws if the request must not take this route. */
  check: (route: Route) => void;
  clock: Clock;
  call: WebCall__Output;
  signal: AbortSignal;
}

async function send(request: HttpRequest, { routes, check, clock, call, signal }: ExchangeDeps): Promise<Response> {
  const { url } = request;
  const socket = await withTimeLimit(
    { clock, signal, limitMs: timeoutOf.connect(call), what: `connecting to ${url.host}` },
    (limited) => connectTo(url, routes, limited, check),
  );
  try {
    return await withTimeLimit(
      { clock, signal, limitMs: timeoutOf.response(call), what: `the response of ${url.host}` },
      async (limited) => exchange(request, socket, call.expected_text, limited),
    );
  } finally {
    socket.destroy();
  }
}

async function exchange(
  request: HttpRequest,
  socket: Socket,
  expected: string,
  signal: AbortSignal,
): Promise<Response> {
  const response = await sendRequest(request, socket, signal);
  const { statusCode: status = 0, headers } = response;
  try {
    const read = await readBody(response, expected);
    return { ...read, status, location: headers.location ?? '', retryAfter: headers['retry-after'] ?? '' };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof DoNotRetry) throw error;
    throw new RunFailed(
      `${request.url.host} has answered with status ${status} and an incomplete body: ${messageOf(error)}`,
    );
  }
}

function isExpected(status: number, { expected_status: expected }: WebCall__Output): boolean {
  return (expected || '200-299').split(',').some((part) => {
    const [from, to = from] = part.split('-').map(Number);
    return status >= (from ?? 0) && status <= (to ?? 0);
  });
}

function outcomeOf(
  { status, text, isCut, bytes, hasExpected, retryAfter }: Response,
  call: WebCall__Output,
  mask: Mask,
  clock: Clock,
): string | Outcome {
  const excerpt = (): string => (isCut ? mask.hideBeginning(text) : mask.hide(text)).slice(0, maxFailureCharacters);
  if (isExpected(status, call)) {
    if (hasExpected) return isCut ? asCutResult(text, mask, bytes) : text || `status ${status}`;
    throw new RunFailed(`the response lacks the expected text\n${excerpt()}`);
  }
  const message = `status ${status}\n${excerpt()}`.trim();
  if (tryLaterStatuses.has(status)) throw new RetryLater(retryDelayOf(retryAfter, clock.now()), message);
  if (status >= 400 && status < 500) return Outcome.failed(message);
  throw new RunFailed(message);
}
