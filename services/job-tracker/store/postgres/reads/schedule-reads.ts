import { runPhaseOf } from '../../common/run-phase.ts';
import {
  type GuardedRun,
  heldUntil,
  type LeftRuns,
  type LoadedSchedules,
  type PastDefinition,
  type PastSchedule,
  type ScheduleKey,
  type ScheduleQueries,
  type ScheduleRow,
} from '../../schedule-store.ts';
import type { GroupChoice } from '../../group-choice.ts';
import { leftBy, stateCodes as instanceStates } from '../../common/codes.ts';
import { unguardedRunKeys } from '../../task-key.ts';
import { policyOf } from '../../common/policy-text.ts';
import { searchPast } from '../../common/search-past.ts';
import { smallJobBytes } from '../../queue-rows.ts';
import { numbersText } from '../commit/array-text.ts';
import { findRuns } from '../search/find-runs.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { sqlCodes } from '../sql-codes.ts';
import { own } from '../function-sets.ts';

/** Reads of schedules. They find rows by an index, and fetch the rest of each row behind OFFSET 0. */

interface ScheduleData extends Omit<
  ScheduleRow,
  'policy' | 'state' | 'nextAt' | 'lastAt' | 'manualRuns' | 'lastManualAt' | 'ran' | 'periods' | 'job'
> {
  policy: string | null;
  state: number;
  nextAt: number | null;
  lastAt: number | null;
  manualRuns: number | null;
  lastManualAt: number | null;
  ran: string | null;
  periods: string | null;
  job: Buffer | null;
}

type GuardedData = Omit<GuardedRun, 'phase'> & { state: number; asleep: boolean | null };

const stateNames = { 1: 'ACTIVE', 2: 'SUSPENDED' } as const;
const stateCodes = { ACTIVE: 1, SUSPENDED: 2 } as const;

const columns = `s.sched, s.version, s.id, g.name AS "nodeGroup", s.task_id AS "taskId", s.type, s.priority, s.needs_feedback AS "needFeedback",
  coalesce((SELECT name FROM lts.client_group WHERE client_id = s.client_id), '') AS "submitNodeGroup", s.policy, s.plan, s.state, n.next_at AS "nextAt", n.fires,
  n.last_at AS "lastAt", n.manual_runs AS "manualRuns", n.last_manual_at AS "lastManualAt", n.ran, n.periods, s.created_at AS "createdAt", s.updated_at AS "updatedAt"`;
const smallJob = `CASE WHEN octet_length(s.job) <= ${smallJobBytes} THEN s.job END AS job`;

const scheduleOf = 'LATERAL (SELECT * FROM lts.schedule WHERE sched = n.sched OFFSET 0) s';
const nextOf = 'LATERAL (SELECT * FROM lts.schedule_next WHERE sched = s.sched OFFSET 0) n';
const groupOf = 'LATERAL (SELECT name FROM lts.node_group WHERE group_id = s.group_id OFFSET 0) g';

/** Schedules of a partition whose next time is in a range. */
const dueText = `SELECT ${columns}, ${smallJob}
  FROM (SELECT * FROM lts.schedule_next WHERE part = $1 AND (next_at, sched) > ($2, $3) AND next_at <= $4 ORDER BY next_at, sched LIMIT $5) n, ${scheduleOf}, ${groupOf}
  ORDER BY n.next_at, n.sched`;

/** Schedules without a next time. */
const restingText = `SELECT ${columns}, ${smallJob}
  FROM (SELECT * FROM lts.schedule_next WHERE part = ANY ($1::int[]) AND next_at = ${heldUntil} OFFSET 0) n, ${scheduleOf}, ${groupOf}
  ORDER BY n.sched`;

const oneText = (job: string): string => `SELECT ${columns}, ${job}
  FROM (SELECT * FROM lts.schedule WHERE group_id = (SELECT group_id FROM lts.node_group WHERE name = $1) AND task_id = $2) s, ${nextOf}, ${groupOf}`;

/** Reads a page of each group, from the first group on, until there are enough rows. */
const listText = (where: string): string => `SELECT ${columns}, NULL::bytea AS job
  FROM (SELECT p.* FROM lts.node_group o, LATERAL (
      SELECT * FROM lts.schedule WHERE group_id = o.group_id AND task_id > CASE WHEN o.name = $2 THEN $3 ELSE '' END ${where}
      ORDER BY group_id, task_id LIMIT $4) p
    WHERE o.name >= $2 AND ${own}is_chosen(o.name, $1) ORDER BY o.name, p.task_id LIMIT $4) s, ${nextOf}, ${groupOf}
  ORDER BY g.name, s.task_id`;

