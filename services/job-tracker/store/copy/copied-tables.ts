import { heldUntil } from '../schedule-store.ts';
import type { CopiedTable } from './copied-table.ts';
import { accessTables } from './access-tables.ts';

const ofGroup = 'JOIN node_group g ON g.group_id = i.group_id';
/** PostgreSQL keeps the submission of a live schedule outside the table of instances. */
const isLiveSchedule = 'i.answer >= 3 AND NOT EXISTS (SELECT 1 FROM ended e WHERE e.seq = i.seq)';
/** The members of a policy that only the SQL of PostgreSQL reads. copy-store.ts defines the functions. */
const policyColumns = 'limit_key_of(i.policy), demand_of(i.policy), start_within_of(i.policy)';

const searchIndexTables = ['block', 'block_kind', 'block_task', 'block_worker', 'chapter_task', 'ended_late'];

/** Tables and columns of PostgreSQL that get no rows of the source, by the reason. A test compares both schemas. */
export const notFilled: Record<string, readonly string[]> = {
  'the tracker indexes the runs again': [...searchIndexTables, 'arrivals'],
  'opening the store fills it, and `setNumbers` carries over the id and the epochs': [
    'meta',
    'ownership',
    'migration',
    'function_texts',
  ],
  'a store with unfinished cancels is refused': ['left_runs'],
  'each process of a tracker writes its own': ['write_mark'],
  'it is numbered again': ['audit.seq'],
  'trackers register again': ['registry_session', 'registry_entry', 'registry_document'],
  'only runs that are with a worker have it': ['live.is_last', 'live.is_ahead'],
};

/** Tables of SQLite that no query of `copiedTables` reads, by the reason. */
export const notRead: Record<string, readonly string[]> = {
  'the tracker indexes the runs again': [...searchIndexTables, 'block_worker_kinds', 'kind'],
  '`setNumbers` carries over the id, the numbers and the epochs': ['meta', 'counter', 'ownership'],
  'a store with running jobs or unfinished cancels is refused': ['executing', 'left_runs'],
  'it follows from other columns': [
    'ready.job_type',
    'ready.demand',
    'schedule.part',
    'task.limit_key',
    'task.key_phase',
    'task.key_priority',
    'limit_key.part',
  ],
  'it only helps the retention of SQLite': ['outlived'],
};

