/** Dismissals of failures, and the count of backoffs. */
import type { Database } from 'better-sqlite3';
import type { BackoffCount } from '../common/backoff.ts';
import type { Dismissal } from '../status-store.ts';
import type { BackgroundWork } from './background-writes.ts';
import { statement } from './statement.ts';
import type { Writer } from './threads/writer.ts';

const dismissSql = `UPDATE ended SET dismissal = @dismissal WHERE (dismissal IS NULL OR @dismissal IS NULL)
  AND seq IN (SELECT i.seq FROM json_each(@ids) v CROSS JOIN instance i ON i.id = unhex(v.value, '-'))`;

export function* dismiss(
  writer: Writer,
  ids: readonly string[],
  dismissal: Dismissal | undefined,
): BackgroundWork<void> {
  writer.transact(({ db }) =>
    statement<[object]>(db, dismissSql).run({ dismissal: JSON.stringify(dismissal) ?? null, ids: JSON.stringify(ids) }),
  );
  yield;
}

const countSql = `SELECT g.name AS nodeGroup, b.runs
  FROM (SELECT group_id, count(*) AS runs FROM waiting INDEXED BY waiting_backoff WHERE in_backoff = 1 GROUP BY group_id) b
  JOIN node_group g USING (group_id) ORDER BY g.name`;

export function countBackoffs(db: Database): BackoffCount[] {
  return statement<[], BackoffCount>(db, countSql).all();
}
