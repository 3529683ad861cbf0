import { path, text } from '../../../../shared/config/kinds.ts';
import { createTokenOptions } from '../access/options.ts';

export const userRoleOptions = {
  role: {
    ...createTokenOptions.role,
    description:
      'Role of the user: in all groups, as role:group in one, or as role:prefix* in all with that prefix. Can be repeated.',
  },
} as const;

export const loginOptions = {
  name: {
    schema: text({ max: 256, word: 'name' }),
    required: true,
    description: 'Name of the user.',
  },
  out: {
    schema: path('folder'),
    required: true,
    description: 'Access folder of the user. It has `ca.crt` of the cluster, and gets the token.',
  },
} as const;
