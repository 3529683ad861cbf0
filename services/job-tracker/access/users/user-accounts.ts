import { randomBytes } from 'node:crypto';
import type { Requester } from '../../../../shared/access/passed-caller.ts';
import { isGrant } from '../../../../shared/access/rights.ts';
import { roles as allRoles } from '../../../../shared/access/roles.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { UserRow, UserStore } from '../../store/user-store.ts';
import { checkPassword } from './passwords.ts';
import type { SessionDeps } from './sessions.ts';

const maxUsers = 1_000;
/** Maximum length of the roles. They are in the token, which each call carries. */
const maxRoleCharacters = 1_800;
const nameForm = /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._@:-]{0,127}$/u;

/** A new user, or a change of one. */
export interface UserChange {
  name: string;
  /** New password. Empty keeps the old one. */
  password: string;
  /** New roles. Empty keeps the old ones. */
  roles: readonly string[];
  mustBeNew: boolean;
  /** Roles that the user must have now. Empty means any. */
  expectedRoles?: readonly string[];
}

/** The users who can log in. Each change ends the sessions of its user. */
export class UserAccounts {
  readonly #deps: SessionDeps;
  readonly #store: UserStore;

  constructor(deps: SessionDeps) {
    this.#deps = deps;
    this.#store = deps.store.users;
  }

  /** Returns the users with a password. Those of providers show in the list of sessions. */
  async list(): Promise<UserRow[]> {
    return (await this.#store.listUsers()).filter(({ password }) => password !== '');
  }

  /** Creates or changes a user. Throws INVALID_ARGUMENT. */
  async set({ name, password, roles, mustBeNew, expectedRoles = [] }: UserChange): Promise<UserRow> {
    checkName(name);
    checkRoles(roles);
    const known = await this.#store.findUser(name);
    if (expectedRoles.length > 0 && expectedRoles.toSorted().join(' ') !== known?.roles)
      throw new LtsError('VERSION_CONFLICT', `somebody else has just changed ${name}; look again`);
    if (known !== undefined && mustBeNew)
      throw new LtsError('INVALID_ARGUMENT', `there is a person ${name} already; choose another name`);
    if (known === undefined && (password === '' || roles.length === 0))
      throw new LtsError('INVALID_ARGUMENT', `there is no person ${name} yet; give a password and roles`);
    if (known === undefined) checkRoomFor(name, await this.list());
    const given = [...new Set(roles)].toSorted().join(' ');
    if (known !== undefined && password === '' && (given === '' || given === known.roles)) return known;
    return this.#save(known, name, password, given || (known?.roles ?? ''), '');
  }

  /** Deletes a user. Throws NOT_FOUND. */
  async delete(name: string): Promise<void> {
    if (!(await this.#store.deleteUser(name))) throw new LtsError('NOT_FOUND', 'there is no person of this name');
    await this.#deps.revoked.refresh();
  }

  /** Changes the password of the caller, whose session goes on. Rejects with LOGIN_FAILED if the old one is wrong. */
  async changePassword({ name, tokenId, address }: Requester, oldPassword: string, newPassword: string): Promise<void> {
    checkPassword(newPassword, name);
    const known = await this.#deps.passwordCheck.userWith(name, oldPassword, address);
    await this.#save(known, name, newPassword, known.roles, tokenId);
  }

  async #save(
    known: UserRow | undefined,
    name: string,
    password: string,
    roles: string,
    keptSession: string,
  ): Promise<UserRow> {
    if (password !== '') checkPassword(password, name);
    const hash = password === '' ? undefined : await this.#deps.passwordCheck.passwords.hash(password);
    const now = this.#deps.clock.now();
    const user: UserRow = {
      name,
      roles,
      password: hash ?? known?.password ?? '',
      stamp: randomBytes(12).toString('hex'),
      createdAt: known?.createdAt ?? now,
      changedAt: now,
    };
    if (!(await this.#store.saveUser(user, known?.stamp ?? '', keptSession)))
      throw new LtsError('VERSION_CONFLICT', `somebody else has just changed ${name}; look again`);
    await this.#deps.revoked.refresh();
    return user;
  }
}

function checkRoomFor(name: string, users: readonly UserRow[]): void {
  if (users.length >= maxUsers)
    throw new LtsError('INVALID_ARGUMENT', `there are ${maxUsers.toLocaleString('en-US')} people already`);
  const alike = users.find((user) => user.name.toLowerCase() === name.toLowerCase());
  if (alike !== undefined)
    throw new LtsError('INVALID_ARGUMENT', `there is a person ${alike.name} already; choose another name`);
}

function checkName(name: string): void {
  if (nameForm.test(name)) return;
  const why = 'a name begins with a letter or digit and has at most 128 letters, digits and ._@:-';
  throw new LtsError('INVALID_ARGUMENT', why);
}

function checkRoles(roles: readonly string[]): void {
  if (roles.join(' ').length > maxRoleCharacters)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `the roles have more than ${maxRoleCharacters} characters; use patterns such as read:etl-*`,
    );
  const wrong = roles.find((role) => !isGrant(role));
  if (wrong === undefined) return;
  const form = `${allRoles.join(', ')}; or with a group, such as operate:shop or read:etl-*`;
  throw new LtsError('INVALID_ARGUMENT', `${JSON.stringify(wrong.slice(0, 100))} is not a role; use ${form}`);
}
