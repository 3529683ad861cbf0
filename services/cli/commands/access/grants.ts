import { groupInNamespace } from '../../../../shared/namespace/groups.ts';

/** Limits roles to a namespace: `operate` becomes `operate:test:*`. Throws INVALID_ARGUMENT. */
export function grantsInNamespace(namespace: string, grants: readonly string[]): string[] {
  if (namespace === '') return [...grants];
  return grants.map((grant) => {
    const [role, ...group] = grant.split(':');
    return `${role}:${groupInNamespace(namespace, group.join(':') || '*', 'role')}`;
  });
}
