import { join } from 'node:path';
import type { JWK, JWTVerifyOptions } from 'jose';
import { LtsError, messageOf } from '../../errors/lts-error.ts';
import type { Clock } from '../../time/clock.ts';
import { accessFiles } from '../access-folder.ts';
import { type AccessWarning, fileWarning } from '../access-warnings.ts';
import { audience, type Claims, isFromProvider, loginIssuer, textsOf, timeIn, unverifiedClaims } from './claims.ts';
import { type KeyFile, type Provider, readKeyFile, trustsAnyIssuer, unknownMembers } from './key-file.ts';
import { LastGood } from '../last-good.ts';
import { grantsOf, isIdToken, nameOf, whyNoRoles } from './provider-claims.ts';
import { RemoteKeys } from './remote-keys.ts';
import { isGrant } from '../rights.ts';

/** The accepted signature algorithms. The caller cannot choose others. */
const algorithms = [
  'EdDSA',
  'Ed25519',
  ...['ES', 'PS', 'RS'].flatMap((kind) => [256, 384, 512].map((bits) => `${kind}${bits}`)),
];
/** Maximum difference between the clock of a provider and that of this host. */
const providerSkewMs = 60_000;
/** Maximum age of an ID token. Sessions, by which a second use is noticed, are kept much longer. */
const maxIdTokenAgeMs = 300_000;
const maxTokenLength = 65_536;

/** A token with a valid signature, issuer, audience and time. */
export interface VerifiedToken {
  claims: Claims;
  name: string;
  grants: readonly string[];
  /** Time from which it is refused, in milliseconds since 1970 UTC. */
  endsAt: number;
  /** Explanation, set if a provider's token gives no role. */
  whyNoRoles: string | undefined;
}

/** Keys that may have signed a token. */
interface Signers {
  keys: readonly JWK[];
  remote: RemoteKeys | undefined;
}

/**
 * Verifies tokens. The issuer of a token decides which keys count: those of its provider in keys.json, the key with which
 * the cluster signs sessions, or else the keys at the top of that file.
 */
export class TokenKeys {
  readonly #path: string;
  readonly #file: LastGood<KeyFile>;
  readonly #clock: Clock;
  /** Remote keys by address or issuer, so that they outlive a change of the file. */
  readonly #remotes = new Map<string, RemoteKeys>();
  #sessionKeys: readonly JWK[] = [];

  /** Throws CONFIG_INVALID if the folder has no keys. */
  constructor(folder: string, clock: Clock) {
    this.#path = join(folder, accessFiles.keys);
    this.#file = new LastGood(() => readKeyFile(folder), clock);
    this.#clock = clock;
  }

  /** Replaces the keys that sign sessions. */
  setSessionKeys(keys: readonly JWK[]): void {
    this.#sessionKeys = keys;
  }

  /**
   * Verifies the token of a call. Rejects with TOKEN_INVALID, or with a transient reason if its keys are unavailable.
   */
  async verify(token: string): Promise<VerifiedToken> {
    try {
      const claims = requireClaims(token);
      const provider = this.#providerOf(claims);
      if (provider === undefined) return await this.#verifyByFile(token, claims);
      if (isIdToken(provider, claims)) throw new Error('it is an ID token; send an access token');
      if (provider.audience === undefined) throw new Error(`the provider ${provider.name} has no audience for calls`);
      return await this.#verifyByProvider(token, claims, provider, { audience: provider.audience });
    } catch (error) {
      if (error instanceof LtsError) throw error;
      throw new LtsError('TOKEN_INVALID', `the token of the caller is not valid: ${messageOf(error)}`);
    }
  }

  /** Verifies the ID token of a login to the console. Rejects with LOGIN_FAILED or PROVIDER_UNAVAILABLE. */
  async verifyIdToken(token: string): Promise<VerifiedToken> {
    try {
      const claims = requireClaims(token);
      const provider = this.#providerOf(claims);
      if (provider?.clientId === undefined)
        throw new Error(`keys.json of the JobTracker has no provider with a clientId for ${shown(claims['iss'])}`);
      const { clientId } = provider;
      // OpenID Connect Core, section 3.1.3.7.
      if ((claims['azp'] ?? textsOf(claims['aud']).join(' ')) !== clientId)
        throw new Error(`it was not issued to the client ${clientId}`);
      const options = { audience: clientId, maxTokenAge: maxIdTokenAgeMs / 1_000, requiredClaims: ['nonce'] };
      return await this.#verifyByProvider(token, claims, provider, options);
    } catch (error) {
      if (error instanceof LtsError) throw error;
      throw new LtsError('LOGIN_FAILED', `the ID token is not valid: ${messageOf(error)}`);
    }
  }

  /** Returns the warnings about the file and its providers. Also fetches keys that are due, before callers need them. */
  warnings(): AccessWarning[] {
    const { value: file, problem } = this.#file;
    const warnings = problem === undefined ? [] : [fileWarning(problem)];
    const unknown = unknownMembers(file).join(', ');
    if (unknown !== '')
      warnings.push({ reason: 'ACCESS_FILE_INVALID', message: `${this.#path} has members without effect: ${unknown}` });
    if (trustsAnyIssuer(file)) {
      const message = `${this.#path} has an address or keys of an identity provider without an issuer, so tokens of other tenants may pass; move them to "providers"`;
      warnings.push({ reason: 'ISSUER_UNCHECKED', message });
    }
    for (const provider of [undefined, ...file.providers]) {
      const { remote } = this.#signersOf(provider);
      if (remote?.problem !== undefined)
        warnings.push({ reason: 'PROVIDER_UNAVAILABLE', message: unreachableText(remote) });
    }
    return warnings;
  }

