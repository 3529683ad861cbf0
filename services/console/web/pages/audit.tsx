import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { shortened } from '../format.ts';
import { Loaded } from '../components/loaded.tsx';
import { type CsvColumn, csvTime, csvZone, saveCsv } from '../save-csv.ts';
import { Field, FilterForm, TimeRangeSelect, timesOf } from '../components/run-filters.tsx';
import { Time } from '../components/text.tsx';
import { addressOf, route, runAddress, scheduleAddress, setQuery } from '../state/address.ts';
import { type AuditEntry as Entry, num, type Request } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { denialReason } from '../state/session.ts';
import { sentenceOf } from './change-sentence.ts';
import { fieldsOf, parseValue } from './changed-fields.ts';

function filterOf(query: URLSearchParams): Request<'AdminService/ListAudit'> {
  const text = (name: string): string => query.get(name) ?? '';
  return {
    caller: text('caller'),
    method: text('call'),
    node_group: text('group'),
    target: text('target'),
    page_token: text('before'),
    page_size: 100,
    ...timesOf(query),
  };
}

/** Fields that the CSV export writes unchanged. */
const plainCsvFields = [
  'caller',
  'address',
  'method',
  'node_group',
  'target',
  'old_value',
  'new_value',
  'reason',
  'message',
] as const;

/** Maximum fields shown for a change. The others are only in the raw view. */
const maxShownFields = 12;

function Fields({ entry }: { entry: Entry }): JSX.Element | null {
  const all = fieldsOf(entry);
  const fields = all.slice(0, maxShownFields);
  if (fields.length === 0) return null;
  const hasBefore = fields.some((field) => field.before !== '');
  const hasAfter = fields.some((field) => field.after !== '');
  return (
    <table class="changed-fields">
      {hasBefore && (
        <thead>
          <tr>
            <td />
            <th scope="col">{t.before}</th>
            {hasAfter && <th scope="col">{t.after}</th>}
          </tr>
        </thead>
      )}
      <tbody>
        {fields.map((field) => (
          <tr key={field.name}>
            <th scope="row">{field.name}</th>
            {hasBefore && <td>{shortened(field.before, 200)}</td>}
            {hasAfter && <td>{shortened(field.after, 200) || (hasBefore ? '–' : '')}</td>}
          </tr>
        ))}
        {all.length > fields.length && (
          <tr>
            <td colSpan={3}>{t.andMore(all.length - fields.length)}</td>
          </tr>
        )}
      </tbody>
    </table>
  );
}

/** Raw view of the recorded call, in the terms of the contract. */
function RawEntry({ entry }: { entry: Entry }): JSX.Element {
  const { method, old_value: before = '', new_value: after = '' } = entry;
  return (
    <details class="raw">
      <summary>{t.rawForm}</summary>
      <pre class="block">{[method, after, before && `${t.insteadOf} ${before}`].filter(Boolean).join('\n')}</pre>
    </details>
  );
}

/** Returns the URL of the changed object, if it has a page. */
function addressOfChanged({ method = '', target = '', node_group: group = '' }: Entry): string | undefined {
  if (target === '') return undefined;
  if (method.endsWith('Schedule') || method === 'SubmitJob') return scheduleAddress(group, target);
  const isId = /^[0-9a-f]{8}-[0-9a-f-]{27}$/.test(target);
  return isId &&
    [
      'CancelJob',
      'RetryJobs',
      'EraseJobs',
      'DismissFailures',
      'RunNow',
      'RunBackoffsNow',
      'SignalJob',
      'SendMessage',
      'ChangeWorkflow',
    ].includes(method)
    ? runAddress(target)
    : undefined;
}

