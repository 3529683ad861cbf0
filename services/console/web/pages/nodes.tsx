import { Fragment, type JSX } from 'preact';
import { formatDuration, formatShare, shortened } from '../format.ts';
import { ActionButton, ask } from '../components/dialog.tsx';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { MissingTrackers } from '../components/missing.tsx';
import { type Column, Table } from '../components/table.tsx';
import { Command, Time } from '../components/text.tsx';
import { addressOf, route, setQuery } from '../state/address.ts';
import { call } from '../state/call.ts';
import { type Node, num } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';

/** Maximum clock offset without a warning. More makes times and leases unreliable. */
const maxClockOffsetMs = 1_000;
/** Maximum rows of one kind, until the user asks for all. */
const maxRows = 200;

function kindOf({ kind }: Node): keyof typeof t.kinds {
  return (kind ?? 'NODE_KIND_JOB_CLIENT').replace('NODE_KIND_', '') as keyof typeof t.kinds;
}

function stateOfNode({ state }: Node): keyof typeof t.nodeStates {
  return (state ?? 'NODE_STATE_ONLINE').replace('NODE_STATE_', '') as keyof typeof t.nodeStates;
}

function stateText(node: Node): string {
  const state = stateOfNode(node);
  return state === 'CUT_OFF' && !node.health?.store_fault ? t.withoutRegistry : t.nodeStates[state];
}

/** Whether a node needs attention. */
function isUnhealthy(node: Node): boolean {
  return ['LOST', 'BLOCKED', 'UNREACHABLE', 'CUT_OFF'].includes(stateOfNode(node));
}

function isGone(node: Node): boolean {
  return stateOfNode(node) === 'GONE';
}

function NodeState({ node }: { node: Node }): JSX.Element {
  const state = stateOfNode(node);
  const marks = { ONLINE: ['succeeded', 'check'], GONE: ['cancelled', 'ban'] } as const;
  const [colour, icon] = isUnhealthy(node)
    ? (['failed', 'warning'] as const)
    : (marks[state as keyof typeof marks] ?? ['ready', 'pause']);
  return (
    <span class={`state state-${colour}`}>
      <Icon name={icon} />
      {stateText(node)}
    </span>
  );
}

function Load({ node }: { node: Node }): JSX.Element | null {
  const threads = num(node.work_threads);
  if (threads === 0 || node.coordinator) return null;
  return (
    <a class="load soft" href={addressOf('runs', { worker: node.node_id, state: 'running' })}>
      <meter value={num(node.running)} max={threads} aria-label={t.busySlots} /> {num(node.running)} / {threads}
      {num(node.stopping) > 0 && <span class="warn"> {t.stopping(num(node.stopping))}</span>}
    </a>
  );
}

function NodeDetails({ node }: { node: Node }): JSX.Element {
  const offset = num(node.clock_offset);
  const { store_fault: ofStore, registry_fault: ofRegistry, address_fault: ofAddress } = node.health ?? {};
  const fault = ofStore ?? ofRegistry ?? ofAddress;
  return (
    <>
      {fault && <span class="warn">{fault}</span>}
      {isGone(node) && (
        <span>
          {t.lastSeen} <Time at={num(node.last_seen)} />
        </span>
      )}
      {node.release !== undefined && <span class="tag">{t.runsRelease(node.release)}</span>}
      {node.coordinator && <span class="tag">{t.coordinator}</span>}
      {node.master && <span class="tag">{t.master}</span>}
      {node.tags?.map((tag) => (
        <span key={tag} class="tag">
          {tag}
        </span>
      ))}
      {node.resources?.map(({ name = '', used = '', offered = '' }) => (
        <span key={name} class="tag">
          {t.resourceUse(name, used, offered)}
        </span>
      ))}
      {num(node.load) > 0 && (
        <span class={num(node.load) >= 1 ? 'warn' : 'soft'}>{t.hostLoad(formatShare(num(node.load)))}</span>
      )}
      {Math.abs(offset) > maxClockOffsetMs && <span class="warn"> {t.clockOff(formatDuration(Math.abs(offset)))}</span>}
      {node.tzdata !== undefined && <span class="soft">tzdata {node.tzdata}</span>}
    </>
  );
}

const columns: () => Column<Node>[] = () => [
  {
    name: 'state-cell',
    title: t.state,
    cell: (node) => <NodeState node={node} />,
  },
  { name: 'task', title: t.node, cell: (node) => <span class="code">{node.node_id}</span> },
  { name: 'group', title: t.group, cell: (node) => node.node_group },
  { name: 'load', title: t.busySlots, cell: (node) => <Load node={node} /> },
  {
    name: 'host',
    title: t.host,
    cell: (node) => (
      <span title={node.address}>
        {node.host ?? node.address} {num(node.pid) > 0 && <span class="soft">{node.pid}</span>}
      </span>
    ),
  },
  { name: 'when', title: t.since, cell: (node) => <Time at={num(node.since)} /> },
  { name: 'version', title: t.version, cell: (node) => node.version },
  { name: 'message', title: '', cell: (node) => <NodeDetails node={node} /> },
  { name: 'actions', title: '', cell: (node) => <Drain node={node} /> },
];

