import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { PasswordField } from '../components/password-field.tsx';
import { type ChosenRights, toChoice, toRoles, withKind } from '../rights.ts';
import { call } from '../state/call.ts';
import type { Response } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { overwriteGuard } from '../state/overwrite-guard.ts';

export type User = NonNullable<Response<'UserService/ListUsers'>['users']>[number];

/** Values of the user form. */
interface UserFormValues extends ChosenRights {
  name: string;
  password: string;
}

/** Opens the dialog that creates a user. */
export function askNewUser({ isFirst = false } = {}): void {
  const chosen: UserFormValues = { name: '', password: '', ...toChoice([isFirst ? 'administer' : 'read']) };
  ask({
    title: isFirst ? t.firstUserTitle : t.newUserTitle,
    body: (
      <>
        {isFirst && <p>{t.firstUserHelp}</p>}
        <UserFields chosen={chosen} isNew />
      </>
    ),
    button: t.createUser,
    run: async () => {
      const { name, password } = chosen;
      await call('UserService/SetUser', { name: name.trim(), password, roles: toRoles(chosen), must_be_new: true });
      return { text: t.userCreated(name.trim()) };
    },
  });
}

/** Opens the dialog that edits a user. */
export function askEditUser({ name = '', roles = [] }: User, isLastAdministrator: boolean): void {
  const chosen: UserFormValues = { name, password: '', ...toChoice(roles) };
  const requireUnchanged = overwriteGuard({ roles: roles.join(' ') }, { roles: t.rights });
  ask({
    title: t.changeUserTitle(name),
    body: (
      <>
        {isLastAdministrator && <p class="warn">{t.lastAdministrator(name)}</p>}
        <UserFields chosen={chosen} isNew={false} />
      </>
    ),
    button: t.save,
    run: async () => {
      const change = toRoles(chosen);
      const isSame = change.toSorted().join(' ') === roles.toSorted().join(' ');
      if (isSame && chosen.password === '') return { text: t.nothingChanged };
      const stored = (await call('UserService/ListUsers', {})).users?.find((user) => user.name === name);
      requireUnchanged({ roles: stored?.roles?.join(' ') ?? '' }, isSame ? [] : ['roles']);
      await call('UserService/SetUser', {
        name,
        password: chosen.password,
        roles: isSame ? [] : change,
        expected_roles: stored?.roles ?? roles,
      });
      return { text: t.userChanged(name) };
    },
  });
}

function UserFields({ chosen, isNew }: { chosen: UserFormValues; isNew: boolean }): JSX.Element {
  const [shown, show] = useState(chosen);
  const change = (changed: Partial<UserFormValues>): void => show({ ...Object.assign(chosen, changed) });
  return (
    <div class="user-form">
      {/* Password managers store the password for this name. */}
      <input name="username" autocomplete="username" value={shown.name} hidden readOnly />
      {isNew && (
        <TextField name="name" label={t.userName} value={shown.name} isRequired onChange={(name) => change({ name })} />
      )}
      <PasswordField
        name="new-password"
        kind="new-password"
        label={isNew ? t.password : t.newPassword}
        hint={isNew ? t.passwordHint : t.keepPassword}
        isRequired={isNew}
        value={shown.password}
        onChange={(password) => change({ password })}
      />
      <RightsFields shown={shown} onChange={change} />
    </div>
  );
}

function RightsFields(props: { shown: ChosenRights; onChange: (change: Partial<ChosenRights>) => void }): JSX.Element {
  const { shown, onChange } = props;
  return (
    <fieldset>
      <legend>{t.rights}</legend>
      <div class="choices">
        {(['viewer', 'operator', 'administrator', 'exact'] as const).map((kind) => (
          <label key={kind}>
            <input
              type="radio"
              name="rights"
              checked={shown.kind === kind}
              onChange={() => onChange(withKind(shown, kind))}
            />
            {t.rightsNames[kind]}
          </label>
        ))}
      </div>
      <p class="hint">{t.rightsHelp[shown.kind]}</p>
      {shown.kind === 'exact' && (
        <TextField
          name="roles"
          label={t.rightsNames.exact}
          value={shown.roles}
          isRequired
          onChange={(roles) => onChange({ roles })}
        />
      )}
      {(shown.kind === 'viewer' || shown.kind === 'operator') && (
        <TextField
          name="groups"
          label={t.onlyGroups}
          value={shown.groups}
          hint={t.onlyGroupsHelp}
          onChange={(groups) => onChange({ groups })}
        />
      )}
    </fieldset>
  );
}
