import { type ArgumentSpec, command, type CommandSet } from '../../command.ts';
import { loginOptions, userRoleOptions } from './options.ts';

const name: ArgumentSpec = { name: 'name', required: true, description: 'Name of the user.' };

/** `lts user` and `lts login`. Passwords are read from the terminal or standard input. */
export const userCommands: CommandSet = {
  nouns: {
    user: 'Users who log in with a password: add, list, roles, password, remove.',
  },
  commands: [
    command({
      path: ['user', 'add'],
      description: 'Creates a user who can log in with a password, which is read from the terminal or standard input.',
      arguments: [name],
      options: userRoleOptions,
      examples: ['lts user add anna --role administer --access access/admin'],
      exits: [],
      handler: async () => (await import('./users.ts')).addUser,
    }),
    command({
      path: ['user', 'list'],
      description: 'Lists the users who can log in with a password.',
      arguments: [],
      options: {},
      examples: ['lts user list --access access/admin'],
      exits: [],
      handler: async () => (await import('./users.ts')).listUsers,
    }),
    command({
      path: ['user', 'roles'],
      description: 'Replaces the roles of a user, whose sessions then end.',
      arguments: [name],
      options: userRoleOptions,
      examples: ['lts user roles anna --role read --role operate:shop --access access/admin'],
      exits: [],
      handler: async () => (await import('./users.ts')).setRoles,
    }),
    command({
      path: ['user', 'password'],
      description: 'Sets the password of a user, or without a name your own. Other sessions of the user end.',
      arguments: [{ ...name, required: false }],
      options: {},
      examples: ['lts user password anna --access access/admin'],
      exits: [],
      handler: async () => (await import('./users.ts')).setPassword,
    }),
    command({
      path: ['user', 'remove'],
      description: 'Deletes a user and ends all sessions of this user.',
      arguments: [name],
      options: {},
      examples: ['lts user remove anna --access access/admin'],
      exits: ['notFound'],
      handler: async () => (await import('./users.ts')).removeUser,
    }),
    command({
      path: ['login'],
      description: 'Logs a user in with a password, and keeps the token in an access folder. It is valid for 12 hours.',
      arguments: [],
      options: loginOptions,
      examples: ['lts login --name anna --out access/anna', 'lts job list --access access/anna'],
      timeout: '30s',
      exits: [],
      handler: async () => (await import('./login.ts')).logIn,
    }),
  ],
};
