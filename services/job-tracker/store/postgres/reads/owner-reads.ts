import {
  type ExecutingRow,
  type GroupCounts,
  type ReadyChoice,
  type ReadyKey,
  type ReadyRow,
  smallJobBytes,
} from '../../queue-rows.ts';
import type { LoadedPartition } from '../../queue-store.ts';
import { type KeyLimitColumns, keyLimitColumns, keyLimitsOf } from '../../common/key-limit-columns.ts';
import { allKeys, heldByKeyUntil } from '../../key-store.ts';
import { startOfOrder } from '../../ready-key.ts';
import { taskIdOf } from '../../task-key.ts';
import { policyOf } from '../../common/policy-text.ts';
import { arrayText, numbersText } from '../commit/array-text.ts';
import { demandSql } from '../../demand.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { PgFailure } from '../pg-errors.ts';
import { loadSchedules } from './schedule-reads.ts';
import { sqlCodes } from '../sql-codes.ts';
import { type LimitColumns, limitColumns, limitsOf } from '../../common/group-limit-columns.ts';
import { own } from '../function-sets.ts';

/**
 * Reads of an owner, in the order of its commits. They find rows of `live` by an index, and fetch the rest of each row
 * behind OFFSET 0, so that no plan scans the histories.
 */

interface ReadyData extends Omit<ReadyRow, 'policy' | 'job' | 'taskId'> {
  taskId: string;
  policy: string | null;
  job: Buffer | null;
}

interface ExecutingData extends Omit<ExecutingRow, 'policy' | 'worker'> {
  policy: string | null;
  nodeId: string | null;
  incarnation: string | null;
}

type GroupData = {
  partition: number;
  nodeGroup: string;
  waiting: number;
  ready: number;
  nextDueAt: number | null;
  held: number;
  hasKeys: boolean;
  keyLimits: KeyLimitColumns | null;
} & LimitColumns;

const instanceOf = `LATERAL (SELECT type, policy, job, due_at FROM lts.instance WHERE id = l.id OFFSET 0) i`;

const readySelect = `SELECT l.seq, l.id, l.task_id AS "taskId", i.type, l.priority, l.due_at AS "dueAt", i.due_at AS "scheduledAt", l.attempts, l.retry_times AS "retryTimes", l.lost_times AS "lostTimes",
    i.policy, CASE WHEN octet_length(i.job) <= ${smallJobBytes} THEN i.job END AS job`;

const readyBehind = `FROM lts.live WHERE group_id = (SELECT group_id FROM lts.node_group WHERE name = $1) AND state = ${sqlCodes.READY} AND (priority, due_at, seq) > ($2, $3, $4)`;
const readyOrder = 'ORDER BY priority, due_at, seq';

const readyText = `SELECT * FROM ${own}next_ready($1, $2, $3, $4, $5, ${smallJobBytes})`;

const chosenText = `${readySelect} FROM (SELECT * ${readyBehind} AND (priority, due_at, seq) <= ($6, $7, $8) ${readyOrder}) l, ${instanceOf}
  WHERE ${demandSql} = ANY ($9::text[]) ORDER BY l.priority, l.due_at, l.seq LIMIT $5`;

/**
 * Takes the next entry of the index for each type, and checks afterwards whose it is. With a condition on the group, the
 * planner could search its whole backlog instead.
 */
const seekText = `SELECT l.priority, l.due_at AS "dueAt", l.seq FROM lts.node_group g, unnest($5::text[]) t (name), LATERAL (
    SELECT job_type, group_id, priority, due_at, seq FROM lts.live
    WHERE state = ${sqlCodes.READY} AND (job_type, group_id, priority, due_at, seq) > (t.name, g.group_id, $2, $3, $4)
    ORDER BY job_type, group_id, priority, due_at, seq LIMIT 1) l
  WHERE g.name = $1 AND l.job_type = t.name AND l.group_id = g.group_id ORDER BY 1, 2, 3 LIMIT 1`;

