import { type Context, Hono } from 'hono';
import { compress } from 'hono/compress';
import { secureHeaders } from 'hono/secure-headers';
import type { Logger } from '../../shared/log/logger.ts';
import type { Clock } from '../../shared/time/clock.ts';
import type { ConsoleConfig } from './config.ts';
import { refuseCrossSite } from '../../shared/json-api/guard.ts';
import { sendEvents } from './live/events.ts';
import { Prefetcher } from './live/prefetcher.ts';
import type { Polls } from './live/polls.ts';
import { Callers } from './login/callers.ts';
import { providerLogin } from './login/provider-login.ts';
import { providersOf } from './login/providers.ts';
import { Proxies } from './login/proxies.ts';
import { Sessions } from './login/session.ts';
import { pages } from './pages.ts';
import { bridge } from './rpc/bridge.ts';
import { answerFailures } from '../../shared/json-api/routes.ts';
import type { Gateway } from './rpc/gateway.ts';

export interface RouteDeps {
  gateway: Gateway;
  polls: Polls;
  log: Logger;
  clock: Clock;
}

const self = ["'self'"];
const headers = secureHeaders({
  contentSecurityPolicy: {
    defaultSrc: ["'none'"],
    scriptSrc: self,
    styleSrc: self,
    connectSrc: self,
    imgSrc: ["'self'", 'data:'],
    fontSrc: self,
    baseUri: self,
    formAction: self,
    frameAncestors: ["'none'"],
    requireTrustedTypesFor: ["'script'"],
    trustedTypes: ["'none'"],
  },
  // HSTS is left to the server that terminates TLS, because it applies to the whole host name.
  strictTransportSecurity: false,
  xFrameOptions: 'DENY',
});

/** Creates all routes of the console. */
export function createRoutes(config: ConsoleConfig, { gateway, polls, log, clock }: RouteDeps): Hono {
  const needsToken = config.access !== undefined;
  const providers = providersOf(config.access, log, clock);
  const callers = new Callers(gateway, clock, needsToken, providers);
  const proxies = new Proxies(config.trustedProxies);
  const sessions = new Sessions({ gateway, callers, proxies, clock }, config.basePath);
  const prefetcher = new Prefetcher(polls, clock);
  const app = new Hono();
  app.use(headers);
  app.use(refuseCrossSite(config.allowedHosts, needsToken));
  app.use(async (context, next) => {
    context.header('Cache-Control', 'no-store');
    await next();
  });
  const inner = new Hono();
  inner.get('/events', async (context) => {
    const caller = await sessions.callerOf(context);
    return sendEvents(context, { caller, callers, polls, prefetcher, clock });
  });
  const compressed = compress();
  // It would turn each reply to a worker that polls into a web stream, only to add a header for caches.
  const isPlainCall = ({ req }: Context): boolean =>
    req.method === 'POST' && (req.header('accept-encoding') ?? 'identity') === 'identity';
  inner.use((context: Context, next) => (isPlainCall(context) ? next() : compressed(context, next)));
  inner.route('/session', sessions.routes());
  inner.route('/session', providerLogin(config, { providers, sessions, log, clock }));
  inner.route(
    '/',
    bridge(gateway, sessions, () => polls.pollSoon()),
  );
  const answersFor = async (context: Context): Promise<string> => {
    const { pathname, search } = new URL(context.req.url);
    return prefetcher.of(await sessions.callerOf(context), pathname + search);
  };
  // A caller who is not logged in gets no prefetched answers.
  inner.route(
    '/',
    pages(config.basePath, (context) => answersFor(context).catch(() => '{}')),
  );
  app.route(config.basePath, inner);
  answerFailures(app, log);
  return app;
}
