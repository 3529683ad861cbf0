/** The dialog that runs data periods by their names. */
import { computed, type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { ask, errorText } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { askAgain } from '../components/ask-again.tsx';
import { Mark } from '../components/state.tsx';
import { call } from '../state/call.ts';
import { num, type Period, type Schedule } from '../state/calls.ts';
import { newId } from '../state/new-id.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { lookOfPeriod } from './period-look.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';
import { runSteps, type Steps, stepsOfEach } from '../actions/long-action.ts';

interface Choice {
  from: string;
  to: string;
  atOnce: string;
  again: boolean;
}

type PlannedPeriod = Period & { runs: boolean; runId: string };

interface Form {
  which: { node_group: string; task_id: string };
  /** Whether the schedule has no times, so that triggers run its periods in place of a backfill. */
  isFollower: boolean;
  overlaps: boolean;
  choice: Signal<Choice>;
  /** The periods of the choice, or the text that stands in their place. */
  preview: Signal<PlannedPeriod[] | string>;
}

const rangeOf = ({ from, to }: Choice): string => (to.trim() ? `${from}..${to}` : from);

/** @param range the period or range to begin with. Default: the last period */
export function askPeriods({ job = {} }: Schedule, range = ''): void {
  const [from = '', to = ''] = range.split('..');
  const form: Form = {
    which: { node_group: job.node_group ?? '', task_id: job.task_id ?? '' },
    isFollower: job.cron_expression?.toLowerCase() === '@never',
    overlaps: job.rely_on_prev_cycle === false,
    choice: signal({ from, to, atOnce: '1', again: false }),
    preview: signal(t.rerun.planning),
  };
  ask({
    title: changeTexts.periodsTitle(shownTaskId(job)),
    body: <Fields form={form} />,
    button: t.runThem,
    isReady: computed(() => periodsToRun(form).length > 0),
    run: (_consent, progress) => runSteps(progress, periodsToRun(form).length, start(form), changeTexts.periodsRun),
  });
}

function periodsToRun({ preview: { value: shown } }: Form): PlannedPeriod[] {
  return typeof shown === 'string' ? [] : shown.filter(({ runs }) => runs);
}

/** Starts what the preview has shown. */
async function* start(form: Form): Steps {
  const {
    which,
    isFollower,
    choice: { value: choice },
  } = form;
  const periods = periodsToRun(form);
  if (isFollower)
    return yield* stepsOfEach(periods, async ({ runId, scheduled_time: time }) => {
      await call('ScheduleService/TriggerSchedule', { ...which, instance_id: runId, scheduled_time: num(time) });
      return 'changed';
    });
  const request = {
    period: rangeOf(choice),
    again: choice.again,
    at_once: Number(choice.atOnce) || 1,
    instance_id: periods[0]?.runId ?? '',
  };
  const { instance_ids: ids = [] } = await call('ScheduleService/BackfillSchedule', { ...which, ...request });
  yield ids.map(() => 'changed');
}

async function readPreview({ which, isFollower }: Form, choice: Choice): Promise<Form['preview']['value']> {
  if (choice.from.trim() === '') return '';
  const [request, { again }] = [{ ...which, period: rangeOf(choice) }, choice];
  const { periods = [] } = await call('ScheduleService/ListPeriods', request);
  const backfill = isFollower
    ? undefined
    : await call('ScheduleService/BackfillSchedule', { ...request, again, dry_run: true });
  const runs = ({ period = '', state = '', scheduled_time: time }: Period): boolean =>
    backfill
      ? backfill.periods?.includes(period) === true
      : num(time) > 0 && (again || ['failed', 'missing', 'not_due'].includes(state));
  // The ids make a second try after a lost answer safe.
  return periods.map((each) => ({ ...each, runs: runs(each), runId: newId() }));
}

function Fields({ form }: { form: Form }): JSX.Element {
  const { choice, preview } = form;
  const { from, to, atOnce, again } = choice.value;
  const change = (part: Partial<Choice>): void => {
    preview.value = t.rerun.planning;
    choice.value = { ...choice.value, ...part };
  };
  useEffect(() => {
    const first = choice.value;
    if (from === '')
      call('ScheduleService/ListPeriods', form.which).then(
        ({ periods }) => choice.value === first && change({ from: periods?.at(-1)?.period ?? '' }),
        (error: unknown) => (preview.value = errorText(error)),
      );
  }, []);
  useEffect(() => {
    const asked = choice.value;
    void readPreview(form, asked)
      .catch(errorText)
      .then((found) => choice.value === asked && (preview.value = found));
  }, [choice.value]);
  return (
    <div class="entry-form">
      <TextField
        name="from"
        label={changeTexts.firstPeriod}
        hint="2026-12, 2026-12-31, 2026-12-31T23"
        value={from}
        onChange={(text) => change({ from: text })}
      />
      <TextField name="to" label={changeTexts.lastPeriod} value={to} onChange={(text) => change({ to: text })} />
      {form.overlaps && !form.isFollower && (
        <TextField
          name="at-once"
          type="number"
          label={t.atOnce}
          value={atOnce}
          onChange={(text) => change({ atOnce: text })}
        />
      )}
      <label class="check">
        <input type="checkbox" checked={again} onChange={() => change({ again: !again })} />
        <span>{changeTexts.repeatPeriods}</span>
      </label>
      <Preview form={form} />
    </div>
  );
}

function Preview({ form: { preview, which } }: { form: Form }): JSX.Element {
  if (typeof preview.value === 'string') return <p role="status">{preview.value}</p>;
  return (
    <ul class="period-list" aria-label={changeTexts.periods} tabIndex={0}>
      {preview.value.map((each) => {
        const { word, ...look } = lookOfPeriod(each);
        const { period, run, runs, state } = each;
        return (
          <li key={period}>
            <strong>{period}</strong> <Mark {...look}>{word}</Mark>{' '}
            {!runs && run && state === 'half_done' ? (
              <button type="button" class="small" onClick={() => askAgain({ ...run, job: which }, true)}>
                {changeTexts.finishRun}
              </button>
            ) : (
              <span class={runs ? 'warn' : 'soft'}>{runs ? changeTexts.willRun : changeTexts.leftOut}</span>
            )}
          </li>
        );
      })}
    </ul>
  );
}
