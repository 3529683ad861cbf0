import type { Database, Statement } from 'better-sqlite3';
import { parkedUntil } from '../../run-state-store.ts';

/** Columns of a live schedule that transitions need. */
export interface LiveSchedule {
  sched: number;
  seq: number;
  part: number;
  groupId: number;
  version: number;
  active: number;
  nextAt: number | null;
  lastAt: number | null;
  ran: string | null;
  periods: string | null;
  plan: string;
}

/** A live run of a task. */
export interface LiveRun {
  seq: number;
  taskKey: string;
  dueAt: number;
}

/** The statements of schedules, prepared once per connection. Values are positional, in the order of the text. */
export interface ScheduleSql extends Record<RunName, Statement<unknown[]>> {
  /** The groups that have schedules. */
  groups: Statement<[], number>;
  bySched: Statement<[number], LiveSchedule>;
  byTask: Statement<[number, string], LiveSchedule>;
  /** Members of the submission that the runs share. */
  given: Statement<[number], { priority: number; clientId: number; policy: string | null }>;
  createdAt: Statement<[number], number>;
  /** The last kept version of a task's schedules. */
  lastVersion: Statement<[number, string], number | null>;
  /** Runs by key, from one key (inclusive) to another (exclusive). */
  runs: Statement<[number, string, string, number], LiveRun>;
  /** Runs on workers in two ranges of keys. */
  running: Statement<unknown[], LiveRun>;
  /** Parked sleepers of a partition in two ranges of keys. */
  parked: Statement<unknown[], number>;
  leftOf: Statement<[number, number, string, number], { lastSeq: number; nextKey: string }>;
  isLastAttempt: Statement<[number, number], number>;
}

type RunName =
  | 'add'
  | 'replace'
  | 'move'
  | 'record'
  | 'setPeriods'
  | 'countManual'
  | 'keepDeleted'
  | 'keepPeriods'
  | 'purgePeriods'
  | 'alter'
  | 'remove'
  | 'addRun'
  | 'addLive'
  | 'addPassed'
  | 'markLast'
  | 'unmarkLast'
  | 'leave'
  | 'moveLeft'
  | 'removeLeft';

const liveSelect =
  'SELECT sched, seq, part, group_id AS groupId, version, active, next_at AS nextAt, last_at AS lastAt, ran, periods, plan FROM schedule';

const parkedSelect = `SELECT w.seq FROM waiting w CROSS JOIN instance i ON i.seq = w.seq WHERE w.part = ? AND w.due_at = ${parkedUntil}
  AND i.group_id = ? AND (i.task_id >= ? AND i.task_id < ? OR i.task_id >= ? AND i.task_id < ?)`;

/** Inserts an instance with the members of its submission. The first value is its seq. */
const instanceOf = (job: string, policy = 'policy') =>
  `INSERT INTO instance (seq, id, group_id, task_id, type, priority, due_at, created_at, client_id, policy, answer, job)
   SELECT ?, unhex(?, '-'), group_id, ?, type, priority, ?, ?, client_id, ${policy}, 0, ${job} FROM instance WHERE seq = ?`;

