/** Finds the runs that their group keeps beyond the retention, with their parts and steps. */
import { keptUntilSql } from '../../common/kept-runs.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { own } from '../function-sets.ts';

/** Maximum number of such runs that move out of a time partition. Commits wait for the move. */
export const maxKeptRuns = 25_000;

const isKept = `${keptUntilSql('lts.')} >= $1`;

const keptSql = (name: string): string => `WITH RECURSIVE found AS MATERIALIZED (
    SELECT * FROM (SELECT id, ${own}run_in(r.task_id) AS run, ${isKept} AS is_kept
      FROM lts.ended_${name} e JOIN lts.instance_${name} r USING (id) JOIN lts.node_group g USING (group_id)
      WHERE $2::uuid[] IS NULL OR e.id = ANY ($2) AND r.id = ANY ($2)) a WHERE is_kept OR run IS NOT NULL),
  above (run, next, is_kept) AS (
    SELECT run, run, false FROM found
    UNION
    SELECT a.run, n.* FROM above a, LATERAL (SELECT ${own}run_in(r.task_id), ${isKept}
      FROM lts.instance r JOIN lts.node_group g USING (group_id) LEFT JOIN lts.ended e USING (id) WHERE r.id = a.next OFFSET 0) n)
  SELECT id FROM found WHERE is_kept UNION SELECT id FROM found JOIN above a USING (run) WHERE a.is_kept LIMIT ${maxKeptRuns + 1}`;

/** Returns the ids in a partition of the tables, or among `ids`: all, or one more than `maxKeptRuns`. */
export async function keptRuns(
  run: RunStatement,
  name: string,
  now: number,
  ids?: readonly string[],
): Promise<string[]> {
  return (await run<{ id: string }>(keptSql(name), [now, ids ?? null])).rows.map(({ id }) => id);
}
