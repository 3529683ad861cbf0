import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { skipOptions } from './options.ts';
import type { ClientHandler } from '../../command.ts';
import type { selectorOptions } from '../../options/common-options.ts';
import type { Target } from '../../target.ts';
import { describeSchedule } from './describe-schedule.ts';
import { scheduleIn, scheduleName } from './schedule-call.ts';

type ScheduleSelector = ValuesOf<typeof selectorOptions>;

/** lts schedule get: shows one schedule with its next fire times. */
export const getSchedule: ClientHandler<ScheduleSelector> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const schedule = scheduleIn(await target.call('ScheduleService/GetSchedule', name));
  output.data(schedule, () => describeSchedule(schedule));
  return 'ok';
};

/** lts schedule suspend: stops a schedule until it is resumed. */
export const suspendSchedule: ClientHandler<ScheduleSelector> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const answer = await target.call('ScheduleService/SuspendSchedule', name);
  output.data(answer, () => describeSchedule(scheduleIn(answer)));
  if (!answer.changed) output.message('it was already suspended');
  if (answer.running_count > 0)
    output.message(
      `runs that continue, but are not retried: ${answer.running_count}; to stop one: lts job cancel ${answer.running_instance_ids[0]}`,
    );
  if (answer.cancelled_count > 0)
    output.message(
      `waiting runs that were cancelled: ${answer.cancelled_count}${answer.more ? '; the others are being cancelled now' : ''}`,
    );
  // Runs that are still to be cancelled would be counted too.
  const triggered = answer.more ? 'all, if there are any' : await countUnstarted(target, name);
  if (triggered !== undefined)
    output.message(
      `runs of backfills and triggers that still start: ${triggered}; to hold them: lts queue pause ${name.node_group}; to cancel them: lts schedule delete`,
    );
  return 'ok';
};

/** Counts the runs of a task that have not begun. Undefined for none, and after an error, since the suspension is done. */
async function countUnstarted(
  target: Target,
  name: { node_group: string; task_id: string },
): Promise<string | undefined> {
  const page = await target
    .call('AdminService/ListInstances', {
      ...name,
      states: ['INSTANCE_STATE_WAITING', 'INSTANCE_STATE_READY'],
      page_size: 1_000,
    })
    .catch(() => undefined);
  const count = page?.instances.filter(({ attempt }) => attempt === 0).length;
  return count ? `${count}${page?.next_page_token ? ' or more' : ''}` : undefined;
}

/** lts schedule resume: lets a schedule fire again from now on. */
export const resumeSchedule: ClientHandler<ScheduleSelector> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const answer = await target.call('ScheduleService/ResumeSchedule', name);
  output.data(answer, () => describeSchedule(scheduleIn(answer)));
  if (!answer.changed) output.message('it was already active');
  return 'ok';
};

/** lts schedule skip: leaves out the next time of a schedule. */
export const skipNextTime: ClientHandler<ValuesOf<typeof skipOptions>> = async ({ options, target, output }) => {
  const answer = await target.call('ScheduleService/SkipNextTime', { ...scheduleName(options), undo: options.undo });
  output.data(answer, () => describeSchedule(scheduleIn(answer)));
  return 'ok';
};
