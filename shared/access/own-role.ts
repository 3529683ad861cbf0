import { LtsError } from '../errors/lts-error.ts';
import { readToken } from './access-folder.ts';
import { isFromProvider, textsOf, unverifiedClaims } from './tokens/claims.ts';
import { Rights } from './rights.ts';
import type { Role } from './roles.ts';

/**
 * Refuses a folder that is for another kind of node: each of its calls would be refused later. Throws CONFIG_INVALID.
 *
 * @param who the kind of node, such as "a gateway"
 * @param group the group for which the role is needed. Undefined means all groups
 */
export function requireOwnRole(folder: string, who: string, role: Role, group?: string): void {
  const claims = unverifiedClaims(readToken(folder));
  if (claims === undefined)
    throw new LtsError('CONFIG_INVALID', `access: the token in ${folder} cannot be read: it is not a JWT`);
  // Only the servers know which roles such a token has.
  if (isFromProvider(claims)) return;
  const groups = new Rights(textsOf(claims['roles'])).groupsOf([role]);
  if (group === undefined ? groups.isAll : groups.has(group)) return;
  const where = group === undefined ? '' : ` for group ${group}`;
  throw new LtsError(
    'CONFIG_INVALID',
    `access: ${folder} is not for ${who}: its token does not allow ${role}${where}; name the folder of this node`,
  );
}
