import type { Statement } from 'better-sqlite3';
import { idFromBytes } from '../../../../../shared/ids.ts';
import {
  type ExecutingRow,
  type GroupCounts,
  type ReadyChoice,
  type ReadyKey,
  type ReadyRow,
  smallJobBytes,
} from '../../queue-rows.ts';
import type { LoadedPartition } from '../../queue-store.ts';
import { compareReady, startOfOrder } from '../../ready-key.ts';
import { taskIdOf } from '../../task-key.ts';
import { keyLimitsOf } from '../../common/key-limit-columns.ts';
import { allKeys, heldByKeyUntil } from '../../key-store.ts';
import { policyOf } from '../../common/policy-text.ts';
import { demandSql } from '../../demand.ts';
import { OwnerScheduleReads } from './owner-schedule-reads.ts';
import type { WriterState } from '../commit/writer-state.ts';
import { type LimitColumns, limitColumns, limitsOf } from '../../common/group-limit-columns.ts';
import { blockedRuns } from '../blocked-runs.ts';

interface ReadyData {
  seq: number;
  id: Buffer;
  type: string;
  priority: number;
  dueAt: number;
  scheduledAt: number;
  attempts: number;
  retryTimes: number;
  lostTimes: number;
  policy: string | null;
  taskId: string;
  clientId: number;
  job: Buffer | null;
}

interface ExecutingData extends Omit<ExecutingRow, 'id' | 'policy' | 'worker' | 'isAhead' | 'cancelling'> {
  id: Buffer;
  policy: string | null;
  nodeId: string | null;
  incarnation: string | null;
  isAhead: number;
  cancelling: number;
}

interface GroupData extends LimitColumns {
  groupId: number;
  name: string;
}

/** Kinds of rows that a new owner counts by group. `keyed` only says which groups use keys. */
type Counted = 'ready' | 'waiting' | 'blocked' | 'heldByKey' | 'keyed';

const readySelect = `SELECT r.seq, i.id, i.type, r.priority, r.due_at AS dueAt, i.due_at AS scheduledAt, r.attempts, r.retry_times AS retryTimes, r.lost_times AS lostTimes,
    i.policy, i.task_id AS taskId, coalesce(i.client_id, 0) AS clientId,
    CASE WHEN length(i.job) <= ${smallJobBytes} THEN i.job END AS job
  FROM ready r CROSS JOIN instance i ON i.seq = r.seq WHERE r.group_id = ?`;

/** Reads of the owner, in the order of its commits. */
export class OwnerReads {
  readonly schedules: OwnerScheduleReads;
  readonly #w: WriterState;
  readonly #first: Statement<[number, number], ReadyData>;
  readonly #after: Statement<[number, number, number, number, number], ReadyData>;
  readonly #chosen: Statement<[number, number, number, number, number, number, number, string, number], ReadyData>;
  readonly #ofType: Statement<[string, number, number, number, number], ReadyKey>;
  readonly #executing: Statement<[number, number, number], ExecutingData>;
  readonly #countWaiting: Statement<[number, number, number], { seen: number; rows: number }>;
  readonly #countReady: Statement<[number, number], number>;
  readonly #countBlocked: Statement<[number, number], number>;
  readonly #part: Statement<[number], number>;
  readonly #counts: Record<Counted, Statement<[number], { groupId: number; rows: number }>>;
  readonly #groups: Statement<[number], GroupData>;

