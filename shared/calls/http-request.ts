import { once } from 'node:events';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { Socket } from 'node:net';
import { messageOf } from '../errors/lts-error.ts';
import { CallFailed } from './call-failed.ts';
import { startTls } from './network.ts';
import type { Route, Routes } from './routes.ts';
import { destinationOf } from './targets.ts';

export interface HttpRequest {
  url: URL;
  method: string;
  headers: Readonly<Record<string, string>>;
  body: Buffer;
}

export const redirectStatuses: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/**
 * Connects to the server of a URL, if the routes allow it. Throws CallFailed.
 *
 * @param check throws if the request must not take this route
 */
export async function connectTo(
  url: URL,
  routes: Routes,
  signal: AbortSignal,
  check?: (route: Route) => void,
): Promise<Socket> {
  const route = await routes.find(destinationOf(url));
  check?.(route);
  const plain = await routes.open(route, signal);
  return url.protocol === 'https:' ? startTls(plain, route, url.host, signal) : plain;
}

/**
 * Sends a request on an open connection, and returns the response as soon as its head has arrived. The signal also
 * aborts its body. Throws CallFailed.
 */
export async function sendRequest(
  { url, method, headers, body }: HttpRequest,
  socket: Socket,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const send = url.protocol === 'https:' ? requestHttps : requestHttp;
  // Without an agent, Node.js knows no default port, and would add :80 to each host.
  const sent = send(url, {
    createConnection: () => socket,
    signal,
    method,
    headers: { host: url.host, ...headers, 'content-length': String(body.length) },
  });
  // After the head of the response, its body reports a broken connection.
  sent.on('error', () => undefined);
  try {
    sent.end(body);
    // Status 101 and the answer to CONNECT have their own events. Without a listener, not even the signal ends the wait.
    const heads = ['response', 'upgrade', 'connect'].map((event) => once(sent, event));
    const [response] = (await Promise.race(heads)) as [IncomingMessage];
    return response;
  } catch (error) {
    signal.throwIfAborted();
    throw new CallFailed(`${url.host} has not answered: ${messageOf(error)}`);
  }
}
