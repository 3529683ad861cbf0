import { signal } from '@preact/signals';

/** Preferences of the user, stored in the browser. */
export interface Preferences {
  theme: 'auto' | 'light' | 'dark';
  language: 'en' | 'zh-CN';
  zone: 'local' | 'utc';
}

const key = 'lts.preferences';

function read(): Preferences {
  const language = navigator.languages.some((name) => name.toLowerCase().startsWith('zh')) ? 'zh-CN' : 'en';
  const standard: Preferences = { theme: 'auto', language, zone: 'local' };
  try {
    return { ...standard, ...(JSON.parse(localStorage.getItem(key) ?? '{}') as Partial<Preferences>) };
  } catch {
    return standard;
  }
}

export const preferences = signal(read());

export function setPreferences(change: Partial<Preferences>): void {
  preferences.value = { ...preferences.value, ...change };
  try {
    localStorage.setItem(key, JSON.stringify(preferences.value));
  } catch {
    // Without local storage, the choice lasts until the page is closed.
  }
}
