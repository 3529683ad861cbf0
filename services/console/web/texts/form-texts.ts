import { preferences } from '../state/preferences.ts';
import type { enForms } from './en-forms.ts';

/** The texts of the forms and details of jobs in the language of the viewer. Unlike `t`, they load with those. */
export const f: typeof enForms =
  preferences.value.language === 'zh-CN'
    ? (await import('./zh-forms.ts')).zhForms
    : (await import('./en-forms.ts')).enForms;
