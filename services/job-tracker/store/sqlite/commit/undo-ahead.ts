import type { Database } from 'better-sqlite3';
import { heldUntil } from '../../schedule-store.ts';
import { setBackTo } from '../../ran-record.ts';
import type { WriterState } from './writer-state.ts';
import { blockedRuns } from '../blocked-runs.ts';

interface Retry {
  seq: number;
  groupId: number;
  taskId: string;
  dueAt: number;
  endedAt: number;
}

interface MovedSchedule {
  sched: number;
  ran: string | null;
  lastAt: number | null;
  createdAt: number;
}

/**
 * Corrects what a clock that was ahead of `now` has postponed. This is rare, so it reads the tables without an index of
 * its own.
 */
export function undoAhead({ db }: WriterState, partition: number, now: number): void {
  undoRetries(db, partition, now);
  for (const text of dueAtOnce) db.prepare(text).run({ partition, now });
  undoSchedules(db, partition, now);
}

/** Retries wait for their delay, counted from the end of their attempt. */
function undoRetries(db: Database, partition: number, now: number): void {
  const retries = db.prepare<[number, number, number, number], Retry>(
    `SELECT w.seq, w.group_id AS groupId, i.task_id AS taskId, w.due_at AS dueAt, a.ended_at AS endedAt
     FROM waiting w CROSS JOIN attempt a ON a.seq = w.seq AND a.attempt = w.attempts CROSS JOIN instance i ON i.seq = w.seq
     WHERE w.part = ? AND w.due_at > ? AND w.due_at < ? AND a.ended_at > ?`,
  );
  const moveRow = db.prepare('UPDATE waiting SET due_at = ? WHERE part = ? AND due_at = ? AND seq = ?');
  const moveTask = db.prepare('UPDATE task SET due_at = ? WHERE group_id = ? AND task_id = ?');
  for (const { seq, groupId, taskId, dueAt, endedAt } of retries.all(partition, now, heldUntil, now)) {
    const right = now + Math.max(0, dueAt - endedAt);
    moveRow.run(right, partition, dueAt, seq);
    moveTask.run(right, groupId, taskId);
  }
}

const groups = '(SELECT group_id FROM node_group WHERE part = @partition)';

/** Instances that were due when they arrived or were promoted are due now. */
const dueAtOnce = [
  `UPDATE task SET due_at = @now WHERE group_id IN ${groups} AND due_at > @now
     AND seq IN (SELECT seq FROM ready WHERE group_id IN ${groups} AND due_at > @now)`,
  `UPDATE ready SET due_at = @now WHERE group_id IN ${groups} AND due_at > @now`,
  `UPDATE instance SET due_at = @now WHERE due_at > @now AND due_at <= created_at
     AND seq IN (SELECT seq FROM ${blockedRuns} WHERE group_id IN ${groups})`,
  `UPDATE limit_key SET wake_at = 0 WHERE part = @partition AND wake_at > @now AND wake_at < ${heldUntil}`,
  'UPDATE feedback SET next_at = @now WHERE next_at > @now AND @partition >= 0',
  `UPDATE executing SET assigned_at = @now WHERE assigned_at > @now
     AND seq IN (SELECT x.seq FROM executing x CROSS JOIN instance i ON i.seq = x.seq WHERE i.group_id IN ${groups})`,
];

function undoSchedules(db: Database, partition: number, now: number): void {
  const moved = db.prepare<[number, number, number], MovedSchedule>(
    `SELECT s.sched, s.ran, s.last_at AS lastAt, i.created_at AS createdAt FROM schedule s CROSS JOIN instance i ON i.seq = s.seq
     WHERE s.part = ? AND s.active = 1 AND s.next_at > ? AND max(coalesce(s.moved_at, 0), s.updated_at) > ?`,
  );
  const searchAgain = db.prepare('UPDATE schedule SET next_at = ?, moved_at = ?, ran = ?, last_at = ? WHERE sched = ?');
  for (const { sched, ran, lastAt, createdAt } of moved.all(partition, now, now)) {
    const record = setBackTo({ ran: ran ?? undefined, lastAt: lastAt ?? undefined, createdAt }, now);
    searchAgain.run(now, now, record.ran, record.lastAt ?? null, sched);
  }
  db.prepare('UPDATE schedule SET updated_at = ? WHERE part = ? AND updated_at > ?').run(now, partition, now);
}
