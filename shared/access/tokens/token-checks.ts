import type { JSONWebKeySet } from 'jose';
import { LtsError } from '../../errors/lts-error.ts';
import type { IncomingCall } from '../../grpc/handlers.ts';
import type { Clock } from '../../time/clock.ts';
import { type AccessWarning, expiryWarning, warnBeforeMs } from '../access-warnings.ts';
import { type Caller, recordCaller } from '../caller.ts';
import { isPassedOn } from '../passed-caller.ts';
import { textsOf, timeIn } from './claims.ts';
import { Revocations } from './revocations.ts';
import { Rights } from '../rights.ts';
import { rpcAt } from '../rpc-table.ts';
import { TokenKeys, type VerifiedToken } from './token-keys.ts';

/** Time after which a cached token is verified again, with the current keys of the file. */
const cacheTtlMs = 30_000;
/** Maximum number of cached tokens. */
const maxCachedTokens = 10_000;
/** Time after its last check during which an expiring token causes a warning. */
const inUseMs = 120_000;
const maxExpiryWarnings = 10;

/** The content of a valid token. */
interface Token extends Caller {
  tokenId: string;
  /** Milliseconds since 1970 UTC. 0 means unknown. */
  issuedAt: number;
  /** Monotonic time of the next check. */
  until: number;
  whyNoRoles: string | undefined;
}

/**
 * Checks the tokens of incoming calls against the keys of an access folder. It asks no other node, so it works while
 * others are unreachable.
 */
export class TokenChecks {
  readonly revocations = new Revocations();
  readonly #keys: TokenKeys;
  readonly #clock: Clock;
  readonly #cache = new Map<string, Token>();
  /** Tokens of callers that expire soon, by their warning, with the monotonic time of their last check. */
  readonly #expiring = new Map<string, { warning: AccessWarning; checkedAt: number }>();

  /** Throws CONFIG_INVALID if the folder has no keys. */
  constructor(folder: string, clock: Clock) {
    this.#keys = new TokenKeys(folder, clock);
    this.#clock = clock;
  }

  /** Also accepts tokens that were signed with these keys, which the cluster keeps in its store. */
  setSessionKeys(keys: JSONWebKeySet['keys']): void {
    this.#keys.setSessionKeys(keys);
  }

  /** Verifies the ID token of a login. Rejects with LOGIN_FAILED or PROVIDER_UNAVAILABLE. */
  verifyIdToken(text: string): Promise<VerifiedToken> {
    return this.#keys.verifyIdToken(text);
  }

  /** Returns the warnings about keys, providers and the tokens that callers use. */
  warnings(): AccessWarning[] {
    for (const [message, { checkedAt }] of this.#expiring)
      if (this.#clock.monotonic() - checkedAt > inUseMs) this.#expiring.delete(message);
    return [...this.#keys.warnings(), ...Array.from(this.#expiring.values(), ({ warning }) => warning)];
  }

  /**
   * Returns the caller, or undefined if the call needs no token and has none. Throws, or rejects with, TOKEN_INVALID,
   * NOT_PERMITTED, or a transient reason while the keys for the token are unavailable.
   */
  readonly authorize = (call: Pick<IncomingCall, 'metadata' | 'getPath'>): Caller | undefined | Promise<Caller> => {
    const hasToken = call.metadata.get('authorization').length > 0;
    if (!hasToken && rpcAt(call.getPath())?.needsNoToken === true) return undefined;
    const text = tokenIn(call);
    const known = this.#cache.get(text);
    if (known !== undefined && known.until > this.#clock.monotonic()) return this.#admit(known, call);
    return this.#check(text).then((token) => this.#admit(token, call));
  };

  #admit(token: Token, call: Pick<IncomingCall, 'metadata' | 'getPath'>): Caller {
    if (this.revocations.has(token))
      throw new LtsError(
        'TOKEN_INVALID',
        `the token of ${token.name} has been revoked; make a new one, or log in again`,
      );
    // The audit names the caller of a refused call, too.
    recordCaller(call, token);
    if (!isPassedOn(call)) requireRole(token, call.getPath());
    return token;
  }

  async #check(text: string): Promise<Token> {
    const now = this.#clock.monotonic();
    const verified = await this.#keys.verify(text);
    const { name, grants, claims, endsAt, whyNoRoles } = verified;
    const token = {
      name,
      rights: new Rights(grants),
      tokenId: textsOf(claims['jti'])[0] ?? '',
      issuedAt: timeIn(claims, 'iat'),
      until: now + Math.min(cacheTtlMs, endsAt - this.#clock.now()),
      whyNoRoles,
    };
    if (!this.revocations.has(token)) this.#recordExpiry(verified);
    if (this.#cache.size >= maxCachedTokens) this.#cache.clear();
    this.#cache.set(text, token);
    return token;
  }

  /**
   * Records a token that expires soon. Skips tokens with an issuer, which are replaced anyway, and those whose lifetime
   * is shorter than the warning period.
   */
  #recordExpiry({ name, claims, endsAt }: VerifiedToken): void {
    const isLasting = claims['iss'] === undefined && endsAt - timeIn(claims, 'iat') > warnBeforeMs;
    if (!isLasting || endsAt - this.#clock.now() >= warnBeforeMs) return;
    const warning = expiryWarning(`the token with which ${name} calls`, endsAt);
    if (this.#expiring.size < maxExpiryWarnings || this.#expiring.has(warning.message))
      this.#expiring.set(warning.message, { warning, checkedAt: this.#clock.monotonic() });
  }
}

function tokenIn({ metadata }: Pick<IncomingCall, 'metadata'>): string {
  const given = metadata.get('authorization');
  const [, token] = given.length === 1 ? (/^Bearer +([\w.-]+)$/i.exec(String(given[0])) ?? []) : [];
  if (token !== undefined) return token;
  throw new LtsError(
    'TOKEN_INVALID',
    given.length === 0
      ? 'the call has no token; send it as metadata: authorization: Bearer TOKEN'
      : 'the metadata authorization is not "Bearer TOKEN"',
  );
}

function requireRole({ name, rights, whyNoRoles }: Token, path: string): void {
  const permission = rpcAt(path);
  if (permission?.roles === 'everyone') return;
  if (permission !== undefined && !rights.groupsOf(permission.roles).isEmpty) return;
  const needed = permission === undefined ? 'nobody may call it' : `it needs the role ${permission.roles.join(' or ')}`;
  throw new LtsError('NOT_PERMITTED', `${name} may not call ${path}: ${needed}${whyNoRoles ? `; ${whyNoRoles}` : ''}`);
}
