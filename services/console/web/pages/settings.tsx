import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask } from '../components/dialog.tsx';
import { notify } from '../components/notice.tsx';
import { PasswordField } from '../components/password-field.tsx';
import { PreferenceFields } from '../components/preference-fields.tsx';
import { Command } from '../components/text.tsx';
import { call } from '../state/call.ts';
import { session } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { Users } from './users.tsx';
import { Sessions } from './sessions.tsx';

/** Settings page: preferences, users and sessions. */
export function Settings(): JSX.Element {
  const { login = false, isPerson = false, provider } = session.value ?? {};
  const noPassword = provider === undefined ? (isPerson ? '' : t.tokenHasNone) : t.providerHasPassword(provider);
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.settings}</h1>
      </header>
      <section class="own-settings">
        <h2>{t.mySettings}</h2>
        <div class="fields">
          <PreferenceFields />
          {login && (
            <button
              type="button"
              aria-disabled={noPassword !== ''}
              title={noPassword}
              onClick={() => (noPassword === '' ? askPassword() : notify({ text: noPassword, isBad: true }))}
            >
              {t.changePassword}
            </button>
          )}
        </div>
      </section>
      {login ? (
        <>
          <Users />
          <Sessions />
        </>
      ) : (
        <NoUsers />
      )}
    </>
  );
}

function NoUsers(): JSX.Element {
  return (
    <div class="empty">
      <h2>{t.noUsers}</h2>
      <p>{t.noUsersHelp}</p>
      <Command text="lts access init" />
      <Command text="lts standalone --access access" />
    </div>
  );
}

function askPassword(): void {
  const chosen = { before: '', after: '' };
  ask({
    title: t.changePasswordTitle,
    body: <PasswordFields chosen={chosen} />,
    button: t.save,
    run: async () => {
      await call('UserService/ChangePassword', { old_password: chosen.before, new_password: chosen.after });
      return { text: t.passwordChanged };
    },
  });
}

function PasswordFields({ chosen }: { chosen: { before: string; after: string } }): JSX.Element {
  const [shown, show] = useState(chosen);
  const change = (changed: Partial<typeof chosen>): void => show({ ...Object.assign(chosen, changed) });
  return (
    <div class="user-form">
      <p>{t.changePasswordHelp}</p>
      {/* Password managers store the new password for this name. */}
      <input name="username" autocomplete="username" value={session.value?.name} hidden readOnly />
      <PasswordField
        name="old-password"
        kind="current-password"
        label={t.oldPassword}
        value={shown.before}
        onChange={(before) => change({ before })}
      />
      <PasswordField
        name="new-password"
        kind="new-password"
        label={t.newPassword}
        hint={t.passwordHint}
        value={shown.after}
        onChange={(after) => change({ after })}
      />
    </div>
  );
}