/** The tables that are copied, in this order. */
export const copiedTables: readonly CopiedTable[] = [
  {
    name: 'node_group',
    columns: [
      ['group_id', 'int'],
      ['name', 'text'],
      ['part', 'int'],
      ['backlog', 'bigint'],
      ['max_running', 'bigint'],
      ['starts_per_second', 'double precision'],
      ['burst_ms', 'int'],
      ['paused_until', 'bigint'],
      ['erase_after_ms', 'bigint'],
      ['keep_ms', 'bigint'],
      ['keep_failed_ms', 'bigint'],
      ['type_limits', 'text'],
    ],
    select:
      'SELECT group_id, name, part_of(name), backlog, max_running, starts_per_second, burst_ms, paused_until, erase_after_ms, keep_ms, keep_failed_ms, type_limits FROM node_group',
  },
  {
    name: 'client_group',
    columns: [
      ['client_id', 'int'],
      ['name', 'text'],
    ],
    select: 'SELECT client_id, name FROM client_group',
  },
  {
    name: 'worker',
    columns: [
      ['worker_id', 'int'],
      ['node_id', 'text'],
      ['incarnation', 'text'],
      ['used_at', 'bigint'],
    ],
    select: 'SELECT worker_id, node_id, incarnation, used_at FROM worker',
  },
  {
    name: 'instance',
    columns: [
      ['seq', 'bigint'],
      ['created_at', 'bigint'],
      ['due_at', 'bigint'],
      ['id', 'uuid'],
      ['group_id', 'int'],
      ['priority', 'int'],
      ['client_id', 'int'],
      ['answer', 'smallint'],
      ['related_id', 'uuid'],
      ['task_id', 'text'],
      ['type', 'text'],
      ['policy', 'text'],
      ['is_erased', 'int', 'is_erased <> 0'],
      ['skips_handlers', 'int', 'skips_handlers <> 0'],
      ['job', 'bytea'],
    ],
    select: `SELECT seq, created_at, due_at, uuid(id), group_id, priority, client_id, answer, uuid(related_id), task_id, type, policy,
        erased_of(policy), skips_handlers, job
      FROM instance i WHERE NOT (${isLiveSchedule})`,
  },
  {
    name: 'ended',
    columns: [
      ['seq', 'bigint'],
      ['ended_at', 'bigint'],
      ['id', 'uuid'],
      ['state', 'smallint'],
      ['outcome', 'smallint'],
      ['truncated', 'int', 'truncated <> 0'],
      ['late_outcome', 'smallint'],
      ['attempts', 'int'],
      ['retry_times', 'int'],
      ['lost_times', 'int'],
      ['worker_id', 'int'],
      ['fence', 'bigint'],
      ['assigned_at', 'bigint'],
      ['started_at', 'bigint'],
      ['owed', 'bigint'],
      ['message', 'text'],
      ['late_message', 'text'],
      ['end_cause', 'smallint'],
      ['unseen', 'text', 'unseen::jsonb'],
      ['signals', 'text', 'signals::jsonb'],
      ['checkpoint', 'text'],
      ['dismissal', 'text'],
      ['result', 'text'],
      ['lines', 'text'],
    ],
    select: `SELECT e.seq, e.ended_at, uuid(i.id), e.state, e.outcome, e.truncated, e.late_outcome, e.attempts, e.retry_times, e.lost_times,
        e.worker_id, e.fence, e.assigned_at, e.started_at, e.owed, e.message, e.late_message, e.end_cause, e.unseen, e.signals, e.checkpoint,
        e.dismissal, e.result, e.lines
      FROM ended e JOIN instance i ON i.seq = e.seq`,
  },
  {
    name: 'attempt',
    columns: [
      ['id', 'uuid'],
      ['attempt', 'int'],
      ['outcome', 'smallint'],
      ['late_outcome', 'smallint'],
      ['truncated', 'int', 'truncated <> 0'],
      ['worker_id', 'int'],
      ['fence', 'bigint'],
      ['assigned_at', 'bigint'],
      ['started_at', 'bigint'],
      ['ended_at', 'bigint'],
      ['message', 'text'],
      ['late_message', 'text'],
      ['end_cause', 'smallint'],
    ],
    select: `SELECT uuid(i.id), a.attempt, a.outcome, a.late_outcome, a.truncated, a.worker_id, a.fence, a.assigned_at, a.started_at, a.ended_at, a.message, a.late_message, a.end_cause
      FROM attempt a JOIN instance i ON i.seq = a.seq`,
  },
  {
    name: 'log',
    columns: [
      ['id', 'uuid'],
      ['line', 'int'],
      ['attempt', 'int'],
      ['at', 'bigint'],
      ['level', 'smallint'],
      ['truncated', 'int', 'truncated <> 0'],
      ['tail_number', 'bigint'],
      ['dropped', 'bigint'],
      ['emitted', 'int'],
      ['text', 'text'],
    ],
    select: `SELECT uuid(i.id), l.line, l.attempt, l.at, l.level, l.truncated, l.tail_number, l.dropped, l.emitted, l.text FROM log l JOIN instance i ON i.seq = l.seq`,
  },
  {
    name: 'chunk',
    columns: [
      ['id', 'uuid'],
      ['number', 'int'],
      ['records', 'text'],
      ['results', 'text'],
    ],
    select: 'SELECT uuid(i.id), c.number, c.records, c.results FROM chunk c JOIN instance i ON i.seq = c.seq',
  },
  {
    name: 'message',
    columns: [
      ['id', 'uuid'],
      ['name', 'text'],
      ['message_id', 'text'],
      ['number', 'int'],
      ['at', 'bigint'],
      ['value', 'text'],
    ],
    select:
      'SELECT uuid(i.id), m.name, m.message_id, m.number, m.at, m.value FROM message m JOIN instance i ON i.seq = m.seq',
  },
  {
    // The current instance of each task, and those that are blocked behind it.
    name: 'live',
    columns: [
      ['seq', 'bigint'],
      ['due_at', 'bigint'],
      ['id', 'uuid'],
      ['part', 'int'],
      ['group_id', 'int'],
      ['priority', 'int'],
      ['client_id', 'int'],
      ['state', 'smallint'],
      ['attempts', 'int'],
      ['retry_times', 'int'],
      ['lost_times', 'int'],
      ['worker_id', 'int'],
      ['fence', 'bigint'],
      ['assigned_at', 'bigint'],
      ['task_id', 'text'],
      ['job_type', 'text'],
      ['limit_key', 'text'],
      ['demand', 'text'],
      ['start_within', 'bigint'],
      ['is_asleep', 'int', 'nullif(is_asleep, 0) = 1'],
      ['has_unseen', 'int', 'nullif(has_unseen, 0) = 1'],
      ['last_save', 'bigint'],
      ['signals', 'text', 'signals::jsonb'],
      ['checkpoint', 'text'],
      ['unseen', 'text', 'unseen::jsonb'],
      ['is_handed_over', 'int', 'nullif(is_handed_over, 0) = 1'],
      ['due_by', 'bigint'],
      ['signal_times', 'text', 'signal_times::jsonb'],
      ['in_backoff', 'int', 'in_backoff = 1'],
    ],
    select: `SELECT i.seq, CASE WHEN i.seq = t.seq THEN t.due_at ELSE i.due_at END, uuid(i.id), part_of(g.name), i.group_id, i.priority, i.client_id,
        CASE WHEN i.seq <> t.seq THEN 0 WHEN r.seq IS NOT NULL THEN 2 ELSE 1 END,
        coalesce(r.attempts, w.attempts, 0), coalesce(r.retry_times, w.retry_times, 0), coalesce(r.lost_times, w.lost_times, 0),
        a.worker_id, a.fence, a.assigned_at, i.task_id, i.type, ${policyColumns}, s.is_asleep, s.has_unseen, s.last_save, s.signals, s.checkpoint,
        s.unseen, s.is_handed_over, s.due_by, s.signal_times, w.in_backoff
      FROM task t CROSS JOIN instance i ON i.seq IN (SELECT t.seq UNION ALL SELECT t.next_seq
        UNION ALL SELECT seq FROM task_line WHERE group_id = t.group_id AND task_id = t.task_id) ${ofGroup}
      LEFT JOIN ready r ON r.group_id = t.group_id AND r.priority = i.priority AND r.due_at = t.due_at AND r.seq = i.seq
      LEFT JOIN waiting w ON w.part = g.part AND w.due_at = t.due_at AND w.seq = i.seq
      LEFT JOIN run_state s ON s.seq = i.seq
      LEFT JOIN attempt a ON a.seq = i.seq AND a.attempt = (SELECT max(attempt) FROM attempt WHERE seq = i.seq)`,
  },
  {
    name: 'limit_key',
    columns: [
      ['group_id', 'int'],
      ['name', 'text'],
      ['part', 'int'],
      ['max_running', 'int'],
      ['starts_per_second', 'double precision'],
      ['in_order', 'int', 'in_order <> 0'],
      ['paused', 'int', 'paused <> 0'],
      ['full_at', 'double precision'],
      ['wake_at', 'bigint'],
      ['rests_until', 'bigint'],
    ],
    select: `SELECT i.group_id, i.name, part_of(g.name), i.max_running, i.starts_per_second, i.in_order, i.paused, i.full_at, i.wake_at, i.rests_until
      FROM limit_key i ${ofGroup}`,
  },
  {
    name: 'key_hold',
    columns: [
      ['group_id', 'int'],
      ['name', 'text'],
      ['id', 'uuid'],
    ],
    select: 'SELECT group_id, name, uuid(id) FROM key_hold',
  },
  {
    name: 'schedule',
    columns: [
      ['sched', 'bigint'],
      ['version', 'bigint'],
      ['created_at', 'bigint'],
      ['updated_at', 'bigint'],
      ['id', 'uuid'],
      ['related_id', 'uuid'],
      ['part', 'int'],
      ['group_id', 'int'],
      ['priority', 'int'],
      ['client_id', 'int'],
      ['needs_feedback', 'int', 'needs_feedback <> 0'],
      ['state', 'smallint'],
      ['task_id', 'text'],
      ['type', 'text'],
      ['policy', 'text'],
      ['limit_key', 'text'],
      ['demand', 'text'],
      ['start_within', 'bigint'],
      ['plan', 'text'],
      ['job', 'bytea'],
      ['last_runs', 'text'],
    ],
    select: `SELECT s.sched, s.version, i.created_at, s.updated_at, uuid(i.id), uuid(i.related_id), part_of(g.name), s.group_id, i.priority, s.submit_id,
        i.client_id IS NOT NULL, 2 - s.active, s.task_id, i.type, i.policy, ${policyColumns}, s.plan, i.job, s.last_runs
      FROM schedule s JOIN instance i ON i.seq = s.seq ${ofGroup}`,
  },
  {
    name: 'schedule_next',
    columns: [
      ['sched', 'bigint'],
      ['next_at', 'bigint'],
      ['last_at', 'bigint'],
      ['fires', 'bigint'],
      ['part', 'int'],
      ['ran', 'text'],
      ['moved_at', 'bigint'],
      ['manual_runs', 'bigint'],
      ['last_manual_at', 'bigint'],
      ['periods', 'text'],
    ],
    select: `SELECT s.sched, CASE WHEN s.active = 1 THEN coalesce(s.next_at, ${heldUntil}) END, s.last_at, s.fires, part_of(i.name), s.ran, s.moved_at, s.manual_runs, s.last_manual_at, s.periods
      FROM schedule s JOIN node_group i ON i.group_id = s.group_id`,
  },
  {
    name: 'schedule_version',
    columns: [
      ['group_id', 'int'],
      ['task_id', 'text'],
      ['version', 'bigint'],
      ['id', 'uuid'],
      ['created_at', 'bigint'],
      ['job', 'bytea'],
      ['deleted_at', 'bigint'],
    ],
    select: 'SELECT group_id, task_id, version, uuid(id), created_at, job, deleted_at FROM schedule_version',
  },
  {
    name: 'past_periods',
    columns: [
      ['group_id', 'int'],
      ['task_id', 'text'],
      ['ended_at', 'bigint'],
      ['periods', 'text'],
      ['last_runs', 'text'],
      ['may_have_runs', 'int', 'may_have_runs <> 0'],
    ],
    select: 'SELECT group_id, task_id, ended_at, periods, last_runs, may_have_runs FROM past_periods',
  },
  {
    name: 'request',
    columns: [
      ['key', 'uuid'],
      ['id', 'uuid'],
      ['kept_from', 'bigint'],
      ['content', 'int'],
      ['answer', 'smallint'],
      ['related_id', 'uuid'],
      ['type', 'text'],
    ],
    select: 'SELECT uuid(key), uuid(id), kept_from, content, answer, uuid(related_id), type FROM request',
  },
  {
    name: 'counted',
    columns: [
      ['counted_id', 'int'],
      ['node_group', 'text'],
      ['type', 'text'],
      ['used_at', 'bigint'],
    ],
    select: 'SELECT counted_id, node_group, type, used_at FROM counted',
  },
  {
    name: 'run_count',
    columns: [
      ['counted_id', 'int'],
      ['stretch', 'int'],
      ['at', 'bigint'],
      ['process', 'bigint'],
      ['counts', 'text'],
    ],
    select: 'SELECT counted_id, stretch, at, process, counts FROM run_count',
  },
  {
    name: 'release',
    columns: [
      ['node_group', 'text'],
      ['name', 'text'],
      ['first_at', 'bigint'],
    ],
    select: 'SELECT node_group, name, first_at FROM release',
  },
  {
    name: 'feedback',
    columns: [
      ['owed', 'bigint'],
      ['next_at', 'bigint'],
      ['id', 'uuid'],
      ['client_id', 'int'],
      ['part', 'int'],
      ['deliveries', 'int'],
      ['dead', 'int', 'dead <> 0'],
      ['last_error', 'text'],
    ],
    select: `SELECT f.owed, f.next_at, uuid(i.id), f.client_id, part_of(g.name), f.deliveries, f.dead, f.last_error
      FROM feedback f JOIN instance i ON i.seq = f.seq ${ofGroup}`,
  },
  ...accessTables,
  {
    name: 'catalog',
    columns: [
      ['kind', 'text'],
      ['name', 'text'],
      ['revision', 'bigint'],
      ['changed_at', 'bigint'],
      ['body', 'text'],
    ],
    select: 'SELECT kind, name, revision, changed_at, body FROM catalog',
  },
];
