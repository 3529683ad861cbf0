import { num, type Request, type Schedule } from '../state/calls.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';

/** Delay after which a fire is overdue. */
const overdueAfterMs = 60_000;

/** Whether a schedule should have fired already. */
export function isOverdue(schedule: Schedule): boolean {
  const next = num(schedule.next_fire_time);
  return next > 0 && next < now.value - overdueAfterMs;
}

export type Filter = Request<'ScheduleService/ListSchedules'>;

/** Filter choices of the list, by their names in the URL. */
export const scheduleChoices = (): { name: string; title: string; filter: Filter }[] => [
  { name: '', title: t.all, filter: {} },
  { name: 'failing', title: t.failing, filter: { failing: true } },
  { name: 'active', title: t.scheduleStates.ACTIVE, filter: { state: 'SCHEDULE_STATE_ACTIVE' } },
  { name: 'suspended', title: t.scheduleStates.SUSPENDED, filter: { state: 'SCHEDULE_STATE_SUSPENDED' } },
  { name: 'next', title: t.search.next, filter: { state: 'SCHEDULE_STATE_ACTIVE', by_next_time: true } },
  { name: 'overdue', title: t.search.overdue, filter: { state: 'SCHEDULE_STATE_ACTIVE', overdue: true } },
  { name: 'deleted', title: t.scheduleStates.DELETED, filter: { state: 'SCHEDULE_STATE_DELETED' } },
];
