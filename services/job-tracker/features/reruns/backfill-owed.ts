import { formatInstant } from '../../../../shared/schedule/instant.ts';
import { nameOfPeriod } from '../../../../shared/calendar/data-period.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Fate, PlanRow } from '../../../../shared/rerun/plan.ts';
import type { Ledger } from '../schedules/periods/ledger.ts';
import { mayBeOpen } from '../schedules/periods/open-slots.ts';
import type { Occurrence } from '../schedules/periods/period-times.ts';
import { closesPeriod, keptRuns, type LastRun, samplesWithWork, withPeriods } from '../../core/reads/run-periods.ts';
import { RanTimes } from '../schedules/firing/ran-times.ts';
import type { Searches } from '../../core/reads/searches.ts';
import type { InstanceState } from '../../store/instance-state.ts';
import type { ScheduleRow } from '../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { ObstacleStore } from '../../core/history/done-work.ts';

export interface OwedDeps {
  store: ObstacleStore & WithStatus<'listInstances' | 'findJobs' | 'findLastRuns' | 'knownSince'>;
  searches: Searches;
  lastRuns: { retentionMs: number };
  clock: Clock;
}

/** Makes the row for some times of a backfill, or none without times. */
export type ListTimes = (fate: Fate, times: readonly Occurrence[], text?: string) => PlanRow[];

type StoredRun = LastRun & Pick<InstanceRow, 'manual' | 'dismissal'>;

const pageRows = 1_000;
const maxNamedRanges = 20;
/** States of rows whose time a backfill runs again. */
const repeatableStates: readonly InstanceState[] = ['FAILED', 'LOST', 'CANCELLED', 'REPLACED', 'MISSED', 'DISCARDED'];

/**
 * Returns the times of a backfill that have had no run, or only runs that are known to have failed without saved
 * work. With a ledger, slots are compared instead of times. `unknown` has the times that may or may not have had a run.
 */
export async function owedAmong(
  deps: OwedDeps,
  row: ScheduleRow,
  times: readonly Occurrence[],
  ledger: Ledger | undefined,
  list: ListTimes,
): Promise<{ owed: Occurrence[]; done: Occurrence[]; unknown: Occurrence[]; rows: PlanRow[]; storedIds: string[] }> {
  const { store, lastRuns, clock } = deps;
  const all = await storedRuns(deps, row, ledger ? 0 : (times[0]?.at ?? Infinity), ledger);
  // A kept failure proves nothing, because the success of its rerun may not have been kept.
  const allKept = keptRuns(await store.status.findLastRuns(row.sched));
  const [stored, kept] = [all.filter((run) => !run.isSample), allKept.filter((run) => !run.isSample)];
  const isSampled = matcher(await samplesWithWork(store, [...all, ...allKept]), ledger);
  const knownSince = await store.status.knownSince();
  const good = [...stored, ...kept].filter(({ state }) => !repeatableStates.includes(state));
  // The size limit may have deleted the repair of an older failure that its group keeps.
  const recent = stored.filter(({ endedAt }) => endedAt >= knownSince);
  // Later runs are deleted after the scheduled one.
  const first = recent.filter(({ manual, scheduledAt }) => !manual && scheduledAt > 0);
  const [isDone, hasRow, hasFirstRow] = [matcher(good, ledger), matcher(stored, ledger), matcher(first, ledger)];
  const keptSince = Math.max(clock.now() - lastRuns.retentionMs, knownSince);
  const { since } = new RanTimes(row);
  const isUnknown = ({ at }: Occurrence): boolean => at < keptSince && (ledger?.isUnknown(at) ?? at >= since);
  const isOpen = async (time: Occurrence): Promise<boolean> => {
    if (hasFirstRow(time)) return true;
    if (isUnknown(time)) return false;
    for (const slot of time.slots) if (!(await mayBeOpen(store, ledger?.entries ?? {}, kept, slot))) return false;
    return true;
  };
  const [owed, deleted, unknown]: [Occurrence[], Occurrence[], Occurrence[]] = [[], [], []];
  for (const time of times) {
    // Without a ledger, the schedule would run its due times once more.
    if (isDone(time) || (!ledger && time.at >= (row.nextAt ?? Infinity))) continue;
    if (hasRow(time) && (await isOpen(time))) owed.push(time);
    else if (ledger?.hasRun(time)) deleted.push(time);
    else (isUnknown(time) ? unknown : owed).push(time);
  }
  const isHalfDone = matcher(await halfDoneRuns(store, stored, [...owed, ...deleted], ledger), ledger);
  const wasHalfDone = matcher(
    kept.filter((run) => run.closesPeriod),
    ledger,
  );
  const halfDone = [...deleted, ...owed].filter(isHalfDone).toSorted((a, b) => a.at - b.at);
  const gone = deleted.filter((time) => !isHalfDone(time));
  const [unseen, unfinished] = [gone.filter((time) => !wasHalfDone(time)), gone.filter(wasHalfDone)];
  const open = owed.filter((time) => !isHalfDone(time));
  const sampled = open.filter(isSampled);
  const rows = [
    dismissedRows(list, open, stored, ledger),
    skippedRows(list, { unseen, unfinished, halfDone }, ledger),
    list('UNCERTAIN', sampled, `a sample may have done part of ${wordsFor(ledger).named(sampled)}, which runs again`),
    list('UNCERTAIN', unknown, unknownWarning(times, new Set(unknown), ledger)),
  ].flat();
  return { owed: open, done: times.filter(isDone), unknown, rows, storedIds: all.map(({ id }) => id) };
}

