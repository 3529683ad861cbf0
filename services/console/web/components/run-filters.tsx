import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { failureStates } from '../../../../shared/job/run-states.ts';
import { parseDuration } from '../../../../shared/time/duration.ts';
import { formatCount } from '../format.ts';
import { addressOf, route, setQuery } from '../state/address.ts';
import { num, type Queue, type Request, type Run } from '../state/calls.ts';
import { preferences } from '../state/preferences.ts';
import { t } from '../texts/texts.ts';
import { CauseName } from './cause-name.tsx';
import { Icon } from './icon.tsx';
import type { StateName } from './state.tsx';

/** States of each filter choice, by its name in the URL. */
const choices = {
  failed: ['FAILED', 'LOST', 'MISSED'],
  retrying: ['WAITING'],
  running: ['EXECUTING', 'CANCELLING'],
  ready: ['READY'],
  waiting: ['WAITING'],
  succeeded: ['SUCCEEDED'],
  others: ['CANCELLED', 'REPLACED', 'DISCARDED'],
} as const satisfies Record<string, readonly StateName[]>;

type Choice = keyof typeof choices;
export const choiceNames = Object.keys(choices) as Choice[];

const hour = 3_600_000;
export const spans: Readonly<Record<string, number>> = { '1h': hour, '24h': 24 * hour, '7d': 7 * 24 * hour };

/** Parses a time from the URL, in the viewer's zone. */
export function timeOf(text: string | null): number {
  if (text === null || text === '') return 0;
  const at = Date.parse(preferences.value.zone === 'utc' ? `${text}Z` : text);
  return Number.isNaN(at) ? 0 : at;
}

/** Formats a time for the URL, to the minute. The inverse of `timeOf`. */
export function minuteText(at: number): string {
  const offset = preferences.value.zone === 'utc' ? 0 : new Date(at).getTimezoneOffset();
  return new Date(at - offset * 60_000).toISOString().slice(0, 16);
}

/** Reads the time range from the URL. `usual` is the default span. */
export function timesOf(query: URLSearchParams, usual = ''): { time_from: number; time_before: number } {
  const isCustom = query.has('from') || query.has('to');
  const span = spans[query.get('last') ?? (isCustom ? '' : usual)];
  if (span === undefined) return { time_from: timeOf(query.get('from')), time_before: timeOf(query.get('to')) };
  // Round to full minutes, so that browsers which ask within the same minute share one poll.
  return { time_from: Math.floor((Date.now() - span) / 60_000) * 60_000, time_before: 0 };
}

let last: { key: string; filter: Request<'AdminService/ListInstances'> } | undefined;

/** Returns the search request for a URL. It is cached while the URL is unchanged, since page tokens belong to it. */
export function filterOf(query: URLSearchParams): Request<'AdminService/ListInstances'> {
  const key = query.toString();
  if (last?.key !== key) last = { key, filter: readFilter(query) };
  return last.filter;
}

function readFilter(query: URLSearchParams): Request<'AdminService/ListInstances'> {
  const text = (name: string): string => query.get(name) ?? '';
  const choice = text('state');
  const states = Object.hasOwn(choices, choice)
    ? choices[choice as Choice].map((state) => `INSTANCE_STATE_${state}` as const)
    : [];
  const failure = failureStates.find((state) => state.toLowerCase() === text('failure'));
  return {
    node_group: text('group'),
    task_id: text('task'),
    type: text('type'),
    task_tracker: text('worker'),
    parent: text('parent'),
    cause: text('cause'),
    with_parts: query.has('parts'),
    with_steps: true,
    ...(text('text') === '' ? {} : { text: text('text'), in_payloads: query.has('payloads') }),
    ...(text('key') === '' ? {} : { limit_key: text('key') }),
    ...(choice === 'retrying' && { in_backoff: true }),
    ...(choice === 'failed' && failure && { failure_state: `FAILURE_STATE_${failure}` }),
    ...(text('took') !== '' && { min_duration: parseDuration(text('took')) ?? 0 }),
    page_token: text('before'),
    states,
    ...timesOf(query),
  };
}

/** Whether the URL has any filter. */
export function hasFilter(query: URLSearchParams): boolean {
  return [...query.keys()].length > 0;
}