  constructor(w: WriterState) {
    this.#w = w;
    this.schedules = new OwnerScheduleReads(w);
    const { db } = w;
    const order = 'ORDER BY r.priority, r.due_at, r.seq LIMIT ?';
    this.#first = db.prepare(`${readySelect} ${order}`);
    this.#after = db.prepare(`${readySelect} AND (r.priority, r.due_at, r.seq) > (?, ?, ?) ${order}`);
    this.#chosen = db.prepare(
      `${readySelect} AND (r.priority, r.due_at, r.seq) > (?, ?, ?) AND (r.priority, r.due_at, r.seq) <= (?, ?, ?)
         AND ${demandSql} IN (SELECT value FROM json_each(?)) ${order}`,
    );
    this.#ofType = db.prepare(
      `SELECT priority, due_at AS dueAt, seq FROM ready INDEXED BY ready_type
       WHERE job_type = ? AND group_id = ? AND (priority, due_at, seq) > (?, ?, ?) ORDER BY priority, due_at, seq LIMIT 1`,
    );
    this.#executing = db.prepare(
      `SELECT x.seq, i.id, g.name AS nodeGroup, i.task_id AS taskId, i.type, i.priority, coalesce(t.due_at, i.due_at) AS dueAt, i.due_at AS scheduledAt, x.attempt, x.fence,
         k.node_id AS nodeId, k.incarnation, x.assigned_at AS assignedAt, x.is_ahead AS isAhead, x.cancelling, x.retry_times AS retryTimes, x.lost_times AS lostTimes, i.policy
       FROM executing x CROSS JOIN instance i ON i.seq = x.seq JOIN node_group g ON g.group_id = i.group_id
       LEFT JOIN task t ON t.group_id = i.group_id AND t.task_id = i.task_id LEFT JOIN worker k ON k.worker_id = x.worker_id
       WHERE x.seq > ? AND g.part = ? ORDER BY x.seq LIMIT ?`,
    );
    this.#countWaiting = db.prepare(
      'SELECT count(*) AS seen, count(*) FILTER (WHERE group_id = ?) AS rows FROM (SELECT group_id FROM waiting WHERE part = ? LIMIT ?)',
    );
    this.#countReady = db
      .prepare<[number, number], number>('SELECT count(*) FROM (SELECT 1 FROM ready WHERE group_id = ? LIMIT ?)')
      .pluck();
    this.#countBlocked = db
      .prepare<[number, number], number>(
        `SELECT count(*) FROM (SELECT 1 FROM ${blockedRuns} WHERE group_id = ? LIMIT ?)`,
      )
      .pluck();
    this.#part = db.prepare<[number], number>('SELECT part FROM node_group WHERE group_id = ?').pluck();
    this.#groups = db.prepare(
      `SELECT group_id AS groupId, name, ${limitColumns} FROM node_group g WHERE part = ? ORDER BY name`,
    );
    this.#counts = {
      ready: db.prepare(
        'SELECT group_id AS groupId, count(*) AS rows FROM ready WHERE group_id IN (SELECT group_id FROM node_group WHERE part = ?) GROUP BY group_id',
      ),
      waiting: db.prepare('SELECT group_id AS groupId, count(*) AS rows FROM waiting WHERE part = ? GROUP BY group_id'),
      heldByKey: db.prepare(
        `SELECT group_id AS groupId, count(*) AS rows FROM waiting WHERE part = ? AND due_at = ${heldByKeyUntil} GROUP BY group_id`,
      ),
      keyed: db.prepare(
        `SELECT group_id AS groupId, 1 AS rows FROM node_group g WHERE part = ? AND (EXISTS (SELECT 1 FROM limit_key WHERE group_id = g.group_id)
           OR EXISTS (SELECT 1 FROM task INDEXED BY task_key WHERE group_id = g.group_id AND limit_key IS NOT NULL))`,
      ),
      blocked: db.prepare(
        `SELECT group_id AS groupId, count(*) AS rows FROM ${blockedRuns} WHERE group_id IN (SELECT group_id FROM node_group WHERE part = ?) GROUP BY group_id`,
      ),
    };
  }

  readReady(nodeGroup: string, after: ReadyKey | undefined, limit: number, only?: ReadyChoice): ReadyRow[] {
    const groupId = this.#w.names.knownGroup(nodeGroup);
    if (groupId === undefined) return [];
    return this.#ready(groupId, after, limit, only).map((row) => ({
      id: idFromBytes(row.id),
      seq: row.seq,
      taskId: taskIdOf(row.taskId),
      type: row.type,
      priority: row.priority,
      dueAt: row.dueAt,
      scheduledAt: row.scheduledAt,
      attempts: row.attempts,
      retryTimes: row.retryTimes,
      lostTimes: row.lostTimes,
      policy: policyOf(row.policy),
      job: row.job ?? undefined,
    }));
  }

  #ready(groupId: number, after: ReadyKey | undefined, limit: number, only: ReadyChoice | undefined): ReadyData[] {
    if (after === undefined && only === undefined) return this.#first.all(groupId, limit);
    const { priority, dueAt, seq } = after ?? startOfOrder;
    if (only === undefined) return this.#after.all(groupId, priority, dueAt, seq, limit);
    const { upTo, demands } = only;
    const end = [upTo.priority, upTo.dueAt, upTo.seq] as const;
    return this.#chosen.all(groupId, priority, dueAt, seq, ...end, JSON.stringify(demands), limit);
  }

  seekReady(nodeGroup: string, after: ReadyKey, types: readonly string[]): ReadyKey | undefined {
    const groupId = this.#w.names.knownGroup(nodeGroup);
    if (groupId === undefined) return undefined;
    const firsts = types.flatMap((type) => this.#ofType.all(type, groupId, after.priority, after.dueAt, after.seq));
    return firsts.sort(compareReady)[0];
  }

  readExecuting(partition: number, afterSeq: number, limit: number): ExecutingRow[] {
    return this.#executing.all(afterSeq, partition, limit).map(executingRow);
  }

  recount(nodeGroup: string, max: number): GroupCounts {
    const groupId = this.#w.names.knownGroup(nodeGroup);
    if (groupId === undefined) return { waiting: 0, ready: 0 };
    const timed = this.#countWaiting.get(groupId, this.#part.get(groupId) ?? 0, max + 1) ?? { seen: 0, rows: 0 };
    const blocked = this.#countBlocked.get(groupId, max + 1) ?? 0;
    const ready = this.#countReady.get(groupId, max + 1) ?? 0;
    return {
      waiting: timed.seen > max || blocked > max ? undefined : timed.rows + blocked,
      ready: ready > max ? undefined : ready,
    };
  }

  nextDue(partition: number): number | undefined {
    return this.#w.sql.nextDue.get({ partition }) ?? undefined;
  }

  load(partition: number): LoadedPartition {
    const count = (what: Counted): Map<number, number> =>
      new Map(this.#counts[what].all(partition).map((row) => [row.groupId, row.rows]));
    const [ready, waiting, blocked] = [count('ready'), count('waiting'), count('blocked')];
    const [held, keyed] = [count('heldByKey'), count('keyed')];
    const groups = this.#groups.all(partition).map(({ groupId, name, ...limits }) => ({
      nodeGroup: name,
      waiting: (waiting.get(groupId) ?? 0) + (blocked.get(groupId) ?? 0),
      ready: ready.get(groupId) ?? 0,
      limits: limitsOf(limits),
      ...(keyed.has(groupId) && {
        keys: { held: held.get(groupId) ?? 0, limits: keyLimitsOf(this.#w.keys.stored.get(groupId, allKeys)) },
      }),
    }));
    return {
      groups,
      executing: this.#executing.all(-1, partition, -1).map(executingRow),
      nextDueAt: this.nextDue(partition),
      schedules: this.schedules.load(partition),
    };
  }
}

function executingRow(row: ExecutingData): ExecutingRow {
  const { id, policy, nodeId, incarnation, isAhead, cancelling, ...rest } = row;
  return {
    ...rest,
    id: idFromBytes(id),
    taskId: taskIdOf(row.taskId),
    worker: { nodeId: nodeId ?? '', incarnation: incarnation ?? '' },
    isAhead: isAhead === 1,
    cancelling: cancelling === 1,
    policy: policyOf(policy),
  };
}
