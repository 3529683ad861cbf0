import { roles } from '../../../../shared/access/roles.ts';
import { duration, list, name, path, text } from '../../../../shared/config/kinds.ts';

const roleForm = new RegExp(`^(${roles.join('|')})(:([\\w.:-]{1,64}|[\\w.:-]{0,63}\\*))?$`);

export const initAccessOptions = {
  dir: { schema: path('folder'), default: 'access', description: 'Folder with all access folders.' },
  host: {
    schema: list(text({ max: 253, word: 'host' })),
    description:
      'Names and addresses of the servers, for clients in other languages that check them. Those of this host are included.',
  },
  expires: {
    schema: duration({ min: 60_000 }),
    default: '1825d',
    description: 'Time for which the certificates and tokens of the nodes are valid.',
  },
} as const;

export const createTokenOptions = {
  authority: {
    schema: path('folder'),
    default: 'access/authority',
    description: 'Folder with the signing keys, which `lts access init` has made.',
  },
  name: {
    schema: name(128, '._:-'),
    required: true,
    description: 'Name of the caller that uses the token, such as billing.',
  },
  role: {
    schema: list(
      text({
        pattern: roleForm,
        form: `${roles.join(', ')}; or with a group, such as submit:billing or read:etl-*`,
        word: 'role',
      }),
    ),
    required: true,
    description:
      'Role of the token: in all groups, as role:group in one, or as role:prefix* in all with that prefix. Can be repeated.',
  },
  expires: { schema: duration({ min: 60_000 }), default: '365d', description: 'Time for which the token is valid.' },
  out: {
    schema: path('folder'),
    description:
      'Access folder to make for the caller, with the token and a certificate. In an existing one, both are replaced. Default: the token is printed.',
  },
} as const;

const authority = createTokenOptions.authority;

export const listTokensOptions = { authority } as const;

export const revokeTokenOptions = {
  authority: {
    ...authority,
    description:
      'Folder with the signing keys. If the folder exists, the command refuses a name or id that neither these keys nor an identity provider can have issued.',
  },
  name: {
    schema: text({ max: 256, word: 'name' }),
    description:
      'Revokes all tokens and sessions of this name that were made until now. Those of a provider have names such as okta/anna@example.com.',
  },
  id: { schema: text({ max: 256, word: 'id' }), description: 'Revokes one token, by its id in `lts token list`.' },
} as const;
