import { GroupSet } from './group-set.ts';
import { isRole, type Role, withIncluded } from './roles.ts';

/** A grant of a token: a role in all groups, or `role:group` for one group, or `role:prefix*` for several. */
export const grantForm = /^(\w+)(?::([\w.:-]{0,64}\*?))?$/;

/** The roles of a caller, and the node groups in which they apply. */
export class Rights {
  /** The grants that allow something. */
  readonly grants: string[] = [];
  readonly #groups = new Map<Role, string[]>();
  readonly #sets = new Map<string, GroupSet>();

  /** Ignores grants that this release does not know: they allow nothing. */
  constructor(grants: readonly unknown[]) {
    for (const grant of grants) {
      const [, name, group = '*'] = grantForm.exec(String(grant)) ?? [];
      if (!isRole(name) || group === '') continue;
      this.grants.push(String(grant));
      for (const role of withIncluded(name)) this.#groups.getOrInsert(role, []).push(group);
    }
  }

  /** Returns the groups in which the caller has one of these roles. */
  groupsOf(roles: readonly Role[]): GroupSet {
    const key = roles.join();
    return this.#sets.getOrInsertComputed(
      key,
      () => new GroupSet(roles.flatMap((role) => this.#groups.get(role) ?? [])),
    );
  }
}

/** Whether a text is a grant that allows something. */
export function isGrant(text: string): boolean {
  const [, name, group] = grantForm.exec(text) ?? [];
  return isRole(name) && group !== '';
}
