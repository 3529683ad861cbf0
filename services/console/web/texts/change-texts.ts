import { preferences } from '../state/preferences.js';
import type { enChanges } from './en-changes.js';

/** The texts of the questions before changes in the language of the viewer. Unlike `t`, they load with those. */
export const changeTexts: typeof enChanges =
  preferences.value.language === 'zh-CN'
    ? (await import('./zh-changes.js')).zhChanges
    : (await import('./en-changes.js')).enChanges;
