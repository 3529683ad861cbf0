import { randomBytes } from 'node:crypto';
import { exportJWK, generateKeyPair, importJWK, type JWK, SignJWT } from 'jose';
import { audience } from './claims.ts';

/** A pair of keys that signs tokens and checks them, as JWKs. */
export interface SigningKeys {
  secret: JWK;
  public: JWK;
}

export async function makeSigningKeys(): Promise<SigningKeys> {
  const { privateKey, publicKey } = await generateKeyPair('EdDSA', { extractable: true });
  const kid = randomBytes(8).toString('hex');
  return {
    secret: { ...(await exportJWK(privateKey)), alg: 'EdDSA', kid },
    public: { ...(await exportJWK(publicKey)), alg: 'EdDSA', kid, use: 'sig' },
  };
}

/** The content of a token. */
export interface TokenContent {
  name: string;
  roles: readonly string[];
  now: number;
  validMs: number;
  /** Id of the token. Default: a new id. */
  id?: string;
  /** Time of issue. Default: `now`. */
  issuedAt?: number;
  issuer?: string;
}

/** Makes a token with a name and roles. */
export async function makeToken(
  secret: JWK,
  { name, roles, now, validMs, id = randomBytes(16).toString('hex'), issuedAt = now, issuer }: TokenContent,
): Promise<string> {
  const token = new SignJWT({ roles: [...roles] })
    .setProtectedHeader({ alg: 'EdDSA', ...(secret.kid === undefined ? {} : { kid: secret.kid }) })
    .setSubject(name)
    .setAudience(audience)
    .setJti(id)
    // Keeps the milliseconds, so that a token made right after a revocation is valid.
    .setIssuedAt(issuedAt / 1_000)
    .setExpirationTime(Math.floor((now + validMs) / 1_000));
  return (issuer === undefined ? token : token.setIssuer(issuer)).sign(await importJWK(secret, 'EdDSA'));
}
