/** Deleted schedules. Each is the last of its versions, which has the time of the delete. */
import type { Database } from 'better-sqlite3';
import { idFromBytes } from '../../../../shared/ids.ts';
import type { GroupChoice } from '../group-choice.ts';
import type { DeletedSchedule, ScheduleTask } from '../schedule-store.ts';
import { hasChosen, patternsOf } from './reads/chosen-groups.ts';
import { statement } from './statement.ts';

/** Whether the version `v` is that of a delete after which its task has had no schedule. */
const isDeleted = `v.deleted_at IS NOT NULL
  AND NOT EXISTS (SELECT 1 FROM schedule WHERE group_id = v.group_id AND task_id = v.task_id)
  AND NOT EXISTS (SELECT 1 FROM schedule_version WHERE group_id = v.group_id AND task_id = v.task_id AND version > v.version)`;
const isStored = 'EXISTS (SELECT 1 FROM instance WHERE id = v.id)';

const listSql = `SELECT v.id, g.name AS nodeGroup, v.task_id AS taskId, v.deleted_at AS endedAt, v.job
  FROM node_group g CROSS JOIN schedule_version v INDEXED BY schedule_version_deleted ON v.group_id = g.group_id
  WHERE g.name >= @afterGroup AND ${hasChosen('g.name')} AND v.task_id > iif(g.name = @afterGroup, @afterTask, '')
    AND ${isDeleted} AND ${isStored} ORDER BY g.name, v.task_id LIMIT @limit`;

export function listDeletedSchedules(
  db: Database,
  nodeGroup: GroupChoice,
  after: ScheduleTask | undefined,
  limit: number,
): DeletedSchedule[] {
  return statement<[object], Omit<DeletedSchedule, 'id'> & { id: Buffer }>(db, listSql)
    .all({
      nodeGroup,
      groups: patternsOf(nodeGroup),
      afterGroup: after?.nodeGroup ?? '',
      afterTask: after?.taskId ?? '',
      limit,
    })
    .map((row) => ({ ...row, id: idFromBytes(row.id) }));
}

const findSql = `SELECT coalesce(max(deleted_at), 0) AS at FROM schedule_version INDEXED BY schedule_version_deleted
  WHERE group_id = (SELECT group_id FROM node_group WHERE name = ?) AND task_id = ? AND deleted_at IS NOT NULL`;

export function findDeletions(db: Database, tasks: readonly ScheduleTask[]): number[] {
  const find = statement<[string, string], { at: number }>(db, findSql);
  return tasks.map(({ nodeGroup, taskId }) => find.get(nodeGroup, taskId)?.at ?? 0);
}

const forgetSql = `DELETE FROM schedule_version WHERE (group_id, task_id) IN (
  SELECT group_id, task_id FROM schedule_version v WHERE deleted_at < ? AND ${isDeleted} AND NOT ${isStored} LIMIT 100)`;

export function forgetDeletedSchedules(db: Database, before: number): number {
  return statement<[number]>(db, forgetSql).run(before).changes;
}
