import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ActionButton, ask } from '../components/dialog.tsx';
import { Loaded } from '../components/loaded.tsx';
import { notify } from '../components/notice.tsx';
import { type Column, Table } from '../components/table.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { call } from '../state/call.ts';
import { num, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';

type Session = NonNullable<Response<'UserService/ListSessions'>['sessions']>[number];

function askEnd({ session_id: id = '', name = '' }: Session): void {
  ask({
    title: t.endSessionTitle(name),
    body: <p>{t.endSessionHelp}</p>,
    button: t.endSession,
    run: async () => {
      await call('UserService/EndSession', { session_id: id });
      return { text: t.sessionEnded };
    },
  });
}

const columns: () => Column<Session>[] = () => [
  { name: 'task', title: t.userName, cell: ({ name = '' }) => name },
  {
    name: 'device',
    title: t.device,
    cell: (session) => (
      <>
        {session.device ?? ''} {session.is_current && <span class="tag">{t.thisSession}</span>}
      </>
    ),
  },
  { name: 'address', title: t.address, cell: ({ address }) => address },
  { name: 'when', title: t.loggedInAt, cell: (session) => <Time at={num(session.created_at)} /> },
  { name: 'used', title: t.lastUsed, cell: (session) => <RelativeTime at={num(session.used_at)} /> },
  {
    name: 'actions',
    title: '',
    cell: (session) => (
      <ActionButton method="UserService/EndSession" class="small" onClick={() => askEnd(session)}>
        {t.endSession}
      </ActionButton>
    ),
  },
];

/** List of login sessions. */
export function Sessions(): JSX.Element {
  const [everyone, choose] = useState(false);
  const why = denialReason('UserService/ListUsers');
  const found = useWatch('UserService/ListSessions', { everyone });
  return (
    <section>
      <div class="section-head">
        <h2>{t.sessions}</h2>
        <div class="choices" role="group" aria-label={t.whoseSessions}>
          <button type="button" aria-pressed={!everyone} onClick={() => choose(false)}>
            {t.mine}
          </button>
          <button
            type="button"
            aria-pressed={everyone}
            aria-disabled={why !== undefined}
            title={why ?? ''}
            onClick={() => (why === undefined ? choose(true) : notify({ text: why, isBad: true }))}
          >
            {t.everybodys}
          </button>
        </div>
      </div>
      <Loaded watched={found}>
        {({ sessions = [] }) =>
          sessions.length === 0 ? (
            <p class="hint">{t.noSessions}</p>
          ) : (
            <Table
              label={t.sessions}
              class="sessions"
              columns={columns()}
              rows={sessions}
              keyOf={({ session_id: id = '' }) => id}
            />
          )
        }
      </Loaded>
    </section>
  );
}
