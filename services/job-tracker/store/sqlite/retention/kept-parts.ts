/** Whether instance `i` is a part of a run. Equal to `isPartKey`. */
export const isPart = `(i.task_id >= '$%' AND i.task_id < '$&')`;

/** The end of a run that has none yet. */
export const notEnded = Number.MAX_SAFE_INTEGER;

/**
 * The latest end among the runs to which instance `i` belongs as a part, at any depth. NULL for other instances, and
 * once these runs are deleted.
 */
export const endAbove = `CASE WHEN ${isPart} THEN (
  WITH RECURSIVE above (id) AS (
    SELECT unhex(substr(i.task_id, 3, 36), '-')
    UNION ALL
    SELECT unhex(substr(p.task_id, 3, 36), '-') FROM above CROSS JOIN instance p ON p.id = above.id WHERE p.task_id >= '$%' AND p.task_id < '$&')
  SELECT max(coalesce((SELECT ended_at FROM ended WHERE seq = r.seq), ${notEnded})) FROM above CROSS JOIN instance r ON r.id = above.id) END`;
