/*
 * The demand of a job is what it needs of a worker, as a text: its type, and its placement and marks if they restrict the
 * workers. Jobs with equal demands can start on the same workers, so the dispatcher tries only the first of them.
 */
import { ruleOf } from './placement-rule.ts';
import type { Marks, WorkerNeeds } from './run-marks.ts';

/** The members of a job or a row from which its demand follows. */
export interface Demanding {
  type: string;
  policy: WorkerNeeds;
}

/** Separates the type from the rest. No type contains it. */
const afterType = '\u001f@';
/** Separates the placement from the marks. JSON has no control characters. */
const beforeMarks = '\u001f';

/** The demand of a row of `ready` (SQLite) or `live` (PostgreSQL), equal to that of `demandOf`. */
export const demandSql: string = `job_type || coalesce('${afterType}' || demand, '')`;

/** Returns the column `demand`: the demand without the type. Undefined if any worker with a runner will do. */
export function demandColumn({ placement, marks }: WorkerNeeds): string | undefined {
  if (marks !== undefined) return (placement?.text ?? '') + beforeMarks + JSON.stringify(marks);
  return placement?.binds ? placement.text : undefined;
}

/** Maximum number of demands in each cache. Usually there are few, unless many jobs name nodes or keys of their own. */
const maxCached = 10_000;
/** Equal demands share one string, because it is compared and hashed many times for each job. */
const demandsByColumn = new Map<string, Map<string, string>>();
const parsed = new Map<string, Demanding>();

export function demandOf({ type, policy }: Demanding): string {
  const column = demandColumn(policy);
  if (column === undefined) return type;
  if (demandsByColumn.size >= maxCached) demandsByColumn.clear();
  const byType = demandsByColumn.getOrInsertComputed(column, () => new Map());
  return byType.getOrInsertComputed(type, () => type + afterType + column);
}

/** Parses a demand. */
export function readDemand(demand: string): Demanding {
  const known = parsed.get(demand);
  if (known !== undefined) return known;
  const [type = '', column = ''] = demand.split(afterType);
  const [placement, marks] = column.split(beforeMarks);
  const policy: WorkerNeeds = {};
  if (placement) policy.placement = ruleOf(placement);
  if (marks) policy.marks = JSON.parse(marks) as Marks;
  const demanding = { type, policy };
  if (parsed.size >= maxCached) parsed.clear();
  parsed.set(demand, demanding);
  return demanding;
}
