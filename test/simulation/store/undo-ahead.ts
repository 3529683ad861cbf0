import { heldUntil } from '../../../services/job-tracker/store/schedule-store.ts';
import { setBackTo } from '../../../services/job-tracker/store/ran-record.ts';
import type { StoredSchedule, Tables } from './rows.ts';

/** Corrects what a clock that was ahead of `now` has postponed. */
export function undoAhead(
  tables: Tables,
  partition: number,
  now: number,
  onSchedule: (schedule: StoredSchedule) => void,
): void {
  for (const row of tables.live.values()) {
    if (row.partition !== partition) continue;
    if (row.assignedAt > now) row.assignedAt = now;
    if (row.dueAt <= now || row.dueAt >= heldUntil) continue;
    const endedAt = row.records.at(-1)?.endedAt ?? 0;
    if (row.state === 'READY') row.dueAt = now;
    else if (row.state === 'BLOCKED' && row.dueAt <= row.createdAt) row.dueAt = now;
    else if (row.state === 'WAITING' && endedAt > now) row.dueAt = now + Math.max(0, row.dueAt - endedAt);
  }
  for (const key of tables.waking(partition)) if ((key.wakeAt ?? 0) > now) key.wakeAt = 0;
  for (const row of tables.feedback.values()) if (row.nextAt > now) row.nextAt = now;
  for (const schedule of tables.schedules.values()) {
    const { nextAt, movedAt = 0, updatedAt } = schedule;
    if (schedule.partition !== partition) continue;
    if (schedule.state === 'ACTIVE' && nextAt !== undefined && nextAt > now && Math.max(movedAt, updatedAt) > now) {
      Object.assign(schedule, { ...setBackTo(schedule, now), nextAt: now, movedAt: now });
      onSchedule(schedule);
    }
    schedule.updatedAt = Math.min(updatedAt, now);
  }
}
