import { command, type CommandSet } from '../../command.ts';
import { createTokenOptions, initAccessOptions, listTokensOptions, revokeTokenOptions } from './options.ts';

/** `lts access` and `lts token`: commands on certificates and tokens. */
export const accessCommands: CommandSet = {
  nouns: {
    access: 'Access to a cluster with TLS and tokens: init, renew.',
    token: 'Tokens of applications and users: create, list, revoke.',
  },
  commands: [
    command({
      path: ['access', 'init'],
      description:
        'Creates certificates and tokens for a cluster, with a folder for each kind of node. Calls no server.',
      arguments: [],
      options: initAccessOptions,
      examples: ['lts access init --host scheduler.example.com'],
      exits: [],
      hasCallExits: false,
      handler: async () => (await import('./access.ts')).initAccess,
    }),
    command({
      path: ['access', 'renew'],
      description:
        'Extends the validity of the certificate authority, and reissues the certificates and tokens of the nodes. Identity providers, additional keys and roles are kept. Calls no server.',
      arguments: [],
      options: initAccessOptions,
      examples: ['lts access renew --host scheduler.example.com'],
      exits: [],
      hasCallExits: false,
      handler: async () => (await import('./access.ts')).renewAccess,
    }),
    command({
      path: ['token', 'create'],
      description: 'Creates a token for an application or a user. Calls no server.',
      arguments: [],
      options: createTokenOptions,
      examples: ['lts token create --name billing --role submit --out access/billing'],
      exits: [],
      hasCallExits: false,
      handler: async () => (await import('./access.ts')).createToken,
    }),
    command({
      path: ['token', 'list'],
      description: 'Lists the tokens that were made with a signing key, and whether they are valid.',
      arguments: [],
      options: listTokensOptions,
      examples: ['lts token list --access access/admin'],
      exits: [],
      handler: async () => (await import('./tokens.ts')).listTokens,
    }),
    command({
      path: ['token', 'revoke'],
      description: 'Revokes tokens before they expire.',
      arguments: [],
      options: revokeTokenOptions,
      examples: ['lts token revoke --name billing --access access/admin'],
      exits: [],
      handler: async () => (await import('./tokens.ts')).revokeToken,
    }),
  ],
};
