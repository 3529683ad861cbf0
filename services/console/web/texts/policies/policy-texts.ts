import { preferences } from '../../state/preferences.ts';
import type { enPolicies } from './en.ts';

/** The texts for the policies of a job in the language of the viewer. They load with the details of a job. */
export const policyTexts: typeof enPolicies =
  preferences.value.language === 'zh-CN' ? (await import('./zh.ts')).zhPolicies : (await import('./en.ts')).enPolicies;
