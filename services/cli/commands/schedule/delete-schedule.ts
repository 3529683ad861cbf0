import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ClientHandler } from '../../command.ts';
import type { selectorOptions } from '../../options/common-options.ts';
import { restoreHint, scheduleCommand } from '../../output/schedule-hints.ts';
import { scheduleName } from './schedule-call.ts';

/** lts schedule delete: deletes a schedule and lists its cancelled and continuing runs. */
export const deleteSchedule: ClientHandler<ValuesOf<typeof selectorOptions>> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const answer = await target.call('ScheduleService/DeleteSchedule', name);
  const { running_instance_ids: running, cancelled_instance_ids: cancelled } = answer;
  const rows = [...running.map((id) => [id, 'continues']), ...cancelled.map((id) => [id, 'CANCELLED'])];
  output.data(answer, () =>
    rows.length === 0 ? 'no run was waiting or running' : { head: ['instance id', 'run'], rows },
  );
  const further = Number(answer.running_count) + Number(answer.cancelled_count) - running.length - cancelled.length;
  if (further > 0) output.message(`and ${further} further runs`);
  if (answer.more)
    output.message('very many runs were waiting: the others are being cancelled now, and none of them will start');
  output.message(
    `the schedule of task ${name.task_id} is deleted${running.length === 0 ? '' : '; to stop a running job: lts job cancel <instance-id>'}`,
  );
  output.message(restoreHint(name));
  return 'ok';
};

/** lts schedule restore: brings a deleted schedule back. */
export const restoreSchedule: ClientHandler<ValuesOf<typeof selectorOptions>> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const answer = await target.call('ScheduleService/RestoreSchedule', name);
  output.data(answer, () =>
    answer.changed
      ? `the schedule of task ${name.task_id} is restored, and suspended; to let it fire: ${scheduleCommand('resume', name)}`
      : `task ${name.task_id} has a schedule; nothing was changed`,
  );
  for (const warning of answer.warnings) output.message(`warning: ${warning}`);
  return 'ok';
};