const executingText = `SELECT l.seq, l.id, g.name AS "nodeGroup", l.task_id AS "taskId", i.type, l.priority, l.due_at AS "dueAt", i.due_at AS "scheduledAt", l.attempts AS attempt, l.fence,
    w.node_id AS "nodeId", w.incarnation, l.assigned_at AS "assignedAt", l.is_ahead IS TRUE AS "isAhead", l.state = ${sqlCodes.CANCELLING} AS cancelling, l.retry_times AS "retryTimes", l.lost_times AS "lostTimes", i.policy
  FROM unnest($1::int[]) p (part), LATERAL (SELECT * FROM lts.live WHERE part = p.part AND state >= ${sqlCodes.EXECUTING} AND seq > $2 ORDER BY part, seq LIMIT $3) l
    JOIN lts.node_group g USING (group_id) LEFT JOIN lts.worker w USING (worker_id), ${instanceOf}
  ORDER BY l.seq`;

export async function readReady(
  query: RunStatement,
  nodeGroup: string,
  after: ReadyKey | undefined,
  limit: number,
  only?: ReadyChoice,
): Promise<ReadyRow[]> {
  const { priority, dueAt, seq } = after ?? startOfOrder;
  const values = [nodeGroup, priority, dueAt, seq, limit];
  if (only !== undefined) values.push(only.upTo.priority, only.upTo.dueAt, only.upTo.seq, arrayText(only.demands));
  const { rows } = await query<ReadyData & Record<string, unknown>>(
    only === undefined ? readyText : chosenText,
    values,
  );
  return rows.map((row) => ({
    ...row,
    taskId: taskIdOf(row.taskId),
    policy: policyOf(row.policy),
    job: row.job ?? undefined,
  }));
}

export async function seekReady(
  query: RunStatement,
  nodeGroup: string,
  { priority, dueAt, seq }: ReadyKey,
  types: readonly string[],
): Promise<ReadyKey | undefined> {
  const { rows } = await query<ReadyKey>(seekText, [nodeGroup, priority, dueAt, seq, arrayText(types)]);
  return rows[0];
}

/** @param limit of each partition */
export async function readExecuting(
  query: RunStatement,
  partitions: readonly number[],
  afterSeq: number,
  limit: number | null,
): Promise<ExecutingRow[]> {
  const { rows } = await query<ExecutingData & Record<string, unknown>>(executingText, [
    numbersText(partitions),
    afterSeq,
    limit,
  ]);
  return rows.map(({ nodeId, incarnation, policy, ...row }) => ({
    ...row,
    taskId: taskIdOf(row.taskId),
    worker: { nodeId: nodeId ?? '', incarnation: incarnation ?? '' },
    policy: policyOf(policy),
  }));
}

export async function nextDue(query: RunStatement, partition: number): Promise<number | undefined> {
  const { rows } = await query<{ dueAt: number | null }>(`SELECT due_at AS "dueAt" FROM ${own}next_due($1)`, [
    partition,
  ]);
  return rows[0]?.dueAt ?? undefined;
}

/**
 * Counts the rows of each kind, up to `most` + 1. Waiting rows are counted in the partition, and from these those of
 * the group.
 */
export async function recount(query: RunStatement, nodeGroup: string, max: number): Promise<GroupCounts> {
  const { rows } = await query<{ seen: number; waiting: number; blocked: number; ready: number }>(
    `SELECT w.seen, w.waiting, (SELECT count(*) FROM (SELECT 1 FROM lts.live WHERE group_id = g.group_id AND state = ${sqlCodes.BLOCKED} LIMIT $2) b) AS blocked,
       (SELECT count(*) FROM (SELECT 1 FROM lts.live WHERE group_id = g.group_id AND state = ${sqlCodes.READY} ORDER BY priority, due_at, seq LIMIT $2) r) AS ready
     FROM lts.node_group g, LATERAL (
       SELECT count(*) AS seen, count(*) FILTER (WHERE l.group_id = g.group_id) AS waiting
       FROM (SELECT group_id FROM lts.live WHERE part = g.part AND state = ${sqlCodes.WAITING} ORDER BY due_at, seq LIMIT $2) l) w
     WHERE g.name = $1`,
    [nodeGroup, max + 1],
  );
  const { seen, waiting, blocked, ready } = rows[0] ?? { seen: 0, waiting: 0, blocked: 0, ready: 0 };
  return {
    waiting: seen > max || blocked > max ? undefined : waiting + blocked,
    ready: ready > max ? undefined : ready,
  };
}