/** Formats the count of a live state. Ended runs have no count, because counting them costs too much. */
function countOf(choice: Choice, queues: readonly Queue[]): string {
  const fields = { retrying: 'in_backoff', running: 'executing', ready: 'ready', waiting: 'waiting' } as const;
  const field = fields[choice as 'ready'];
  if (field === undefined) return '';
  return formatCount(queues.reduce((sum, queue) => sum + num(queue[field]), 0));
}

/** Filter bar of the run list. Each filter is a query parameter. */
export function Filters({ queues, first }: { queues: readonly Queue[]; first: Run | undefined }): JSX.Element {
  const { query } = route.value;
  const rest = { ...Object.fromEntries(query), before: undefined };
  // Only failed runs have these states.
  const ofTab = (state: string | undefined): string => addressOf('runs', { ...rest, state, failure: undefined });
  const chosen = query.get('state') ?? '';
  const group = query.get('group');
  // The counts cover whole groups, so they are hidden under other filters.
  const isCounted = [...query.keys()].every((name) => ['state', 'group', 'before'].includes(name));
  const counted = group === null ? queues : queues.filter((queue) => queue.node_group === group);
  return (
    <div class="filters">
      <nav class="choices" aria-label={t.state}>
        <a href={ofTab(undefined)} aria-current={chosen === '' ? 'true' : undefined}>
          {t.all}
        </a>
        {choiceNames.map((name) => (
          <a key={name} href={ofTab(name)} aria-current={chosen === name ? 'true' : undefined}>
            {t.choices[name]} <span class="count">{isCounted && countOf(name, counted)}</span>
          </a>
        ))}
      </nav>
      <FilterForm>
        <TextFields />
        <Field name="task" label={t.task} />
        <Field name="type" label={t.type} />
        <Field name="group" label={t.group} values={queues.map((queue) => queue.node_group ?? '')} />
        <Field name="key" label={t.limitKey} />
        <Field name="worker" label={t.worker} />
        <Field name="took" label={t.failures.tookAtLeast} hint={t.failures.durationHint} problemOf={durationProblem} />
        {chosen === 'failed' && <FailureStateSelect />}
        <TimeRangeSelect />
        {(query.has('text') || group !== null) && (
          <a class="quiet" href={addressOf('schedules', { text: query.get('text') ?? '', group: group ?? '' })}>
            {query.has('payloads') ? t.search.butNoPayloads : t.search.itsSchedules}
          </a>
        )}
        {hasFilter(query) && (
          <a class="quiet" href="runs">
            {t.clearFilter}
          </a>
        )}
      </FilterForm>
      {query.has('cause') && (
        <p class="of-cause">
          {t.ofCause}: <CauseName id={query.get('cause') ?? ''} known={first} />{' '}
          <a class="quiet" href={addressOf('runs', { ...rest, cause: undefined, parts: undefined })}>
            {t.anyCause}
          </a>
        </p>
      )}
    </div>
  );
}

function durationProblem(text: string): string {
  return text === '' || parseDuration(text) !== undefined ? '' : t.badDuration(t.failures.tookAtLeast, text);
}

function FailureStateSelect(): JSX.Element {
  const value = route.value.query.get('failure') ?? '';
  return (
    <label class={value === '' ? '' : 'used'}>
      <span>{t.failures.failure}</span>
      <select value={value} onChange={(event) => setQuery({ failure: event.currentTarget.value, before: undefined })}>
        <option value="">{t.failures.anyState}</option>
        {failureStates.map((state) => (
          <option key={state} value={state.toLowerCase()}>
            {t.failures.states[state]}
          </option>
        ))}
      </select>
    </label>
  );
}

/** The fields of a filter. On a phone they are behind a button that counts those in use. */
export function FilterForm({ children }: { children: ComponentChildren }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const used = [...route.value.query.keys()].filter(
    (name) => !['state', 'before', 'after', 'view', 'sort'].includes(name),
  );
  return (
    <>
      <button type="button" class="filter-button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name="search" /> {t.filters} {used.length > 0 && <strong>{used.length}</strong>}
      </button>
      <form class="fields" onSubmit={(event) => event.preventDefault()}>
        {children}
      </form>
    </>
  );
}

