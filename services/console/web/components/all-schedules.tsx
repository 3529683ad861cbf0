import type { JSX } from 'preact';
import { call, CallError } from '../state/call.ts';
import type { Request, Schedule } from '../state/calls.ts';
import { findSchedules } from '../state/find-all.ts';
import { t } from '../texts/texts.ts';
import { ActionButton, ask, errorText } from './dialog.tsx';
import { groupsOf } from './names.tsx';
import { type Notice, notify } from './notice.tsx';
import { prefixChoice } from './text-choice.tsx';

const changes = {
  suspend: { method: 'ScheduleService/SuspendSchedule', state: 'SCHEDULE_STATE_ACTIVE' },
  resume: { method: 'ScheduleService/ResumeSchedule', state: 'SCHEDULE_STATE_SUSPENDED' },
} as const;

type Change = keyof typeof changes;
type Filter = Request<'ScheduleService/ListSchedules'>;

/**
 * Changes the schedules one by one. A refusal skips one schedule; any other failure stops the work, which can be
 * repeated.
 */
async function changeEach(change: Change, schedules: readonly Schedule[]): Promise<Notice> {
  let [done, why] = [0, ''];
  for (const { job } of schedules) {
    try {
      await call(changes[change].method, { node_group: job?.node_group ?? '', task_id: job?.task_id ?? '' });
      done += 1;
    } catch (error) {
      why = errorText(error);
      if (!(error instanceof CallError && ['not_found', 'permission_denied'].includes(error.failure.code))) break;
    }
  }
  const text = t.changeAll[change].done(done);
  return why === '' ? { text } : { text: `${text} ${t.changeAll.left(schedules.length - done)} ${why}`, isBad: true };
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
      run: () => changeEach(change, chosen),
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
