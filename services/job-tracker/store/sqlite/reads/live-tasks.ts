import type { Database } from 'better-sqlite3';
import { statement } from '../statement.ts';

const liveTasksSql = `SELECT k.value FROM node_group g CROSS JOIN json_each(@taskIds) k WHERE g.name = @nodeGroup
  AND (EXISTS (SELECT 1 FROM task WHERE group_id = g.group_id AND task_id = k.value)
    OR EXISTS (SELECT 1 FROM schedule WHERE group_id = g.group_id AND task_id = k.value))`;

export function findLiveTasks(db: Database, nodeGroup: string, taskIds: readonly string[]): string[] {
  return statement<[object], string>(db, liveTasksSql)
    .pluck()
    .all({ nodeGroup, taskIds: JSON.stringify(taskIds) });
}
