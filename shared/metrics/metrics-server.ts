import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { checkServerCertificate, hasServerCertificate, type Identity } from '../access/access-folder.ts';
import { LastGood } from '../access/last-good.ts';
import type { Address } from '../config/address.ts';
import { serveHttp } from '../http/serve-http.ts';
import type { Logger } from '../log/logger.ts';
import { type Clock, systemClock } from '../time/clock.ts';
import { ProcessMetrics } from './process-metrics.ts';
import { contentType } from './scrape.ts';

export interface MetricsServerOptions {
  listen: Address;
  /** Bearer token that a scrape must send. Undefined lets everybody in. */
  token: string | undefined;
  /** Access folder. If it has the certificate of a server, scrapes use TLS. */
  access: string | undefined;
  /** Name of the service. */
  role: string;
  /** Returns the metrics of the service, or undefined while it starts. */
  metrics: () => string | undefined;
  log: Logger;
  clock?: Clock;
}

export interface MetricsServer {
  readonly url: string;
  close(): Promise<void>;
}

type Reply = [status: number, body: string, headers?: OutgoingHttpHeaders];

/** Serves `GET /metrics`: the metrics of a service and of its process. Rejects with CONFIG_INVALID. */
export async function serveMetrics(options: MetricsServerOptions): Promise<MetricsServer> {
  const { listen, token, access, role, metrics, log, clock = systemClock } = options;
  const identity = readIdentity(access, clock);
  const own = new ProcessMetrics(role, clock);
  const reply = ({ url = '', method, headers }: IncomingMessage): Reply => {
    if (url.split('?')[0] !== '/metrics') return [404, 'only /metrics is served here\n'];
    if (method !== 'GET' && method !== 'HEAD') return [405, 'use GET\n', { allow: 'GET, HEAD' }];
    if (token !== undefined && !isBearer(headers.authorization, token))
      return [401, 'send the value of --metrics-token as a bearer token\n', { 'www-authenticate': 'Bearer' }];
    try {
      const text = metrics();
      if (text === undefined) return [503, 'the service is starting\n'];
      return [200, text + own.text(), { 'content-type': contentType }];
    } catch (error) {
      log.error('metrics.failed', { error });
      return [500, 'the metrics could not be collected; see the log\n'];
    }
  };
  const server = await serveHttp(
    listen,
    identity,
    (request, response) => {
      const [status, body, headers] = reply(request);
      response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', ...headers }).end(body);
    },
    clock,
  ).catch((error: unknown) => {
    own.close();
    throw error;
  });
  return {
    url: `${server.origin}/metrics`,
    close: () => {
      own.close();
      return server.close();
    },
  };
}

function readIdentity(folder: string | undefined, clock: Clock): LastGood<Identity> | undefined {
  if (folder === undefined || !hasServerCertificate(folder, clock.now())) return undefined;
  return new LastGood(() => checkServerCertificate(folder, clock.now(), ['serverAuth']), clock);
}

/** Compares digests, so that the time reveals neither the token nor its length. */
function isBearer(authorization: string | undefined, token: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(/^Bearer +(\S+)$/i.exec(authorization ?? '')?.[1] ?? ''), digest(token));
}
