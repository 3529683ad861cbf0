/** Rights of a user, as chosen in the form. */
export interface ChosenRights {
  kind: 'viewer' | 'operator' | 'administrator' | 'exact';
  /** Space-separated groups. Empty means all. */
  groups: string;
  /** Space-separated roles, for `exact`. */
  roles: string;
}

const rolesOf = { viewer: ['read'], operator: ['operate', 'read', 'submit'], administrator: ['administer'] } as const;

function wordsIn(text: string): string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

/** Returns the roles for a choice, such as operate:shop. */
export function toRoles({ kind, groups, roles }: ChosenRights): string[] {
  if (kind === 'exact') return wordsIn(roles);
  const names: readonly string[] = rolesOf[kind];
  const only = kind === 'administrator' ? [] : wordsIn(groups);
  return only.length === 0 ? [...names] : names.flatMap((name) => only.map((group) => `${name}:${group}`));
}

/** Returns the choice of another kind. The groups of exact roles stay, because no groups would mean all. */
export function withKind(choice: ChosenRights, kind: ChosenRights['kind']): ChosenRights {
  const roles = toRoles(choice);
  if (kind === 'exact') return { kind, groups: choice.groups, roles: roles.join(' ') };
  return { kind, groups: groupsIn(roles).filter(Boolean).join(' ') || choice.groups, roles: '' };
}

/** Returns the groups that roles name, with an empty text for a role in all groups. */
function groupsIn(roles: readonly string[]): string[] {
  return [...new Set(roles.map((role) => role.slice(role.indexOf(':') + 1 || role.length)))];
}

/** Returns the choice that leads to these roles. */
export function toChoice(roles: readonly string[]): ChosenRights {
  const groups = groupsIn(roles);
  const text = groups.join(' ');
  for (const kind of ['viewer', 'operator', 'administrator'] as const) {
    const choice = { kind, groups: text, roles: '' };
    const isSame = toRoles(choice).toSorted().join(' ') === [...roles].toSorted().join(' ');
    if (isSame && (groups.length === 1 || !groups.includes(''))) return choice;
  }
  return { kind: 'exact', groups: '', roles: roles.join(' ') };
}
