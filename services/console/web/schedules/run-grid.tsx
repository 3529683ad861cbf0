import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { askAgain } from '../components/ask-again.tsx';
import { ActionButton } from '../components/dialog.tsx';
import { Icon, type IconName } from '../components/icon.tsx';
import { badStates, lookOf, stateOf } from '../components/state.tsx';
import { formatDuration } from '../format.ts';
import { route, runAddress } from '../state/address.ts';
import { num, type Period, type Schedule } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { inputZone, viewerZone, wallTime } from '../zones.ts';
import { askPeriods } from './period-dialog.tsx';
import { lookOfPeriod } from './period-look.ts';
import { openRunPanel, RunPanel } from './run-panel.tsx';
import '../style/run-grid.css';

type Cell = Period['run'];
type Column = Period & { label: string };

interface Look {
  colour: string;
  icon: IconName;
  word: string;
}

const longest = (cells: readonly Cell[]): number => Math.max(1, ...cells.map((cell) => num(cell?.duration)));
const shareOf = (cell: Cell, max: number): string => `${(100 * num(cell?.duration)) / max}%`;
const took = (cell: Cell): string => (cell?.duration ? `, ${formatDuration(num(cell.duration))}` : '');
const lookOfRun = (run: Cell = {}): Look => ({ ...lookOf(run), word: t.states[stateOf(run)] });
const lookOfColumn = (column: Column): Look => (column.state ? lookOfPeriod(column) : lookOfRun(column.run));

/** The last periods or runs of a schedule as columns, with a row for each step. One call loads all. */
export function RunGrid({ schedule }: { schedule: Schedule }): JSX.Element | null {
  const { node_group = '', task_id = '', workflow } = schedule.job ?? {};
  const found = useWatch('ScheduleService/GetRunGrid', { node_group, task_id });
  const zone = inputZone(schedule.job);
  const columns = ((!found.isOld && found.data?.columns) || []).map((each): Column => {
    const time = wallTime(num(each.scheduled_time), zone).slice(5).replace('T', ' ');
    return { ...each, label: each.state ? (each.period ?? '') : time };
  });
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => box.current?.scrollTo(box.current.scrollWidth, 0), [columns.length > 0]);
  const opened = route.value.query.get('run');
  // The panel makes the grid narrower, which can hide the chosen cell.
  useLayoutEffect(() => {
    box.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }, [opened]);
  if (columns.length === 0) return null;
  const ran = new Set(columns.flatMap(({ steps = [] }) => steps.map(({ name = '' }) => name)));
  const names = new Set([
    ...(workflow?.steps ?? []).map(({ name = '' }) => name).filter((name) => ran.has(name)),
    ...ran,
  ]);
  const title = columns[0]?.state ? changeTexts.periods : changeTexts.runGrid;
  const labelLength = Math.max(...columns.map(({ label }) => splitLabel(label).short.length));
  const columnOfOpened = columns.find(({ run, steps = [] }) =>
    [run, ...steps].some((each) => each?.instance_id === opened),
  );
  return (
    <section>
      <div class="section-head">
        <h2>
          {title} {zone !== viewerZone() && <small class="soft">{t.timesInZone(zone)}</small>}
        </h2>
        <Legend columns={columns} />
      </div>
      <div class="run-grid" ref={box} onKeyDown={moveFocus}>
        <table
          aria-label={title}
          class={columns.length <= 16 ? 'few-columns' : ''}
          style={{ '--count': columns.length, '--label-length': labelLength }}
        >
          <GridHead columns={columns} />
          <tbody>
            <RunRow columns={columns} opensLog={workflow === undefined} />
            {[...names].map((name) => (
              <StepRow key={name} name={name} columns={columns} />
            ))}
            <RepairRow schedule={schedule} columns={columns} />
          </tbody>
        </table>
      </div>
      {opened && <RunPanel key={opened} id={opened} column={columnOfOpened?.label} />}
    </section>
  );
}

/** Splits a label into the part that neighbours share and the rest: 2026-12 and 24, or 12-24 and 01:30. */
function splitLabel(label: string): { shared: string; short: string } {
  const [, shared = '', short = label] = /^(.*)[T ](.+)$/.exec(label) ?? /^(.*)-(.+)$/.exec(label) ?? [];
  return { shared, short: short.replace(/^(\d\d:\d\d):\d\d/, '$1') };
}

/** The durations of the runs as bars, and the labels of the columns in two lines. */
function GridHead({ columns }: { columns: readonly Column[] }): JSX.Element {
  const max = longest(columns.map(({ run }) => run));
  const spans: { shared: string; count: number }[] = [];
  for (const { shared } of columns.map(({ label }) => splitLabel(label))) {
    const last = spans.at(-1);
    if (last?.shared === shared) last.count += 1;
    else spans.push({ shared, count: 1 });
  }
  return (
    <thead>
      <tr class="durations">
        <th scope="row">
          {changeTexts.duration}
          <small>{changeTexts.longest(formatDuration(max))}</small>
        </th>
        {columns.map((column, at) => (
          <td key={at} title={column.label + took(column.run)}>
            <span
              class={`fill-${lookOfColumn(column).colour.toLowerCase()}`}
              style={{ height: shareOf(column.run, max) }}
            />
          </td>
        ))}
      </tr>
      <tr class="spans" aria-hidden="true">
        <td />
        {spans.map(({ shared, count }, at) => (
          <td key={at} colSpan={count} title={shared}>
            <span>{shared}</span>
          </td>
        ))}
      </tr>
      <tr>
        <td />
        {columns.map(({ label }, at) => (
          <th key={at} scope="col" aria-label={label} title={label}>
            {splitLabel(label).short}
          </th>
        ))}
      </tr>
    </thead>
  );
}

