import type { JSX } from 'preact';
import { ActionBar } from '../actions/action-bar.tsx';
import { ActionButton, ask } from '../components/dialog.tsx';
import { Loaded } from '../components/loaded.tsx';
import { type Column, Table } from '../components/table.tsx';
import { Time } from '../components/text.tsx';
import { toChoice } from '../rights.ts';
import { call } from '../state/call.ts';
import { num } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason, session } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { askEditUser, askNewUser, type User } from './user-form.tsx';

function Rights({ roles = [] }: User): JSX.Element {
  const { kind, groups } = toChoice(roles);
  return (
    <span title={roles.join(' ')}>
      {kind === 'exact' ? <span class="code">{roles.join(' ')}</span> : t.rightsNames[kind]}{' '}
      {kind !== 'exact' && <span class="soft">{groups || t.inAllGroups}</span>}
    </span>
  );
}

function isAdministrator({ roles = [] }: User): boolean {
  return roles.includes('administer') || roles.includes('administer:*');
}

function Buttons({ user, all }: { user: User; all: readonly User[] }): JSX.Element {
  const { name = '' } = user;
  const isLast = isAdministrator(user) && all.filter(isAdministrator).length === 1;
  const remove = (): void =>
    ask({
      title: t.deleteUserTitle(name),
      body: (
        <>
          <p>{t.deleteUserHelp}</p>
          {name === session.value?.name && <p class="warn">{t.ownAccount}</p>}
          {isLast && <p class="warn">{t.lastAdministrator(name)}</p>}
        </>
      ),
      button: t.delete,
      isDangerous: true,
      run: async () => {
        await call('UserService/DeleteUser', { name });
        return { text: t.userDeleted(name) };
      },
    });
  return (
    <ActionBar
      row={name}
      main={{ label: t.changeUser, method: 'UserService/SetUser', run: () => askEditUser(user, isLast) }}
      more={[{ label: t.delete, icon: 'trash', method: 'UserService/DeleteUser', isDangerous: true, run: remove }]}
    />
  );
}

const columns = (all: readonly User[]): Column<User>[] => [
  { name: 'task', title: t.userName, cell: ({ name = '' }) => name },
  { name: 'rights', title: t.rights, cell: (user) => <Rights {...user} /> },
  { name: 'when', title: t.changed, cell: (user) => <Time at={num(user.changed_at)} /> },
  { name: 'actions', title: '', cell: (user) => <Buttons user={user} all={all} /> },
];

/** List of the users who log in with a password. */
export function Users(): JSX.Element {
  const mayList = denialReason('UserService/ListUsers') === undefined;
  const found = useWatch('UserService/ListUsers', mayList ? {} : undefined);
  return (
    <section>
      <div class="section-head">
        <h2>{t.users}</h2>
        <ActionButton method="UserService/SetUser" onClick={() => askNewUser()}>
          {t.newUser}
        </ActionButton>
      </div>
      {mayList ? (
        <Loaded watched={found}>
          {({ users = [] }) =>
            users.length === 0 ? (
              <p class="hint">{t.nobodyYet}</p>
            ) : (
              <Table
                label={t.users}
                class="users"
                columns={columns(users)}
                rows={users}
                keyOf={({ name = '' }) => name}
              />
            )
          }
        </Loaded>
      ) : (
        <p class="hint">{t.onlyAdministrators}</p>
      )}
    </section>
  );
}
