import type { JSX } from 'preact';
import { formatCount } from '../format.js';
import { navigate, scheduleAddress } from '../state/address.js';
import { call } from '../state/call.js';
import { num, type Schedule } from '../state/calls.js';
import { t } from '../texts/texts.js';
import { askBackfill } from './backfill.js';
import { ActionButton, ask, errorText } from './dialog.js';
import { notify } from './notice.js';
import { changeTexts } from '../texts/change-texts.js';
import { DuplicateLink } from './duplicate-link.js';
import { inputZone } from '../zones.js';

interface ScheduleKey {
  node_group: string;
  task_id: string;
}

function trigger(which: ScheduleKey): void {
  import('../schedules/trigger.js')
    .then(({ askTrigger }) => askTrigger(which))
    .catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
}

function resume(which: ScheduleKey): void {
  ask({
    title: changeTexts.resumeTitle(which.task_id),
    body: <p>{changeTexts.resumeHelp}</p>,
    button: t.resume,
    run: async () => {
      await call('ScheduleService/ResumeSchedule', which);
      return { text: t.resumed(which.task_id) };
    },
  });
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

function remove(which: ScheduleKey, owner: string | undefined): void {
  const name = which.task_id;
  ask({
    title: t.deleteTitle(name),
    body: (
      <>
        <p>{t.deleteHelp}</p>
        {owner && <p class="warn">{changeTexts.ownedDelete(owner)}</p>}
      </>
    ),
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
  const group = which.node_group;
  const isSuspended = schedule.state === 'SCHEDULE_STATE_SUSPENDED';
  const size = isSmall ? 'small' : '';
  return (
    <div class="buttons">
      <ActionButton method="ScheduleService/TriggerSchedule" group={group} class={size} onClick={() => trigger(which)}>
        {t.runNow}
      </ActionButton>
      {isSuspended ? (
        <ActionButton method="ScheduleService/ResumeSchedule" group={group} class={size} onClick={() => resume(which)}>
          {t.resume}
        </ActionButton>
      ) : (
        <ActionButton
          method="ScheduleService/SuspendSchedule"
          group={group}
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
            group={group}
            onClick={() => askBackfill(which, inputZone(schedule.job), schedule.job?.rely_on_prev_cycle === false)}
          >
            {t.backfill}
          </ActionButton>
          <ActionButton
            method="ScheduleService/UpdateSchedule"
            group={group}
            onClick={() => navigate(`${scheduleAddress(which.node_group, which.task_id)}/edit`)}
          >
            {t.edit}
          </ActionButton>
          <DuplicateLink job={schedule.job} />
          <ActionButton
            method="ScheduleService/DeleteSchedule"
            group={group}
            onClick={() => remove(which, schedule.owner)}
          >
            {t.delete}
          </ActionButton>
        </>
      )}
    </div>
  );
}
