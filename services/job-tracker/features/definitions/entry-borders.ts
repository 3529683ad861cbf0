/** The rules that keep namespaces apart in the catalog, whose names and capacity they share. */
import type { Rights } from '../../../../shared/access/rights.ts';
import { groupsOfEntry, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import { namespaceOf } from '../../../../shared/namespace/names.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';

/** Number of full namespaces for which a cluster has room. Every tracker holds the whole catalog in memory. */
const fullNamespaces = 10;

/** Returns the groups to which an entry belongs, as patterns. */
export function ownersOf(kind: NamedKind, name: string, value: Values): string[] {
  return kind.isShared ? [name] : (groupsOfEntry(kind, value) ?? ['*']);
}

/** Returns the only one of these groups, or the pattern of their common namespace, or the empty text. */
export function coveringGroup([first = '*', ...others]: readonly string[]): string {
  if (others.every((each) => each === first)) return first === '*' ? '' : first;
  const namespace = namespaceOf(first);
  return namespace !== '' && others.every((each) => namespaceOf(each) === namespace) ? `${namespace}:*` : '';
}

/**
 * Throws INVALID_ARGUMENT unless the namespace of a group has room for more entries.
 *
 * @param stored the group of each stored entry
 */
export function requireRoom(
  { plural, maxEntries }: Pick<NamedKind, 'plural' | 'maxEntries'>,
  stored: readonly string[],
  group: string,
  added = 1,
): void {
  const namespace = namespaceOf(group);
  const full = (where: string, max: number): LtsError =>
    new LtsError('INVALID_ARGUMENT', `${where} can have ${max} ${plural}, which is the limit; delete some`);
  if (stored.filter((each) => namespaceOf(each) === namespace).length + added > maxEntries)
    throw full(namespace === '' ? 'the cluster, outside namespaces,' : `namespace ${namespace}`, maxEntries);
  if (stored.length + added > fullNamespaces * maxEntries)
    throw full('all namespaces together', fullNamespaces * maxEntries);
}

/** Returns the group for which each stored entry of a kind counts. */
export function countedGroups(catalog: Catalog, kind: NamedKind): string[] {
  return Array.from(
    catalog.documents<Values>(kind.name).values(),
    ({ name, value }) => ownersOf(kind, name, value)[0] ?? '',
  );
}

/** Throws NOT_PERMITTED if a name has a namespace in which the caller may operate no group. */
export function requireNamespace(action: string, name: string, rights: Rights | undefined): void {
  const [namespace, allowed] = [namespaceOf(name), rights?.groupsOf(['operate'])];
  if (namespace === '' || allowed === undefined || allowed.includes(`${namespace}:*`)) return;
  if (allowed.patterns.some((each) => namespaceOf(each) === namespace)) return;
  throw new LtsError(
    'NOT_PERMITTED',
    `to ${action} ${name}, a token needs the role operate in a group of namespace ${namespace}`,
  );
}
