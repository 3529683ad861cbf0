import type { RunStatement } from '../connections/ordered-calls.ts';
import { sqlCodes } from '../sql-codes.ts';

/** `OFFSET 0` makes each id a look-up in an index, whatever the statistics say. */
const liveTasksSql = `SELECT k FROM lts.node_group g, unnest($2::text[]) k WHERE g.name = $1
  AND (EXISTS (SELECT FROM lts.live WHERE group_id = g.group_id AND task_id = k AND state > ${sqlCodes.BLOCKED} OFFSET 0)
    OR EXISTS (SELECT FROM lts.schedule WHERE group_id = g.group_id AND task_id = k OFFSET 0))`;

export async function findLiveTasks(
  read: RunStatement,
  nodeGroup: string,
  taskIds: readonly string[],
): Promise<string[]> {
  return (await read<{ k: string }>(liveTasksSql, [nodeGroup, taskIds])).rows.map(({ k }) => k);
}
