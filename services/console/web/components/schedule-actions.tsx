import type { JSX } from 'preact';
import { askPeriods } from '../schedules/period-dialog.tsx';
import { formatCount, formatFire } from '../format.ts';
import { navigate, route, scheduleAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num, type Schedule } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { askBackfill } from './backfill.tsx';
import { ActionButton, ask } from './dialog.tsx';
import { changeTexts } from '../texts/change-texts.ts';
import { scheduleTexts } from '../texts/schedules/restore-and-sample.ts';
import type { Action } from '../actions/action.tsx';
import { ActionBar } from '../actions/action-bar.tsx';
import { duplicateAction } from '../actions/duplicate.ts';
import { inputZone } from '../zones.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

interface ScheduleKey {
  node_group: string;
  task_id: string;
}

async function trigger(which: ScheduleKey): Promise<void> {
  const { askTrigger } = await import('../schedules/trigger.tsx');
  await askTrigger(which);
}

function runPast(which: ScheduleKey, schedule: Schedule): void {
  const { job } = schedule;
  if (job?.data_period?.unit) askPeriods(schedule, schedule.open_periods?.[0]);
  else askBackfill(which, inputZone(job), job?.rely_on_prev_cycle === false);
}

/** Skips the next time of a schedule, or takes that back. */
export function SkipButton({ schedule }: { schedule: Schedule }): JSX.Element {
  const { node_group = '', task_id = '', time_zone: zone = 'UTC' } = schedule.job ?? {};
  const at = num(schedule.next_fire_times?.[0]);
  const undo = num(schedule.skipped_time) === at;
  const button = undo ? changeTexts.unskip : changeTexts.skip;
  const run = async (): Promise<undefined> => {
    await call('ScheduleService/SkipNextTime', { node_group, task_id, undo });
  };
  const confirm = (): void =>
    ask({ title: `${button}: ${formatFire(at, zone)}`, body: <p>{changeTexts.skipHelp}</p>, button, run });
  return (
    <>
      {undo && <span class="tag">{t.skippedTime}</span>}
      <ActionButton method="ScheduleService/SkipNextTime" group={node_group} class="small" onClick={confirm}>
        {button}
      </ActionButton>
    </>
  );
}

function resume(which: ScheduleKey, name: string): void {
  ask({
    title: changeTexts.resumeTitle(name),
    body: <p>{changeTexts.resumeHelp}</p>,
    button: t.resume,
    run: async () => {
      await call('ScheduleService/ResumeSchedule', which);
      return { text: t.resumed(name) };
    },
  });
}

function suspend(which: ScheduleKey, name: string): void {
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

function remove(which: ScheduleKey, name: string, owner: string | undefined): void {
  ask({
    title: t.deleteTitle(name),
    body: (
      <>
        <p>
          {t.deleteHelp} {scheduleTexts.restorable}
        </p>
        {owner && <p class="warn">{changeTexts.ownedDelete(owner)}</p>}
      </>
    ),
    button: t.delete,
    isDangerous: true,
    run: async () => {
      await call('ScheduleService/DeleteSchedule', which);
      if (route.value.path !== 'schedules') navigate('schedules');
      return {
        text: t.deleted(name),
        link: { href: scheduleAddress(which.node_group, which.task_id), text: scheduleTexts.openDeleted },
      };
    },
  });
}

function restore(which: ScheduleKey, name: string): void {
  ask({
    title: scheduleTexts.restoreTitle(name),
    body: <p>{scheduleTexts.restoreHelp}</p>,
    button: scheduleTexts.restore,
    run: async () => {
      const { warnings = [] } = await call('ScheduleService/RestoreSchedule', which);
      return { text: [scheduleTexts.restored(name), ...warnings].join(' · ') };
    },
  });
}

/** The actions of a schedule, on its page or in its row of the list. */
export function ScheduleActions({ schedule, isRow = false }: { schedule: Schedule; isRow?: boolean }): JSX.Element {
  const which = { node_group: schedule.job?.node_group ?? '', task_id: schedule.job?.task_id ?? '' };
  const group = which.node_group;
  const name = shownTaskId(schedule.job);
  if (schedule.state === 'SCHEDULE_STATE_DELETED') {
    const run = (): void => restore(which, name);
    const main: Action = { label: scheduleTexts.restore, method: 'ScheduleService/RestoreSchedule', group, run };
    return <ActionBar main={main} isPrimary row={isRow ? name : undefined} more={[duplicateAction(schedule.job)]} />;
  }
  if (num(schedule.ended_at) > 0) return <ActionBar main={duplicateAction(schedule.job)} more={[]} />;
  const runNow: Action = {
    label: t.runNow,
    method: 'ScheduleService/TriggerSchedule',
    group,
    run: () => trigger(which),
  };
  const [main, second]: Action[] =
    schedule.state === 'SCHEDULE_STATE_SUSPENDED'
      ? [{ label: t.resume, method: 'ScheduleService/ResumeSchedule', group, run: () => resume(which, name) }, runNow]
      : [
          runNow,
          { label: t.suspend, method: 'ScheduleService/SuspendSchedule', group, run: () => suspend(which, name) },
        ];
  const edit = (): void => navigate(`${scheduleAddress(group, which.task_id)}/edit`);
  return (
    <ActionBar
      main={main}
      isPrimary
      row={isRow ? name : undefined}
      more={[
        second,
        // The job in a list lacks its period.
        !isRow && {
          label: t.backfill,
          method: 'ScheduleService/BackfillSchedule',
          group,
          run: () => runPast(which, schedule),
        },
        { label: t.edit, method: 'ScheduleService/UpdateSchedule', group, run: edit },
        duplicateAction(schedule.job),
        {
          label: t.delete,
          icon: 'trash',
          method: 'ScheduleService/DeleteSchedule',
          group,
          isDangerous: true,
          run: () => remove(which, name, schedule.owner),
        },
      ]}
    />
  );
}
