import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeJwt } from 'jose';

/** Record of an issued token, without the token itself. */
export interface IssuedToken {
  token_id: string;
  name: string;
  roles: readonly string[];
  /** Issue time, in milliseconds since 1970 UTC. */
  made_at: number;
  expires_at: number;
}

const fileName = 'tokens.jsonl';

/** Records an issued token in the folder of the signing key. */
export function recordToken(authority: string, token: string): void {
  const { jti = '', sub = '', roles, iat = 0, exp = 0 } = decodeJwt<{ roles: string[] }>(token);
  const made: IssuedToken = {
    token_id: jti,
    name: sub,
    roles,
    made_at: Math.round(iat * 1_000),
    expires_at: exp * 1_000,
  };
  appendFileSync(join(authority, fileName), `${JSON.stringify(made)}\n`, { mode: 0o600 });
}

/** Returns the tokens that were issued with the key in this folder, newest first. */
export function issuedTokens(authority: string): IssuedToken[] {
  const path = join(authority, fileName);
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line) as IssuedToken).toReversed();
}
