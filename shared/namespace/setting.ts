import { text } from '../config/kinds.ts';
import { namespaceForm, namespaceRule } from './names.ts';

/** The setting of workers and commands. */
export const namespaceSetting = {
  schema: text({ pattern: namespaceForm, form: namespaceRule, word: 'name' }),
  description: 'Namespace, such as test. It is put before each group, so that shop means test:shop.',
} as const;
