import { type IncomingMessage, STATUS_CODES } from 'node:http';
import { unescape as percentDecoded } from 'node:querystring';
import { type HttpRequest, sendRequest } from '../../../../../shared/calls/http-request.ts';
import { startTls } from '../../../../../shared/calls/network.ts';
import { retryDelayOf } from '../../../../../shared/calls/retry-after.ts';
import { destinationOf } from '../../../../../shared/calls/targets.ts';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { DeliveryFailed } from './delivery-failed.ts';
import type { Delivery } from './delivery.ts';
import { type FormattedRequest, type HttpFormat, rateLimited, type Refusal } from './formats/format.ts';

/** Maximum size of an answer that is read. */
const maxAnswerBytes = 64 * 1024;
/** The statuses with which receivers and their firewalls refuse a text. */
const textStatuses: readonly number[] = [400, 403, 406, 413, 422, 451, 500];

/** Sends a notice with one request. Redirects are not followed. */
export async function sendHttp(format: HttpFormat, delivery: Delivery): Promise<void> {
  const { notice, secrets, now, signal } = delivery;
  const { url } = secrets.receiver;
  const formatted = format.request(secrets.receiver, notice, now);
  secrets.hide(Object.values(formatted.query ?? {}));
  const { socket, route } = await delivery.connect(destinationOf(url));
  const connection =
    url.protocol === 'https:' ? await startTls(socket, route, url.host, signal).catch(refuseTls) : socket;
  const response = await sendRequest(requestOf(url, formatted, notice.id), connection, signal);
  const { statusCode: status = 0, headers } = response;
  const answer = await readAnswer(response, url.host);
  const inBody = format.refusalIn(answer);
  const isAccepted = status >= 200 && status < 300;
  const refusal = isAccepted ? inBody : refusalOfStatus(status, inBody);
  if (refusal === undefined) return;
  const what = isAccepted ? 'has not accepted the notice' : `answers ${status} ${STATUS_CODES[status] ?? ''}`.trim();
  const retryAfterMs = retryDelayOf(headers['retry-after'] ?? '', now) ?? refusal.retryAfterMs;
  const mayBeText = retryAfterMs === undefined && (isAccepted || textStatuses.includes(status));
  throw new DeliveryFailed(`${url.host} ${what}`, { answer, remedy: refusal.remedy, retryAfterMs, mayBeText });
}

function requestOf(address: URL, { body, headers, query = {} }: FormattedRequest, id: string): HttpRequest {
  const url = new URL(address);
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
  const credentials = percentDecoded(`${url.username}:${url.password}`);
  url.username = url.password = '';
  return {
    url,
    method: body === undefined ? 'GET' : 'POST',
    headers: {
      'user-agent': 'lts',
      'idempotency-key': id,
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...(credentials !== ':' && { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` }),
      ...headers,
    },
    body: Buffer.from(body ?? ''),
  };
}

function refuseTls(error: unknown): never {
  throw new DeliveryFailed(messageOf(error), {
    remedy: 'check that the server speaks https; name a private certificate authority in --channel-connections',
  });
}

async function readAnswer(response: IncomingMessage, host: string): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= maxAnswerBytes) break;
    }
  } catch (error) {
    throw new DeliveryFailed(
      `${host} closed the connection in the middle of its response (status ${response.statusCode}): ${messageOf(error)}`,
    );
  }
  return Buffer.concat(chunks).toString();
}

function refusalOfStatus(status: number, inBody: Refusal | undefined): Refusal {
  if (status === 429) return rateLimited(inBody?.retryAfterMs ?? 60_000);
  if (status >= 500) return { remedy: 'if this lasts, check the receiver' };
  if (status >= 300 && status < 400) return { remedy: 'redirects are not followed, so give the final address as url' };
  if (inBody !== undefined) return inBody;
  return {
    remedy: status === 401 || status === 403 ? 'check the credentials in url, and sign_with' : 'check url and format',
  };
}
