/** Deleted schedules. Each is the last of its versions, which has the time of the delete. */
import type { GroupChoice } from '../group-choice.ts';
import type { DeletedSchedule, ScheduleTask } from '../schedule-store.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { own } from './function-sets.ts';

/** Whether the version `v` is that of a delete after which its task has had no schedule. */
const isDeleted = `v.deleted_at IS NOT NULL
  AND NOT EXISTS (SELECT FROM lts.schedule WHERE group_id = v.group_id AND task_id = v.task_id OFFSET 0)
  AND NOT EXISTS (SELECT FROM lts.schedule_version WHERE group_id = v.group_id AND task_id = v.task_id AND version > v.version OFFSET 0)`;
const isStored = 'EXISTS (SELECT FROM lts.instance WHERE id = v.id OFFSET 0)';

const listSql = `SELECT d.id, g.name AS "nodeGroup", d.task_id AS "taskId", d.deleted_at AS "endedAt", d.job FROM lts.node_group g, LATERAL (
    SELECT * FROM lts.schedule_version v WHERE group_id = g.group_id AND task_id > CASE WHEN g.name = $2 THEN $3 ELSE '' END
      AND ${isDeleted} AND ${isStored} ORDER BY task_id LIMIT $4) d
  WHERE g.name >= $2 AND ${own}is_chosen(g.name, $1) ORDER BY g.name, d.task_id LIMIT $4`;

export async function listDeletedSchedules(
  read: RunStatement,
  nodeGroup: GroupChoice,
  after: ScheduleTask | undefined,
  limit: number,
): Promise<DeletedSchedule[]> {
  const values = [nodeGroup, after?.nodeGroup ?? '', after?.taskId ?? '', limit];
  return (await read<DeletedSchedule & Record<string, unknown>>(listSql, values)).rows;
}

const findSql = `SELECT coalesce((SELECT max(deleted_at) FROM (SELECT deleted_at FROM lts.schedule_version
    WHERE group_id = (SELECT group_id FROM lts.node_group WHERE name = t.name) AND task_id = t.task AND deleted_at IS NOT NULL OFFSET 0) v), 0) AS at
  FROM unnest($1::text[], $2::text[]) WITH ORDINALITY t (name, task, place) ORDER BY place`;

export async function findDeletions(read: RunStatement, tasks: readonly ScheduleTask[]): Promise<number[]> {
  const values = [tasks.map(({ nodeGroup }) => nodeGroup), tasks.map(({ taskId }) => taskId)];
  return (await read<{ at: number }>(findSql, values)).rows.map(({ at }) => at);
}

const forgetSql = `DELETE FROM lts.schedule_version WHERE (group_id, task_id) IN (
  SELECT group_id, task_id FROM lts.schedule_version v WHERE deleted_at < $1 AND ${isDeleted} AND NOT ${isStored} LIMIT 100)`;

export async function forgetDeletedSchedules(run: RunStatement, before: number): Promise<number> {
  return (await run(forgetSql, [before])).rowCount ?? 0;
}
