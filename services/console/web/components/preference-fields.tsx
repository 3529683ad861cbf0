import type { JSX } from 'preact';
import { setPreferences, preferences } from '../state/preferences.ts';
import { t } from '../texts/texts.ts';

/** Fields for the user's theme, language and time zone. */
export function PreferenceFields(): JSX.Element {
  const { theme, language, zone } = preferences.value;
  return (
    <>
      <label>
        <span>{t.theme}</span>
        <select
          value={theme}
          onChange={(event) => setPreferences({ theme: event.currentTarget.value as typeof theme })}
        >
          <option value="auto">{t.themes.auto}</option>
          <option value="light">{t.themes.light}</option>
          <option value="dark">{t.themes.dark}</option>
        </select>
      </label>
      <label>
        <span>{t.language}</span>
        <select
          value={language}
          onChange={(event) => {
            setPreferences({ language: event.currentTarget.value as typeof language });
            location.reload();
          }}
        >
          <option value="en">English</option>
          <option value="zh-CN">中文</option>
        </select>
      </label>
      <label>
        <span>{t.timesIn}</span>
        <select value={zone} onChange={(event) => setPreferences({ zone: event.currentTarget.value as typeof zone })}>
          <option value="local">{Intl.DateTimeFormat().resolvedOptions().timeZone}</option>
          <option value="utc">UTC</option>
        </select>
      </label>
    </>
  );
}
