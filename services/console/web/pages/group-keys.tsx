import type { JSX } from 'preact';
import { formatCount, formatTime } from '../format.ts';
import { ActionButton, ask } from '../components/dialog.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Field } from '../components/run-filters.tsx';
import { type Column, Table } from '../components/table.tsx';
import { addressOf, route, setQuery } from '../state/address.ts';
import { call } from '../state/call.ts';
import { type Key, num, type Queue, type Request, type Response } from '../state/calls.ts';
import { useWatch, type Watched } from '../state/live.ts';
import { keyTexts } from '../texts/key-texts.ts';
import { t } from '../texts/texts.ts';
import { askKeyLimits } from './limit-dialogs.tsx';
import { askPause, type PauseReply } from './pause-dialog.tsx';

const maxShownKeys = 20;

/** The keys of the chosen group. */
interface ShownKeys {
  group: string;
  /** All groups that have keys. */
  groups: readonly string[];
  found: Watched<Response<'AdminService/ListKeys'>>;
}

/** Watches the keys of the group in the URL, else of the first group that has any. Undefined if none has. */
export function useKeys(queues: readonly Queue[]): ShownKeys | undefined {
  const { query } = route.value;
  const groups = queues.flatMap(({ node_group: name = '', has_keys: hasKeys }) => (hasKeys ? [name] : [])).sort();
  const group = groups.find((name) => name === query.get('keys')) ?? groups[0];
  const request = group === undefined ? undefined : { node_group: group, limit_key: query.get('key') ?? '' };
  const found = useWatch('AdminService/ListKeys', request);
  if (group === undefined) return undefined;
  // The buttons of a former group's keys would change keys of this one.
  return { group, groups, found: found.isOld ? { ...found, data: undefined } : found };
}

/** Number of jobs that the keys of a group hold, as a link to these keys. */
export function HeldByKeys({ queue }: { queue: Queue }): JSX.Element | null {
  const held = num(queue.held_by_key);
  if (held === 0) return null;
  return (
    <a
      href={addressOf('groups', { keys: queue.node_group })}
      onClick={() => document.querySelector('#keys')?.scrollIntoView()}
    >
      {keyTexts().heldByKeys(formatCount(held))}
    </a>
  );
}

function KeyLimits({ limits = {}, own_limits: own = {}, paused_until: until }: Key): JSX.Element {
  const texts = keyTexts();
  const described = {
    max_running: limits.max_running && texts.maxRunning(formatCount(num(limits.max_running))),
    starts_per_second: limits.starts_per_second && texts.rate(String(limits.starts_per_second)),
    in_order: limits.in_order === undefined ? undefined : limits.in_order ? texts.inOrder : texts.anyOrder,
  };
  const parts = Object.entries(described).flatMap(([name, text]) =>
    typeof text === 'string' ? [name in own ? texts.own(text) : text] : [],
  );
  return (
    <>
      {limits.paused && <strong class="warn">{texts.paused} </strong>}
      {until && <strong class="warn">{t.pausedUntil(formatTime(num(until)))} </strong>}
      {parts.join(' · ')}
    </>
  );
}

function isPaused(key: Key): boolean {
  return Boolean(key.limits?.paused || key.paused_until);
}

function KeyButtons({ group, of }: { group: string; of: Key }): JSX.Element {
  const texts = keyTexts();
  const [key, wasPaused] = [of.limit_key ?? '', isPaused(of)];
  const set = (change: Request<'AdminService/SetKeyLimits'>): Promise<PauseReply> =>
    call('AdminService/SetKeyLimits', { node_group: group, limit_key: key, ...change });
  const hasJobs = num(of.running) + num(of.ready) + num(of.held) > 0;
  const help = hasJobs ? texts.pauseHelp : `${texts.noJobs} ${texts.pauseHelp}`;
  const pause = (): void => askPause({ title: texts.pauseTitle(key), help, done: texts.isPaused(key), set });
  const resume = (): void =>
    ask({
      title: texts.resumeTitle(key),
      body: <p>{texts.resumeHelp}</p>,
      button: texts.resume,
      run: async () => {
        await set({ limits: { paused: false } });
        return { text: texts.isResumed(key) };
      },
    });
  const action = { method: 'AdminService/SetKeyLimits', group, class: 'small' } as const;
  return (
    <div class="buttons">
      <ActionButton {...action} onClick={() => askKeyLimits(group, of)}>
        {t.limits}
      </ActionButton>
      <ActionButton {...action} onClick={wasPaused ? resume : pause}>
        {wasPaused ? texts.resume : texts.pause}
      </ActionButton>
    </div>
  );
}

function columnsOf(group: string): Column<Key>[] {
  const texts = keyTexts();
  const count = (title: string, field: 'running' | 'ready' | 'held'): Column<Key> => ({
    name: `number ${field}-jobs`,
    title,
    cell: (key) => formatCount(num(key[field])),
  });
  return [
    {
      name: 'task',
      title: texts.key,
      cell: ({ limit_key: key }) => <a href={addressOf('runs', { group, key })}>{key}</a>,
    },
    count(t.states.EXECUTING, 'running'),
    count(t.states.READY, 'ready'),
    count(texts.held, 'held'),
    { name: 'message', title: texts.limits, cell: (key) => <KeyLimits {...key} /> },
    { name: 'actions', title: '', cell: (key) => <KeyButtons group={group} of={key} /> },
  ];
}

/** The keys of one group that hold most jobs and the paused ones, or one key by its name. */
export function GroupKeys({ group, groups, found }: ShownKeys): JSX.Element {
  const texts = keyTexts();
  return (
    <section id="keys">
      <h2>{texts.title(group)}</h2>
      <div class="filters">
        <form class="fields" onSubmit={(event) => event.preventDefault()}>
          <label>
            <span>{t.group}</span>
            <select value={group} onChange={({ currentTarget }) => setQuery({ keys: currentTarget.value })}>
              {groups.map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
          <Field name="key" label={texts.exactKey} />
        </form>
      </div>
      <Loaded watched={found}>
        {({ keys = [], more }) =>
          keys.length === 0 ? (
            <p class="hint">{texts.none}</p>
          ) : (
            <>
              <Table
                label={texts.title(group)}
                class="group-keys"
                columns={columnsOf(group)}
                rows={keys.filter((key, at) => at < maxShownKeys || isPaused(key))}
                keyOf={({ limit_key: key = '' }) => key}
              />
              {(more === true || keys.length > maxShownKeys) && <p class="hint">{texts.more}</p>}
            </>
          )
        }
      </Loaded>
    </section>
  );
}
