import { request as requestHttp, type IncomingMessage, type RequestOptions } from 'node:http';
import { request as requestHttps } from 'node:https';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { messageOf } from '../../../shared/errors/lts-error.js';
import type { WebCall__Output } from '../../../shared/grpc/generated/lts/v1/WebCall.js';
import type { Clock } from '../../../shared/time/clock.js';
import { DoNotRetry, Outcome, RetryLater } from '../run/outcome.js';
import type { Runner, RunnerContext } from '../run/runner.js';
import { limitOf, withTimeLimit } from './call-time.js';
import { asCutResult } from './cut-result.js';
import { allowedAddresses, type Network, openConnection } from './network.js';
import { readBody, type ResponseBody } from './response-body.js';
import { retryDelayOf } from './retry-after.js';
import { RunFailed } from './run-failed.js';
import { hiderOf } from './secrets.js';
import { requireSendable } from './sendable-headers.js';
import type { Targets } from './targets.js';

/** Characters of a response in the message of a failure. */
const charactersOfFailure = 2_000;
/** Status codes that say: not now. */
const busy = new Set([408, 425, 429, 503]);
const redirects = new Set([301, 302, 303, 307, 308]);

interface Request {
  url: URL;
  method: string;
  headers: Readonly<Record<string, string>>;
  body: Buffer;
}

interface Response extends ResponseBody {
  status: number;
  location: string;
  retryAfter: string;
}

/** Makes the runner of jobs with a web call. */
export function webCallRunner(targets: Targets, network: Network, clock: Clock): Runner {
  return async (context) => {
    const { webCall } = context.job;
    if (!webCall) throw new DoNotRetry('the job has no web_call; its sender does not know the field');
    requireSendable({ web_call: webCall });
    const hide = hiderOf(webCall.headers);
    let request = requestOf(context, webCall);
    for (let followed = 0; ; followed++) {
      const began = clock.monotonic();
      const response = await send(request, { targets, network, clock, call: webCall, signal: context.signal });
      const { origin, pathname } = request.url;
      context.log.info(
        hide(
          `${request.method} ${origin}${pathname}: ${response.status} in ${Math.round(clock.monotonic() - began)} ms`,
        ),
      );
      if (!redirects.has(response.status) || response.location === '' || isExpected(response.status, webCall))
        return outcomeOf({ ...response, text: hide(response.text) }, webCall, clock);
      if (followed >= webCall.max_redirects)
        throw new DoNotRetry(
          `status ${response.status} leads to ${hide(response.location)}, and the call follows ${webCall.max_redirects} redirects (max_redirects)`,
        );
      request = redirected(request, response);
    }
  };
}

function requestOf(
  { job, instanceId, scheduledTime }: RunnerContext,
  { url, method, headers }: WebCall__Output,
): Request {
  return {
    url: new URL(url),
    method: method.toUpperCase() || (job.payload.length > 0 ? 'POST' : 'GET'),
    headers: {
      'user-agent': 'lts',
      ...(job.contentType === '' ? {} : { 'content-type': job.contentType }),
      'idempotency-key': instanceId,
      'job-scheduled-time': scheduledTime.toISOString(),
      ...Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])),
    },
    body: job.payload,
  };
}

/** As browsers do it. Another server does not get the headers of the job, which may be secrets. */
function redirected({ url, method, headers, body }: Request, { status, location }: Response): Request {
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

interface Sending {
  targets: Targets;
  network: Network;
  clock: Clock;
  call: WebCall__Output;
  signal: AbortSignal;
}

async function send(request: Request, { targets, network, clock, call, signal }: Sending): Promise<Response> {
  const { url } = request;
  const isTls = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const target = { host, port: Number(url.port) || (isTls ? 443 : 80) };
  const socket = await withTimeLimit(
    { clock, signal, limitMs: limitOf.connect(call), what: `connecting to ${url.host}` },
    async (limited) => {
      const plain = await openConnection(target, await allowedAddresses(target, targets, network), network, limited);
      if (!isTls) return plain;
      const secure = connectTls({ socket: plain, ...(isIP(host) === 0 ? { servername: host } : { host }) });
      try {
        await once(secure, 'secureConnect', { signal: limited });
        return secure;
      } catch (error) {
        secure.destroy();
        limited.throwIfAborted();
        throw new RunFailed(`no secure connection to ${url.host}: ${messageOf(error)}`);
      }
    },
  );
  try {
    return await withTimeLimit(
      { clock, signal, limitMs: limitOf.response(call), what: `the response of ${url.host}` },
      async (limited) => exchange(request, call.expected_text, { createConnection: () => socket, signal: limited }),
    );
  } finally {
    socket.destroy();
  }
}

async function exchange(
  { url, method, headers, body }: Request,
  expected: string,
  options: RequestOptions,
): Promise<Response> {
  const send = url.protocol === 'https:' ? requestHttps : requestHttp;
  // Without an agent, Node.js knows no default port, and would add :80 to each host.
  const sent = send(url, {
    ...options,
    method,
    headers: { host: url.host, ...headers, 'content-length': String(body.length) },
  });
  // After the head of the response, its body reports a broken connection.
  sent.on('error', () => undefined);
  let fault = 'has not answered';
  try {
    sent.end(body);
    // Status 101 and the answer to CONNECT have their own events. Without a listener, not even the signal ends the wait.
    const heads = ['response', 'upgrade', 'connect'].map((event) => once(sent, event));
    const [response] = (await Promise.race(heads)) as [IncomingMessage];
    const { statusCode: status = 0, headers: answered } = response;
    fault = `has answered with status ${status} and an incomplete body`;
    const read = await readBody(response, expected);
    return { ...read, status, location: answered.location ?? '', retryAfter: answered['retry-after'] ?? '' };
  } catch (error) {
    options.signal?.throwIfAborted();
    throw error instanceof DoNotRetry ? error : new RunFailed(`${url.host} ${fault}: ${messageOf(error)}`);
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
  clock: Clock,
): unknown {
  if (isExpected(status, call)) {
    if (hasExpected) return isCut ? asCutResult(text, bytes) : text || `status ${status}`;
    throw new RunFailed(`the response lacks the expected text\n${text.slice(0, charactersOfFailure)}`);
  }
  const message = `status ${status}\n${text.slice(0, charactersOfFailure)}`.trim();
  if (busy.has(status)) throw new RetryLater(retryDelayOf(retryAfter, clock.now()), message);
  if (status >= 400 && status < 500) return Outcome.failed(message);
  throw new RunFailed(message);
}
