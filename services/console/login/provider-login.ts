import { type Context, Hono } from 'hono';
import { deleteCookie, getCookie, setCookie } from 'hono/cookie';
import type { CookieOptions } from 'hono/utils/cookie';
import { z } from 'zod';
import type { Provider } from '../../../shared/access/tokens/key-file.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { LogThrottle } from '../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { ConsoleConfig } from '../config.ts';
import type { CodeFlow } from './code-flow.ts';
import type { Sessions } from './session.ts';

export interface ProviderLoginDeps {
  providers: () => readonly Provider[];
  sessions: Pick<Sessions, 'exchange' | 'addressOf'>;
  log: Logger;
  clock: Clock;
}

/**
 * Cookie options. SameSite is Lax, since the provider's site redirects back. The `__Host-` prefix keeps sibling hosts
 * from planting a cookie.
 */
const cookieOptions: CookieOptions = { httpOnly: true, secure: true, sameSite: 'Lax', path: '/' };
/** Name prefix of login cookies. Each login has its own, so that several tabs can log in. */
const pendingPrefix = '__Host-lts-login-';
const pendingSeconds = 900;
const maxPending = 4;
const maxNextLength = 500;
/** Cookie for the cause of a failure. A query parameter could be forged by anyone. */
const failureCookie = '__Host-lts-failure';
const failureSeconds = 60;
const maxFailureLength = 440;

/** A login in progress at the provider. `next` is the page to open afterwards. */
const pendingLogin = z.object({
  provider: z.string(),
  next: z.string(),
  state: z.string(),
  nonce: z.string(),
  verifier: z.string(),
});
type PendingLogin = z.infer<typeof pendingLogin>;

/**
 * Logs browsers in through identity providers. `/providers` names them, `/start` leads to one, and `/callback/NAME` is where
 * the browser comes back. The console stores nothing, so another console can finish a login.
 */
export function providerLogin({ access = '', basePath }: ConsoleConfig, deps: ProviderLoginDeps): Hono {
  const { sessions, log } = deps;
  const throttle = new LogThrottle(deps.clock);
  const offered = (): Provider[] => deps.providers().filter(({ clientId }) => clientId !== undefined);
  // Each read of keys.json creates new providers, so discovery runs at most once between reads.
  const flows = new WeakMap<Provider, CodeFlow>();
  const flowOf = async (name: string): Promise<CodeFlow> => {
    const { CodeFlow: Flow } = await import('./code-flow.ts');
    const provider = offered().find((each) => each.name === name);
    if (provider === undefined) throw new Error('keys.json of the console has no such provider with a clientId');
    return flows.getOrInsertComputed(provider, () => new Flow(provider, access));
  };
  // A provider accepts only the addresses that are registered with it, so the header Host need not be trusted. Each has its
  // own, so that none is sent the code of another (RFC 9700, section 4.4.2.2).
  const callbackOf = (context: Context, provider: string): URL =>
    new URL(`${basePath}session/callback/${provider}`, `https://${context.req.header('host')}`);
  const fail = (context: Context, next: string, error: unknown): Response => {
    const why = messageOf(error).slice(0, maxFailureLength);
    const address = sessions.addressOf(context);
    if (throttle.shouldLog(address)) log.warn('access.login_failed', { address, why });
    setCookie(context, failureCookie, encode(why), { ...cookieOptions, maxAge: failureSeconds });
    return context.redirect(safePagePath(basePath, next));
  };
  return new Hono()
    .get('/providers', (context) => {
      const failure = take(context, failureCookie);
      return context.json({ providers: offered().map(({ name }) => name), failure });
    })
    .get('/start', async (context) => {
      const { provider = '', next: asked = '' } = context.req.query();
      const next = Buffer.byteLength(asked) > maxNextLength ? '' : asked;
      try {
        const { address, secrets } = await (await flowOf(provider)).begin(callbackOf(context, provider));
        keepPending(context, { provider, next, ...secrets });
        return context.redirect(address);
      } catch (error) {
        return fail(context, next, error);
      }
    })
    .get('/callback/:provider', async (context) => {
      const pending = takePending(context);
      if (pending === undefined || pending.provider !== context.req.param('provider'))
        return fail(context, '', 'this login was begun in another browser, took too long, or is over; log in again');
      try {
        const returned = new URL(new URL(context.req.url).search, callbackOf(context, pending.provider));
        await sessions.exchange(context, await (await flowOf(pending.provider)).finish(returned, pending));
        return context.redirect(safePagePath(basePath, pending.next));
      } catch (error) {
        return fail(context, pending.next, error);
      }
    });
}

function pendingName(state: string): string {
  return pendingPrefix + state.replaceAll(/[^\w-]/g, '').slice(0, 12);
}

/** Stores a pending login in a cookie. Beyond the limit it deletes the oldest ones, which browsers send first. */
function keepPending(context: Context, pending: PendingLogin): void {
  const others = Object.keys(getCookie(context)).filter((name) => name.startsWith(pendingPrefix));
  for (const name of others.slice(0, 1 - maxPending)) deleteCookie(context, name, cookieOptions);
  const options = { ...cookieOptions, maxAge: pendingSeconds };
  setCookie(context, pendingName(pending.state), encode(JSON.stringify(pending)), options);
}

function takePending(context: Context): PendingLogin | undefined {
  try {
    return pendingLogin.parse(JSON.parse(take(context, pendingName(context.req.query('state') ?? '')) ?? ''));
  } catch {
    return undefined;
  }
}

function encode(text: string): string {
  return Buffer.from(text).toString('base64url');
}

/** Returns the text in a cookie, and deletes the cookie. */
function take(context: Context, name: string): string | undefined {
  const value = getCookie(context, name);
  if (value === undefined) return undefined;
  deleteCookie(context, name, cookieOptions);
  return Buffer.from(value, 'base64url').toString();
}

/** Returns the path of a page of the console. An address that leads anywhere else gives the home page. */
function safePagePath(basePath: string, next: string): string {
  const home = new URL(basePath, 'https://console.invalid');
  const { href, pathname, search } = URL.canParse(next, home.href) ? new URL(next, home) : home;
  const isPage = href.startsWith(home.href) && !pathname.startsWith('//') && !pathname.startsWith(`${basePath}session`);
  return isPage ? pathname + search : basePath;
}
