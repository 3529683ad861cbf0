import type { Database, Statement } from 'better-sqlite3';
import { heldUntil } from '../../schedule-store.ts';
import { smallJobBytes } from '../../queue-rows.ts';
import { limitColumnNames } from '../../common/group-limit-columns.ts';
import { policyOf } from '../../common/policy-text.ts';
import { demandColumn } from '../../demand.ts';

/** Finds the ready row of an instance by its key: group, priority, due time, seq. */
const readyKey = 'group_id = ? AND priority = ? AND due_at = ? AND seq = ?';

/** The statements of transitions, prepared once per connection. Values are positional, in the order of the text. */
export function prepareWriterSql(db: Database): WriterSql {
  const run = (text: string): Statement<unknown[]> => db.prepare(text);
  db.function('demand_of', (policy) => demandColumn(policyOf(policy as string)) ?? null);
  return {
    begin: run('BEGIN IMMEDIATE'),
    commit: run('COMMIT'),
    epoch: db.prepare<[number], number>('SELECT epoch FROM ownership WHERE part = ?').pluck(),
    counters: db.prepare<[], Counters>(
      `SELECT last_seq AS lastSeq, last_owed AS lastOwed, purged_seq AS purgedSeq, known_since AS knownSince,
         next_block AS nextBlock, EXISTS (SELECT 1 FROM run_state) AS hasStates FROM counter`,
    ),
    setCounters: run('UPDATE counter SET last_seq = ?, last_owed = ?'),

    addInstance: run(
      `INSERT INTO instance (seq, id, group_id, task_id, type, priority, due_at, created_at, client_id, policy, answer, job)
       VALUES (?, unhex(?, '-'), ?, ?, ?, ?, ?, ?, ?, ?, 0, ?) ON CONFLICT (id) DO NOTHING`,
    ),
    instanceById: db.prepare<[string], InstanceById>(
      "SELECT seq, group_id AS groupId, answer, related_id AS related, job FROM instance WHERE id = unhex(?, '-')",
    ),
    seqById: db.prepare<[string], { seq: number; groupId: number; clientId: number | null }>(
      "SELECT seq, group_id AS groupId, client_id AS clientId FROM instance WHERE id = unhex(?, '-')",
    ),
    answered: run('UPDATE instance SET answer = ?, related_id = ? WHERE seq = ?'),
    setPriority: run('UPDATE instance SET priority = ? WHERE seq = ?'),
    setPolicy: run('UPDATE instance SET policy = ? WHERE seq = ?'),
    skipHandlers: run('UPDATE instance SET skips_handlers = 1 WHERE seq = ?'),
    setDue: run('UPDATE instance SET due_at = ? WHERE seq = ?'),
    removeInstance: run('DELETE FROM instance WHERE seq = ?'),
    typeOf: db.prepare<[number], string>('SELECT type FROM instance WHERE seq = ?').pluck(),
    policyOf: db.prepare<[number], string | null>('SELECT policy FROM instance WHERE seq = ?').pluck(),
    idOf: db.prepare<[number], Buffer>('SELECT id FROM instance WHERE seq = ?').pluck(),
    scheduledAt: db.prepare<[number], number>('SELECT due_at FROM instance WHERE seq = ?').pluck(),
    job: db.prepare<[number], Buffer>('SELECT job FROM instance WHERE seq = ?').pluck(),
    facts: db.prepare<[number], FactsRow>(
      `SELECT g.part AS partition, i.group_id AS groupId, i.task_id AS taskId, i.priority, coalesce(i.client_id, 0) AS clientId,
              i.policy, coalesce(t.due_at, i.due_at) AS dueAt
       FROM instance i JOIN node_group g USING (group_id)
       LEFT JOIN task t ON t.group_id = i.group_id AND t.task_id = i.task_id AND t.seq = i.seq
       WHERE i.seq = ?`,
    ),
    runData: db.prepare<[number], RunData>(
      `SELECT id, type, policy, due_at AS scheduledAt, CASE WHEN length(job) <= ${smallJobBytes} THEN job END AS job FROM instance WHERE seq = ?`,
    ),

    addTask: run('INSERT INTO task (group_id, task_id, seq, due_at) VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING'),
    task: db.prepare<[number, string], TaskRow>(
      'SELECT seq, due_at AS dueAt, next_seq AS nextSeq FROM task WHERE group_id = ? AND task_id = ?',
    ),
    setNext: run('UPDATE task SET next_seq = ? WHERE group_id = ? AND task_id = ?'),
    addToLine: run('INSERT INTO task_line (group_id, task_id, seq) VALUES (?, ?, ?)'),
    leaveLine: run('DELETE FROM task_line WHERE group_id = ? AND task_id = ? AND seq = ?'),
    line: db
      .prepare<[number, string], number>('SELECT seq FROM task_line WHERE group_id = ? AND task_id = ? ORDER BY seq')
      .pluck(),
    setCurrent: run(
      'UPDATE task SET seq = ?, due_at = ?, next_seq = ?, limit_key = NULL WHERE group_id = ? AND task_id = ?',
    ),
    endTask: run('DELETE FROM task WHERE group_id = ? AND task_id = ? AND next_seq IS NULL'),

    addReady: run(
      `INSERT OR FAIL INTO ready (group_id, priority, due_at, seq, attempts, retry_times, lost_times, job_type, demand)
       SELECT v.*, type, iif(policy IS NULL, NULL, demand_of(policy)) FROM (SELECT ?, ?, ?, ? AS seq, ?, ?, ?) v LEFT JOIN instance USING (seq)`,
    ),
    removeReady: run(`DELETE FROM ready WHERE ${readyKey}`),
    readyCounts: db.prepare<[number, number, number, number], Counts>(
      `SELECT attempts, retry_times AS retryTimes, lost_times AS lostTimes FROM ready WHERE ${readyKey}`,
    ),
    addWaiting: run(
      'INSERT INTO waiting (part, due_at, seq, group_id, attempts, retry_times, lost_times) VALUES (?, ?, ?, ?, ?, ?, ?)',
    ),
    markBackoff: run('UPDATE waiting SET in_backoff = 1 WHERE part = ? AND due_at = ? AND seq = ?'),
    removeWaiting: run('DELETE FROM waiting WHERE part = ? AND due_at = ? AND seq = ?'),
    waitingCounts: db.prepare<[number, number, number], Counts>(
      'SELECT attempts, retry_times AS retryTimes, lost_times AS lostTimes FROM waiting WHERE part = ? AND due_at = ? AND seq = ?',
    ),
    dueRows: db.prepare<[number, number, number], DueRow>(
      `SELECT due_at AS dueAt, seq, group_id AS groupId, attempts, retry_times AS retryTimes, lost_times AS lostTimes
       FROM waiting WHERE part = ? AND due_at <= ? ORDER BY due_at, seq LIMIT ?`,
    ),
    nextDue: db
      .prepare<[{ partition: number }], number | null>(
        `SELECT min(at) FROM (SELECT min(due_at) AS at FROM waiting WHERE part = @partition AND due_at < ${heldUntil}
         UNION ALL SELECT min(wake_at) FROM limit_key WHERE part = @partition AND wake_at < ${heldUntil})`,
      )
      .pluck(),

    addExecuting: run(
      `INSERT INTO executing (seq, attempt, fence, worker_id, assigned_at, cancelling, retry_times, lost_times, is_ahead)
       VALUES (?, 1, ?, ?, ?, 0, 0, 0, ?)`,
    ),
    execute: run(
      `INSERT INTO executing (seq, attempt, fence, worker_id, assigned_at, cancelling, retry_times, lost_times, is_ahead)
       SELECT seq, attempts + 1, ?, ?, ?, 0, retry_times, lost_times, ? FROM ready WHERE ${readyKey} AND attempts = ?`,
    ),
    executing: db.prepare<[number], { attempt: number }>('SELECT attempt FROM executing WHERE seq = ?'),
    reassign: run('UPDATE executing SET worker_id = ?, assigned_at = ? WHERE seq = ? AND attempt = ?'),
    setCancelling: run('UPDATE executing SET cancelling = 1 WHERE seq = ?'),
    removeExecuting: run('DELETE FROM executing WHERE seq = ?'),

    endAttempt: run(
      `INSERT INTO attempt (seq, attempt, fence, worker_id, assigned_at, started_at, ended_at, outcome, message, truncated, end_cause)
       SELECT seq, attempt, fence, worker_id, ${assignedAtEnd('?')}, ?, ?, ?, ?, ?, ? FROM executing WHERE seq = ? AND attempt = ? AND cancelling = 0`,
    ),
    removeAttempt: run('DELETE FROM attempt WHERE seq = ? AND attempt = ?'),
    endRun: run(
      `INSERT INTO ended (seq, state, ended_at, attempts, retry_times, lost_times, message, owed, fence, worker_id, assigned_at, started_at, outcome, truncated, end_cause, result, lines)
       SELECT seq, ?, ?, attempt, retry_times, lost_times + ?, ?, ?, fence, worker_id, ${assignedAtEnd('?')}, ?, ?, ?, ?, ?, ? FROM executing WHERE seq = ? AND attempt = ?`,
    ),
    endWaiting: run(
      'INSERT INTO ended (seq, state, ended_at, attempts, retry_times, lost_times, message, owed, end_cause) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)',
    ),
    outlive: run('INSERT INTO outlived (ended_at, seq) VALUES (?, ?)'),
    endLate: run('INSERT INTO ended_late SELECT seq, state, ended_at, worker_id FROM ended WHERE seq = ?'),
    endedState: db.prepare<[number], number>('SELECT state FROM ended WHERE seq = ?').pluck(),
    owe: run(
      "INSERT INTO feedback (client_id, dead, owed, seq, deliveries, next_at, last_error) VALUES (?, 0, ?, ?, 0, 0, '')",
    ),

    setLimits: run(`UPDATE node_group SET ${Object.values(limitColumnNames).join(' = ?, ')} = ? WHERE group_id = ?`),

    lateOnAttempt: run(
      `UPDATE attempt SET late_outcome = @outcome, late_message = @message
       WHERE seq = @seq AND attempt = @attempt AND late_outcome IS NULL AND outcome <> @outcome`,
    ),
    lateOnEnd: run(
      `UPDATE ended SET late_outcome = @outcome, late_message = @message
       WHERE seq = @seq AND attempts = @attempt AND worker_id IS NOT NULL AND late_outcome IS NULL AND outcome <> @outcome`,
    ),
    knowsAttempt: db
      .prepare<[{ seq: number; attempt: number }], number>(
        `SELECT EXISTS (SELECT 1 FROM attempt WHERE seq = @seq AND attempt = @attempt)
           OR EXISTS (SELECT 1 FROM ended WHERE seq = @seq AND attempts = @attempt AND worker_id IS NOT NULL)
           OR EXISTS (SELECT 1 FROM executing WHERE seq = @seq AND attempt = @attempt)`,
      )
      .pluck(),
  };
}

