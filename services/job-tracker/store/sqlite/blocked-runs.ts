/**
 * A subquery with `group_id` and `seq` of all runs that wait behind the current run of their task. Without the hint, SQLite
 * reads all tasks of a group by the primary key.
 */
export const blockedRuns = `(SELECT group_id, next_seq AS seq FROM task INDEXED BY task_blocked WHERE next_seq IS NOT NULL
  UNION ALL SELECT group_id, seq FROM task_line)`;
