/** The part of the trigger dialog that shows the data period and its earlier work. */
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { formatFullTime } from '../format.js';
import { runAddress } from '../state/address.js';
import { call } from '../state/call.js';
import { num, type Request, type Response } from '../state/calls.js';
import { changeTexts } from '../texts/change-texts.js';
import { t } from '../texts/texts.js';
import { Plan, PlanOf } from '../plan/plan.js';
import { SampleChoice } from './trigger-sample.js';
import type { PlanRow } from '../../../../shared/rerun/plan.js';

type Preview = Response<'ScheduleService/PreviewTrigger'>;

/** Reads the previews of a trigger without and with data of its own. */
export async function readPreviews(
  which: Request<'ScheduleService/PreviewTrigger'>,
  job: { data_period?: unknown },
): Promise<Preview[]> {
  if (!job.data_period) return [];
  return Promise.all([false, true].map((own) => call('ScheduleService/PreviewTrigger', { ...which, own_data: own })));
}

/** Returns the id of the failed run that a retry can finish, or an empty text. */
export function unfinishedRun([preview]: readonly Preview[]): string {
  return preview?.work?.find(({ state, instance_id: id }) => state === 'half_done' && id)?.instance_id ?? '';
}

export function TriggerPeriod(props: {
  previews: Signal<Preview[]>;
  finishes: Signal<boolean>;
  hasOwnData: ReadonlySignal<boolean>;
  /** The period of a sample. Undefined while the run is none. */
  samplePeriod: Signal<string | undefined>;
  /** The inputs of a new run. */
  fields: JSX.Element;
  readFinishPlan: () => Promise<PlanRow[]>;
}): JSX.Element {
  const { previews, finishes, hasOwnData, samplePeriod, fields } = props;
  if (previews.value.length === 0) return fields;
  const preview = previews.value[Number(hasOwnData.value && !finishes.value)] ?? {};
  // The rows about periods are shown in the user's language, with links.
  const notes = ((preview.plan ?? []) as PlanRow[]).filter(({ subject }) => !subject);
  const isPreviewed = !finishes.value && samplePeriod.value === undefined;
  return (
    <div class="job-form">
      <EarlierWork preview={preview} />
      {unfinishedRun(previews.value) && <FinishChoice finishes={finishes} />}
      {finishes.value && <PlanOf read={props.readFinishPlan} />}
      {isPreviewed && <PeriodOfRun preview={preview} />}
      {isPreviewed && <Plan rows={notes} />}
      {!finishes.value && preview.period && (
        <SampleChoice period={samplePeriod} suggested={previews.value[0]?.period ?? ''} />
      )}
      {!finishes.value && fields}
    </div>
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