/** The SQL for `assigned_at` of an ended attempt. One that was sent ahead counts from its start. */
export function assignedAtEnd(startedAt: string): string {
  return `iif(is_ahead, max(assigned_at, ${startedAt}), assigned_at)`;
}

/** The prepared statements of transitions. */
export interface WriterSql extends Record<RunName, Statement<unknown[]>> {
  epoch: Statement<[number], number>;
  counters: Statement<[], Counters>;
  instanceById: Statement<[string], InstanceById>;
  seqById: Statement<[string], { seq: number; groupId: number; clientId: number | null }>;
  typeOf: Statement<[number], string>;
  policyOf: Statement<[number], string | null>;
  idOf: Statement<[number], Buffer>;
  scheduledAt: Statement<[number], number>;
  job: Statement<[number], Buffer>;
  facts: Statement<[number], FactsRow>;
  runData: Statement<[number], RunData>;
  task: Statement<[number, string], TaskRow>;
  line: Statement<[number, string], number>;
  readyCounts: Statement<[number, number, number, number], Counts>;
  waitingCounts: Statement<[number, number, number], Counts>;
  dueRows: Statement<[number, number, number], DueRow>;
  nextDue: Statement<[{ partition: number }], number | null>;
  executing: Statement<[number], { attempt: number }>;
  endedState: Statement<[number], number>;
  knowsAttempt: Statement<[{ seq: number; attempt: number }], number>;
}