function Change({ entry }: { entry: Entry }): JSX.Element {
  const { at, caller, address, message = '', reason } = entry;
  const href = addressOfChanged(entry);
  const sentence = sentenceOf(entry);
  const { cause } = parseValue(entry.new_value);
  return (
    <li class={reason === undefined ? '' : 'bad'} data-row>
      <Time at={num(at)} />
      <div>
        <p>
          {caller === undefined ? (
            <span class="soft">{address}</span>
          ) : (
            <a href={addressOf('audit', { caller })} title={address}>
              {caller}
            </a>
          )}{' '}
          {href === undefined ? sentence : <a href={href}>{sentence}</a>}
          {typeof cause === 'string' && (
            <>
              {' · '}
              <a href={addressOf('runs', { state: 'failed', cause, group: entry.node_group })}>{t.ofOneCause}</a>
            </>
          )}
        </p>
        {message !== '' && <p class="warn">{message}</p>}
        <Fields entry={entry} />
        <RawEntry entry={entry} />
      </div>
    </li>
  );
}

/** Filter for the kind of change. */
function KindFilter(): JSX.Element {
  const chosen = route.value.query.get('call') ?? '';
  const names = Object.entries(t.changes).map(([method, { name }]): [string, string] => [method, name]);
  return (
    <label class={chosen === '' ? '' : 'used'}>
      <span>{t.calledMethod}</span>
      <select
        value={chosen}
        onChange={({ currentTarget }) => setQuery({ call: currentTarget.value, before: undefined })}
      >
        <option value="">{t.all}</option>
        {[...names, ['SubmitJobs', t.submitted]].map(([method, name]) => (
          <option key={method} value={method}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}

function saveChanges(request: Request<'AdminService/ListAudit'>): void {
  saveCsv<'AdminService/ListAudit', Entry>({
    name: 'changes',
    method: 'AdminService/ListAudit',
    request,
    itemsOf: ({ entries }) => entries,
    columns: [
      ['at', ({ at }) => csvTime(at)],
      ...plainCsvFields.map((name): CsvColumn<Entry> => [name, (entry) => entry[name]]),
      ['jobs', ({ jobs }) => num(jobs)],
      ['run_count', ({ run_count: count }) => num(count)],
      ['task_ids', ({ task_ids: tasks = [] }) => tasks.join(', ')],
      csvZone,
    ],
  });
}

/** Page of the audit trail. */
export function Audit(): JSX.Element {
  const denial = denialReason('AdminService/ListAudit');
  if (denial === undefined) return <ChangeList />;
  return (
    <div class="empty">
      <h1>{t.pages.audit}</h1>
      <p>{denial}</p>
    </div>
  );
}

function ChangeList(): JSX.Element {
  const { query } = route.value;
  const key = query.toString();
  const request = useMemo(() => filterOf(query), [key]);
  const found = useWatch('AdminService/ListAudit', request);
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.audit}</h1>
        <button type="button" onClick={() => saveChanges(request)}>
          {t.saveCsv}
        </button>
      </header>
      <div class="filters">
        <FilterForm>
          <Field name="target" label={t.changedWhat} hint={t.changedWhatHint} isSearch />
          <Field name="caller" label={t.caller} />
          <KindFilter />
          <Field name="group" label={t.group} />
          <TimeRangeSelect />
          {key !== '' && (
            <a class="quiet" href="audit">
              {t.clearFilter}
            </a>
          )}
        </FilterForm>
      </div>
      <Loaded watched={found}>
        {({ entries = [], next_page_token: next = '' }) => (
          <>
            {entries.length === 0 ? (
              <div class="empty">
                <h2>{next === '' ? t.noChanges : t.nothingOnPage}</h2>
              </div>
            ) : (
              <ol class="audit" aria-label={t.pages.audit}>
                {/* Sums of submits are stored later than their time. */}
                {entries
                  .toSorted((a, b) => num(b.at) - num(a.at))
                  .map((entry) => (
                    <Change key={JSON.stringify(entry)} entry={entry} />
                  ))}
              </ol>
            )}
            <nav class="pager" aria-label={t.otherPages}>
              {query.has('before') && (
                <a href={addressOf('audit', { ...Object.fromEntries(query), before: undefined })}>{t.newest}</a>
              )}
              {next !== '' && (
                <a href={addressOf('audit', { ...Object.fromEntries(query), before: next })}>{t.older}</a>
              )}
            </nav>
          </>
        )}
      </Loaded>
    </>
  );
}
