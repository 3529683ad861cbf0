import { preferences } from '../state/preferences.js';
import { enKeys } from './en-keys.js';
import { zhKeys } from './zh-keys.js';

/** Returns the texts of limit keys in the language of the viewer. They are not part of `t`, which every page loads. */
export function keyTexts(): typeof enKeys {
  return preferences.value.language === 'zh-CN' ? zhKeys : enKeys;
}
