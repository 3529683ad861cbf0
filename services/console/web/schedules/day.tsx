import { computed } from '@preact/signals';
import type { JSX } from 'preact';
import { formatCount, formatDuration } from '../format.ts';
import { Bars } from '../components/bars.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Plot } from '../components/plot.tsx';
import { type Column, Table } from '../components/table.tsx';
import { Time } from '../components/text.tsx';
import { addressOf, route, scheduleAddress } from '../state/address.ts';
import { num, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { now } from '../state/time.ts';

type Forecast = NonNullable<Response<'ScheduleService/ForecastSchedules'>['schedules']>[number];

const [quarter, day] = [15 * 60_000, 86_400_000] as const;
const thisMinute = computed(() => now.value - (now.value % 60_000));
const days = [0, 1, 2, 3, 4, 5, 6];

const columns = (): Column<Forecast>[] => [
  {
    name: 'task',
    title: t.task,
    cell: ({ node_group: group = '', task_id: task = '' }) => (
      <a class="main" href={scheduleAddress(group, task)}>
        {task}
      </a>
    ),
  },
  { name: 'group', title: t.group, cell: ({ node_group: group }) => group },
  { name: 'first', title: t.nextTime, cell: ({ first_at: at }) => <Time at={num(at)} /> },
  {
    name: 'number',
    title: t.firesColumn,
    cell: ({ fires = [] }) => formatCount(fires.reduce<number>((all, each) => all + Number(each), 0)),
  },
  {
    name: 'whole-day',
    title: t.throughTheDay,
    cell: ({ fires = [] }) => <Bars all={fires.map(Number)} failed={[]} label={t.throughTheDay} />,
  },
];

/** Day view of the schedules, which shows what fires when and where fires cluster. */
export function DayView(): JSX.Element {
  const { query } = route.value;
  const chosen = Number(query.get('day') ?? 0);
  const start = chosen === 0 ? thisMinute.value : new Date().setHours(0, 0, 0, 0) + chosen * day;
  const found = useWatch('ScheduleService/ForecastSchedules', {
    node_group: query.get('group') ?? '',
    // The tracker's own present keeps the next 24 hours whole, right after a fire too.
    time_from: chosen === 0 ? 0 : start,
    step: quarter,
    page_size: 200,
  });
  const rest = Object.fromEntries(query);
  return (
    <>
      <nav class="choices" aria-label={t.time}>
        {days.map((each) => (
          <a
            key={each}
            href={addressOf('schedules', { ...rest, day: each === 0 ? undefined : String(each) })}
            aria-current={each === chosen ? 'true' : undefined}
          >
            {each === 0
              ? t.next24Hours
              : new Date(Date.now() + each * day).toLocaleDateString(document.documentElement.lang, {
                  weekday: 'long',
                })}
          </a>
        ))}
      </nav>
      <Loaded watched={found}>
        {({ fires = [], schedules = [], more, partial }) => (
          <>
            <LoadChart fires={fires.map(Number)} start={start} />
            {schedules.length === 0 ? (
              <p class="hint">{t.nothingFires}</p>
            ) : (
              <Table
                label={t.pages.schedules}
                class="day"
                columns={columns()}
                rows={schedules}
                keyOf={({ node_group: group, task_id: task }) => `${group} ${task}`}
              />
            )}
            {(num(more) > 0 || partial === true) && <p class="hint">{t.moreSchedules(formatCount(num(more)))}</p>}
          </>
        )}
      </Loaded>
    </>
  );
}

function LoadChart({ fires, start }: { fires: readonly number[]; start: number }): JSX.Element {
  return (
    <section class="load-chart">
      <h2>{t.allFires(formatCount(fires.reduce((all, each) => all + each, 0)))}</h2>
      <Plot max={Math.max(0, ...fires)} unit={t.firesPerStep(formatDuration(quarter))} from={start} until={start + day}>
        {(top) => <Bars all={fires} failed={[]} label={t.allSchedules} top={top} />}
      </Plot>
    </section>
  );
}
