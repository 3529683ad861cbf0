import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { SetUserRequest } from '../../../../shared/grpc/generated/lts/v1/SetUserRequest.ts';
import type { SetUserResponse__Output } from '../../../../shared/grpc/generated/lts/v1/SetUserResponse.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import { readPasswords } from './read-passwords.ts';
import type { Target } from '../../target.ts';
import type { userRoleOptions } from './options.ts';
import { grantsInNamespace } from '../access/grants.ts';

type Roles = ValuesOf<typeof userRoleOptions>;

async function setUser(target: Target, request: SetUserRequest): Promise<SetUserResponse__Output['user']> {
  const { user } = await target.call('UserService/SetUser', request);
  return user;
}

/** lts user add: creates a user. */
export const addUser: ClientHandler<Roles> = async ({ args, options, target, output }) => {
  const [name = ''] = args;
  const [password = ''] = await readPasswords([{ prompt: `Password of ${name}`, isNew: true }]);
  const user = await setUser(target, {
    name,
    password,
    roles: grantsInNamespace(target.namespace, options.role),
    must_be_new: true,
  });
  output.data(user, () => `${name} can log in`);
  return 'ok';
};

/** lts user list: lists users, sorted by name. */
export const listUsers: ClientHandler<object> = async ({ target, output }) => {
  const { users } = await target.call('UserService/ListUsers', {});
  output.data(users, () => ({
    head: ['name', 'roles', 'made', 'changed'],
    rows: users.map(({ name, roles, created_at: madeAt, changed_at: changedAt }) => [
      name,
      roles.join(', '),
      formatTime(madeAt),
      formatTime(changedAt),
    ]),
  }));
  return 'ok';
};

/** lts user roles: replaces the roles of a user. */
export const setRoles: ClientHandler<Roles> = async ({ args, options, target, output }) => {
  const [name = ''] = args;
  const user = await setUser(target, { name, roles: grantsInNamespace(target.namespace, options.role) });
  output.data(user, () => `${name} has other roles and has to log in again`);
  return 'ok';
};

/** lts user password: sets the password of a user, or of the caller. */
export const setPassword: ClientHandler<object> = async ({ args, target, output }) => {
  const [name] = args;
  if (name !== undefined) {
    const [password = ''] = await readPasswords([{ prompt: `New password of ${name}`, isNew: true }]);
    const user = await setUser(target, { name, password });
    output.data(user, () => `${name} has a new password and has to log in again`);
    return 'ok';
  }
  const [oldPassword = '', newPassword = ''] = await readPasswords([
    { prompt: 'Present password' },
    { prompt: 'New password', isNew: true },
  ]);
  await target.call('UserService/ChangePassword', { old_password: oldPassword, new_password: newPassword });
  output.data({}, () => 'your password is changed, and your other sessions have ended');
  return 'ok';
};

/** lts user remove: deletes a user. */
export const removeUser: ClientHandler<object> = async ({ args, target, output }) => {
  const [name = ''] = args;
  await target.call('UserService/DeleteUser', { name });
  output.data({}, () => `${name} is deleted, and all sessions of this person have ended`);
  return 'ok';
};
