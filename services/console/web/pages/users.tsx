import type { JSX } from 'preact';
import { Action, ask } from '../components/dialog.js';
import { Loaded } from '../components/loaded.js';
import { type Column, Table } from '../components/table.js';
import { Time } from '../components/text.js';
import { toChoice } from '../rights.js';
import { call } from '../state/call.js';
import { num } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { whyNot } from '../state/session.js';
import { t } from '../texts/texts.js';
import { askChange, askNewPerson, type Person } from './user-form.js';

function Rights({ roles = [] }: Person): JSX.Element {
  const { kind, groups } = toChoice(roles);
  return (
    <span title={roles.join(' ')}>
      {kind === 'exact' ? <span class="code">{roles.join(' ')}</span> : t.rightsNames[kind]}{' '}
      {kind !== 'exact' && <span class="soft">{groups || t.inAllGroups}</span>}
    </span>
  );
}

function Buttons({ person }: { person: Person }): JSX.Element {
  const { name = '' } = person;
  const remove = (): void =>
    ask({
      title: t.deletePersonTitle(name),
      body: <p>{t.deletePersonHelp}</p>,
      button: t.delete,
      isDangerous: true,
      run: async () => {
        await call('UserService/DeleteUser', { name });
        return { text: t.personDeleted(name) };
      },
    });
  return (
    <div class="buttons">
      <Action method="UserService/SetUser" class="small" onClick={() => askChange(person)}>
        {t.changePerson}
      </Action>
      <Action method="UserService/DeleteUser" class="small" onClick={remove}>
        {t.delete}
      </Action>
    </div>
  );
}

const columns: () => Column<Person>[] = () => [
  { name: 'task', title: t.userName, cell: ({ name = '' }) => name },
  { name: 'rights', title: t.rights, cell: (person) => <Rights {...person} /> },
  { name: 'when', title: t.changed, cell: (person) => <Time at={num(person.changed_at)} /> },
  { name: 'actions', title: '', cell: (person) => <Buttons person={person} /> },
];

/** List of the users who log in with a password. */
export function People(): JSX.Element {
  const mayList = whyNot('UserService/ListUsers') === undefined;
  const found = useWatch('UserService/ListUsers', mayList ? {} : undefined);
  return (
    <section>
      <div class="section-head">
        <h2>{t.people}</h2>
        <Action method="UserService/SetUser" onClick={() => askNewPerson()}>
          {t.newPerson}
        </Action>
      </div>
      {mayList ? (
        <Loaded watched={found}>
          {({ users = [] }) =>
            users.length === 0 ? (
              <p class="hint">{t.nobodyYet}</p>
            ) : (
              <Table label={t.people} class="people" columns={columns()} rows={users} keyOf={({ name = '' }) => name} />
            )
          }
        </Loaded>
      ) : (
        <p class="hint">{t.onlyAdministrators}</p>
      )}
    </section>
  );
}