  #providerOf({ iss }: Claims): Provider | undefined {
    return this.#file.value.providers.find(({ issuer }) => issuer === iss);
  }

  /** Returns the keys of a provider, or else those at the top of the file. */
  #signersOf(provider: Provider | undefined): Signers {
    const { keys, address } = provider ?? this.#file.value;
    const discovered = provider !== undefined && keys.length === 0 ? { issuer: provider.issuer } : undefined;
    const source = address === undefined ? discovered : { address };
    if (source === undefined) return { keys, remote: undefined };
    const key = JSON.stringify(source);
    const remote = this.#remotes.getOrInsertComputed(key, () => new RemoteKeys(source, this.#clock));
    remote.refreshIfStale();
    return { keys, remote };
  }

  async #verifyByProvider(
    token: string,
    claims: Claims,
    provider: Provider,
    options: JWTVerifyOptions,
  ): Promise<VerifiedToken> {
    if (!(await this.#isSignedBy(this.#signersOf(provider), token, options, providerSkewMs)))
      throw new Error(`no key of the provider ${provider.name} has signed it`);
    const grants = grantsOf(provider, claims);
    return {
      claims,
      name: nameOf(provider, claims),
      grants,
      endsAt: timeIn(claims, 'exp') + providerSkewMs,
      whyNoRoles: grants.length === 0 ? whyNoRoles(provider, claims) : undefined,
    };
  }

  async #verifyByFile(token: string, claims: Claims): Promise<VerifiedToken> {
    const isSession = claims['iss'] === loginIssuer;
    if (isSession && this.#sessionKeys.length === 0)
      throw new LtsError('NO_TRACKER', 'this server does not have the key of sessions yet; try again in a moment');
    const signers = isSession ? { keys: this.#sessionKeys, remote: undefined } : this.#signersOf(undefined);
    const isForeign = isFromProvider(claims);
    const skewMs = isForeign ? providerSkewMs : 0;
    if (!(await this.#isSignedBy(signers, token, { audience }, skewMs)))
      throw new Error(
        isForeign
          ? `no provider in keys.json has the issuer ${shown(claims['iss'])}`
          : 'no key of this cluster has signed it',
      );
    const grants = textsOf(claims['roles']).filter(isGrant);
    return {
      claims,
      name: textsOf(claims['sub'])[0] ?? '',
      grants,
      endsAt: timeIn(claims, 'exp') + skewMs,
      whyNoRoles: isForeign && grants.length === 0 ? whyNoRoles(undefined, claims) : undefined,
    };
  }

  /** Returns false if none of the keys has signed the token. Rejects if one has and a claim is wrong. */
  async #isSignedBy(
    { keys, remote }: Signers,
    token: string,
    options: JWTVerifyOptions,
    skewMs: number,
  ): Promise<boolean> {
    const all = {
      ...options,
      algorithms,
      currentDate: new Date(this.#clock.now()),
      clockTolerance: skewMs / 1_000,
      requiredClaims: ['sub', 'exp', ...(options.requiredClaims ?? [])],
    };
    if (await verifyWith([...keys, ...(remote?.keys ?? [])], token, all)) return true;
    if (remote === undefined) return false;
    // The provider may have a new key.
    await remote.reload();
    if (await verifyWith(remote.keys, token, all)) return true;
    if (remote.problem === undefined) return false;
    throw new LtsError('PROVIDER_UNAVAILABLE', `the token cannot be checked now: ${unreachableText(remote)}`);
  }
}

/** Tries each key that fits the header: tokens need not name theirs, and two keys can have one id. */
async function verifyWith(keys: readonly JWK[], token: string, options: JWTVerifyOptions): Promise<boolean> {
  const { createLocalJWKSet, errors, jwtVerify } = await import('jose');
  let unusable: unknown;
  for (const key of keys)
    try {
      await jwtVerify(token, createLocalJWKSet({ keys: [key] }), options);
      return true;
    } catch (error) {
      if (error instanceof errors.JWTExpired || error instanceof errors.JWTClaimValidationFailed)
        throw new Error(claimErrorText(error, options), { cause: error });
      if (!(error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWSSignatureVerificationFailed))
        unusable = error;
    }
  if (unusable === undefined) return false;
  throw new Error(messageOf(unusable), { cause: unusable });
}

function claimErrorText(
  { claim, reason, message, payload }: { claim: string; reason: string; message: string; payload: Claims },
  options: JWTVerifyOptions,
): string {
  if (reason !== 'check_failed') return message;
  if (claim === 'exp') return 'it has expired';
  if (claim === 'aud') return `its audience is ${shown(payload['aud'])}, not ${shown(options.audience)}`;
  return `${message}; compare the clocks of the provider and of this host`;
}

function requireClaims(token: string): Claims {
  if (token.length > maxTokenLength)
    throw new Error(`it has more than ${maxTokenLength.toLocaleString('en-US')} characters`);
  const claims = unverifiedClaims(token);
  if (claims === undefined) throw new Error('it is not a JWT');
  return claims;
}

function unreachableText({ problem }: RemoteKeys): string {
  return `the keys of an identity provider cannot be fetched: ${problem}`;
}

/** Returns a claim as text for a message. */
function shown(claim: unknown): string {
  return JSON.stringify(textsOf(claim).join(', ').slice(0, 200));
}
