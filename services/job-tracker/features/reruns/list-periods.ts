import {
  firstTimeFor,
  nameOfUnit,
  type PeriodRule,
  unitFor,
  unitOfPeriod,
} from '../../../../shared/calendar/data-period.ts';
import type { Calendars } from '../schedules/calendars/calendars.ts';
import type { Scheduler } from '../schedules/firing/scheduler.ts';
import type { OwedDeps } from './backfill-owed.ts';
import { parsePeriods } from '../../../../shared/calendar/period-names.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { PeriodSummary } from '../../../../shared/grpc/generated/lts/v1/PeriodSummary.ts';
import { refuse } from '../../../../shared/job/field-checks.ts';
import { type PeriodFacts, type RanSlots, ranSlotsOf } from '../schedules/periods/periods.ts';
import { closesPeriod, keptRuns, type LastRun } from '../../core/reads/run-periods.ts';
import { RanTimes } from '../schedules/firing/ran-times.ts';
import { type RunWithPeriod, withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import { newestRuns } from '../../store/find-runs.ts';
import type { ScheduleRow } from '../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

export interface PeriodListDeps extends OwedDeps {
  scheduler: Pick<Scheduler, 'plans' | 'periods'>;
  calendars: Calendars;
  store: OwedDeps['store'] & WithStatus<'findSchedule'>;
}

/** A period with the stored run that decides its state. */
export interface ListedPeriod extends PeriodSummary {
  row?: InstanceRow | undefined;
}

interface Schedule {
  row: ScheduleRow;
  facts: PeriodFacts;
  /** Undefined unless it runs each period once. */
  record: RanSlots | undefined;
}

export const recentCount = 60;
const [maxPeriods, maxRuns, maxPages] = [1_000, 2_000, 20];

/** Reads a live schedule with the facts about its periods. Throws NOT_FOUND. */
export async function readSchedule(
  deps: PeriodListDeps,
  { nodeGroup, taskId }: Pick<ScheduleRow, 'nodeGroup' | 'taskId'>,
): Promise<Schedule> {
  const row = await deps.store.status.findSchedule(nodeGroup, taskId);
  if (row === undefined)
    throw new LtsError('NOT_FOUND', `group ${nodeGroup} has no live schedule ${taskId}; check the task and the group`);
  await deps.calendars.refreshFor([row]);
  const facts = await deps.scheduler.periods.read(row);
  return { row, facts, record: ranSlotsOf(row, facts, deps.clock.now()) };
}

/** Reads the newest runs of a schedule with their periods. */
export async function readRuns(
  { store, searches }: PeriodListDeps,
  { nodeGroup, taskId }: ScheduleRow,
  count: number,
): Promise<RunWithPeriod[]> {
  return withListedPeriods(
    store,
    await searches.run(() => newestRuns(store, { nodeGroup, taskId, states: [] }, count, maxPages)),
  );
}

/** Lists the named periods, or without a name the last ones that have had a time or a run. Throws INVALID_ARGUMENT. */
export async function listPeriods(deps: PeriodListDeps, schedule: Schedule, name: string): Promise<ListedPeriod[]> {
  const { row, facts } = schedule;
  const { rule } = facts.times;
  const named = name ? parsePeriods(rule, name) : undefined;
  if (named && named[1] - named[0] >= maxPeriods) refuse('period', name, `give at most ${maxPeriods} periods`);
  if (rule === undefined) return [];
  const stored = await readRuns(deps, row, maxRuns);
  const bySlot = new Map<number, LastRun[]>();
  for (const run of [...stored, ...keptRuns(await deps.store.status.findLastRuns(row.sched))]) {
    const slot = run.period && unitOfPeriod(rule, run.period);
    if (slot !== undefined) bySlot.getOrInsert(slot, []).push(run);
  }
  const [first, last] = named ?? [
    Math.min(unitFor(rule, new RanTimes(row).since) + 1, ...bySlot.keys()),
    Math.max(unitFor(rule, deps.clock.now()), ...bySlot.keys()),
  ];
  const periods: ListedPeriod[] = [];
  for (let slot = last; slot >= first && slot > last - maxPeriods && (named || periods.length < recentCount); slot--) {
    const timed = withoutRuns(deps, schedule, slot);
    const [state = timed.state ?? '', run] = await stateByRuns(deps, bySlot.get(slot) ?? []);
    if (named || (state !== 'no_time' && state !== 'not_due'))
      periods.unshift({ ...timed, state, row: run && stored.find(({ id }) => id === run.id) });
  }
  return periods;
}

/** Describes a period by the times of its schedule and its ledger. */
function withoutRuns(
  { clock, lastRuns }: PeriodListDeps,
  { facts: { times }, record }: Schedule,
  slot: number,
): PeriodSummary {
  const [rule, now] = [times.rule as PeriodRule, clock.now()];
  const found = times.isOncePerPeriod ? times.firstFrom(slot) : undefined;
  const own = found?.slot === slot && !found.isClosed && found.obstacle === undefined ? found.at : undefined;
  const start = firstTimeFor(rule, slot);
  // A calendar may have moved the time of another period to the start.
  const at = [own ?? start, start, start + 999].find(
    (time) => time <= now && unitFor(rule, times.at(time).nominal) === slot,
  );
  const summary = { period: nameOfUnit(rule, slot), scheduled_time: at ?? 0 };
  const due = own ?? start;
  if (record?.ran.has(slot)) return { ...summary, state: 'unknown' };
  if (times.isOncePerPeriod && own === undefined) return { ...summary, state: 'no_time' };
  // Without a time of its own, a period may be started until the next one begins.
  if ((own ?? firstTimeFor(rule, slot + 1)) > now) return { ...summary, state: 'not_due' };
  const isUnknown = due < now - lastRuns.retentionMs && (!record || record.ledger?.isUnknown(due));
  return { ...summary, state: isUnknown ? 'unknown' : 'missing' };
}

/** @param runs those of one period, newest first */
async function stateByRuns(
  { store }: PeriodListDeps,
  runs: readonly LastRun[],
): Promise<[state?: string, run?: LastRun]> {
  const whole = runs.filter(({ isSample }) => !isSample);
  const hasFailed = ({ state }: LastRun): boolean => state === 'FAILED' || state === 'LOST';
  const run = whole.find((each) => each.endedAt === 0 || each.state === 'SUCCEEDED' || hasFailed(each)) ?? whole[0];
  if (run?.endedAt === 0) return ['live', run];
  if (run?.state === 'SUCCEEDED') return ['done', run];
  if (run) for (const each of whole) if (await closesPeriod(store, each)) return ['half_done', run];
  return run ? [hasFailed(run) ? 'failed' : 'missing', run] : [];
}