/** Fields of the text search: the text, and whether to search payloads. */
function TextFields(): JSX.Element {
  const { query } = route.value;
  return (
    <>
      <Field name="text" label={t.search.contains} hint={t.search.inRuns} isSearch />
      {query.has('text') && (
        <label class="check">
          <input
            type="checkbox"
            checked={query.has('payloads')}
            onChange={({ currentTarget }) =>
              setQuery({ payloads: currentTarget.checked ? '1' : undefined, before: undefined })
            }
          />
          {t.search.inPayloads}
        </label>
      )}
    </>
  );
}

/** Text field of a filter. It applies on change, not on input, because each letter would start a search. */
export function Field(props: {
  name: string;
  label: string;
  values?: readonly string[];
  hint?: string;
  isSearch?: boolean;
  /** Returns why a text is no value of the filter, or an empty text. */
  problemOf?: (text: string) => string;
}): JSX.Element {
  const { name, label, values } = props;
  const value = route.value.query.get(name) ?? '';
  // Keep the typed text in state, so that a render with new data does not reset it.
  const [typed, setTyped] = useState<string | undefined>(undefined);
  const [problem, setProblem] = useState('');
  return (
    <label class={value === '' ? '' : 'used'}>
      <span>{label}</span>
      <input
        name={name}
        value={typed ?? value}
        placeholder={props.hint}
        autocomplete="off"
        spellcheck={false}
        list={values === undefined ? undefined : `values-${name}`}
        data-search={props.isSearch}
        onInput={(event) => setTyped(event.currentTarget.value)}
        aria-invalid={problem !== ''}
        onBlur={() => problem === '' && setTyped(undefined)}
        onChange={(event) => {
          const text = event.currentTarget.value.trim();
          const found = props.problemOf?.(text) ?? '';
          setProblem(found);
          if (found !== '') return;
          setQuery({ [name]: text, before: undefined, after: undefined });
          setTyped(undefined);
        }}
      />
      {problem !== '' && (
        <small class="warn" role="alert">
          {problem}
        </small>
      )}
      {values && (
        <datalist id={`values-${name}`}>
          {values.map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
    </label>
  );
}

/** Selector of a time range. With a default range, it does not offer "any time". */
export function TimeRangeSelect({ usual }: { usual?: string }): JSX.Element {
  const { query } = route.value;
  const isCustom = query.has('from') || query.has('to');
  const value = isCustom ? 'own' : (query.get('last') ?? usual ?? '');
  const choose = (next: string): void => {
    const from = next === 'own' ? new Date(Date.now() - 24 * hour).toISOString().slice(0, 11) + '00:00' : undefined;
    setQuery({ last: next === 'own' ? undefined : next, from, to: undefined, before: undefined });
  };
  return (
    <>
      <label class={value === (usual ?? '') ? '' : 'used'}>
        <span>{t.time}</span>
        <select value={value} onChange={(event) => choose(event.currentTarget.value)}>
          {usual === undefined && <option value="">{t.anyTime}</option>}
          {Object.keys(spans).map((span) => (
            <option key={span} value={span}>
              {t.spans[span as keyof typeof t.spans]}
            </option>
          ))}
          <option value="own">{t.ownTime}</option>
        </select>
      </label>
      {isCustom && <TimeBoundInput name="from" label={t.from} />}
      {isCustom && <TimeBoundInput name="to" label={t.to} />}
    </>
  );
}

/** Input for one end of a time range. An incomplete time is ignored: read as no bound, it would widen bulk actions. */
function TimeBoundInput({ name, label }: { name: 'from' | 'to'; label: string }): JSX.Element {
  const value = route.value.query.get(name) ?? '';
  const [isIncomplete, setIncomplete] = useState(false);
  const take = ({ value: typed, validity }: HTMLInputElement): void => {
    if (!validity.badInput && typed !== value) setQuery({ [name]: typed, before: undefined });
  };
  return (
    <label class="moment">
      <span>{label}</span>
      <input
        type="datetime-local"
        value={isIncomplete ? '' : value}
        onChange={({ currentTarget }) => {
          setIncomplete(currentTarget.validity.badInput);
          take(currentTarget);
        }}
        // Emptying the last part of the field causes no change event.
        onBlur={({ currentTarget }) => {
          take(currentTarget);
          setIncomplete(false);
        }}
      />
    </label>
  );
}
