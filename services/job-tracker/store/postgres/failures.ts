/** Dismissals of failures, and the reads of backoffs. */
import type { BackoffCount } from '../common/backoff.ts';
import { heldUntil } from '../schedule-store.ts';
import type { Dismissal } from '../status-store.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { own } from './function-sets.ts';
import { sqlCodes } from './sql-codes.ts';

/** Whether the row `l` of `live` is in a backoff. This is the condition of the index `live_backoff`. */
export const isInBackoff = `l.in_backoff AND l.state = ${sqlCodes.WAITING} AND l.due_at < ${heldUntil}`;

export async function dismiss(
  run: RunStatement,
  ids: readonly string[],
  dismissal: Dismissal | undefined,
): Promise<void> {
  const text =
    'UPDATE lts.ended SET dismissal = $2 WHERE id = ANY ($1::uuid[]) AND (dismissal IS NULL OR $2::text IS NULL)';
  await run(text, [ids, JSON.stringify(dismissal) ?? null]);
}

const countSql = `SELECT g.name AS "nodeGroup", b.runs
  FROM (SELECT group_id, count(*)::int AS runs FROM lts.live l WHERE ${isInBackoff} GROUP BY group_id) b
  JOIN lts.node_group g USING (group_id) ORDER BY g.name`;

export async function countBackoffs(read: RunStatement): Promise<BackoffCount[]> {
  return (await read<BackoffCount>(countSql, [])).rows;
}

/** OFFSET 0 keeps the planner from walking through all live runs in the order of their arrival. */
const findSql = `SELECT seq FROM (
    SELECT seq FROM lts.live l WHERE ${isInBackoff} AND seq < $2
      AND ($1 = '' OR group_id = ANY ((SELECT ${own}chosen_groups($1))::int[])) OFFSET 0) b
  ORDER BY seq DESC LIMIT $3`;

/** Returns the arrivals of the newest runs in a backoff that came before an arrival. */
export async function findBackoffs(
  read: RunStatement,
  nodeGroup: string,
  before: number,
  limit: number,
): Promise<number[]> {
  return (await read<{ seq: number }>(findSql, [nodeGroup, before, limit])).rows.map(({ seq }) => seq);
}
