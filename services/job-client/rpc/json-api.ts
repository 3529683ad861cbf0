import { Metadata } from '@grpc/grpc-js';
import { getRequestListener } from '@hono/node-server';
import { getConnInfo } from '@hono/node-server/conninfo';
import { type Context, Hono } from 'hono';
import { LastGood } from '../../../shared/access/last-good.ts';
import type { ServerAccess } from '../../../shared/access/server-access.ts';
import type { Address } from '../../../shared/config/address.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { InProcessServer } from '../../../shared/grpc/in-process-server.ts';
import { announceAloneOverHttp } from '../../../shared/grpc/lone-server.ts';
import { maxMessageBytes } from '../../../shared/grpc/options.ts';
import { type HttpServer, serveHttp } from '../../../shared/http/serve-http.ts';
import { refuseCrossSite } from '../../../shared/json-api/guard.ts';
import { answerFailures, type HttpCall, unaryRoutes } from '../../../shared/json-api/routes.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';

export interface JsonApiDeps {
  /** The handlers of the gRPC port. They check, limit and audit each call, so the two ports cannot differ in that. */
  handlers: InProcessServer;
  access: ServerAccess | undefined;
  log: Logger;
  clock: Clock;
  /** Whether the only JobTracker runs in this process. */
  isAlone?: boolean;
}

/** Serves the unary methods of the gateway as JSON over HTTP. Rejects with CONFIG_INVALID. */
export function serveJsonApi(
  listen: Address,
  allowedHosts: readonly string[],
  { handlers, access, log, clock, isAlone }: JsonApiDeps,
): Promise<HttpServer> {
  const app = new Hono();
  app.use(refuseCrossSite(allowedHosts, access !== undefined));
  app.route(
    '/',
    unaryRoutes((call, context) => handle(handlers, call, context), clock),
  );
  answerFailures(app, log);
  const answer = getRequestListener(app.fetch);
  const tls = access && new LastGood(access.readTls, clock);
  return serveHttp(
    listen,
    tls,
    (request, response) => {
      if (isAlone) announceAloneOverHttp(request, response);
      void answer(request, response);
    },
    clock,
  );
}

function handle(handlers: InProcessServer, call: HttpCall, context: Context): Promise<Buffer> {
  if (call.request.length > maxMessageBytes)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `the message is larger than ${maxMessageBytes.toLocaleString('en-US')} bytes`,
    );
  const metadata = new Metadata();
  const authorization = context.req.header('authorization');
  // Metadata throws for anything but printable ASCII. The check of the token refuses the replacement.
  if (authorization !== undefined) metadata.set('authorization', authorization.replaceAll(/[^ -~]/g, '?'));
  const { address = 'unknown', port = 0 } = getConnInfo(context).remote;
  return handlers.callUnary({ ...call, metadata, peer: `${address}:${port}` });
}
