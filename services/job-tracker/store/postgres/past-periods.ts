import { type PastPeriodsData, pastPeriodsOf } from '../common/past-periods-data.ts';
import type { PastPeriods, PastPeriodsChange } from '../schedule-store.ts';
import type { RunStatement } from './connections/ordered-calls.ts';

const select = `SELECT g.name AS "nodeGroup", p.task_id AS "taskId", p.periods, p.last_runs AS "lastRuns"
  FROM lts.past_periods p JOIN lts.node_group g USING (group_id)`;
const groupId = '(SELECT group_id FROM lts.node_group WHERE name = $1)';

export async function findPastPeriods(
  query: RunStatement,
  nodeGroup: string,
  taskId: string,
): Promise<PastPeriods | undefined> {
  const { rows } = await query<PastPeriodsData>(`${select} WHERE g.name = $1 AND p.task_id = $2`, [nodeGroup, taskId]);
  return rows.map(pastPeriodsOf)[0];
}

export async function listPastPeriods(
  query: RunStatement,
  after: Pick<PastPeriods, 'nodeGroup' | 'taskId'> | undefined,
  limit: number,
): Promise<PastPeriods[]> {
  const text = `${select} WHERE p.may_have_runs AND (p.group_id, p.task_id) > (coalesce(${groupId}, 0), $2)
    ORDER BY p.group_id, p.task_id LIMIT $3`;
  const { rows } = await query<PastPeriodsData>(text, [after?.nodeGroup ?? '', after?.taskId ?? '', limit]);
  return rows.map(pastPeriodsOf);
}

export async function changePastPeriods(background: RunStatement, change: PastPeriodsChange): Promise<boolean> {
  const { nodeGroup, taskId, from, periods = null, lastRuns = null, mayHaveRuns } = change;
  const text = `UPDATE lts.past_periods SET periods = coalesce($4, periods), last_runs = coalesce($5, last_runs), may_have_runs = $6
    WHERE group_id = ${groupId} AND task_id = $2 AND periods = $3`;
  return (await background(text, [nodeGroup, taskId, from, periods, lastRuns, mayHaveRuns])).rowCount === 1;
}