export function prepareScheduleSql(db: Database): ScheduleSql {
  const run = (text: string): Statement<unknown[]> => db.prepare(text);
  return {
    groups: db
      .prepare<[], number>(
        'SELECT group_id FROM node_group g WHERE EXISTS (SELECT 1 FROM schedule s WHERE s.group_id = g.group_id)',
      )
      .pluck(),
    bySched: db.prepare(`${liveSelect} WHERE sched = ?`),
    byTask: db.prepare(`${liveSelect} WHERE group_id = ? AND task_id = ?`),
    given: db.prepare('SELECT priority, coalesce(client_id, 0) AS clientId, policy FROM instance WHERE seq = ?'),
    add: run(
      `INSERT INTO schedule (sched, seq, part, group_id, task_id, submit_id, version, active, next_at, fires, updated_at, plan)
       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 0, ?, ?)`,
    ),
    createdAt: db.prepare<[number], number>('SELECT created_at FROM instance WHERE seq = ?').pluck(),
    replace: run(
      `UPDATE schedule SET seq = ?, submit_id = ?, version = version + 1, active = ?, next_at = ?, fires = 0, updated_at = ?, plan = ?, ran = ?, last_at = ?
       WHERE sched = ?`,
    ),
    move: run(
      'UPDATE schedule SET next_at = ?, fires = fires + ?, last_at = max(coalesce(?, last_at), coalesce(last_at, ?)) WHERE sched = ?',
    ),
    record: run('UPDATE schedule SET ran = ?, last_at = ?, moved_at = coalesce(?, moved_at) WHERE sched = ?'),
    countManual: run(
      'UPDATE schedule SET manual_runs = coalesce(manual_runs, 0) + ?, last_manual_at = ? WHERE sched = ?',
    ),
    setPeriods: run('UPDATE schedule SET periods = ? WHERE sched = ?'),
    ...prepareVersions(db),
    keepPeriods: run(
      `INSERT OR REPLACE INTO past_periods (group_id, task_id, ended_at, periods, last_runs)
       SELECT group_id, task_id, ?, periods, last_runs FROM schedule WHERE sched = ? AND periods IS NOT NULL`,
    ),
    purgePeriods: run(
      'DELETE FROM past_periods WHERE rowid IN (SELECT rowid FROM past_periods WHERE group_id = ? AND ended_at < ? ORDER BY ended_at LIMIT 2)',
    ),
    alter: run('UPDATE schedule SET version = version + 1, active = ?, next_at = ?, updated_at = ? WHERE sched = ?'),
    remove: run('DELETE FROM schedule WHERE sched = ?'),
    addRun: run(instanceOf('coalesce(?, job)', 'coalesce(?, policy)')),
    addLive: run('INSERT INTO task (group_id, task_id, seq, due_at) VALUES (?, ?, ?, ?)'),
    addPassed: run(instanceOf("coalesce(?, x'')")),
    runs: db.prepare(
      'SELECT seq, task_id AS taskKey, due_at AS dueAt FROM task WHERE group_id = ? AND task_id >= ? AND task_id < ? ORDER BY task_id LIMIT ?',
    ),
    running: db.prepare(
      `SELECT x.seq, i.task_id AS taskKey, i.due_at AS dueAt FROM executing x CROSS JOIN instance i ON i.seq = x.seq
       WHERE i.group_id = ? AND (i.task_id >= ? AND i.task_id < ? OR i.task_id >= ? AND i.task_id < ?) ORDER BY x.seq`,
    ),
    parked: db.prepare<unknown[], number>(parkedSelect).pluck(),
    ...prepareLeftRuns(db),
    markLast: run('UPDATE executing SET cancelling = 2 WHERE seq = ? AND cancelling = 0'),
    unmarkLast: run('UPDATE executing SET cancelling = 0 WHERE seq = ? AND cancelling = 2'),
    isLastAttempt: db
      .prepare<[number, number], number>('SELECT 1 FROM executing WHERE seq = ? AND attempt = ? AND cancelling = 2')
      .pluck(),
  };
}

/** Prepares the statements about the runs that a change of their schedule has still to end. */
function prepareLeftRuns(db: Database): Pick<ScheduleSql, 'leave' | 'leftOf' | 'moveLeft' | 'removeLeft'> {
  return {
    leave: db.prepare(
      "INSERT OR REPLACE INTO left_runs (part, group_id, task_id, change, last_seq, next_key) VALUES (?, ?, ?, ?, ?, '')",
    ),
    leftOf: db.prepare(
      'SELECT last_seq AS lastSeq, next_key AS nextKey FROM left_runs WHERE part = ? AND group_id = ? AND task_id = ? AND change = ?',
    ),
    moveLeft: db.prepare(
      'UPDATE left_runs SET next_key = ? WHERE part = ? AND group_id = ? AND task_id = ? AND change = ?',
    ),
    removeLeft: db.prepare('DELETE FROM left_runs WHERE part = ? AND group_id = ? AND task_id = ? AND change = ?'),
  };
}

function prepareVersions(db: Database): Pick<ScheduleSql, 'keepDeleted' | 'lastVersion'> {
  return {
    keepDeleted: db.prepare(
      `INSERT INTO schedule_version (group_id, task_id, version, id, created_at, job, deleted_at)
       SELECT s.group_id, s.task_id, s.version, i.id, i.created_at, i.job, ? FROM schedule s CROSS JOIN instance i USING (seq) WHERE s.sched = ?`,
    ),
    lastVersion: db
      .prepare<[number, string], number | null>(
        'SELECT max(version) FROM schedule_version WHERE group_id = ? AND task_id = ?',
      )
      .pluck(),
  };
}
