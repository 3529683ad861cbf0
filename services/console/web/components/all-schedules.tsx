import type { JSX } from 'preact';
import { call } from '../state/call.ts';
import type { Request, Schedule } from '../state/calls.ts';
import { findSchedules } from '../state/find-all.ts';
import { t } from '../texts/texts.ts';
import { ActionButton, ask, errorText } from './dialog.tsx';
import { groupsOf } from './names.tsx';
import { notify } from './notice.tsx';
import { prefixChoice } from './text-choice.tsx';
import { runSteps, type Steps, stepsOfEach } from '../actions/long-action.ts';

const changes = {
  suspend: { method: 'ScheduleService/SuspendSchedule', state: 'SCHEDULE_STATE_ACTIVE' },
  resume: { method: 'ScheduleService/ResumeSchedule', state: 'SCHEDULE_STATE_SUSPENDED' },
} as const;

type Change = keyof typeof changes;
type Filter = Request<'ScheduleService/ListSchedules'>;

function changeEach(change: Change, schedules: readonly Schedule[]): Steps {
  return stepsOfEach(schedules, async ({ job }) => {
    const { changed } = await call(changes[change].method, {
      node_group: job?.node_group ?? '',
      task_id: job?.task_id ?? '',
    });
    return changed ? 'changed' : 'skipped';
  });
}

async function askToChange(change: Change, filter: Filter): Promise<void> {
  const words = t.changeAll[change];
  const found = await findSchedules({ ...filter, state: changes[change].state, by_next_time: false });
  if (found.length === 0) return notify({ text: words.none });
  const askAgain = (): void => {
    const { chosen, names } = choose(found);
    ask({
      key: change,
      title: words.title(chosen.length),
      body: (
        <>
          {names}
          <p>{t.inGroups(groupsOf(chosen))}</p>
          <p>{words.help}</p>
        </>
      ),
      button: t[change],
      isDangerous: change === 'suspend',
      run: (_consent, progress) => runSteps(progress, chosen.length, changeEach(change, chosen), words.done),
    });
  };
  const choose = prefixChoice(filter.text ?? '', askAgain);
  askAgain();
}

/** Button that suspends or resumes all schedules that match a filter, across pages. */
export function ChangeAllButton({ change, filter }: { change: Change; filter: Filter }): JSX.Element | null {
  const { method, state } = changes[change];
  if (filter.state && filter.state !== state) return null;
  const start = (): void =>
    void askToChange(change, filter).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
  return (
    <ActionButton method={method} group={filter.node_group || undefined} onClick={start}>
      {t.changeAll[change].button}
    </ActionButton>
  );
}
