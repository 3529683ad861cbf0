import { createHash } from 'node:crypto';
import {
  isFromProvider,
  loginIssuer,
  textsOf,
  timeIn,
  unverifiedClaims,
} from '../../../shared/access/tokens/claims.ts';
import type { Provider } from '../../../shared/access/tokens/key-file.ts';
import { grantsOf, nameOf } from '../../../shared/access/tokens/provider-claims.ts';
import { Rights } from '../../../shared/access/rights.ts';
import type { Role } from '../../../shared/access/roles.ts';
import type { Rpc } from '../../../shared/access/rpc-row.ts';
import { rpcAt, rpcs, payloadRoles } from '../../../shared/access/rpc-table.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Gateway } from '../rpc/gateway.ts';

/** An authenticated caller of the console. */
export interface Caller {
  /** Name in the token. Empty without an access folder. */
  name: string;
  token: string | undefined;
  /** Rights of the token. Undefined means all rights, because no token is needed. */
  rights: Rights | undefined;
  /** Cache key, equal for callers that may see the same data. */
  key: string;
  /** Time from which the token should be renewed. Undefined if the caller has no session. */
  renewFrom?: number | undefined;
}

/** Time for which a token counts as valid after the gateway has accepted it. */
const tokenCacheMs = 30_000;
const maxCachedTokens = 1_000;
/** Idle time after which users must log in again. It is also the lifetime of their tokens. */
export const sessionIdleTimeoutMs = 12 * 3_600_000;
/** Age at which a token in use is renewed. */
const renewAfterMs = 600_000;
/** Method that validates a token. Any call would do, and this one is cheap. */
const probePath = '/lts.v1.AdminService/GetCluster';

const anonymous: Caller = { name: '', token: undefined, rights: undefined, key: '' };

/** Resolves tokens to callers. The gateway checks the token; the console has no keys. */
export class Callers {
  readonly #gateway: Gateway;
  readonly #clock: Clock;
  readonly #needsToken: boolean;
  readonly #providers: () => readonly Provider[];
  readonly #known = new Map<string, { caller: Caller; until: number; ends: number }>();

  constructor(gateway: Gateway, clock: Clock, needsToken: boolean, providers: () => readonly Provider[] = () => []) {
    this.#providers = providers;
    this.#gateway = gateway;
    this.#clock = clock;
    this.#needsToken = needsToken;
  }

  get needsToken(): boolean {
    return this.#needsToken;
  }

  /** Clears the cache, because some tokens may have been revoked. */
  clearTokenCache(): void {
    this.#known.clear();
  }

  /** Returns the caller of a token. Rejects with TOKEN_INVALID, or with the reason why the gateway cannot be asked. */
  async callerOf(token: string | undefined): Promise<Caller> {
    if (!this.#needsToken) return anonymous;
    if (token === undefined)
      throw new LtsError('TOKEN_INVALID', 'no token: log in, or send authorization: Bearer TOKEN');
    const known = this.#known.get(token);
    const isCurrent = known !== undefined && known.ends > this.#clock.now();
    if (isCurrent && known.until > this.#clock.monotonic()) return known.caller;
    const error = await this.#gateway.call(probePath, Buffer.alloc(0), { token }).then(() => undefined, toLtsError);
    if (error?.reason === 'TOKEN_INVALID') {
      this.#known.delete(token);
      throw error;
    }
    // An outage of the gateway logs nobody out whose token it has accepted before.
    const isAccepted = error === undefined || error.reason === 'NOT_PERMITTED';
    if (!isAccepted && !isCurrent) throw error;
    const entry = { ...readToken(token, this.#providers()), until: this.#clock.monotonic() + tokenCacheMs };
    if (this.#known.size >= maxCachedTokens) this.#known.clear();
    this.#known.set(token, entry);
    return entry.caller;
  }
}

/** Reads a token whose signature the gateway has checked. */
function readToken(token: string, providers: readonly Provider[]): { caller: Caller; ends: number } {
  const claims = unverifiedClaims(token) ?? {};
  const provider = providers.find(({ issuer }) => issuer === claims['iss']);
  const name = provider === undefined ? (textsOf(claims['sub'])[0] ?? '') : nameOf(provider, claims);
  const grants = provider === undefined ? textsOf(claims['roles']).toSorted() : grantsOf(provider, claims);
  // The gateway may have other settings for a provider, so such a caller shares no answers with anyone.
  const key = isFromProvider(claims) ? createHash('sha256').update(token).digest('hex') : grants.join(' ');
  const ends = timeIn(claims, 'exp');
  const renewFrom = claims['iss'] === loginIssuer ? ends - sessionIdleTimeoutMs + renewAfterMs : undefined;
  return { caller: { name, token, rights: new Rights(grants), key, renewFrom }, ends };
}

/** Returns the groups in which a caller may call an RPC: all, some, or none. */
export function groupsFor({ rights }: Caller, { roles, scope }: Pick<Rpc, 'roles' | 'scope'>): readonly string[] {
  if (rights === undefined || roles === 'everyone') return ['*'];
  const groups = rights.groupsOf(roles);
  if (groups.isAll) return ['*'];
  return groups.isEmpty || scope === 'cluster' ? [] : groups.patterns;
}

/** Whether a caller may call a method, at least for some groups. */
export function mayCall(caller: Caller, path: string): boolean {
  const rpc = rpcAt(path);
  return rpc !== undefined && groupsFor(caller, rpc).length > 0;
}

/** Restriction of a method that a caller may not call for all groups. */
export interface Limit {
  /** Roles that allow the method. */
  roles: readonly Role[];
  /** Groups in which the caller may call it. `etl-*` matches all that begin with `etl-`. */
  groups: readonly string[];
}

/** Returns the methods that a caller may not call for all groups, by names such as JobService/SubmitJob. */
export function limitsOf(caller: Caller): Record<string, Limit> {
  const limits = [...rpcs, { name: 'payloads', roles: payloadRoles, scope: 'none' } as const].map(
    (rpc) => [rpc.name as string, { roles: rpc.roles, groups: groupsFor(caller, rpc) }] as const,
  );
  return Object.fromEntries(
    limits.filter((entry): entry is [string, Limit] => entry[1].roles !== 'everyone' && entry[1].groups[0] !== '*'),
  );
}
