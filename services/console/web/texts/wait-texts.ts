import { preferences } from '../state/preferences.ts';
import { enWaits } from './en-waits.ts';
import { zhWaits } from './zh-waits.ts';

/** Returns the texts of waits in the language of the viewer. They are not part of `t`, which every page loads. */
export function waitTexts(): typeof enWaits {
  return preferences.value.language === 'zh-CN' ? zhWaits : enWaits;
}
