import type { JsonValue } from '@bufbuild/protobuf';
import { type Context, Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { providerIn } from '../../../shared/access/tokens/provider-claims.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { type Gateway, loginPath } from '../rpc/gateway.ts';
import { unaryMethods } from '../../../shared/json-api/methods.ts';
import { kindViewsFor } from '../catalog.ts';
import { type Caller, type Callers, limitsOf } from './callers.ts';
import type { Proxies } from './proxies.ts';
import { TokenCookie } from './token-cookie.ts';

const maxLoginBytes = 65_536;

/** Body of a login request: a token, or a name and a password. */
interface LoginBody {
  token?: unknown;
  name?: unknown;
  password?: unknown;
}

export interface SessionDeps {
  gateway: Gateway;
  callers: Callers;
  proxies: Proxies;
  clock: Clock;
}

/** Keeps the token of a browser in a cookie that its scripts cannot read. The console stores nothing. */
export class Sessions {
  readonly #gateway: Gateway;
  readonly #callers: Callers;
  readonly #proxies: Proxies;
  readonly #clock: Clock;
  readonly #cookie: TokenCookie;

  constructor({ gateway, callers, proxies, clock }: SessionDeps, basePath: string) {
    this.#gateway = gateway;
    this.#callers = callers;
    this.#proxies = proxies;
    this.#clock = clock;
    this.#cookie = new TokenCookie(basePath);
  }

  /** Returns the token of a request. Programs send a header, browsers the cookie. */
  tokenOf(context: Context): string | undefined {
    if (!this.#callers.needsToken) return undefined;
    const header = context.req.header('authorization');
    if (header === undefined) return this.#cookie.read(context);
    const token = /^Bearer +([\w.-]+)$/i.exec(header)?.[1];
    if (token === undefined) throw new LtsError('TOKEN_INVALID', 'the header authorization is not "Bearer TOKEN"');
    return token;
  }

  callerOf(context: Context): Promise<Caller> {
    return this.#callers.callerOf(this.tokenOf(context));
  }

  /** Returns the IP address of the browser. */
  addressOf(context: Context): string {
    return this.#proxies.browserAddressOf(context);
  }

  /** Makes the gateway check all tokens again. */
  clearTokenCache(): void {
    this.#callers.clearTokenCache();
  }

  /**
   * Logs this browser in with the ID token of a provider. Rejects with LOGIN_FAILED, or with the reason why no server
   * can be asked.
   */
  async exchange(context: Context, idToken: string): Promise<void> {
    this.#cookie.write(
      context,
      await this.#open(context, '/lts.v1.UserService/ExchangeIdToken', { id_token: idToken }),
    );
  }

  /** Routes of the session: GET describes it, POST logs in with a token or a password, DELETE logs out. */
  routes(): Hono {
    const keep = (context: Context, { token }: Caller): void => {
      if (token !== undefined) this.#cookie.write(context, token);
    };
    return new Hono()
      .get('/', async (context) => {
        const caller = await this.callerOf(context);
        if (context.req.header('authorization') === undefined) keep(context, await this.#renewed(caller));
        return context.json(this.#describe(caller));
      })
      .post('/', bodyLimit({ maxSize: maxLoginBytes, onError: refuseLarge }), async (context) => {
        const given = await context.req.json<LoginBody>().catch((): LoginBody => ({}));
        const caller = await this.#callers.callerOf(await this.#tokenFor(context, given));
        keep(context, caller);
        return context.json(this.#describe(caller));
      })
      .delete('/', async (context) => {
        const token = this.tokenOf(context);
        this.#cookie.clear(context);
        // Revoke the session. If that fails, the token expires by itself, and this browser no longer has it.
        if (token !== undefined) await this.#ask('EndSession', {}, token).catch(() => undefined);
        this.clearTokenCache();
        return context.body(null, 204);
      });
  }

  /** Returns the given token, or exchanges the given password for one. */
  async #tokenFor(context: Context, { token, name, password }: LoginBody): Promise<string> {
    if (typeof name === 'string' && typeof password === 'string')
      return this.#open(context, loginPath, { name, password });
    if (typeof token === 'string' && /^[\w.-]+$/.test(token.trim())) return token.trim();
    throw new LtsError('TOKEN_INVALID', 'invalid token; paste the contents of the file named "token"');
  }

  /** Starts a session for this browser, and returns its token. */
  async #open(context: Context, path: string, proof: object): Promise<string> {
    const method = unaryMethods.get(path);
    const request = method?.encode({ ...proof, device: deviceOf(context) }) ?? Buffer.alloc(0);
    return tokenIn(method?.decode(await this.#gateway.logIn(request, this.addressOf(context), path)));
  }

  /** Renews the caller's token if it is due. Keeps the current token while no tracker answers. */
  async #renewed(caller: Caller): Promise<Caller> {
    const { token, renewFrom = Number.POSITIVE_INFINITY } = caller;
    if (token === undefined || this.#clock.now() < renewFrom) return caller;
    try {
      return { ...caller, token: tokenIn(await this.#ask('RenewSession', {}, token)) };
    } catch {
      return caller;
    }
  }

  async #ask(name: string, request: object, token: string): Promise<JsonValue | undefined> {
    const method = unaryMethods.get(`/lts.v1.UserService/${name}`);
    return method?.decode(await this.#gateway.call(method.path, method.encode(request), { token }));
  }

  /** Describes the session for the pages: the caller, the caller's restrictions, the kinds of the catalog, and the console's time. */
  #describe(caller: Caller): object {
    const login = caller.rights !== undefined;
    const isPerson = caller.renewFrom !== undefined;
    const provider = isPerson ? providerIn(caller.name) : undefined;
    const [limits, kinds] = [limitsOf(caller), kindViewsFor(caller)];
    return { name: caller.name, login, isPerson, provider, limits, kinds, now: this.#clock.now() };
  }
}

function tokenIn(answer: JsonValue | undefined): string {
  return String((answer as { token?: string } | undefined)?.token ?? '');
}

function refuseLarge(): never {
  throw new LtsError('INVALID_ARGUMENT', `a login has at most ${maxLoginBytes.toLocaleString('en-US')} bytes`);
}

/** User-agent patterns. The most specific comes first, because browsers also name those that they imitate. */
const browsers = [
  ['Edge', /\bEdg/],
  ['Opera', /\bOPR\//],
  ['Firefox', /\b(Firefox|FxiOS)\//],
  ['Chrome', /(Chrome|CriOS)\//],
  ['Safari', /\bSafari\//],
] as const;
const systems = [
  ['Android', /Android/],
  ['iOS', /iPhone|iPad/],
  ['Windows', /Windows/],
  ['macOS', /Mac OS X/],
  ['Linux', /Linux/],
] as const;

/** Returns the browser and system, such as "Firefox, Linux", so that users recognise their sessions. */
function deviceOf(context: Context): string {
  const agent = context.req.header('user-agent') ?? '';
  const found = [browsers, systems].map((names) => names.find(([, pattern]) => pattern.test(agent))?.[0]);
  return found.filter((name) => name !== undefined).join(', ');
}
