import { unitOfPeriod } from '../../../../shared/calendar/data-period.ts';
import { nameOfRange, parsePeriods } from '../../../../shared/calendar/period-names.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { refuse, text } from '../../../../shared/job/field-checks.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { type SlotRange, SlotSet } from '../../features/schedules/periods/slot-set.ts';
import { failedStates } from '../../core/reads/failure-cause.ts';
import type { RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { type RunWithPeriod, withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import { runPages } from '../../store/find-runs.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { Dismissal, InstanceRow, WithStatus } from '../../store/status-store.ts';
import { endsReports } from './documents.ts';
import { countOf, isOfTask, mayOpenPeriod, type OpenPeriods, openPeriods, withoutDismissed } from './open-periods.ts';
import type { ProblemWatch } from './problem-watch.ts';

export interface DismissDeps {
  store: RepairStore & WithStatus<'findSchedule'> & Pick<QueueStore, 'dismiss'>;
  catalog: Catalog;
  problems: Pick<ProblemWatch, 'refresh'>;
  ownership: Pick<Ownership, 'require'>;
  groups: OwnedGroups;
  clock: Clock;
}

const [maxListedRanges, maxTries] = [100, 20];
const maxNoteCharacters = 1_000;

/** Returns the names and ranges of the open periods, by group and task with a space between them. */
export function openPeriodNames(catalog: Catalog): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const { value } of catalog.documents(endsReports).values())
    for (const { rule, slots, problem } of value.periods ?? []) {
      const task = `${problem.node_group} ${problem.subject}`;
      const own = slots.slice(0, maxListedRanges).map((range) => nameOfRange(rule, range));
      if (own.length > 0) names.getOrInsert(task, []).push(...own);
    }
  return names;
}

/** Returns the dismissal that a caller makes now. Throws INVALID_ARGUMENT. */
export function dismissalOf(by: string, note: string, clock: Clock): Dismissal {
  text(maxNoteCharacters)(note, 'note');
  return { at: clock.now(), by, note };
}

/** Closes open periods, and returns their number. Throws INVALID_ARGUMENT, and NOT_OWNER. */
export function dismissPeriods(
  deps: DismissDeps,
  { nodeGroup, taskId }: { nodeGroup: string; taskId: string },
  period: string,
  dismissal: Dismissal,
): Promise<number> {
  if (period === '') refuse('period', undefined, 'it is required');
  const rangesOf = (record: OpenPeriods): SlotRange[] =>
    isOfTask(record, nodeGroup, taskId) ? [parsePeriods(record.rule, period)] : [];
  return closePeriods(deps, nodeGroup, rangesOf, dismissal);
}

/** Closes the open periods of these failed runs of one group. The caller dismisses these runs after it. Throws NOT_OWNER. */
export async function dismissPeriodsOfRuns(
  deps: DismissDeps,
  nodeGroup: string,
  rows: readonly InstanceRow[],
  dismissal: Dismissal,
): Promise<void> {
  const runs = (await withListedPeriods(deps.store, rows)).filter(mayOpenPeriod);
  const rangesOf = (record: OpenPeriods): SlotRange[] =>
    runs
      .filter(({ taskId }) => isOfTask(record, nodeGroup, taskId))
      .flatMap((run) => slotOf(record, run) ?? [])
      .map((slot) => [slot, slot]);
  if (runs.length > 0) await closePeriods(deps, nodeGroup, rangesOf, dismissal, new Set(rows.map(({ id }) => id)));
}

/** Opens the periods of these dismissed runs of one group again. Throws NOT_OWNER. */
export async function reopenPeriods(
  { catalog, problems, ownership, groups, store, clock }: DismissDeps,
  nodeGroup: string,
  rows: readonly InstanceRow[],
): Promise<void> {
  const runs = (await withListedPeriods(store, rows)).filter(mayOpenPeriod).toReversed();
  if (runs.length === 0) return;
  const partition = ownership.require(nodeGroup);
  await problems.refresh();
  for (let tries = 0; tries < maxTries; tries++) {
    const stored = await catalog.find(endsReports, String(partition));
    if (stored === undefined) return;
    const periods = [...(stored.value.periods ?? [])];
    for (const run of runs) await openPeriods(store, periods, { ...run, dismissal: undefined }, clock.now());
    const owned = groups.partitions.get(ownership.require(nodeGroup));
    if (await catalog.put(endsReports, String(partition), { ...stored.value, periods }, stored, owned)) return;
  }
  throw keepChanging(nodeGroup);
}

function keepChanging(nodeGroup: string): LtsError {
  return new LtsError('VERSION_CONFLICT', `the open periods of group ${nodeGroup} keep changing; call again`);
}

/**
 * Closes periods, and dismisses all their failed runs, so that a period and its failure have one state. The runs go first:
 * if the call is cut off, its repetition still finds the periods open.
 *
 * @param leftOpen the runs by which a repetition finds the periods
 */
async function closePeriods(
  { catalog, problems, ownership, groups, store, clock }: DismissDeps,
  nodeGroup: string,
  rangesOf: (record: OpenPeriods) => SlotRange[],
  dismissal: Dismissal,
  leftOpen: ReadonlySet<string> = new Set(),
): Promise<number> {
  const partition = String(ownership.require(nodeGroup));
  await problems.refresh();
  for (let tries = 0; tries < maxTries; tries++) {
    const stored = await catalog.find(endsReports, partition);
    const before = stored?.value.periods ?? [];
    const periods = before.map((each) => withoutDismissed(each, rangesOf(each), clock.now()));
    const count = countOf(before.flatMap(({ slots }) => slots)) - countOf(periods.flatMap(({ slots }) => slots));
    if (stored === undefined || count === 0) return 0;
    const owned = groups.partitions.get(ownership.require(nodeGroup));
    for (const record of before) await dismissRunsOfPeriods(store, record, rangesOf(record), dismissal, leftOpen);
    if (await catalog.put(endsReports, partition, { ...stored.value, periods }, stored, owned)) return count;
  }
  throw keepChanging(nodeGroup);
}

async function dismissRunsOfPeriods(
  store: DismissDeps['store'],
  record: OpenPeriods,
  ranges: readonly SlotRange[],
  dismissal: Dismissal,
  leftOpen: ReadonlySet<string>,
): Promise<void> {
  if (ranges.length === 0) return;
  const { node_group: nodeGroup, subject: taskId } = record.problem;
  const wasOpen = new SlotSet(record.slots);
  const isClosed = (slot: number | undefined): boolean =>
    slot !== undefined && wasOpen.has(slot) && ranges.some(([first, last]) => slot >= first && slot <= last);
  for await (const rows of runPages(store, { nodeGroup, taskId, states: failedStates })) {
    const runs = (await withListedPeriods(store, rows)).filter((run) => isClosed(slotOf(record, run)));
    await store.dismiss(
      runs.map(({ id }) => id).filter((id) => !leftOpen.has(id)),
      dismissal,
    );
  }
}

function slotOf({ rule }: OpenPeriods, { period }: RunWithPeriod): number | undefined {
  return period && unitOfPeriod(rule, period);
}