/** Returns the note about dismissed times for a backfill that runs all its times. */
export async function dismissedAmong(
  deps: OwedDeps,
  row: ScheduleRow,
  times: readonly Occurrence[],
  ledger: Ledger | undefined,
  list: ListTimes,
): Promise<PlanRow[]> {
  const all = await storedRuns(deps, row, ledger ? 0 : (times[0]?.at ?? Infinity), ledger);
  return dismissedRows(
    list,
    times,
    all.filter((run) => !run.isSample),
    ledger,
  );
}

/** Names the times that run although a user has dismissed their failure. */
function dismissedRows(
  list: ListTimes,
  times: readonly Occurrence[],
  runs: readonly StoredRun[],
  ledger: Ledger | undefined,
): PlanRow[] {
  const dismissed = times.filter(
    matcher(
      runs.filter((run) => run.dismissal),
      ledger,
    ),
  );
  const named = wordsFor(ledger).named(dismissed);
  return list(
    'NOTE',
    dismissed,
    `the failure of ${named} was dismissed, but a backfill runs ${dismissed.length === 1 ? 'it' : 'them'} anyway`,
  );
}

/** Names the unknown times as ranges that contain no other time. */
function unknownWarning(
  times: readonly Occurrence[],
  unknown: ReadonlySet<Occurrence>,
  ledger: Ledger | undefined,
): string {
  const { named, option } = wordsFor(ledger);
  const split: Occurrence[][] = [[]];
  for (const time of times)
    if (unknown.has(time)) split.at(-1)?.push(time);
    else split.push([]);
  const ranges = split.filter(({ length }) => length > 0);
  const names = ranges.slice(0, maxNamedRanges).map(named).join(', ');
  return `skipped ${names}${ranges.length > maxNamedRanges ? ' and later ones' : ''} whose outcome is not known, because the retention has passed; check their work, and run each missing one with lts schedule trigger ${option}`;
}

