import { preferences } from '../state/preferences.ts';
import type { enChanges } from './en-changes.ts';

/** The texts of the questions before changes in the language of the viewer. Unlike `t`, they load with those. */
export const changeTexts: typeof enChanges =
  preferences.value.language === 'zh-CN'
    ? (await import('./zh-changes.ts')).zhChanges
    : (await import('./en-changes.ts')).enChanges;