/** Button that drains or undrains a node. Receivers of results and gone workers have none, because they get no work. */
function Drain({ node }: { node: Node }): JSX.Element | null {
  const id = node.node_id ?? '';
  if (kindOf(node) === 'JOB_CLIENT' || isGone(node)) return null;
  const isDrained = stateOfNode(node) === 'DRAINED';
  const isTracker = kindOf(node) === 'JOB_TRACKER';
  const start = (): void =>
    ask({
      title: isDrained ? t.undrainTitle(id) : t.drainTitle(id),
      body: <p>{isDrained ? t.undrainHelp : isTracker ? t.drainTrackerHelp : t.drainHelp}</p>,
      button: isDrained ? t.undrain : t.drain,
      run: async () => {
        await call(isDrained ? 'AdminService/UndrainNode' : 'AdminService/DrainNode', { node_id: id });
        return { text: isDrained ? t.undrained(id) : t.drained(id) };
      },
    });
  return (
    <ActionButton method="AdminService/DrainNode" group={node.node_group ?? ''} class="small" onClick={start}>
      {isDrained ? t.undrain : t.drain}
    </ActionButton>
  );
}

/** Whether the row of a node contains all the words. */
function hasWords(node: Node, words: readonly string[]): boolean {
  const { node_id: id, node_group: group, host, address, version, tags = [], resources = [] } = node;
  const text = [
    id,
    group,
    host,
    address,
    version,
    node.release,
    node.master ? t.master : '',
    stateText(node),
    ...tags,
    ...resources.map(({ name }) => name),
  ]
    .join(' ')
    .toLowerCase();
  return words.every((word) => text.includes(word));
}

/** Table of the nodes of one kind, unhealthy ones first and gone ones last. */
function NodeList({ title, nodes }: { title: string; nodes: readonly Node[] }): JSX.Element {
  const sorted = nodes.toSorted(
    (a, b) => Number(isUnhealthy(b)) - Number(isUnhealthy(a)) || Number(isGone(a)) - Number(isGone(b)),
  );
  const rows = route.value.query.has('all') ? sorted : sorted.slice(0, maxRows);
  return (
    <section>
      <h2>
        {title} <span class="soft">{nodes.filter((node) => !isGone(node) && !node.coordinator).length}</span>
      </h2>
      <Table
        label={title}
        class="nodes"
        columns={columns()}
        rows={rows}
        keyOf={(node) => `${node.node_id} ${node.node_group} ${node.incarnation}`}
        classOf={(node) => (isUnhealthy(node) ? 'bad' : '')}
      />
      {rows.length < nodes.length && (
        <button type="button" class="quiet" onClick={() => setQuery({ all: '1' })}>
          {t.andMore(nodes.length - rows.length)}
        </button>
      )}
    </section>
  );
}

/** Page of the nodes, with their state, load and version. */
export function Nodes(): JSX.Element {
  const found = useWatch('AdminService/ListNodes', { with_gone: true });
  const group = route.value.query.get('group');
  const text = route.value.query.get('text') ?? '';
  const words = text.toLowerCase().match(/\S+/g) ?? [];
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.nodes}</h1>
        {group !== null && (
          <a class="button" href="nodes">
            {t.group}: {shortened(group, 24)} <Icon name="cross" />
          </a>
        )}
      </header>
      <div class="filters">
        <div class="fields">
          <label>
            <span>{t.find}</span>
            <input data-search value={text} onInput={(event) => setQuery({ text: event.currentTarget.value })} />
          </label>
        </div>
      </div>
      <Loaded watched={found}>
        {({ nodes = [], missing = [] }) => {
          const matching = nodes.filter(
            (node) => (group === null || node.node_group === group) && hasWords(node, words),
          );
          return (
            <>
              <MissingTrackers addresses={missing} />
              {words.length > 0 && matching.length === 0 && <p class="empty">{t.nothingFits}</p>}
              {(['JOB_TRACKER', 'TASK_TRACKER', 'JOB_CLIENT'] as const).map((kind) => {
                const ofKind = matching.filter((node) => kindOf(node) === kind);
                const hasNoWorker = kind === 'TASK_TRACKER' && words.length === 0 && ofKind.every(isGone);
                return (
                  <Fragment key={kind}>
                    {ofKind.length > 0 && <NodeList title={t.kinds[kind]} nodes={ofKind} />}
                    {hasNoWorker && <NoWorker group={group ?? ofKind[0]?.node_group ?? 'demo'} />}
                  </Fragment>
                );
              })}
            </>
          );
        }}
      </Loaded>
    </>
  );
}

function NoWorker({ group }: { group: string }): JSX.Element {
  return (
    <div class="empty">
      <h2>{t.noWorkers}</h2>
      <p>{t.noWorkersHelp}</p>
      <Command text={`lts task-tracker --group ${group} --runners ./runners.mjs`} />
    </div>
  );
}