/** The advice does not name --again, which would also repeat the succeeded times of the range. */
function skippedRows(
  list: ListTimes,
  skipped: Record<'unseen' | 'unfinished' | 'halfDone', Occurrence[]>,
  ledger: Ledger | undefined,
): PlanRow[] {
  const { unseen, unfinished, halfDone } = skipped;
  const { named, option } = wordsFor(ledger);
  const texts = new Map([
    [
      unseen,
      `the runs for ${named(unseen)} were deleted by the retention; if one has failed, repeat it with lts schedule trigger ${option}`,
    ],
    [
      unfinished,
      `skipped ${named(unfinished)} whose runs may have done part of their work, and were deleted by the retention; finish the remaining work by hand`,
    ],
    [
      halfDone,
      `skipped ${named(halfDone)} whose runs were interrupted or have done part of their work; check what they have done, then finish them with lts job retry`,
    ],
  ]);
  return [...texts].flatMap(([times, text]) => list('UNCERTAIN', times, text));
}

/** Returns the unsuccessful runs that were lost or have saved work, and may be for one of these times. */
async function halfDoneRuns(
  store: ObstacleStore,
  runs: readonly LastRun[],
  owed: readonly Occurrence[],
  ledger: Ledger | undefined,
): Promise<LastRun[]> {
  const times = new Set(owed.map(({ at }) => at));
  const found: LastRun[] = [];
  for (const run of runs) {
    const mayBeOwed =
      repeatableStates.includes(run.state) && (ledger?.times.isOncePerPeriod || times.has(run.scheduledAt));
    if (mayBeOwed && run.state !== 'MISSED' && (await closesPeriod(store, run))) found.push(run);
  }
  return found;
}

/** Returns how messages name times, and the option of a trigger that takes such a name. */
function wordsFor(ledger: Ledger | undefined): { named: (times: readonly Occurrence[]) => string; option: string } {
  const rule = ledger?.times.isOncePerPeriod ? ledger.times.rule : undefined;
  const nameOf = ({ at, nominal }: Occurrence): unknown => (rule ? nameOfPeriod(rule, nominal) : formatInstant(at));
  const named = (times: readonly Occurrence[]): string => {
    const ends = new Set([...times.slice(0, 1), ...times.slice(-1)].map(nameOf));
    return `${counted(times.length, rule ? 'period' : 'time')} (${[...ends].join(' to ')})`;
  };
  return { named, option: rule ? '--period' : '--at' };
}

/** Returns a test whether one of these runs is for an occurrence. */
function matcher(runs: readonly LastRun[], ledger: Ledger | undefined): (time: Occurrence) => boolean {
  const [slots, times] = [new Set<number>(), new Set<number>()];
  for (const { scheduledAt, nominal = scheduledAt, period, state } of runs) {
    // Earlier releases kept no period, and took it from the scheduled time.
    const isEarlier = period === undefined && ledger?.times.isOncePerPeriod && state === 'SUCCEEDED';
    const slot = isEarlier ? ledger.times.slotAt(nominal) : ledger?.times.slotOf({ nominal, period });
    if (slot !== undefined) slots.add(slot);
    if (slot === undefined || !ledger?.times.isOncePerPeriod) times.add(scheduledAt);
  }
  return (time) => times.has(time.at) || time.slots.some((slot) => slots.has(slot));
}

/** Reads the runs that were created since `from`. */
async function storedRuns(
  { store, searches }: OwedDeps,
  { nodeGroup, taskId }: ScheduleRow,
  from: number,
  ledger: Ledger | undefined,
): Promise<StoredRun[]> {
  const runs: StoredRun[] = [];
  let before: number | undefined;
  do {
    const filter = { nodeGroup, taskId, states: [], before, limit: pageRows };
    const page = await searches.run(() => store.status.listInstances(filter));
    const rows = page.rows.map(({ id, scheduledAt, createdAt, state, endedAt, manual, dismissal }) => ({
      id,
      scheduledAt,
      createdAt,
      state,
      endedAt,
      manual,
      dismissal,
    }));
    runs.push(...(ledger ? await withPeriods(store, rows) : rows));
    // A run is created after its scheduled time.
    before = (page.rows.at(-1)?.createdAt ?? from) < from ? undefined : page.nextBefore;
  } while (before !== undefined);
  return runs;
}
