import { preferences } from '../state/preferences.ts';
import { enKeys } from './en-keys.ts';
import { zhKeys } from './zh-keys.ts';

/** Returns the texts of limit keys in the language of the viewer. They are not part of `t`, which every page loads. */
export function keyTexts(): typeof enKeys {
  return preferences.value.language === 'zh-CN' ? zhKeys : enKeys;
}
