import { preferences } from '../state/preferences.js';
import { enWaits } from './en-waits.js';
import { zhWaits } from './zh-waits.js';

/** Returns the texts of waits in the language of the viewer. They are not part of `t`, which every page loads. */
export function waitTexts(): typeof enWaits {
  return preferences.value.language === 'zh-CN' ? zhWaits : enWaits;
}
