import { dayNames } from '../../../../shared/schedule/field-parser.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';

/** lts calendar month: prints a line for each day. */
export const showMonth: ClientHandler<object> = async ({ args: [name = '', given], target, output }) => {
  const month = given ?? new Date(systemClock.now()).toISOString().slice(0, 7);
  const { days } = await target.call('ScheduleService/PreviewCalendar', { name, month });
  output.data(days, () => ({
    head: ['date', 'day', 'open', 'notes'],
    rows: days.map(({ date, open_hours: hours, notes }) => [
      date,
      dayNames[new Date(date).getUTCDay()] ?? '',
      hours.join(', ').replace('00:00-24:00', 'all day') || 'closed',
      notes.join(', '),
    ]),
  }));
  return 'ok';
};
