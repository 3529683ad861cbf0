/** The part of the trigger dialog that shows the data period and its earlier work. */
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { errorText } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { formatFullTime } from '../format.ts';
import { runAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num, type Response } from '../state/calls.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { scheduleTexts } from '../texts/schedules/restore-and-sample.ts';
import { t } from '../texts/texts.ts';
import { Plan, PlanOf } from '../plan/plan.tsx';
import { type Coverage, CoverageChoice } from './coverage-choice.tsx';
import type { PlanRow } from '../../../../shared/rerun/plan.ts';

export type Preview = Response<'ScheduleService/PreviewTrigger'>;
type ScheduleName = { node_group: string; task_id: string };

/** Returns the field of a trigger for the period that a user has typed, if any. Throws unless that is one due period. */
export async function timeOfPeriod(which: ScheduleName, typed: string): Promise<{ scheduled_time?: string }> {
  const period = typed.trim();
  if (period === '') return {};
  const { periods = [] } = await call('ScheduleService/ListPeriods', { ...which, period });
  const [only] = periods;
  if (periods.length > 1) throw new Error(scheduleTexts.onePeriod);
  if (num(only?.scheduled_time) === 0) throw new Error(scheduleTexts.notDue);
  return { scheduled_time: String(only?.scheduled_time) };
}

export async function readPreview(which: ScheduleName, typed: string, isSample: boolean): Promise<Preview> {
  const time = await timeOfPeriod(which, typed);
  return call('ScheduleService/PreviewTrigger', { ...which, ...time, own_data: isSample, sample: isSample });
}

/** Returns the id of the failed run that a retry can finish, or an empty text. */
export function unfinishedRun({ work = [] }: Preview): string {
  return work.find(({ state, instance_id: id }) => state === 'half_done' && id)?.instance_id ?? '';
}

export function TriggerPeriod(props: {
  which: ScheduleName;
  /** The preview without a typed period. It has no period unless the schedule runs each once. */
  usual: Signal<Preview>;
  finishes: Signal<boolean>;
  period: Signal<string>;
  hasOwnData: ReadonlySignal<boolean>;
  coverage: Signal<Coverage>;
  /** The inputs of a new run. */
  fields: JSX.Element;
  readFinishPlan: () => Promise<PlanRow[]>;
}): JSX.Element {
  const { which, usual, finishes, period, hasOwnData, coverage, fields } = props;
  if (!usual.value.period) return fields;
  const choice = unfinishedRun(usual.value) && <FinishChoice finishes={finishes} />;
  if (finishes.value)
    return (
      <div class="job-form">
        <EarlierWork preview={usual.value} />
        {choice}
        <PlanOf read={props.readFinishPlan} />
      </div>
    );
  return (
    <div class="job-form">
      {choice}
      <TextField
        name="period"
        label={scheduleTexts.period}
        hint={scheduleTexts.periodHint}
        value={period.value}
        onChange={(text) => (period.value = text)}
      />
      <ChosenPeriod
        {...{ which, usual: usual.value, typed: period.value }}
        isSample={hasOwnData.value && coverage.value === 'sample'}
      />
      {fields}
      {hasOwnData.value && <CoverageChoice coverage={coverage} />}
    </div>
  );
}

/** Shows the period that the run gets with the present input, and the work that this period has had. */
function ChosenPeriod(props: { which: ScheduleName; usual: Preview; typed: string; isSample: boolean }): JSX.Element {
  const { which, usual, typed, isSample } = props;
  const [read, setRead] = useState<Preview | string>('');
  const isUsual = typed === '' && !isSample;
  useEffect(() => {
    let isCurrent = true;
    setRead('');
    if (!isUsual)
      void readPreview(which, typed, isSample)
        .catch(errorText)
        .then((found) => isCurrent && setRead(found));
    return () => void (isCurrent = false);
  }, [usual, typed, isSample]);
  const preview = isUsual ? usual : read;
  if (typeof preview === 'string') return <p role="status">{preview}</p>;
  // The rows about periods are shown in the user's language, with links.
  const notes = ((preview.plan ?? []) as PlanRow[]).filter(({ subject }) => !subject);
  return (
    <>
      <EarlierWork preview={preview} />
      <PeriodOfRun preview={preview} />
      <Plan rows={notes} />
    </>
  );
}

function EarlierWork({ preview: { work = [] } }: { preview: Preview }): JSX.Element {
  return (
    <>
      {work.map(({ period = '', state = '', instance_id: id }) => (
        <p key={period} class="warn">
          {changeTexts.periodWork[state]?.(period)} {id && <a href={runAddress(id)}>{t.openRun}</a>}
        </p>
      ))}
    </>
  );
}

function FinishChoice({ finishes }: { finishes: Signal<boolean> }): JSX.Element {
  return (
    <fieldset class="state-choice">
      <legend>{t.rerun.extent}</legend>
      {[true, false].map((value) => (
        <label key={String(value)} class="check">
          <input
            type="radio"
            name="finishes"
            checked={finishes.value === value}
            onChange={() => (finishes.value = value)}
          />
          {value ? changeTexts.finishChoice : changeTexts.newRunChoice}
        </label>
      ))}
    </fieldset>
  );
}

function PeriodOfRun({ preview }: { preview: Preview }): JSX.Element | null {
  const { period, work = [], runs_again_at: againAt } = preview;
  if (!period) return null;
  return (
    <p>
      {changeTexts.runsPeriod(period)}{' '}
      {work.some((each) => each.period === period) && <strong>{changeTexts.repeatsPeriod} </strong>}
      {num(againAt) > 0 && <strong>{changeTexts.periodAgainAt(formatFullTime(num(againAt)))}</strong>}
    </p>
  );
}