const groupsText = `SELECT p.part AS partition, g.name AS "nodeGroup", coalesce(w.rows, 0) + coalesce(b.rows, 0) AS waiting, coalesce(r.rows, 0) AS ready,
    ${limitColumns}, d.due_at AS "nextDueAt", coalesce(w.held, 0) AS held,
    coalesce((SELECT name FROM lts.limit_key WHERE group_id = g.group_id ORDER BY name LIMIT 1),
      (SELECT limit_key FROM lts.live WHERE group_id = g.group_id AND limit_key IS NOT NULL ORDER BY limit_key LIMIT 1)) IS NOT NULL AS "hasKeys",
    (SELECT to_json(l) FROM (SELECT ${keyLimitColumns} FROM lts.limit_key k WHERE group_id = g.group_id AND name = '${allKeys}') l) AS "keyLimits"
  FROM unnest($1::int[]) p (part) CROSS JOIN ${own}next_due(p.part) d
    JOIN lts.node_group g ON g.part = p.part
    LEFT JOIN (SELECT group_id, count(*) AS rows, count(*) FILTER (WHERE due_at = ${heldByKeyUntil}) AS held
      FROM lts.live WHERE part = ANY ($1::int[]) AND state = ${sqlCodes.WAITING} GROUP BY group_id) w USING (group_id)
    LEFT JOIN (${countsOf(2)}) r USING (group_id) LEFT JOIN (${countsOf(0)}) b USING (group_id)
  ORDER BY g.name`;

function countsOf(state: number): string {
  return `SELECT group_id, count(*) AS rows FROM lts.live WHERE group_id IN (SELECT group_id FROM lts.node_group WHERE part = ANY ($1::int[])) AND state = ${state} GROUP BY group_id`;
}

/**
 * Loads all partitions of a takeover together, with one statement for each kind of rows, all in flight at the same
 * time, because most of the time is network latency. Counts waiting and ready rows, which only a new owner needs.
 */
export async function load(query: RunStatement, partitions: readonly number[]): Promise<LoadedPartition[]> {
  try {
    return await loadTogether(query, partitions);
  } catch (error) {
    if (partitions.length < 2 || !(error instanceof PgFailure) || error.kind !== 'busy') throw error;
    // Counting took longer than a statement may, so each half is loaded on its own.
    const middle = partitions.length >> 1;
    return [...(await load(query, partitions.slice(0, middle))), ...(await load(query, partitions.slice(middle)))];
  }
}

async function loadTogether(query: RunStatement, partitions: readonly number[]): Promise<LoadedPartition[]> {
  const [groups, executing, { guarded, resting, left }] = await Promise.all([
    query<GroupData>(groupsText, [numbersText(partitions)]),
    readExecuting(query, partitions, -1, null),
    loadSchedules(query, partitions),
  ]);
  const loaded = new Map(
    partitions.map((partition) => [
      partition,
      {
        groups: [],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [] },
      } as LoadedPartition,
    ]),
  );
  const byGroup = new Map<string, LoadedPartition>();
  for (const { partition, nodeGroup, waiting, ready, nextDueAt, held, hasKeys, keyLimits, ...limits } of groups.rows) {
    const into = loaded.get(partition) as LoadedPartition;
    byGroup.set(nodeGroup, into);
    into.nextDueAt = nextDueAt ?? undefined;
    const keys = { held, limits: keyLimitsOf(keyLimits ?? undefined) };
    into.groups.push({ nodeGroup, waiting, ready, limits: limitsOf(limits), ...(hasKeys && { keys }) });
  }
  for (const row of executing) byGroup.get(row.nodeGroup)?.executing.push(row);
  for (const row of guarded) byGroup.get(row.nodeGroup)?.schedules.guarded.push(row);
  for (const row of resting) byGroup.get(row.nodeGroup)?.schedules.resting.push(row);
  for (const row of left) byGroup.get(row.nodeGroup)?.schedules.left.push(row);
  return [...loaded.values()];
}
