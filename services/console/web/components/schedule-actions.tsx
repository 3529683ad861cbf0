import type { JSX } from 'preact';
import { formatCount } from '../format.js';
import { startedRuns } from '../schedules/recent-runs.js';
import { navigate, runAddress, scheduleAddress } from '../state/address.js';
import { call } from '../state/call.js';
import { num, type Schedule } from '../state/calls.js';
import { t } from '../texts/texts.js';
import { askBackfill } from './backfill.js';
import { ActionButton, ask, errorText } from './dialog.js';
import { notify } from './notice.js';

interface ScheduleKey {
  node_group: string;
  task_id: string;
}

async function trigger(which: ScheduleKey): Promise<void> {
  const { instance_id: id = '', waits } = await call('ScheduleService/TriggerSchedule', which);
  startedRuns.value += 1;
  notify({ text: waits === true ? t.startsAfter : t.started, link: { href: runAddress(id), text: t.openRun } });
}

async function resume(which: ScheduleKey): Promise<void> {
  await call('ScheduleService/ResumeSchedule', which);
  notify({ text: t.resumed(which.task_id) });
}

function suspend(which: ScheduleKey): void {
  const name = which.task_id;
  ask({
    title: t.suspendTitle(name),
    body: <p>{t.suspendHelp}</p>,
    button: t.suspend,
    run: async () => {
      const answer = await call('ScheduleService/SuspendSchedule', which);
      const [running, cancelled] = [answer.running_count, answer.cancelled_count].map((count) =>
        formatCount(num(count)),
      );
      return { text: t.suspended(name, running ?? '', cancelled ?? '') };
    },
  });
}

function remove(which: ScheduleKey): void {
  const name = which.task_id;
  ask({
    title: t.deleteTitle(name),
    body: <p>{t.deleteHelp}</p>,
    button: t.delete,
    isDangerous: true,
    run: async () => {
      await call('ScheduleService/DeleteSchedule', which);
      navigate('schedules');
      return { text: t.deleted(name) };
    },
  });
}

/** Action buttons of a schedule. */
export function ScheduleButtons({ schedule, isSmall = false }: { schedule: Schedule; isSmall?: boolean }): JSX.Element {
  const which = { node_group: schedule.job?.node_group ?? '', task_id: schedule.job?.task_id ?? '' };
  const isSuspended = schedule.state === 'SCHEDULE_STATE_SUSPENDED';
  const attempt = (run: (which: ScheduleKey) => Promise<void>) => (): void =>
    void run(which).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
  const size = isSmall ? 'small' : '';
  return (
    <div class="buttons">
      <ActionButton
        method="ScheduleService/TriggerSchedule"
        group={which.node_group}
        class={size}
        onClick={attempt(trigger)}
      >
        {t.runNow}
      </ActionButton>
      {isSuspended ? (
        <ActionButton
          method="ScheduleService/ResumeSchedule"
          group={which.node_group}
          class={size}
          onClick={attempt(resume)}
        >
          {t.resume}
        </ActionButton>
      ) : (
        <ActionButton
          method="ScheduleService/SuspendSchedule"
          group={which.node_group}
          class={size}
          onClick={() => suspend(which)}
        >
          {t.suspend}
        </ActionButton>
      )}
      {!isSmall && (
        <>
          <ActionButton
            method="ScheduleService/BackfillSchedule"
            group={which.node_group}
            onClick={() => askBackfill(which, schedule.job?.rely_on_prev_cycle === false)}
          >
            {t.backfill}
          </ActionButton>
          <ActionButton method="ScheduleService/DeleteSchedule" group={which.node_group} onClick={() => remove(which)}>
            {t.delete}
          </ActionButton>
          <ActionButton
            method="ScheduleService/UpdateSchedule"
            group={which.node_group}
            onClick={() => navigate(`${scheduleAddress(which.node_group, which.task_id)}/edit`)}
          >
            {t.edit}
          </ActionButton>
        </>
      )}
    </div>
  );
}
