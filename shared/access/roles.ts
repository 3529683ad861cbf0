/** The roles that a token can grant. Each includes those that `included` names. */
export const roles = ['submit', 'work', 'read', 'inspect', 'operate', 'administer'] as const;
export type Role = (typeof roles)[number];

const includedRoles: Readonly<Record<Role, readonly Role[]>> = {
  submit: [],
  work: [],
  read: [],
  inspect: ['read'],
  operate: ['read', 'inspect'],
  administer: ['submit', 'read', 'inspect', 'operate'],
};

export function isRole(name: unknown): name is Role {
  return (roles as readonly unknown[]).includes(name);
}

/** Returns a role together with the roles that it includes. */
export function withIncluded(role: Role): readonly Role[] {
  return [role, ...includedRoles[role]];
}
