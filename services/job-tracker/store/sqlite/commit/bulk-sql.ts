import type { Database, Statement } from 'better-sqlite3';
import { endCauseCode } from '../../common/codes.ts';
import { RowsStatement } from './rows-statement.ts';
import { assignedAtEnd } from './writer-sql.ts';

type RowsName =
  | 'addInstances'
  | 'addExecuting'
  | 'execute'
  | 'removeReady'
  | 'endRuns'
  | 'removeExecuting'
  | 'endTasks'
  | 'addReady'
  | 'addWaiting';

/** The statements of bulk.ts. */
export type BulkSql = Record<RowsName, RowsStatement> &
  Record<'addTasks' | 'begin' | 'undo' | 'end', Statement<unknown[]>>;

/**
 * Prepares the statements for many transitions at once. Inserts say OR IGNORE, so that a conflict shows in the number of
 * changes, and SQLite keeps no journal for each statement.
 */
export function prepareBulkSql(db: Database): BulkSql {
  const many = (row: string, text: (rows: string) => string): RowsStatement => new RowsStatement(db, row, text);
  const executing =
    'executing (seq, attempt, fence, worker_id, assigned_at, cancelling, retry_times, lost_times, is_ahead)';
  return {
    begin: db.prepare('SAVEPOINT bulk'),
    undo: db.prepare('ROLLBACK TO bulk'),
    end: db.prepare('RELEASE bulk'),
    addInstances: many(
      "(?, unhex(?, '-'), ?, ?, ?, ?, ?, ?, ?, ?, 0, ?)",
      (rows) =>
        `INSERT OR IGNORE INTO instance (seq, id, group_id, task_id, type, priority, due_at, created_at, client_id, policy, answer, job) VALUES ${rows}`,
    ),
    addTasks: db.prepare(
      'INSERT OR IGNORE INTO task (group_id, task_id, seq, due_at) SELECT group_id, task_id, seq, due_at FROM instance WHERE seq > ?',
    ),
    addExecuting: many('(?, 1, ?, ?, ?, 0, 0, 0, ?)', (rows) => `INSERT OR IGNORE INTO ${executing} VALUES ${rows}`),
    addReady: many(
      '(?, ?, ?, ?, 0, 0, 0, ?, ?)',
      (rows) =>
        `INSERT OR IGNORE INTO ready (group_id, priority, due_at, seq, attempts, retry_times, lost_times, job_type, demand) VALUES ${rows}`,
    ),
    addWaiting: many(
      '(?, ?, ?, ?, 0, 0, 0)',
      (rows) =>
        `INSERT OR IGNORE INTO waiting (part, due_at, seq, group_id, attempts, retry_times, lost_times) VALUES ${rows}`,
    ),
    execute: many(
      '(?, ?, ?, ?, ?, ?, ?, ?, ?)',
      (rows) => `WITH v (group_id, priority, due_at, seq, attempt, fence, worker_id, at, is_ahead) AS (VALUES ${rows})
        INSERT OR IGNORE INTO ${executing} SELECT seq, attempt, fence, worker_id, at, 0, retry_times, lost_times, is_ahead
        FROM v CROSS JOIN ready USING (group_id, priority, due_at, seq) WHERE attempts = attempt - 1`,
    ),
    removeReady: many(
      '(?, ?, ?, ?)',
      (rows) => `DELETE FROM ready WHERE (group_id, priority, due_at, seq) IN (SELECT * FROM (VALUES ${rows}))`,
    ),
    endRuns: many(
      '(?, ?, ?, ?, ?, ?, ?, ?, ?)',
      (rows) => `WITH v (seq, attempt, state, at, message, owed, started_at, outcome, lines) AS (VALUES ${rows})
        INSERT OR IGNORE INTO ended (seq, state, ended_at, attempts, retry_times, lost_times, message, owed, fence, worker_id, assigned_at, started_at, outcome, truncated, end_cause, lines)
        SELECT seq, state, at, attempt, retry_times, lost_times, message, owed, fence, worker_id, ${assignedAtEnd('started_at')}, started_at, outcome, 0, ${endCauseCode(undefined)}, lines
        FROM v CROSS JOIN executing USING (seq, attempt)`,
    ),
    removeExecuting: many('?', (rows) => `DELETE FROM executing WHERE seq IN (${rows})`),
    endTasks: many(
      '(?, ?)',
      (rows) => `DELETE FROM task WHERE (group_id, task_id) IN (SELECT * FROM (VALUES ${rows})) AND next_seq IS NULL`,
    ),
  };
}
