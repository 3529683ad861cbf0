import { keptUntilSql } from '../../common/kept-runs.ts';

/** The id of the run that a task names: as the key of a part, or as the task of a step in another group. Else NULL. */
const runIn = (task: string): string =>
  `CASE WHEN ${task} >= '$%' AND ${task} < '$&' THEN unhex(substr(${task}, 3, 36), '-')
    WHEN substr(${task}, 37, 1) = '/' THEN unhex(substr(${task}, 1, 36), '-') END`;

/** Whether instance `i` is a part of a run, or its step in another group. */
export const isPart = `(${runIn('i.task_id')} IS NOT NULL)`;

/** Defines `above`: a run and those to which it belongs. */
const chainFrom = (id: string): string => `WITH RECURSIVE above (id) AS (
  SELECT ${id} UNION SELECT ${runIn('p.task_id')} FROM above CROSS JOIN instance p ON p.id = above.id LIMIT 32)`;

/** The end of a run that has none yet. */
export const notEnded = Number.MAX_SAFE_INTEGER;

/**
 * The latest end among the runs to which instance `i` belongs as a part, at any depth. NULL for other instances, and
 * once these runs are deleted.
 */
export const endAbove = `CASE WHEN ${isPart} THEN (${chainFrom(runIn('i.task_id'))}
  SELECT max(coalesce((SELECT ended_at FROM ended WHERE seq = r.seq), ${notEnded})) FROM above CROSS JOIN instance r ON r.id = above.id) END`;

/** Like `endAbove`, but later by the time for which a group keeps `i`, or a run above it, beyond `@retentionMs`. */
export const keptEnd = `max(coalesce(${endAbove}, 0), coalesce((${chainFrom('i.id')}
  SELECT max(${keptUntilSql('')}) - @retentionMs FROM above CROSS JOIN instance r ON r.id = above.id
    CROSS JOIN ended e ON e.seq = r.seq CROSS JOIN node_group g ON g.group_id = r.group_id), 0))`;
