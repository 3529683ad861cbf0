import { type PeriodRule, unitOfPeriod } from '../../../../shared/calendar/data-period.js';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import { isNever } from '../../../../shared/schedule/never.js';
import { planOf } from '../../../../shared/schedule/schedule-plan.js';
import { spreadOf } from '../../../../shared/schedule/spread.js';
import type { ObstacleStore } from '../../queue/done-work.js';
import { newestRuns } from '../../store/find-runs.js';
import type { ScheduleRow } from '../../store/schedule-store.js';
import type { WithStatus } from '../../store/status-store.js';
import { type Inherited, inheritedFrom, parseLedger, type StoredLedger } from './ledger.js';
import { closesPeriod, runPeriodOf } from './run-periods.js';
import { SlotSet } from './slot-set.js';
import { kindOf, slotsOf } from './slots.js';

const maxEarlierRuns = 5;

export type EarlierStore = ObstacleStore & WithStatus<'listInstances' | 'findPastPeriods'>;

/**
 * Finds the periods of an ended schedule with this name, or of this one as a mere follower. A period stays open if
 * its last runs are known to have left it open, as those that a delete has cancelled.
 */
export async function earlierSlots(store: EarlierStore, row: ScheduleRow, rule: PeriodRule): Promise<Inherited> {
  const { nodeGroup, taskId } = row;
  const kind = kindOf(rule);
  const past = row.periods ? undefined : parseLedger(await store.status.findPastPeriods(nodeGroup, taskId));
  const inherited = inheritedFrom(past, kind);
  const slots = new SlotSet(inherited.ran);
  // A retry may have run while there was no schedule to record it.
  for (const range of inherited.reopened ?? []) slots.add(...range);
  const [closed, open] = [new Set<number>(), new Set<number>()];
  for (const run of await newestRuns(store, { nodeGroup, taskId, states: [] }, maxEarlierRuns, 1)) {
    const { id, manual, scheduledAt, state } = run;
    if (state === 'MISSED' || state === 'DISCARDED') continue;
    const job = decodeJob((await store.status.findJobs([id]))[0] ?? Buffer.alloc(0));
    const plan = scheduledAt > 0 && !manual ? planOf(job, scheduledAt) : undefined;
    const slotsThen = plan && slotsOf(plan, rule, spreadOf(nodeGroup, taskId));
    const { period } = runPeriodOf(job, scheduledAt);
    const slot = period && unitOfPeriod(rule, period);
    if (slot === undefined) continue;
    const isRunOfSlot = isNever(job.cron_expression) || slotsThen?.kind === kind;
    // Without a schedule, a retry is a plain job.
    if ((isRunOfSlot || scheduledAt === 0 || slots.has(slot)) && (await closesPeriod(store, run))) closed.add(slot);
    else if (isRunOfSlot && !new SlotSet(inherited.repeated).has(slot)) open.add(slot);
  }
  const reopened = new SlotSet();
  for (const slot of open) if (!closed.has(slot)) reopened.add(slot);
  for (const slot of open) slots.delete(slot);
  for (const slot of closed) slots.add(slot);
  return {
    ...inherited,
    ran: slots.ranges,
    reopened: reopened.ranges.length > 0 ? reopened.ranges : undefined,
    pending: pendingOf(past ?? parseLedger(row.periods), kind),
  };
}

function pendingOf(stored: StoredLedger | undefined, kind: string): number | undefined {
  if (stored?.kind !== kind) return undefined;
  if (stored.timing) return new SlotSet(stored.passed).firstOutside(stored.cursor);
  const last = stored.ran.at(-1);
  return last && last[1] + 1;
}
