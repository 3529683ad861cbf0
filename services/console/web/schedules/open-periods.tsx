import type { JSX } from 'preact';
import { ActionButton, ask } from '../components/dialog.tsx';
import { Icon } from '../components/icon.tsx';
import { call } from '../state/call.ts';
import { num, type Schedule } from '../state/calls.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { askPeriods } from './period-dialog.tsx';

/** The failed periods of a schedule, each with the buttons that close it. */
export function OpenPeriods({ schedule }: { schedule: Schedule }): JSX.Element | null {
  const { node_group = '', task_id = '' } = schedule.job ?? {};
  if (!schedule.open_periods) return null;
  const dismiss = (period: string): void =>
    ask({
      title: `${changeTexts.dismiss}: ${period}`,
      body: <p>{changeTexts.dismissHelp}</p>,
      button: changeTexts.dismiss,
      run: async () => {
        await call('ScheduleService/DismissPeriods', { node_group, task_id, period });
      },
    });
  return (
    <section>
      <h2>{changeTexts.openPeriods}</h2>
      <ul class="problems open-periods" aria-label={changeTexts.openPeriods}>
        {schedule.open_periods.map((period) => (
          <li key={period} class="bad">
            <Icon name="cross" />
            <strong class="what">{period}</strong>
            {num(schedule.ended_at) === 0 && (
              <ActionButton
                method="ScheduleService/BackfillSchedule"
                group={node_group}
                class="small"
                onClick={() => askPeriods(schedule, period)}
              >
                {t.actions.repair}…
              </ActionButton>
            )}
            <ActionButton
              method="ScheduleService/DismissPeriods"
              group={node_group}
              class="small"
              onClick={() => dismiss(period)}
            >
              {changeTexts.dismiss}…
            </ActionButton>
          </li>
        ))}
      </ul>
    </section>
  );
}
