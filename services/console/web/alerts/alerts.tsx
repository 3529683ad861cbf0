import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Entry } from '../catalog/kind-view.ts';
import { type Deletion, EntryList, type EntryListProps } from '../catalog/entry-list.tsx';
import { kindNamed } from '../catalog/kinds.ts';
import { errorText } from '../components/dialog.tsx';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { notify } from '../components/notice.tsx';
import { type Column, Table } from '../components/table.tsx';
import { Command, Time } from '../components/text.tsx';
import { call } from '../state/call.ts';
import { num, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { Problems } from './problems.tsx';
import { AcknowledgeButton } from './acknowledge.tsx';
import { SilenceButton } from './silence.tsx';
import { changeTexts } from '../texts/change-texts.ts';

export { CatalogPage } from '../catalog/entry-list.tsx';

type SentNotice = NonNullable<Response<'AlertService/ListNotices'>['notices']>[number];

/** Maximum notices shown, until the user asks for all. */
const maxShownNotices = 10;

const setupCommand =
  'lts alert setup ops --format mail --url smtp://user:password@mail.example.com:587 --mail-to ops@example.com';

const noticeColumns = (): Column<SentNotice>[] => [
  {
    name: 'state-cell',
    title: t.state,
    cell: ({ error }) => (
      <span class={`state ${error === undefined ? 'state-succeeded' : 'state-failed'}`}>
        <Icon name={error === undefined ? 'check' : 'cross'} />
        {error === undefined ? t.alerts.sent : t.alerts.notSent}
      </span>
    ),
  },
  { name: 'when', title: t.when, cell: ({ at }) => <Time at={num(at)} /> },
  { name: 'channel', title: t.alerts.channel, cell: ({ channel }) => channel },
  { name: 'task', title: t.alerts.notice, cell: ({ title }) => title },
  {
    name: 'message',
    title: '',
    cell: ({ error, tries }) => [num(tries) > 1 && t.attempts(num(tries)), error].filter(Boolean).join(' · '),
  },
];

function SentNotices(): JSX.Element {
  const denial = denialReason('AlertService/ListNotices');
  const found = useWatch('AlertService/ListNotices', denial === undefined ? {} : undefined);
  const [showsAll, setShowsAll] = useState(false);
  const { notices = [] } = found.data ?? {};
  const rows = showsAll ? notices : notices.slice(0, maxShownNotices);
  return (
    <section aria-label={t.alerts.notices}>
      <h2>{t.alerts.notices}</h2>
      {denial === undefined ? (
        <Loaded watched={found}>
          {() =>
            rows.length === 0 ? (
              <p class="hint">{t.alerts.noNotices}</p>
            ) : (
              <Table
                label={t.alerts.notices}
                class="sent-notices"
                columns={noticeColumns()}
                rows={rows}
                keyOf={({ channel, notice_id: id, at }) => `${channel} ${id} ${at}`}
                classOf={({ error }) => (error === undefined ? '' : 'bad')}
              />
            )
          }
        </Loaded>
      ) : (
        <p class="hint">{t.alerts.onlyAllGroups}</p>
      )}
      {rows.length < notices.length && (
        <button type="button" class="quiet" onClick={() => setShowsAll(true)}>
          {t.andMore(notices.length - rows.length)}
        </button>
      )}
    </section>
  );
}

function TestButton({ name }: { name: string }): JSX.Element | null {
  const [isBusy, setBusy] = useState(false);
  if (denialReason('AlertService/TestChannel') !== undefined) return null;
  const test = async (): Promise<void> => {
    setBusy(true);
    const error = await call('AlertService/TestChannel', { name }).then((answer) => answer.error, errorText);
    setBusy(false);
    notify(
      error === undefined ? { text: t.alerts.tested(name) } : { text: t.alerts.testFailed(name, error), isBad: true },
    );
  };
  return (
    <button
      type="button"
      class="small"
      aria-disabled={isBusy}
      // The second click of a double click would send a second notice.
      onClick={({ detail: clicks }) => isBusy || clicks > 1 || void test()}
    >
      {isBusy ? t.alerts.testing : t.alerts.test}
    </button>
  );
}

function NoChannel(): JSX.Element {
  return (
    <div class="empty">
      <h2>{t.alerts.noChannel}</h2>
      <p>{t.alerts.noChannelHelp}</p>
      <Command text={setupCommand} />
    </div>
  );
}

/** A silence ends early by its deletion. */
const earlyEndOf = ({ name, values }: Entry): Deletion | undefined =>
  Number(values['until']) <= now.peek()
    ? undefined
    : { title: t.alerts.endTitle(name), button: t.alerts.end, help: t.alerts.endHelp, done: t.alerts.ended(name) };

function Entries({ of, ...props }: { of: string } & Omit<EntryListProps, 'kind'>): JSX.Element | null {
  const kind = kindNamed(of);
  return kind === undefined ? null : <EntryList kind={kind} {...props} />;
}

/** Page of the open problems, the notices about them, and the channels, rules and silences. */
export function Alerts(): JSX.Element {
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.alerts}</h1>
      </header>
      <Problems
        buttonsOf={(problem) => (
          <>
            <AcknowledgeButton problem={problem} />
            <SilenceButton problem={problem} />
          </>
        )}
      />
      <SentNotices />
      <Entries of="channel" whenEmpty={<NoChannel />} buttonsOf={({ name }) => <TestButton name={name} />} />
      <Entries
        of="alert"
        noteOf={(rules) => rules.every(({ values }) => !values['to']) && <p class="warn">{changeTexts.noRuleSends}</p>}
        whenEmpty={<p class="hint">{t.alerts.noRules}</p>}
      />
      <Entries of="silence" deletionOf={earlyEndOf} />
    </>
  );
}
