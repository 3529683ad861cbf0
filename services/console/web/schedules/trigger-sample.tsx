/** The choice of the trigger dialog that runs a part of a period, and leaves the period open. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { TextField } from '../components/field.js';
import { call } from '../state/call.js';
import { num } from '../state/calls.js';
import { scheduleTexts } from '../texts/schedules/restore-and-sample.js';

/** @param props.period the period of the sample; undefined while the run is none */
export function SampleChoice({
  period,
  suggested,
}: {
  period: Signal<string | undefined>;
  suggested: string;
}): JSX.Element {
  return (
    <div class="job-form">
      <label class="check">
        <input
          type="checkbox"
          checked={period.value !== undefined}
          onChange={(event) => (period.value = event.currentTarget.checked ? suggested : undefined)}
        />
        <span>{scheduleTexts.sample}</span>
      </label>
      {period.value !== undefined && (
        <TextField
          name="period"
          label={scheduleTexts.samplePeriod}
          hint={scheduleTexts.samplePeriodHint}
          value={period.value}
          onChange={(text) => (period.value = text)}
          isRequired
        />
      )}
    </div>
  );
}

/** Returns the fields of a trigger for a sample of this period, if there is one. Throws unless the servers confirm that they know them. */
export async function sampleFields(
  which: { node_group: string; task_id: string },
  period: string | undefined,
): Promise<{ sample?: true; scheduled_time?: string }> {
  if (period === undefined) return {};
  const { periods = [] } = await call('ScheduleService/ListPeriods', { ...which, period: period.trim() });
  const [only] = periods;
  if (periods.length > 1) throw new Error(scheduleTexts.onePeriod);
  if (num(only?.scheduled_time) === 0) throw new Error(scheduleTexts.notDue);
  return { sample: true, scheduled_time: String(only?.scheduled_time) };
}