/** Explains the fills that the grid has. */
function Legend({ columns }: { columns: readonly Column[] }): JSX.Element {
  const looks = columns.flatMap((column) => [lookOfColumn(column), ...(column.steps ?? []).map(lookOfRun)]);
  const distinct = new Map(looks.map((look) => [`${look.colour} ${look.icon}`.toLowerCase(), look]));
  return (
    <ul class="grid-legend" aria-hidden="true">
      {[...distinct].map(([key, { colour, icon, word }]) => (
        <li key={key}>
          <span class={`grid-cell fill-${colour.toLowerCase()}`}>
            <Icon name={icon} />
          </span>
          {word}
        </li>
      ))}
    </ul>
  );
}

/** Moves the focus to the next cell with a run, in the direction of an arrow key. */
function moveFocus(event: KeyboardEvent): void {
  const step = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] }[event.key];
  const cell = (event.target as HTMLElement).closest('td');
  if (step === undefined || cell === null || event.altKey || event.metaKey) return;
  event.preventDefault();
  const [down = 0, right = 0] = step;
  const { rowIndex } = cell.parentElement as HTMLTableRowElement;
  for (let distance = 1; ; distance++) {
    const next = cell.closest('table')?.rows[rowIndex + distance * down]?.cells[cell.cellIndex + distance * right];
    const control = next?.querySelector<HTMLElement>('a, button');
    if (next === undefined || control) return control?.focus();
  }
}

interface GridCellProps {
  run: Cell;
  look: Look;
  /** Names the cell for screen readers. */
  name: string;
  /** Whether a click opens the side panel. It otherwise opens the page of the run. */
  opensLog: boolean;
  /** For a step: the longest duration in its row. */
  max?: number;
}

/** A cell that is filled by its state. Those of steps are reached by the arrow keys, since there may be thousands. */
function GridCell({ run, look: { colour, icon, word }, name, opensLog, max }: GridCellProps): JSX.Element {
  const text = `${name}: ${word}${took(run)}`;
  const common = { class: `grid-cell fill-${colour.toLowerCase()}`, title: text, 'aria-label': text };
  const id = run?.instance_id;
  if (id === undefined)
    return (
      <td>
        <span {...common} role="img">
          <Icon name={icon} />
        </span>
      </td>
    );
  return (
    <td>
      <a
        {...common}
        href={runAddress(id)}
        tabIndex={max === undefined ? undefined : -1}
        aria-current={route.value.query.get('run') === id ? 'true' : undefined}
        style={max === undefined ? undefined : { '--share': shareOf(run, max) }}
        onClick={(event) => opensLog && openRunPanel(event, id)}
      >
        <Icon name={icon} />
        {num(run?.duration) > 0 && <small>{formatDuration(num(run?.duration))}</small>}
      </a>
    </td>
  );
}

function RunRow({ columns, opensLog }: { columns: readonly Column[]; opensLog: boolean }): JSX.Element {
  return (
    <tr class="whole">
      <th scope="row">{t.run}</th>
      {columns.map((each, at) => (
        <GridCell key={at} run={each.run} look={lookOfColumn(each)} name={each.label} opensLog={opensLog} />
      ))}
    </tr>
  );
}

function StepRow({ name, columns }: { name: string; columns: readonly Column[] }): JSX.Element {
  const cells = columns.map(({ steps }) => steps?.find((step) => step.name === name));
  const max = longest(cells);
  return (
    <tr>
      <th scope="row" title={name}>
        {name}
      </th>
      {cells.map((cell, at) =>
        cell ? (
          <GridCell
            key={at}
            run={cell}
            look={lookOfRun(cell)}
            name={`${name}, ${columns[at]?.label}`}
            max={max}
            opensLog
          />
        ) : (
          <td key={at}>
            <span class={columns[at]?.state === 'missing' ? 'grid-cell fill-missed' : 'grid-cell'} />
          </td>
        ),
      )}
    </tr>
  );
}

function RepairRow({ schedule, columns }: { schedule: Schedule; columns: readonly Column[] }): JSX.Element | null {
  const needsRepair = ({ state, run = {}, scheduled_time: time }: Column, at: number): boolean =>
    state
      ? ['failed', 'half_done', 'missing'].includes(state)
      : badStates.includes(stateOf(run)) && columns[at + 1]?.scheduled_time !== time;
  const repair = ({ run, period = '', state }: Column): void =>
    run && state !== 'missing'
      ? askAgain({ ...run, period, job: schedule.job ?? {} }, true)
      : askPeriods(schedule, period);
  if (!columns.some(needsRepair)) return null;
  return (
    <tr class="repairs">
      <th scope="row">{t.actions.repair}</th>
      {columns.map((each, at) => (
        <td key={at}>
          {needsRepair(each, at) && (
            <ActionButton
              method="JobService/RetryJobs"
              group={schedule.job?.node_group}
              class="icon-only"
              title={`${t.actions.repair} ${each.label}`}
              onClick={() => repair(each)}
            >
              <Icon name="again" />
            </ActionButton>
          )}
        </td>
      ))}
    </tr>
  );
}
