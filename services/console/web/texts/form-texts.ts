import { preferences } from '../state/preferences.js';
import { enForms } from './en-forms.js';
import { zhForms } from './zh-forms.js';

/** Returns the texts of the forms in the language of the viewer. They are not part of `t`, which every page loads. */
export function formTexts(): typeof enForms {
  return preferences.value.language === 'zh-CN' ? zhForms : enForms;
}
