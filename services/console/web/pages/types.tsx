import type { JSX } from 'preact';
import { formatCount, formatDuration, formatShare, formatType } from '../format.ts';
import { Bars } from '../components/bars.tsx';
import { FirstSteps } from '../components/first-steps.tsx';
import { History, rangeOf } from '../components/history.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Field, FilterForm, TimeRangeSelect, timesOf } from '../components/run-filters.tsx';
import { RunTable } from '../components/run-table.tsx';
import { type Column, Table } from '../components/table.tsx';
import { chosenOrder, type Sorting, SortSelect } from '../lists/sort.tsx';
import { useWholeList } from '../lists/whole-list.ts';
import { addressOf, route, typeAddress } from '../state/address.ts';
import { num, type TypeNumbers } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { CauseList, NoMatches } from './failures.tsx';
import { ActionBar } from '../actions/action-bar.tsx';
import { isTypePaused, typeActions, TypeRules } from './type-rules.tsx';

function failuresOf({ numbers }: TypeNumbers): number {
  return num(numbers?.failed) + num(numbers?.lost);
}

function endedOf(row: TypeNumbers): number {
  return failuresOf(row) + num(row.numbers?.succeeded);
}

function Failed({ row }: { row: TypeNumbers }): JSX.Element {
  const failed = failuresOf(row);
  if (failed === 0) return <span class="soft">0</span>;
  return (
    <a
      href={addressOf('failures', { group: row.node_group, type: row.type, last: route.value.query.get('last') ?? '' })}
    >
      {formatCount(failed)} <span class="soft">({formatShare(failed / endedOf(row))})</span>
    </a>
  );
}

/** Shows the median and the 99th percentile of a duration. */
function Durations({ median, p99 }: { median: unknown; p99: unknown }): JSX.Element | null {
  if (p99 === undefined) return null;
  return (
    <span title={t.medianAndP99}>
      {formatDuration(Number(median ?? 0))} <span class="soft">/ {formatDuration(Number(p99 ?? 0))}</span>
    </span>
  );
}

function largestFirst(name: string, keyOf: (row: TypeNumbers) => number): Sorting<TypeNumbers> {
  return { name, keyOf, startsDescending: true };
}

/** Maximum number of types on the page. */
const maxShownTypes = 100;

const columns = (): Column<TypeNumbers>[] => [
  {
    name: 'task',
    title: t.type,
    sort: { name: 'type', keyOf: ({ type }) => formatType(type) },
    cell: ({ node_group: group = '', type = '' }) => (
      <a class="main" href={addressOf(typeAddress(group, type), { range: route.value.query.get('last') ?? '24h' })}>
        {formatType(type)}
      </a>
    ),
  },
  {
    name: 'group',
    title: t.group,
    sort: { name: 'group', keyOf: ({ node_group: group }) => group },
    cell: ({ node_group: group }) => group,
  },
  {
    name: 'number',
    title: t.endedRuns,
    sort: largestFirst('ended', endedOf),
    cell: (row) => formatCount(endedOf(row)),
  },
  {
    name: 'number failed',
    title: t.states.FAILED,
    sort: largestFirst('failed', failuresOf),
    cell: (row) => <Failed row={row} />,
  },
  {
    name: 'bars-cell',
    title: t.overTime,
    cell: ({ ended = [], failed = [] }) => (
      <Bars all={ended.map(Number)} failed={failed.map(Number)} label={t.developed} />
    ),
  },
  {
    name: 'number waited',
    title: t.waitedFor,
    sort: largestFirst('waited', ({ numbers }) => num(numbers?.waited_median)),
    note: t.median,
    cell: ({ numbers }) => <Durations median={numbers?.waited_median} p99={numbers?.waited_p99} />,
  },
  {
    name: 'number took',
    title: t.took,
    sort: largestFirst('ran', ({ numbers }) => num(numbers?.ran_median)),
    note: t.median,
    cell: ({ numbers }) => <Durations median={numbers?.ran_median} p99={numbers?.ran_p99} />,
  },
];

/** Page with statistics for each job type. */
export function Types(): JSX.Element {
  const { query } = route.value;
  const queues = useWatch('AdminService/ListQueues', {}).data?.queues ?? [];
  const request = { node_group: query.get('group') ?? '', ...timesOf(query, '24h') };
  const sorted = chosenOrder(columns());
  const first = useWatch('StatisticsService/ListTypes', request);
  const found = useWholeList('StatisticsService/ListTypes', request, first, sorted !== undefined);
  const all = sorted?.(found.data?.types ?? []) ?? found.data?.types ?? [];
  const types = all.slice(0, maxShownTypes);
  const more = num(found.data?.more) + all.length - types.length;
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.types}</h1>
      </header>
      <div class="filters">
        <FilterForm>
          <Field name="group" label={t.group} values={queues.map((queue) => queue.node_group ?? '')} />
          <TimeRangeSelect usual="24h" />
        </FilterForm>
      </div>
      {first.data?.types && <SortSelect columns={columns()} />}
      <Loaded watched={found}>
        {() =>
          types.length === 0 ? (
            query.has('group') ? (
              <NoMatches />
            ) : (
              <FirstSteps />
            )
          ) : (
            <>
              <Table
                label={t.pages.types}
                class="types"
                columns={columns()}
                rows={types}
                keyOf={({ node_group: group = '', type = '' }) => typeAddress(group, type)}
                classOf={(row) => (failuresOf(row) > 0 ? 'bad' : '')}
              />
              <p class="hint">{t.typesWithParts}</p>
              {more > 0 && <p class="hint">{t.moreTypes(more)}</p>}
            </>
          )
        }
      </Loaded>
    </>
  );
}

/** Page of one job type: history, failure causes and last runs. */
export function Type({ group, type }: { group: string; type: string }): JSX.Element {
  const hours = { '1h': 1, '24h': 24, '7d': 168 }[rangeOf()];
  const since = Math.floor(Date.now() / 60_000 - hours * 60) * 60_000;
  const failures = useWatch('StatisticsService/ListFailures', {
    node_group: group,
    type,
    time_from: since,
    by_count: true,
  }).data;
  const runs = useWatch('AdminService/ListInstances', { node_group: group, type, page_size: 12, with_steps: true });
  const causes = failures?.causes ?? [];
  const [queue = { node_group: group }] = useWatch('AdminService/ListQueues', { node_group: group }).data?.queues ?? [];
  const name = type || 'default';
  const [pause, limits] = typeActions(queue, name);
  return (
    <>
      <header class="page-head">
        <h1>
          <span class="name">{formatType(type)}</span> <span class="soft">{group}</span>
          {isTypePaused(queue, name) && <small class="warn">{t.typeRules.paused}</small>}
        </h1>
        <ActionBar main={pause} more={[limits, { label: t.pages.new, href: addressOf('new', { type, group }) }]} />
      </header>
      <TypeRules queue={queue} type={name} />
      <History group={group} type={type} />
      {causes.length > 0 && (
        <section>
          <h2>{t.whyFailed}</h2>
          <CauseList causes={causes} filter={{ node_group: group, type, time_from: since, time_before: 0 }} />
        </section>
      )}
      <section>
        <div class="section-head">
          <h2>{t.lastRuns}</h2>
          <a href={addressOf('runs', { group, type })}>{t.allRuns}</a>
        </div>
        <Loaded watched={runs}>{({ instances = [] }) => <RunTable runs={instances} />}</Loaded>
      </section>
    </>
  );
}
