import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { accessFiles } from '../../../../shared/access/access-folder.ts';
import { type KeyFile, readKeyFile, trustsAnyIssuer } from '../../../../shared/access/tokens/key-file.ts';
import { providerIn } from '../../../../shared/access/tokens/provider-claims.ts';
import { Revocations } from '../../../../shared/access/tokens/revocations.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { createTokenOptions, type listTokensOptions, type revokeTokenOptions } from './options.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import { issuedTokens } from './token-record.ts';
import { UsageError } from '../../usage-error.ts';

/** lts token list: lists the tokens issued with a signing key, and whether they are valid. */
export const listTokens: ClientHandler<ValuesOf<typeof listTokensOptions>> = async ({ options, target, output }) => {
  const { authority } = options;
  if (!existsSync(authority))
    throw new UsageError(`--authority ${authority} does not exist; name the folder that "lts access init" has made`);
  const { revoked } = await target.call('AdminService/ListRevokedTokens', {});
  const revocations = new Revocations();
  revocations.set(revoked.map(({ name, token_id: tokenId, revoked_at: revokedAt }) => ({ name, tokenId, revokedAt })));
  const now = systemClock.now();
  const tokens = issuedTokens(authority).map((made) => {
    const isRevoked = revocations.has({ name: made.name, tokenId: made.token_id, issuedAt: made.made_at });
    return { ...made, state: isRevoked ? 'REVOKED' : made.expires_at <= now ? 'EXPIRED' : 'VALID' };
  });
  output.data(tokens, () => ({
    head: ['name', 'state', 'roles', 'made', 'expires', 'token id'],
    rows: tokens.map(({ name, state, roles, made_at: madeAt, expires_at: expiresAt, token_id: id }) => [
      name,
      state,
      roles.join(', '),
      formatTime(madeAt),
      formatTime(expiresAt),
      id,
    ]),
  }));
  return 'ok';
};

/** lts token revoke: revokes tokens before they expire. */
export const revokeToken: ClientHandler<ValuesOf<typeof revokeTokenOptions>> = async ({ options, target, output }) => {
  const { name = '', id = '' } = options;
  if ((name === '') === (id === ''))
    throw new UsageError('give --name for all tokens of a name, or --id for one token');
  requireKnown(name, id, options.authority);
  const { revoked } = await target.call('AdminService/RevokeTokens', { name, token_id: id });
  output.data(revoked, () =>
    id === ''
      ? `all tokens of ${name} until now are revoked: no server accepts them after a minute`
      : `token ${id} is revoked: no server accepts it after a minute`,
  );
  return 'ok';
};

/** Refuses a name or id that no token can have according to the local folders, because a typo would revoke nothing. */
function requireKnown(name: string, id: string, authority: string): void {
  const made = issuedTokens(authority);
  if (made.length === 0 || made.some((token) => token.name === name || token.token_id === id)) return;
  const folders = [authority, join(authority, '../tracker'), join(authority, '../gateway')];
  const files = folders.filter((folder) => existsSync(join(folder, accessFiles.keys))).flatMap(usableKeyFile);
  const providers = [...new Set(files.flatMap((file) => file.providers.map((provider) => provider.name)))];
  // The copies of keys.json on the servers may name a provider that those here lack.
  const isForeignName = name !== '' && createTokenOptions.name.schema.read(name) === undefined;
  const mayBeOfProvider =
    providers.length === 0 ? isForeignName : id !== '' || providers.includes(providerIn(name) ?? '');
  if (mayBeOfProvider || files.some(trustsAnyIssuer)) return;
  const hint = providers.length === 0 ? '' : `; names of a provider begin with ${providers.join('/ or ')}/`;
  throw new UsageError(
    `no token with the ${id === '' ? `name ${name}` : `id ${id}`} was made with the keys in ${authority}; see "lts token list", or name another --authority${hint}`,
  );
}

/** Reads keys.json and ignores errors, because a typo in it must not block a revocation. */
function usableKeyFile(folder: string): KeyFile[] {
  try {
    return [readKeyFile(folder)];
  } catch {
    return [];
  }
}
