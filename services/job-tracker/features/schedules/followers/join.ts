/*
 * Finds the runs that a follower with `follows_all` joins. If the joined schedules have periods of one length, the runs
 * of one period belong together. Else, if the follower leads to a period, the runs whose times lie in one unit of it do.
 * Otherwise, and for a schedule that has no time in that unit, the newest run counts.
 */
import {
  type PeriodRule,
  periodRuleOf,
  startOfUnit,
  unitOf,
  unitOfPeriod,
} from '../../../../../shared/calendar/data-period.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { planFromText, timesWithoutBounds } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import { zoneOf } from '../../../../../shared/schedule/zone.ts';
import { keptRuns, type LastRun, type RunPeriod, withPeriods } from '../../../core/reads/run-periods.ts';
import { runPages } from '../../../store/find-runs.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';

export type JoinStore = WithStatus<
  'listInstances' | 'findSchedule' | 'listSchedules' | 'findJobs' | 'findLastRuns' | 'findPastPeriods'
>;

/** A run that has succeeded. */
export interface Leader extends RunPeriod {
  id: string;
  taskId: string;
  scheduledAt: number;
  /** Whether a request or another leader has started it, and not its schedule's time. */
  isManual: boolean;
}

export interface Joined {
  ids: string[];
  /** The run whose time the follower gets. */
  last: Pick<Leader, 'scheduledAt' | 'nominal'>;
  isByPeriod: boolean;
}

type Found = LastRun & RunPeriod & { manual?: boolean | undefined };
type Task = Pick<ScheduleRow, 'nodeGroup' | 'taskId'> & { sched?: number | undefined };
const pageRows = 100;

/**
 * Returns the joined runs, or undefined while the follower waits for others.
 *
 * @param rule that of the follower, or of a schedule that starts after it
 */
export async function join(
  store: JoinStore,
  own: Leader,
  follower: ScheduleRow,
  all: readonly string[],
  rule: PeriodRule | undefined,
): Promise<Joined | undefined> {
  const { nodeGroup } = follower;
  const tasks = [own.taskId, ...all.filter((task) => task !== own.taskId)];
  const rows = await Promise.all(tasks.map((task) => store.status.findSchedule(nodeGroup, task)));
  const rules = rows.map((row) => row?.job && periodRuleOf(decodeJob(row.job)));
  const [first] = rules.filter((each) => each !== undefined);
  const isAlike = rules.every((each, i) => !rows[i] || (each?.unit === first?.unit && each?.length === first?.length));
  const common = isAlike && own.period ? first : undefined;
  const by = common ?? rule;
  const unitAt = ({ nominal }: RunPeriod): number | undefined => by && unitOf(by.unit, zoneOf(by.zone), nominal);
  const keyOf = (run: RunPeriod): unknown => (common ? run.period && unitOfPeriod(common, run.period) : unitAt(run));
  const others: Found[] = [];
  const inPeriod: Joined['last'][] = [own];
  for (const [i, taskId] of [...tasks.entries()].slice(1)) {
    const unit = (unitAt(own) ?? 0) + (common ? (rules[0] ?? common).offset - (rules[i] ?? common).offset : 0);
    const isMatched = by !== undefined && hasTimeIn(rows[i], by, unit);
    const run = await newest(
      store,
      rows[i] ?? { nodeGroup, taskId },
      isMatched && ((each) => keyOf(each) === keyOf(own)),
    );
    if (run?.state !== 'SUCCEEDED') return undefined;
    others.push(run);
    if (isMatched) inPeriod.push(run);
  }
  const last = inPeriod.reduce((a, b) => (b.nominal > a.nominal ? b : a));
  const isByPeriod = by !== undefined && inPeriod.length > others.length;
  const firstEnd = Math.min(...others.map(({ endedAt }) => endedAt));
  const isUsed = await hasRunSince(
    store,
    follower,
    firstEnd,
    isByPeriod && ((each) => !each.isSample && unitAt(each) === unitAt(last)),
  );
  return isUsed ? undefined : { ids: [own, ...others].map(({ id }) => id).toSorted(), last, isByPeriod };
}

/** Whether the times of a schedule name a unit. One without times of its own can run for any. */
function hasTimeIn(row: ScheduleRow | undefined, { unit, zone }: PeriodRule, number: number): boolean {
  if (row === undefined) return true;
  const { times, calendar } = planFromText(row.plan);
  if (calendar?.openDay !== undefined && unit !== 'MONTH') return false;
  const named = times.kind === 'cron' ? { ...times, shift: undefined } : times;
  const next = timesWithoutBounds(named, spreadOf(row.nodeGroup, row.taskId)).next(
    startOfUnit(unit, zoneOf(zone), number),
  );
  return next === undefined || unitOf(unit, zoneOf(zone), next) === number;
}

/** A test of runs, or false for any run. */
type Matches = ((run: Found) => boolean) | false;

/**
 * Returns the newest run of a task that matches, also among those that its schedule keeps beyond the retention. A sample
 * never matches.
 */
export async function newest(
  store: JoinStore,
  { nodeGroup, taskId, sched }: Task,
  matches: Matches | ((run: Found) => Promise<boolean>),
): Promise<Found | undefined> {
  const filter = { nodeGroup, taskId, states: [] };
  const counts = async (run: Found): Promise<boolean> => !run.isSample && (!matches || matches(run));
  for await (const rows of runPages(store, filter, matches ? pageRows : 1))
    for (const run of await withPeriods(store, rows)) if (await counts(run)) return run;
  for (const run of matches ? await keptOf(store, { nodeGroup, taskId, sched }) : []) if (await counts(run)) return run;
  return undefined;
}

/** Whether the follower has been started since a time, so that it has used an end from then. */
async function hasRunSince(store: JoinStore, follower: ScheduleRow, since: number, matches: Matches): Promise<boolean> {
  const { nodeGroup, taskId } = follower;
  for await (const rows of runPages(store, { nodeGroup, taskId, states: [] }, matches ? pageRows : 1)) {
    const later = rows.filter(({ createdAt }) => createdAt >= since);
    if (matches ? (await withPeriods(store, later)).some(matches) : later.length > 0) return true;
    if (later.length < rows.length) return false;
  }
  if (!matches) return false;
  return (await keptOf(store, follower)).some((run) => run.endedAt >= since && matches(run));
}

/** Returns the runs that the schedule of a task keeps beyond the retention, then those of the one before it. */
export async function keptOf({ status }: JoinStore, { nodeGroup, taskId, sched }: Task): Promise<Found[]> {
  const own = sched === undefined ? undefined : await status.findLastRuns(sched);
  const past = await status.findPastPeriods(nodeGroup, taskId);
  return [...keptRuns(own), ...keptRuns(past?.lastRuns)].map(withNominal);
}

function withNominal(run: LastRun): Found {
  return { nominal: run.scheduledAt, ...run };
}
