import { path, text } from '../../../../shared/config/kinds.js';
import { createTokenOptions } from '../access/options.js';

export const userRoleOptions = {
  role: {
    ...createTokenOptions.role,
    description:
      'What the person may do, in all groups, or as role:group in one, or as role:prefix* in those that begin so. Can be repeated.',
  },
} as const;

export const loginOptions = {
  name: {
    schema: text({ max: 256, word: 'name' }),
    required: true,
    description: 'Name of the person.',
  },
  out: {
    schema: path('folder'),
    required: true,
    description: 'Access folder of the person. It has `ca.crt` of the cluster, and gets the token.',
  },
} as const;
