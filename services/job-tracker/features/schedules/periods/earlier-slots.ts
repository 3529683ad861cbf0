import { type PeriodRule, unitOfPeriod } from '../../../../../shared/calendar/data-period.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { isNever } from '../../../../../shared/schedule/never.ts';
import { planOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { ObstacleStore } from '../../../core/history/done-work.ts';
import { newestRuns } from '../../../store/find-runs.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { hasLeftOpen } from './open-slots.ts';
import { closesPeriod, keptRuns, type LastRun, periodOfRow } from '../../../core/reads/run-periods.ts';
import { SlotSet } from './slot-set.ts';
import { kindOf, slotsOf } from './slots.ts';
import {
  type EnteredRun,
  type Inherited,
  inheritedFrom,
  maxEnteredRuns,
  maxRanges,
  newestEntered,
  parseLedger,
  type StoredLedger,
} from './stored-ledger.ts';

export type EarlierStore = ObstacleStore & WithStatus<'listInstances' | 'findPastPeriods'>;

/** Maximum runs that are read if the last ones have not succeeded. A backfill creates so many. */
const maxUnfinishedRuns = 1_000;

interface EarlierRun extends LastRun {
  manual?: boolean | undefined;
  /** Whether its job shows that it is the run of its period, and not an extra one. */
  isRunOfSlot?: boolean;
}

/**
 * Finds the periods of an ended schedule with this name, or of this one as a mere follower. A period stays open if
 * its last runs are known to have left it open, as those that a delete has cancelled.
 *
 * @param last the result of `lastStoredRuns`
 */
export async function earlierSlots(
  store: EarlierStore,
  row: ScheduleRow,
  rule: PeriodRule,
  last: readonly InstanceRow[],
): Promise<Inherited> {
  const kind = kindOf(rule);
  const past = row.periods ? undefined : await store.status.findPastPeriods(row.nodeGroup, row.taskId);
  const [ledger, kept] = [parseLedger(past?.periods), keptRuns(past?.lastRuns)];
  const inherited = inheritedFrom(ledger, kind);
  const [ran, reopened] = [new SlotSet(inherited.ran), new SlotSet(inherited.reopened)];
  const [open, closing]: [number[], EnteredRun[]] = [[], []];
  for (const [slot, id] of inherited.runs ?? [])
    if (await hasLeftOpen(store, kept, id)) open.push(slot);
    else closing.push([slot, id]);
  // A ledger lacks plain jobs, and the runs of earlier releases.
  const runs: EarlierRun[] = [...(await storedRuns(store, row, rule, last)), ...kept];
  const unentered: EnteredRun[] = [];
  for (const run of runs.toReversed()) {
    const slot = run.period && unitOfPeriod(rule, run.period);
    if (slot === undefined || run.isSample || run.state === 'MISSED' || run.state === 'DISCARDED') continue;
    const counts = run.isRunOfSlot || run.scheduledAt === 0 || ran.has(slot) || reopened.has(slot);
    if (counts && (await closesPeriod(store, run))) unentered.push([slot, run.id]);
    else if (run.isRunOfSlot || (run.manual && ran.has(slot))) open.push(slot);
  }
  const repeated = new SlotSet(inherited.repeated);
  for (const slot of open.filter((each) => !repeated.has(each))) {
    ran.delete(slot);
    reopened.add(slot);
  }
  for (const [slot] of [...unentered, ...closing]) ran.add(slot);
  for (const range of ran.ranges) reopened.delete(...range);
  return {
    ...inherited,
    ran: ran.ranges,
    runs: newestEntered([...unentered, ...closing].toSorted(([a], [b]) => a - b)),
    reopened: reopened.ranges.length > 0 ? reopened.ranges.slice(-maxRanges) : undefined,
    pending: pendingOf(ledger ?? parseLedger(row.periods), kind),
  };
}

/** Reads the newest runs of a task, as many as a ledger keeps. */
export function lastStoredRuns(
  store: WithStatus<'listInstances'>,
  { nodeGroup, taskId }: ScheduleRow,
): Promise<InstanceRow[]> {
  return newestRuns(store, { nodeGroup, taskId, states: [] }, maxEnteredRuns, 1);
}

async function storedRuns(
  store: EarlierStore,
  { nodeGroup, taskId }: ScheduleRow,
  rule: PeriodRule,
  last: readonly InstanceRow[],
): Promise<EarlierRun[]> {
  const runs: EarlierRun[] = [];
  const mayBeMore = last.length === maxEnteredRuns && last.at(-1)?.state !== 'SUCCEEDED';
  for (const run of mayBeMore
    ? await newestRuns(store, { nodeGroup, taskId, states: [] }, maxUnfinishedRuns, 1)
    : last) {
    const { id, manual, scheduledAt } = run;
    const job = decodeJob((await store.status.findJobs([id]))[0] ?? Buffer.alloc(0));
    const plan = scheduledAt > 0 && !manual ? planOf(job, scheduledAt) : undefined;
    const slotsThen = plan && slotsOf(plan, rule, spreadOf(nodeGroup, taskId));
    const isRunOfSlot = isNever(job.cron_expression) || slotsThen?.kind === kindOf(rule);
    runs.push({ ...run, ...periodOfRow(job, run), isRunOfSlot });
  }
  return runs;
}

function pendingOf(stored: StoredLedger | undefined, kind: string): number | undefined {
  if (stored?.kind !== kind) return undefined;
  if (stored.timing) return new SlotSet(stored.passed).firstOutside(stored.cursor);
  const last = stored.ran.at(-1);
  return last && last[1] + 1;
}
