import type { ValuesOf } from '../../../../shared/config/settings.js';
import type { ClientHandler } from '../../command.js';
import type { selectorOptions } from '../../options/common-options.js';
import { describeSchedule } from './describe-schedule.js';
import { scheduleIn, scheduleName } from './schedule-call.js';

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
  return 'ok';
};

/** lts schedule resume: lets a schedule fire again from now on. */
export const resumeSchedule: ClientHandler<ScheduleSelector> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const answer = await target.call('ScheduleService/ResumeSchedule', name);
  output.data(answer, () => describeSchedule(scheduleIn(answer)));
  if (!answer.changed) output.message('it was already active');
  return 'ok';
};
