import type { Database } from 'better-sqlite3';
import { type PastPeriodsData, pastPeriodsOf } from '../common/past-periods-data.ts';
import type { PastPeriods, PastPeriodsChange } from '../schedule-store.ts';

const select = `SELECT g.name AS nodeGroup, p.task_id AS taskId, p.periods, p.last_runs AS lastRuns
  FROM past_periods p JOIN node_group g USING (group_id)`;
const groupId = '(SELECT group_id FROM node_group WHERE name = @nodeGroup)';

type Task = Pick<PastPeriods, 'nodeGroup' | 'taskId'>;

export function findPastPeriods(db: Database, nodeGroup: string, taskId: string): PastPeriods | undefined {
  const found = db
    .prepare<[string, string], PastPeriodsData>(`${select} WHERE g.name = ? AND p.task_id = ?`)
    .get(nodeGroup, taskId);
  return found && pastPeriodsOf(found);
}

export function listPastPeriods(db: Database, after: Task | undefined, limit: number): PastPeriods[] {
  return db
    .prepare<[Task & { limit: number }], PastPeriodsData>(
      `${select} WHERE p.may_have_runs = 1 AND (p.group_id, p.task_id) > (coalesce(${groupId}, 0), @taskId)
       ORDER BY p.group_id, p.task_id LIMIT @limit`,
    )
    .all({ nodeGroup: after?.nodeGroup ?? '', taskId: after?.taskId ?? '', limit })
    .map(pastPeriodsOf);
}

export function changePastPeriods(db: Database, change: PastPeriodsChange): boolean {
  const update = db.prepare(
    `UPDATE past_periods SET periods = coalesce(@periods, periods), last_runs = coalesce(@lastRuns, last_runs), may_have_runs = @mayHaveRuns
     WHERE group_id = ${groupId} AND task_id = @taskId AND periods = @from`,
  );
  const { periods = null, lastRuns = null, mayHaveRuns } = change;
  return update.run({ ...change, periods, lastRuns, mayHaveRuns: Number(mayHaveRuns) }).changes > 0;
}
