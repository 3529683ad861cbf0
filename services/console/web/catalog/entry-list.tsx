import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ActionBar } from '../actions/action-bar.tsx';
import type { CalendarRule } from '../../../../shared/grpc/generated/lts/v1/CalendarRule.ts';
import { ask, type Confirmation, errorText } from '../components/dialog.tsx';
import { Loaded } from '../components/loaded.tsx';
import { type Column, Table } from '../components/table.tsx';
import { RelativeTime, Time } from '../components/text.tsx';
import { formatCount, formatDuration, shortened } from '../format.ts';
import { call } from '../state/call.ts';
import { num } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { type Entry, type FieldForm, type KindView, mayWrite, type Values } from './kind-view.ts';
import { allKinds, kindNamed, titleOfField, titleOfKind } from './kinds.ts';
import { notify } from '../components/notice.tsx';

export interface EntryListProps {
  kind: KindView;
  /** Whether the list is the whole page, and so has its heading. */
  isPage?: boolean;
  /** Shown in place of an empty list. */
  whenEmpty?: ComponentChildren;
  /** Returns a note below a complete list. */
  noteOf?: (entries: readonly Entry[]) => ComponentChildren;
  /** Returns further buttons of a row. */
  buttonsOf?: (entry: Entry) => ComponentChildren;
  /** Returns the wording of a deletion, if it means more than that. */
  deletionOf?: (entry: Entry) => Deletion | undefined;
}

export type Deletion = Pick<Confirmation, 'title'> & { button: string; help: string; done: string };

const maxListedRules = 5;

/** Loads and opens the form of an entry, or of a new one. */
export function askEntry(kind: KindView, entry?: Entry, changes: Values = {}): void {
  import('./entry-form.tsx').then(
    ({ openEntryForm }) => openEntryForm({ kind, entry, changes }),
    (error: unknown) => notify({ text: errorText(error), isBad: true }),
  );
}

function CalendarRules({ rules }: { rules: readonly CalendarRule[] }): JSX.Element {
  return (
    <>
      {rules.slice(0, maxListedRules).map(({ open, days, hours, cron, note }, index) => (
        <div key={index}>
          {shortened([days?.join(', '), hours, cron].join(' '), 100)} {open ? t.calendars.open : t.calendars.closed}{' '}
          <span class="soft">{note}</span>
        </div>
      ))}
      {rules.length > maxListedRules && t.andMore(rules.length - maxListedRules)}
    </>
  );
}

const cells: Record<FieldForm, (value: unknown) => ComponentChildren> = {
  text: (value) => shortened(String(value), 500),
  area: (value) => shortened(String(value)),
  flag: () => '✓',
  pairs: (value) => shortened(Object.keys(value as object).join(', ')),
  rules: (value) => <CalendarRules rules={value as CalendarRule[]} />,
  list: (value) => shortened((value as string[]).join(', '), 500),
  number: (value) => formatCount(Number(value)),
  duration: (value) => formatDuration(Number(value)),
  time: (value) => (
    <>
      <Time at={Number(value)} />{' '}
      <span class="soft">
        <RelativeTime at={Number(value)} />
      </span>
    </>
  ),
  json: (value) => <span class="code">{shortened(JSON.stringify(value))}</span>,
};

function RowButtons({ kind, entry, buttonsOf, deletionOf }: EntryListProps & { entry: Entry }): JSX.Element {
  const { name, revision } = entry;
  const { help, done, ...question } = deletionOf?.(entry) ?? {
    title: t.deleteTitle(name),
    button: t.delete,
    help: t.catalog.deleteHelp,
    done: t.deleted(name),
  };
  const remove = (): void =>
    ask({
      ...question,
      body: <p>{help}</p>,
      isDangerous: true,
      run: async () => {
        await call('CatalogService/DeleteCatalogEntry', { kind: kind.name, name, expected_revision: revision });
        return { text: done };
      },
    });
  return (
    <div class="buttons">
      {buttonsOf?.(entry)}
      {mayWrite(kind, entry.values) && (
        <ActionBar
          row={name}
          main={{ label: t.edit, run: () => askEntry(kind, entry) }}
          more={[{ label: question.button, icon: 'trash', isDangerous: true, run: remove }]}
        />
      )}
    </div>
  );
}

/** Table with a column for each field that any of the entries has. */
function EntryTable({ entries, ...list }: EntryListProps & { entries: readonly Entry[] }): JSX.Element {
  const { kind } = list;
  const used = kind.fields.filter(({ name }) => entries.some(({ values }) => values[name] !== undefined));
  const columns: Column<Entry>[] = [
    { name: 'task', title: t.catalog.name, cell: ({ name }) => name },
    ...used.map(({ name, form }) => ({
      name: `value field-${name}`,
      title: titleOfField(kind, name),
      cell: ({ values }: Entry) =>
        values[name] === undefined ? t.catalog.kinds[kind.name]?.defaults?.[name] : cells[form](values[name]),
    })),
    { name: 'actions', title: '', cell: (entry) => <RowButtons {...list} entry={entry} /> },
  ];
  return (
    <div style={{ '--value-columns': used.length + 1 }}>
      <Table label={titleOfKind(kind)} class="entries" columns={columns} rows={entries} keyOf={({ name }) => name} />
    </div>
  );
}

/** The entries of any kind of the catalog, with buttons to add, change and delete them. */
export function EntryList(props: EntryListProps): JSX.Element {
  const { kind, isPage = false, whenEmpty } = props;
  const [pageToken, setPageToken] = useState('');
  const found = useWatch('CatalogService/ListCatalog', { kind: kind.name, page_token: pageToken });
  const next = found.data?.next_page_token;
  const Heading = isPage ? 'h1' : 'h2';
  return (
    <section class={isPage ? 'whole-page' : ''} aria-label={titleOfKind(kind)}>
      <div class={isPage ? 'page-head' : 'section-head'}>
        <Heading>{titleOfKind(kind)}</Heading>
        {mayWrite(kind) && (
          <button type="button" onClick={() => askEntry(kind)}>
            {t.catalog.add}
          </button>
        )}
      </div>
      <Loaded watched={found}>
        {({ entries = [] }) => {
          if (entries.length === 0) return whenEmpty ?? <p class="hint">{t.catalog.none}</p>;
          const rows = entries.map(({ name = '', revision, value }) => ({
            name,
            revision: num(revision),
            values: (value as Record<string, Values> | undefined)?.[kind.name] ?? {},
          }));
          return (
            <>
              <EntryTable {...props} entries={rows} />
              {pageToken === '' && next === undefined && props.noteOf?.(rows)}
            </>
          );
        }}
      </Loaded>
      {(pageToken !== '' || next !== undefined) && (
        <nav class="pager" aria-label={t.otherPages}>
          <button type="button" disabled={pageToken === ''} onClick={() => setPageToken('')}>
            {t.firstPage}
          </button>
          <button type="button" disabled={next === undefined} onClick={() => setPageToken(next ?? '')}>
            {t.nextPage}
          </button>
        </nav>
      )}
    </section>
  );
}

/** Page of one kind. For any other name, it links to the kinds that exist. */
export function CatalogPage({ name }: { name: string }): JSX.Element {
  const kind = kindNamed(name);
  if (kind !== undefined) return <EntryList key={name} kind={kind} isPage />;
  return (
    <div class="empty">
      <h1>{name === '' ? t.catalog.title : t.noSuchPage}</h1>
      <div class="buttons">
        {allKinds().map((each) => (
          <a key={each.name} class="button" href={`catalog/${each.name}`}>
            {titleOfKind(each)}
          </a>
        ))}
      </div>
    </div>
  );
}
