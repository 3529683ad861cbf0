import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { addressOf, navigate, mainPages, runAddress, scheduleAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import type { Job, Run } from '../state/calls.ts';
import { mayOpen } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { Dialog } from './dialog.tsx';
import { Icon, type IconName } from './icon.tsx';
import { stateIcons, stateOf } from './state.tsx';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** An entry of the global search, with the page that it opens. */
interface SearchEntry {
  icon: IconName;
  text: string;
  /** The id or name, if `text` has more. */
  id?: string;
  /** Kind of the entry, such as "schedule". */
  kind: string;
  href: string;
  /** Sort rank. Kinds that users search for more often have a smaller one. */
  rank: number;
}

const isOpen = signal(false);
const maxResults = 10;
/** Pause in typing after which the text is looked up as a task id. */
const typingMs = 100;
const idPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** Opens the global search. */
export function openGlobalSearch(): void {
  isOpen.value = true;
}

/** Renders the global search while it is open. */
export function GlobalSearch(): JSX.Element | null {
  return isOpen.value ? <Search close={() => (isOpen.value = false)} /> : null;
}

const pageEntries = (): SearchEntry[] =>
  ([...mainPages, ['settings', 'settings'], ['new', 'new']] as const)
    .filter(([name]) => mayOpen(name))
    .map(([name, path]) => ({
      icon: 'right',
      text: t.pages[name],
      kind: t.page,
      href: addressOf(path),
      rank: 0,
    }));

function labelOf(job: Job | undefined): string {
  return [shownTaskId(job), job?.title].filter(Boolean).join(' · ');
}

async function loadSchedules(): Promise<SearchEntry[]> {
  const entries: SearchEntry[] = [];
  let token = '';
  do {
    const page = await call('ScheduleService/ListSchedules', { page_size: 1_000, page_token: token });
    for (const { job = {}, state } of page.schedules ?? []) {
      const kind = state === 'SCHEDULE_STATE_SUSPENDED' ? t.suspendedSchedule : t.schedule;
      const { task_id: task = '', node_group: group = '' } = job;
      entries.push({
        icon: 'calendar',
        text: labelOf(job),
        id: shownTaskId(job),
        kind: `${kind} · ${group}`,
        href: scheduleAddress(group, task),
        rank: 0,
      });
    }
    token = page.next_page_token ?? '';
  } while (token !== '' && entries.length < 5_000);
  return entries;
}

async function loadGroups(): Promise<SearchEntry[]> {
  const { queues = [] } = await call('AdminService/ListQueues', {});
  return queues.map(({ node_group: group = '' }) => ({
    icon: 'groups',
    text: group,
    kind: t.group,
    href: addressOf('runs', { group }),
    rank: 1,
  }));
}

async function loadNodes(): Promise<SearchEntry[]> {
  const { nodes = [] } = await call('AdminService/ListNodes', {});
  return nodes
    .filter(({ kind }) => kind === 'NODE_KIND_TASK_TRACKER')
    .map(({ node_id: id = '' }) => ({
      icon: 'nodes',
      text: id,
      kind: t.worker,
      href: addressOf('runs', { worker: id }),
      rank: 2,
    }));
}

/** Loads entries for the types of the newest runs, and for the newest run of each task. */
async function loadRuns(): Promise<SearchEntry[]> {
  const { instances = [] } = await call('AdminService/ListInstances', { page_size: 200 });
  const types = new Set(instances.map(({ job }) => job?.type ?? ''));
  return [
    ...[...types]
      .filter((type) => type !== '')
      .map((type): SearchEntry => ({
        icon: 'list',
        text: type,
        kind: t.type,
        href: addressOf('runs', { type }),
        rank: 1,
      })),
    ...runEntries(instances),
  ];
}

/** Returns an entry for the newest run of each task. */
function runEntries(runs: readonly Run[]): SearchEntry[] {
  const newest = new Map(runs.toReversed().map((run) => [`${run.job?.node_group} ${run.job?.task_id}`, run]));
  return [...newest.values()].map((run) => ({
    icon: stateIcons[stateOf(run)],
    text: labelOf(run.job),
    id: shownTaskId(run.job),
    kind: `${t.run} · ${t.states[stateOf(run)]} · ${run.job?.node_group}`,
    href: runAddress(run.instance_id ?? ''),
    rank: 1,
  }));
}

/** Loads the runs of the task with exactly this id, however old they are. */
async function loadTask(id: string): Promise<SearchEntry[]> {
  if (id === '') return [];
  const { instances = [] } = await call('AdminService/ListInstances', { task_id: id, page_size: 20 });
  return runEntries(instances).map((entry) => ({ ...entry, id }));
}

/** Returns the entries that do not depend on the typed text, as they arrive. */
function useKnownEntries(): readonly SearchEntry[] {
  const [entries, setEntries] = useState<readonly SearchEntry[]>(pageEntries);
  useEffect(() => {
    for (const load of [loadSchedules, loadGroups, loadNodes, loadRuns])
      void load().then(
        (found) => setEntries((known) => [...known, ...found]),
        () => undefined,
      );
  }, []);
  return entries;
}

/** Returns the entries of the task that was last looked up, with its id. */
function useTaskEntries(id: string): { id: string; entries: readonly SearchEntry[] } {
  const [found, setFound] = useState({ id: '', entries: [] as SearchEntry[] });
  useEffect(() => {
    let isCurrent = true;
    const show = (entries: SearchEntry[]): unknown => isCurrent && setFound({ id, entries });
    const timer = setTimeout(() => void loadTask(id).then(show, () => show([])), typingMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [id]);
  return found;
}

/** Returns the entries that contain every word. Those with exactly this id come first, then those that begin with the first word. */
function matching(entries: readonly SearchEntry[], text: string): SearchEntry[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const [first = ''] = words;
  const found = [...new Map(entries.map((entry) => [entry.href, entry])).values()].filter((entry) => {
    const all = `${entry.text} ${entry.kind}`.toLowerCase();
    return entry.id === text || words.every((word) => all.includes(word));
  });
  const rank = (entry: SearchEntry): number => {
    if ((entry.id ?? entry.text) === text) return entry.rank - 10;
    const at = entry.text.toLowerCase().indexOf(first);
    return 2 * entry.rank + (at === 0 ? 0 : at > 0 ? 1 : 10);
  };
  return found.toSorted((a, b) => rank(a) - rank(b)).slice(0, maxResults);
}

/** Search actions for free text. */
function searchActions(text: string): SearchEntry[] {
  if (text === '') return [];
  if (idPattern.test(text)) return [{ icon: 'play', text, kind: t.run, href: runAddress(text.toLowerCase()), rank: 0 }];
  return [
    { icon: 'search', text, kind: t.runsOfTask, href: addressOf('runs', { task: text }), rank: 0 },
    { icon: 'search', text, kind: t.search.runsOfKey, href: addressOf('runs', { key: text }), rank: 0 },
    { icon: 'search', text, kind: t.search.runsWith, href: addressOf('runs', { text }), rank: 0 },
    { icon: 'search', text, kind: t.search.schedulesWith, href: addressOf('schedules', { text }), rank: 0 },
  ];
}

function Search({ close }: { close: () => void }): JSX.Element {
  const [text, setText] = useState('');
  const entries = useKnownEntries();
  const [chosen, choose] = useState(0);
  const wanted = text.trim();
  const ofTask = useTaskEntries(wanted);
  const shown = useMemo(
    () => [...matching([...entries, ...ofTask.entries], wanted), ...searchActions(wanted)],
    [entries, ofTask, wanted],
  );
  const follow = (entry: SearchEntry | undefined): void => {
    if (entry === undefined) return;
    close();
    navigate(entry.href);
  };
  // Enter waits for the task with the typed id, so that it never opens one with a similar id in its place.
  const [isEntered, setEntered] = useState(false);
  const isDecided = ofTask.id === wanted || chosen > 0;
  useEffect(() => {
    if (isEntered && isDecided) follow(shown[chosen]);
  }, [isEntered, isDecided]);
  const onKey = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) choose((chosen + step + shown.length) % Math.max(shown.length, 1));
    else if (event.key !== 'Enter') return;
    else if (isDecided) follow(shown[chosen]);
    else setEntered(true);
    event.preventDefault();
  };
  return (
    <Dialog label={t.findAnything} class="jump" onClose={close}>
      <input
        type="text"
        role="combobox"
        aria-expanded="true"
        aria-controls="goals"
        aria-activedescendant={`goal-${chosen}`}
        aria-label={t.findAnything}
        placeholder={t.jumpHelp}
        value={text}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => {
          setText(event.currentTarget.value);
          choose(0);
          setEntered(false);
        }}
        onKeyDown={onKey}
      />
      <SearchResults entries={shown} chosen={chosen} choose={choose} follow={follow} />
    </Dialog>
  );
}

function SearchResults(props: {
  entries: readonly SearchEntry[];
  chosen: number;
  choose: (index: number) => void;
  follow: (entry: SearchEntry) => void;
}): JSX.Element {
  return (
    <ul id="goals" role="listbox" aria-label={t.results}>
      {props.entries.map((entry, index) => (
        <li
          key={`${entry.href} ${index}`}
          id={`goal-${index}`}
          role="option"
          aria-selected={index === props.chosen}
          onClick={() => props.follow(entry)}
          onMouseMove={() => props.choose(index)}
        >
          <Icon name={entry.icon} />
          <span class="name">{entry.text}</span>
          <span class="soft">{entry.kind}</span>
        </li>
      ))}
    </ul>
  );
}
