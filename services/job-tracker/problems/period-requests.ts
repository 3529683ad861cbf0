import { nameOfRange } from '../../../shared/calendar/period-names.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { refuse } from '../../../shared/job/field-checks.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { Catalog } from '../catalog/catalog.js';
import type { Ownership } from '../lead/ownership.js';
import type { OwnedGroups } from '../queue/owned-groups.js';
import { endsReports } from './documents.js';
import { countOf, isOfTask, withoutDismissed } from './open-periods.js';
import type { ProblemWatch } from './problem-watch.js';

export interface DismissDeps {
  catalog: Catalog;
  problems: Pick<ProblemWatch, 'refresh'>;
  ownership: Pick<Ownership, 'require'>;
  groups: OwnedGroups;
  clock: Clock;
}

const [maxListedRanges, maxTries] = [100, 20];

/** Returns the names and ranges of the open periods, by group and task with a space between them. */
export function openPeriodNames(catalog: Catalog): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const { value } of catalog.documents(endsReports).values())
    for (const { rule, slots, problem } of value.periods ?? []) {
      const task = `${problem.node_group} ${problem.subject}`;
      const own = slots.slice(0, maxListedRanges).map((range) => nameOfRange(rule, range));
      if (own.length > 0) names.set(task, [...(names.get(task) ?? []), ...own]);
    }
  return names;
}

/** Closes open periods, and returns their number. Throws INVALID_ARGUMENT, and NOT_OWNER. */
export async function dismissPeriods(
  { catalog, problems, ownership, groups, clock }: DismissDeps,
  { nodeGroup, taskId }: { nodeGroup: string; taskId: string },
  period: string,
): Promise<number> {
  if (period === '') refuse('period', undefined, 'it is required');
  const partition = String(ownership.require(nodeGroup));
  await problems.refresh();
  for (let tries = 0; tries < maxTries; tries++) {
    const stored = await catalog.find(endsReports, partition);
    const before = stored?.value.periods ?? [];
    const periods = before.map((each) =>
      isOfTask(each, nodeGroup, taskId) ? withoutDismissed(each, period, clock.now()) : each,
    );
    const count = countOf(before.flatMap(({ slots }) => slots)) - countOf(periods.flatMap(({ slots }) => slots));
    if (stored === undefined || count === 0) return 0;
    const owned = groups.partitions.get(ownership.require(nodeGroup));
    if (await catalog.put(endsReports, partition, { ...stored.value, periods }, stored, owned)) return count;
  }
  throw new LtsError('VERSION_CONFLICT', `the open periods of group ${nodeGroup} keep changing; call again`);
}