/** The index orders each partition by itself, so this takes the first ones of each. */
const nextText = `SELECT ${columns}, NULL::bytea AS job
  FROM (SELECT f.* FROM (SELECT DISTINCT part FROM lts.node_group WHERE ${own}is_chosen(name, $1)) p, LATERAL (
      SELECT * FROM lts.schedule_next WHERE part = p.part AND (next_at, sched) > ($2, $3) AND next_at < ${heldUntil} ORDER BY next_at, sched LIMIT $4) f
    ORDER BY f.next_at, f.sched LIMIT $4) n, ${scheduleOf}, ${groupOf}
  ORDER BY n.next_at, n.sched`;

const guardedText = `SELECT l.seq, l.id, g.name AS "nodeGroup", l.task_id AS "taskKey", l.state, l.is_asleep AS asleep, l.due_at AS "dueAt"
  FROM lts.node_group g, LATERAL (SELECT * FROM lts.live WHERE group_id = g.group_id AND task_id >= '#' AND task_id < '$' AND state > ${sqlCodes.BLOCKED} OFFSET 0) l
  WHERE g.part = ANY ($1::int[]) ORDER BY l.seq`;

/** Approximate number of rows that one step of the search for an ended schedule reads. */
const stepRows = 2_000;

/** Whether a run is for a scheduled time, not manually: see task-key.ts. */
const isScheduled = `(i.task_id >= '#' || $2::text || '#' AND i.task_id < '#' || $2::text || '#m' OR i.task_id >= '$' || $2::text || '#' AND i.task_id < '$' || $2::text || '#m')
  AND i.answer < ${sqlCodes.ANSWER_DUPLICATE}`;
const ranAtAll = `NOT EXISTS (SELECT 1 FROM lts.ended WHERE id = i.id AND state IN (${instanceStates.MISSED}, ${instanceStates.DISCARDED}))`;

/** A column of the newest matching run. */
const pastOf = (column: string, where: string): string => `(SELECT i.${column} FROM lts.instance i
    WHERE i.seq = ANY ($3::bigint[]) AND i.group_id = (SELECT group_id FROM lts.node_group WHERE name = $1) AND ${where} ORDER BY i.seq DESC LIMIT 1)`;

const pastText = `WITH s AS (SELECT ${pastOf('id', `i.task_id = $2::text AND i.answer IN (${sqlCodes.ANSWER_SCHEDULE_ACCEPTED}, ${sqlCodes.ANSWER_SCHEDULE_REPLACED})`)} AS id)
  SELECT s.id, (SELECT ended_at FROM lts.ended WHERE id = s.id) AS "endedAt", (SELECT job FROM lts.instance WHERE id = s.id) AS job,
    ${pastOf('due_at', `${isScheduled} AND ${ranAtAll}`)} AS "lastAt", ${pastOf('created_at', isScheduled)} AS "answeredAt" FROM s`;

interface PastData {
  id: string | null;
  endedAt: number | null;
  job: Buffer | null;
  lastAt: number | null;
  answeredAt: number | null;
}

const freeText = `SELECT l.seq, l.id, $1::text AS "nodeGroup", l.task_id AS "taskKey", l.state, l.is_asleep AS asleep, l.due_at AS "dueAt"
  FROM (SELECT * FROM lts.live WHERE group_id = (SELECT group_id FROM lts.node_group WHERE name = $1::text) AND task_id >= $2 AND task_id < $3 AND state > ${sqlCodes.BLOCKED}
    ORDER BY group_id, task_id LIMIT $4) l`;

const leftText = `SELECT g.name AS "nodeGroup", l.task_id AS "taskId", l.change FROM lts.left_runs l JOIN lts.node_group g USING (group_id) WHERE l.part = ANY ($1::int[]) ORDER BY l.last_seq`;

const maxSafeInteger = Number.MAX_SAFE_INTEGER;

export async function readSchedules(
  query: RunStatement,
  partition: number,
  after: ScheduleKey | undefined,
  until: number,
  limit: number,
): Promise<ScheduleRow[]> {
  const { nextAt, sched } = after ?? { nextAt: -maxSafeInteger, sched: 0 };
  return scheduleRows(query, dueText, [partition, nextAt, sched, Math.min(until, heldUntil - 1), limit]);
}

export async function readSchedule(
  query: RunStatement,
  nodeGroup: string,
  taskId: string,
): Promise<ScheduleRow | undefined> {
  return (await scheduleRows(query, oneText(smallJob), [nodeGroup, taskId]))[0];
}

