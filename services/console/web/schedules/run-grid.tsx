import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { askAgain } from '../components/ask-again.js';
import { ActionButton } from '../components/dialog.js';
import { Icon } from '../components/icon.js';
import { badStates, lookOf, stateOf } from '../components/state.js';
import { formatDuration } from '../format.js';
import { runAddress } from '../state/address.js';
import { num, type Period, type Schedule } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { changeTexts } from '../texts/change-texts.js';
import { t } from '../texts/texts.js';
import { inputZone, wallTime } from '../zones.js';
import { askPeriods } from './period-dialog.js';
import { lookOfPeriod } from './period-look.js';
import '../style/run-grid.css';

type Cell = Period['run'];
type Column = Period & { label: string };

const longest = (cells: readonly Cell[]): number => Math.max(1, ...cells.map((cell) => num(cell?.duration)));
const heightOf = (cell: Cell, max: number): { height: string } => ({ height: `${(100 * num(cell?.duration)) / max}%` });
const took = (cell: Cell): string => (cell?.duration ? `, ${formatDuration(num(cell.duration))}` : '');

/** The last periods or runs of a schedule as columns, with a row for each step. One call loads all. */
export function RunGrid({ schedule }: { schedule: Schedule }): JSX.Element | null {
  const { node_group = '', task_id = '', workflow } = schedule.job ?? {};
  const found = useWatch('ScheduleService/GetRunGrid', { node_group, task_id });
  const columns = ((!found.isOld && found.data?.columns) || []).map((each): Column => {
    const time = wallTime(num(each.scheduled_time), inputZone(schedule.job)).slice(5).replace('T', ' ');
    return { ...each, label: each.state ? (each.period ?? '') : time };
  });
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => box.current?.scrollTo(box.current.scrollWidth, 0), [columns.length > 0]);
  if (columns.length === 0) return null;
  const ran = new Set(columns.flatMap(({ steps = [] }) => steps.map(({ name = '' }) => name)));
  const names = new Set([
    ...(workflow?.steps ?? []).map(({ name = '' }) => name).filter((name) => ran.has(name)),
    ...ran,
  ]);
  const max = longest(columns.map(({ run }) => run));
  const title = columns[0]?.state ? changeTexts.periods : changeTexts.runGrid;
  return (
    <section>
      <h2>{title}</h2>
      <div class="run-grid" ref={box}>
        <table aria-label={title}>
          <thead>
            <tr class="durations">
              <th scope="row">{changeTexts.longest(formatDuration(max))}</th>
              {columns.map(({ run, label }, at) => (
                <td key={at} title={label + took(run)}>
                  <span class="fill" style={heightOf(run, max)} />
                </td>
              ))}
            </tr>
            <tr>
              <td />
              {columns.map(({ label }, at) => (
                <th key={at} scope="col">
                  <span>{label}</span>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            <RunRows schedule={schedule} columns={columns} />
            {[...names].map((name) => (
              <StepRow key={name} name={name} columns={columns} />
            ))}
          </tbody>
        </table>
      </div>
      {names.size > 0 && <p class="hint">{changeTexts.gridHelp}</p>}
    </section>
  );
}

function RunRows({ schedule, columns }: { schedule: Schedule; columns: readonly Column[] }): JSX.Element {
  const needsRepair = ({ state, run = {}, scheduled_time: time }: Column, at: number): boolean =>
    state
      ? ['failed', 'half_done', 'uncertain', 'missing'].includes(state)
      : badStates.includes(stateOf(run)) && columns[at + 1]?.scheduled_time !== time;
  const repair = ({ run, period = '', state }: Column): void =>
    run && state !== 'missing'
      ? askAgain({ ...run, period, job: schedule.job ?? {} }, true)
      : askPeriods(schedule, period);
  return (
    <>
      {columns.some(needsRepair) && (
        <tr>
          <th scope="row">{t.actions.repair}</th>
          {columns.map((each, at) => (
            <td key={at}>
              {needsRepair(each, at) && (
                <ActionButton
                  method="JobService/RetryJobs"
                  group={schedule.job?.node_group}
                  title={`${t.actions.repair} ${each.label}`}
                  onClick={() => repair(each)}
                >
                  <Icon name="again" />
                </ActionButton>
              )}
            </td>
          ))}
        </tr>
      )}
      <tr class="whole">
        <th scope="row">{t.state}</th>
        {columns.map((each, at) => {
          const { run, state, label } = each;
          const { colour, icon, word } = state
            ? lookOfPeriod(each)
            : { ...lookOf(run ?? {}), word: t.states[stateOf(run ?? {})] };
          const text = `${label}: ${word}${took(run)}`;
          return (
            <td key={at} class={`state-${colour.toLowerCase()}`} title={text}>
              {run ? (
                <a href={runAddress(run.instance_id ?? '')} aria-label={text}>
                  <Icon name={icon} />
                </a>
              ) : (
                <span role="img" aria-label={text}>
                  <Icon name={icon} />
                </span>
              )}
            </td>
          );
        })}
      </tr>
    </>
  );
}

/** Its links are left out of the tab order, since there may be thousands. The page of each run has them too. */
function StepRow({ name, columns }: { name: string; columns: readonly Column[] }): JSX.Element {
  const cells = columns.map(({ steps }) => steps?.find((step) => step.name === name));
  const max = longest(cells);
  return (
    <tr>
      <th scope="row" title={name}>
        {name}
      </th>
      {cells.map((cell, at) => {
        if (!cell) return <td key={at} class={columns[at]?.state === 'missing' ? 'gap' : ''} />;
        const { colour, icon } = lookOf(cell);
        const text = `${name}, ${columns[at]?.label}: ${t.states[stateOf(cell)]}${took(cell)}`;
        return (
          <td key={at} class={`state-${colour.toLowerCase()}`} title={text}>
            <span class="fill" style={heightOf(cell, max)} />
            <a href={runAddress(cell.instance_id ?? '')} aria-label={text} tabIndex={-1}>
              <Icon name={icon} />
            </a>
          </td>
        );
      })}
    </tr>
  );
}
