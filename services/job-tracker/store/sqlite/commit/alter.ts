import type { Alter, AlterOutcome } from '../../schedule-store.ts';
import { oneTime } from '../../ran-record.ts';
import { areTooMany, stopRuns } from './end-runs.ts';
import { deleteSchedule, letGoOn, newSeriesOf, scheduleOf } from './live-schedules.ts';
import type { LiveSchedule } from './schedule-sql.ts';
import type { WriterState } from './writer-state.ts';

/** Suspends, resumes or deletes a schedule, or sets its next time. */
export function alter(w: WriterState, t: Alter): AlterOutcome {
  const groupId = w.names.knownGroup(t.nodeGroup);
  const live = groupId === undefined ? undefined : scheduleOf(w, groupId, t.taskId);
  const outcome: AlterOutcome = { kind: 'alter', result: 'unknown', sched: 0, version: 0, cancelled: [], running: [] };
  if (live === undefined || live.part !== t.partition) return outcome;
  const { sched, version } = live;
  if (isStale(t, live)) return { ...outcome, result: 'stale', sched, version };
  if (standsSo(t, live)) return { ...outcome, result: 'unchanged', sched, version };
  const ends = t.change === 'suspend' || t.change === 'delete' ? t.change : undefined;
  if (ends !== undefined && areTooMany(w, live.groupId, t.taskId, t))
    return { ...outcome, result: 'many', sched, version };
  Object.assign(outcome, { result: 'done', sched, version: t.change === 'delete' ? version : version + 1 });
  if (t.change === 'delete') deleteSchedule(w, live, t.at);
  else
    w.schedules.alter.run(
      t.change === 'suspend' ? 0 : 1,
      t.change === 'suspend' ? null : (t.nextAt ?? null),
      t.at,
      sched,
    );
  if (t.change === 'next' && t.nextAt !== undefined)
    w.schedules.record.run(oneTime(t.nextAt), live.lastAt, null, sched);
  if (t.change === 'resume') {
    const { ran, lastAt } = newSeriesOf(w, live, t.at);
    w.schedules.record.run(ran ?? null, lastAt ?? null, null, sched);
    letGoOn(w, live, t.taskId, t.at);
  }
  if (ends === undefined) return outcome;
  return {
    ...outcome,
    ...stopRuns(
      w,
      { partition: t.partition, groupId: live.groupId, taskId: t.taskId, by: ends, at: t.at },
      t.bound?.max,
    ),
  };
}

function isStale({ change, version }: Alter, live: LiveSchedule): boolean {
  const needed = change === 'resume' || change === 'next';
  return version !== live.version && (needed || version !== undefined);
}

function standsSo({ change }: Alter, { active, nextAt }: LiveSchedule): boolean {
  switch (change) {
    case 'suspend':
      return active === 0;
    case 'resume':
      return active === 1;
    case 'next':
      return active === 0 || nextAt !== null;
    case 'delete':
      return false;
  }
}