type RunName =
  | 'begin'
  | 'commit'
  | 'setCounters'
  | 'addInstance'
  | 'answered'
  | 'setPriority'
  | 'setPolicy'
  | 'skipHandlers'
  | 'setDue'
  | 'removeInstance'
  | 'addTask'
  | 'setNext'
  | 'addToLine'
  | 'leaveLine'
  | 'setCurrent'
  | 'endTask'
  | 'addReady'
  | 'removeReady'
  | 'addWaiting'
  | 'markBackoff'
  | 'removeWaiting'
  | 'addExecuting'
  | 'execute'
  | 'reassign'
  | 'setCancelling'
  | 'removeExecuting'
  | 'endAttempt'
  | 'removeAttempt'
  | 'endRun'
  | 'endWaiting'
  | 'outlive'
  | 'endLate'
  | 'owe'
  | 'setLimits'
  | 'lateOnAttempt'
  | 'lateOnEnd';

interface Counters {
  lastSeq: number;
  lastOwed: number;
  purgedSeq: number;
  nextBlock: number;
  knownSince: number;
  hasStates: number;
}

interface InstanceById {
  seq: number;
  groupId: number;
  answer: number;
  related: Buffer | null;
  job: Buffer;
}

interface FactsRow {
  partition: number;
  groupId: number;
  taskId: string;
  priority: number;
  clientId: number;
  dueAt: number;
  policy: string | null;
}

interface RunData {
  id: Buffer;
  type: string;
  policy: string | null;
  scheduledAt: number;
  job: Buffer | null;
}

/** The current and the next instance of a task. */
export interface TaskRow {
  seq: number;
  dueAt: number;
  nextSeq: number | null;
}

/** The attempts, retries and losses of a queued instance. */
export interface Counts {
  attempts: number;
  retryTimes: number;
  lostTimes: number;
}

interface DueRow extends Counts {
  dueAt: number;
  seq: number;
  groupId: number;
}
