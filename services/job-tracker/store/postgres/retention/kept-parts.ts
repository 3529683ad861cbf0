import { partIds } from '../../../../../shared/workflow/part-id.ts';
import { heldUntil } from '../../schedule-store.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { own } from '../function-sets.ts';

/** Ids that were made from one time up to another, in tables of their own. */
interface TimePartition {
  name: string;
  from: number;
  to: number;
}

/**
 * The rows of ended instances of a time partition that stay: those that ended at `before` or later or, without a time,
 * those that owe a result.
 */
export function stayIn({ name, from, to }: TimePartition, before: number | undefined): string {
  return before === undefined
    ? `lts.feedback WHERE id >= lts.least_id(${from}) AND id < lts.least_id(${to})`
    : `lts.ended_${name} WHERE ended_at >= ${before}`;
}

/**
 * Finds the ended parts of runs of a time partition that have begun and live, or stay, and the parts of these: at most
 * one more than `most`. With more runs than that it finds none, since the time partition is kept anyway.
 */
export async function partsOf(
  run: RunStatement,
  partition: TimePartition,
  before: number | undefined,
  max: number,
): Promise<string[]> {
  const { name, from, to } = partition;
  const idsOf = async (text: string, values: unknown[]): Promise<string[]> =>
    (await run<{ id: string }>(text, values)).rows.map(({ id }) => id);
  let level = await idsOf(
    `SELECT id FROM lts.live WHERE id >= lts.least_id(${from}) AND id < lts.least_id(${to}) AND attempts > 0
       UNION ALL SELECT id FROM ${stayIn(partition, before)} LIMIT $1`,
    [max + 1],
  );
  if (level.length > max) return [];
  const found = new Set(await idsOf(stepsElsewhere(partition), [before ?? heldUntil, max + 1]));
  level.push(...found);
  while (level.length > 0 && found.size <= max) {
    const ranges = level.map(partIds);
    const parts = await idsOf(
      `SELECT e.id FROM unnest($1::uuid[], $2::uuid[]) r (first, last),
         LATERAL (SELECT id FROM lts.ended_${name} WHERE id BETWEEN r.first AND r.last LIMIT $3) e LIMIT $3`,
      [ranges.map((range) => range.from), ranges.map((range) => range.before), max + 1],
    );
    level = parts.filter((id) => !found.has(id));
    for (const id of level) found.add(id);
  }
  return [...found];
}

/**
 * Finds the ended steps of workflows in other groups that stay. Their ids say nothing about their workflows, so the whole
 * time partition is read, but only if a run that is old enough lives or has ended lately.
 */
const stepsElsewhere = ({ name, to }: TimePartition): string => `SELECT id FROM lts.instance_${name} i
  WHERE (EXISTS (SELECT FROM lts.live WHERE id < lts.least_id(${to}) AND attempts > 0)
      OR EXISTS (SELECT FROM lts.ended WHERE id < lts.least_id(${to}) AND ended_at >= $1))
    AND CASE WHEN substr(task_id, 37, 1) = '/'
      THEN ${own}end_above(${own}run_in(task_id)) >= $1 AND EXISTS (SELECT FROM lts.ended_${name} e WHERE e.id = i.id) END
  LIMIT $2`;

const keptSql = `WITH parts AS MATERIALIZED
    (SELECT id, ${own}run_in(task_id) AS run FROM lts.instance WHERE id = ANY ($1::uuid[]) AND ${own}run_in(task_id) IS NOT NULL),
  runs AS MATERIALIZED (SELECT run FROM (SELECT DISTINCT run FROM parts) r WHERE ${own}end_above(run) >= $2)
  SELECT id, run FROM parts JOIN runs USING (run)`;

/**
 * Finds the parts among ended instances that must stay, because a run to which they belong lives, or ended at `before` or
 * later. Returns the run of each.
 */
export async function keptParts(
  run: RunStatement,
  ended: readonly { id: string }[],
  before: number,
): Promise<Map<string, string>> {
  if (ended.length === 0) return new Map();
  const { rows } = await run<{ id: string; run: string }>(keptSql, [ended.map(({ id }) => id), before]);
  return new Map(rows.map((part) => [part.id, part.run]));
}
