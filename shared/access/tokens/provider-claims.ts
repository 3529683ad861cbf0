import { type Claims, claimAt, listPaths, textsOf } from './claims.ts';
import type { Provider } from './key-file.ts';
import { isGrant } from '../rights.ts';

/** Separator of provider and name. No name of a user or of a cluster token contains it. */
const separator = '/';
const nameForm = /^\P{C}{1,200}$/u;

/** Returns the name under which LTS knows the owner of a token, such as okta/anna@example.com. Throws an Error. */
export function nameOf({ name: provider, nameClaim }: Provider, claims: Claims): string {
  // Tokens of applications lack the claims of users.
  const [name = ''] = [...valuesAt(claims, nameClaim), ...textsOf(claims['sub'])];
  if (!nameForm.test(name)) throw new Error('its name needs 1 to 200 characters, without control characters');
  return provider + separator + name;
}

/** Returns the provider in a name that `nameOf` has made. Undefined for other names. */
export function providerIn(name: string): string | undefined {
  return name.includes(separator) ? name.split(separator, 1)[0] : undefined;
}

/** Returns the roles that the settings of a provider give to these claims, sorted. */
export function grantsOf({ rolesClaim, roleMap = {} }: Provider, claims: Claims): string[] {
  const given = rolesClaim === undefined ? [] : valuesAt(claims, rolesClaim).filter(isGrant);
  const mapped = Object.entries(roleMap).flatMap(([path, roles]) =>
    valuesAt(claims, path).flatMap((value) => (Object.hasOwn(roles, value) ? (roles[value] ?? []) : [])),
  );
  return [...new Set([...given, ...mapped])].toSorted();
}

function valuesAt(claims: Claims, path: string): string[] {
  // An unverified address may belong to somebody else.
  if (path === 'email' && String(claims['email_verified']) === 'false') return [];
  const values = textsOf(claimAt(claims, path));
  return path === 'scope' || path === 'scp' ? values.flatMap((value) => value.split(' ')) : values;
}

/** Explains why the claims give no role. Without a provider, only the claim `roles` was read. */
export function whyNoRoles(provider: Provider | undefined, claims: Claims): string {
  if (claimAt(claims, '_claim_names.groups') !== undefined)
    return 'the provider has left its groups out of the token, since they are too many; let it send only those of this application, or roles';
  const { rolesClaim, roleMap = {} } = provider ?? { rolesClaim: 'roles', roleMap: {} };
  const read = [...textsOf(rolesClaim), ...Object.keys(roleMap)];
  const states = read.map((path) => `${path} ${claimAt(claims, path) === undefined ? 'is missing' : 'gives none'}`);
  const others = listPaths(claims).filter((path) => ![...read, 'aud', 'amr', 'allowed-origins'].includes(path));
  const hint = others.length === 0 ? '' : `, but it has ${others.slice(0, 5).join(', ').slice(0, 300)}`;
  return `its token has no role: the claim ${states.join(', ')}${hint}; see rolesClaim and roleMap of the providers in keys.json`;
}

/** Whether the claims are those of an ID token, which proves a login to one client and is not for calls. */
export function isIdToken({ clientId }: Provider, claims: Claims): boolean {
  const isForConsole = clientId !== undefined && textsOf(claims['aud']).includes(clientId);
  // Keycloak names the type in a claim.
  return isForConsole || claims['typ'] === 'ID' || claims['at_hash'] !== undefined;
}