export async function findSchedule(
  query: RunStatement,
  nodeGroup: string,
  taskId: string,
): Promise<ScheduleRow | undefined> {
  return (await scheduleRows(query, oneText('s.job'), [nodeGroup, taskId]))[0];
}

export async function findPastSchedule(
  query: RunStatement,
  nodeGroup: string,
  taskId: string,
): Promise<PastSchedule | undefined> {
  const past = await searchPast(async (before) => {
    const { seqs, reached } = await findRuns(query, { nodeGroup, taskId, states: [] }, before, stepRows);
    const { rows } = await query<PastData & Record<string, unknown>>(pastText, [nodeGroup, taskId, seqs]);
    const { id = null, endedAt = null, job = null, lastAt = null, answeredAt = null } = rows[0] ?? {};
    return {
      schedule: id === null || endedAt === null || job === null ? undefined : { id, endedAt, job },
      lastAt: lastAt ?? undefined,
      answeredAt: answeredAt ?? undefined,
      nextBefore: reached || undefined,
    };
  });
  return past === undefined ? undefined : { ...past, nodeGroup, taskId };
}

export async function findLastRuns(query: RunStatement, sched: number): Promise<string | undefined> {
  const text = 'SELECT last_runs AS text FROM lts.schedule WHERE sched = $1';
  return (await query<{ text: string | null }>(text, [sched])).rows[0]?.text ?? undefined;
}

export async function listDefinitions(
  query: RunStatement,
  nodeGroup: string,
  taskId: string,
): Promise<PastDefinition[]> {
  const text = `SELECT version, id, created_at AS "createdAt", job, coalesce(deleted_at, 0) AS "deletedAt" FROM lts.schedule_version
    WHERE group_id = (SELECT group_id FROM lts.node_group WHERE name = $1) AND task_id = $2 ORDER BY version DESC`;
  return (await query<PastDefinition & Record<string, unknown>>(text, [nodeGroup, taskId])).rows;
}

export async function listSchedules(
  query: RunStatement,
  { nodeGroup, state, after, limit }: Parameters<ScheduleQueries['listSchedules']>[0],
): Promise<ScheduleRow[]> {
  const where = state === undefined ? '' : `AND state = ${stateCodes[state]}`;
  return scheduleRows(query, listText(where), [nodeGroup, after?.nodeGroup ?? '', after?.taskId ?? '', limit]);
}

export function listNextSchedules(
  query: RunStatement,
  nodeGroup: GroupChoice,
  after: ScheduleKey,
  limit: number,
): Promise<ScheduleRow[]> {
  return scheduleRows(query, nextText, [nodeGroup, after.nextAt, after.sched, limit]);
}

export function readUnguardedRuns(
  query: RunStatement,
  nodeGroup: string,
  taskId: string,
  limit: number,
): Promise<GuardedRun[]> {
  return guardedRuns(query, freeText, [nodeGroup, ...unguardedRunKeys(taskId), limit]);
}

async function guardedRuns(query: RunStatement, text: string, values: unknown[]): Promise<GuardedRun[]> {
  const { rows } = await query<GuardedData>(text, values);
  return rows.map(({ state, asleep, ...row }) => ({
    ...row,
    phase: runPhaseOf(state === 1, row.dueAt, asleep === true),
  }));
}

export async function loadSchedules(query: RunStatement, partitions: readonly number[]): Promise<LoadedSchedules> {
  const values = [numbersText(partitions)];
  const [guarded, resting, left] = await Promise.all([
    guardedRuns(query, guardedText, values),
    scheduleRows(query, restingText, values),
    query<Omit<LeftRuns, 'by'> & { change: number }>(leftText, values),
  ]);
  return { guarded, resting, left: left.rows.map(({ change, ...task }) => ({ ...task, by: leftBy(change) })) };
}

async function scheduleRows(query: RunStatement, text: string, values: unknown[]): Promise<ScheduleRow[]> {
  const { rows } = await query<ScheduleData & Record<string, unknown>>(text, values);
  return rows.map((row) => ({
    ...row,
    policy: policyOf(row.policy),
    state: stateNames[row.state as 1 | 2],
    nextAt: row.nextAt === null || row.nextAt === heldUntil ? undefined : row.nextAt,
    lastAt: row.lastAt ?? undefined,
    manualRuns: row.manualRuns ?? undefined,
    lastManualAt: row.lastManualAt ?? undefined,
    ran: row.ran ?? undefined,
    periods: row.periods ?? undefined,
    job: row.job ?? undefined,
  }));
}
