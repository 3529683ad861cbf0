import { preferences } from '../../state/preferences.js';
import type { enPolicies } from './en.js';

/** The texts for the policies of a job in the language of the viewer. They load with the details of a job. */
export const policyTexts: typeof enPolicies =
  preferences.value.language === 'zh-CN' ? (await import('./zh.js')).zhPolicies : (await import('./en.js')).enPolicies;
