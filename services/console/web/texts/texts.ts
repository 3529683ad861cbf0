import type { en } from './en.ts';

/** All texts of the console. Other languages have the same ones: a missing text is a type error. */
export type Texts = typeof en;

/** The texts in the language of the viewer, loaded before anything is shown. */
export let t: Texts;

export async function loadTexts(language: string): Promise<void> {
  t = language === 'zh-CN' ? (await import('./zh-CN.ts')).zhCN : (await import('./en.ts')).en;
}
