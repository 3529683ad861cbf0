/** SQL of both stores for the runs that their group keeps beyond the retention. */
import { ignoredCode, stateCodes } from './codes.ts';

/** Selects the longest time for which a group keeps runs, as `ms`. */
export const longestKeepSql = (schema: string): string =>
  `SELECT coalesce(max(CASE WHEN keep_failed_ms > coalesce(keep_ms, 0) THEN keep_failed_ms ELSE keep_ms END), 0) AS ms FROM ${schema}node_group`;

/**
 * The time until which group `g` keeps the instance `r` with the end `e`, or NULL. A part only follows its run.
 *
 * A backfill takes a stored failure without a later success for open work. So the runs that can repair a scheduled one
 * stay as long as failures: manual runs, and plain jobs with the task of an ended schedule.
 */
export const keptUntilSql = (schema: string): string => `e.ended_at + CASE
  WHEN e.state = ${ignoredCode} OR substr(r.task_id, 1, 2) = '$%' THEN NULL
  WHEN g.keep_failed_ms > coalesce(g.keep_ms, 0) AND (e.state IN (${stateCodes.FAILED}, ${stateCodes.LOST}, ${stateCodes.MISSED})
    OR r.task_id LIKE '_%#m%' OR (r.group_id, r.task_id) IN (SELECT group_id, task_id FROM ${schema}past_periods)) THEN g.keep_failed_ms
  ELSE g.keep_ms END`;
