import { nameOfPeriod, type PeriodRule, unitOfPeriod } from '../../../../../shared/calendar/data-period.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { Semaphore } from '../../../../../shared/semaphore.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { lastStoredRuns } from './earlier-slots.ts';
import { leftOutWarning, otherBounds, triggerAdvice } from './edit-warnings.ts';
import type { Ledger } from './ledger.ts';
import { followsPastPeriods, ledgerOf, type Periods } from './periods.ts';
import { runPeriodOf } from '../../../core/reads/run-periods.ts';
import { SlotSet } from './slot-set.ts';
import { kindOf } from './slots.ts';
import { type Inherited, inheritedFrom, parseLedger, untimedLedger } from './stored-ledger.ts';

/** Maximum open periods of a follower that a review counts. */
const maxOpenSlots = 1_000;

interface ReviewDeps {
  periods: Periods;
  store: WithStatus<'findSchedule' | 'findPastPeriods' | 'listInstances'>;
  clock: Pick<Clock, 'now'>;
}

export interface Review {
  warning?: string | undefined;
  /** The first ledger of a suspended schedule or a follower. No fire would store it before the retention has passed. */
  first?: { row: ScheduleRow; ledger: string } | undefined;
}

/** Compares schedules that were just submitted with the periods that their tasks have had. */
export class SubmitReviews {
  readonly #deps: ReviewDeps;
  readonly #reads = new Semaphore(8);

  constructor(deps: ReviewDeps) {
    this.#deps = deps;
  }

  /** @param submitted the row with its job. It counts only if the schedule has ended at once. */
  of(submitted: ScheduleRow, isNew: boolean): Promise<Review> {
    const { status } = this.#deps.store;
    const { nodeGroup, taskId } = submitted;
    return this.#reads.run(async () => {
      if (isNew && !(await this.#hasPast(submitted))) return {};
      const row = (await status.findSchedule(nodeGroup, taskId)) ?? submitted;
      if (row.id !== submitted.id) return {};
      // The warnings follow from what a new schedule inherits, which its own ledger does not show.
      return this.#review(isNew ? { ...row, periods: undefined, lastAt: undefined } : row);
    });
  }

  /** Warns if a schedule was ignored as the duplicate of a job that is no schedule. */
  async ofDuplicate({ nodeGroup, taskId }: Pick<ScheduleRow, 'nodeGroup' | 'taskId'>): Promise<string | undefined> {
    if (await this.#reads.run(() => this.#deps.store.status.findSchedule(nodeGroup, taskId))) return undefined;
    return `no schedule was created, because a job of task ${taskId} has not ended; submit it again after that job`;
  }

  async #hasPast(row: ScheduleRow): Promise<boolean> {
    const { store } = this.#deps;
    if (await store.status.findPastPeriods(row.nodeGroup, row.taskId)) return true;
    return (await lastStoredRuns(store, row)).some(({ createdAt }) => createdAt < row.createdAt);
  }

  async #review(row: ScheduleRow): Promise<Review> {
    const facts = await this.#deps.periods.find(row);
    const rule = facts?.times.rule;
    if (facts === undefined || rule === undefined) return {};
    const { times, job, earlier = { ran: [] } } = facts;
    const [now, kind] = [this.#deps.clock.now(), kindOf(rule)];
    const timed = times.isOncePerPeriod ? ledgerOf(row, facts, now) : undefined;
    if (timed === undefined && !followsPastPeriods(job, now)) return {};
    const isFirst = row.periods === undefined && (timed === undefined || row.nextAt === undefined);
    const first = isFirst ? { row, ledger: untimedLedger(kind, earlier, row.createdAt) } : undefined;
    const { ran, others } = row.periods === undefined ? earlier : inheritedFrom(parseLedger(row.periods), kind);
    if (others !== undefined && ran.length === 0) return { first, warning: otherBounds };
    const assumed = await this.#deps.periods.assumedWarning(row, rule, now);
    const warnings = timed
      ? [gapWarning(timed, rule, earlier), leftOutWarning(timed, Math.max(now + 1, times.plan.startAt))]
      : followerWarnings(job, rule, earlier, now);
    return { first, warning: [assumed, ...warnings].filter(Boolean).join('; ') || undefined };
  }
}

function firstOpenSlot({ reopened }: Inherited): number {
  return reopened?.[0]?.[0] ?? Infinity;
}

function gapWarning(ledger: Ledger, rule: PeriodRule, earlier: Inherited): string | undefined {
  const from = Math.min(firstOpenSlot(earlier), earlier.pending ?? Infinity);
  const [first] = from === Infinity ? [] : ledger.leftBehind(from);
  return (
    first &&
    `the period of ${nameOfPeriod(rule, first.nominal)} is not recorded as done, and its time has passed; run it and any later ones with "lts schedule backfill"`
  );
}

function followerWarnings(job: Buffer, rule: PeriodRule, earlier: Inherited, now: number): string[] {
  const { period } = runPeriodOf(decodeJob(job), now);
  const current = period && unitOfPeriod(rule, period);
  if (current === undefined) return [];
  const ran = new SlotSet(earlier.ran);
  const [reopened, { pending = current }] = [new SlotSet(earlier.reopened), earlier];
  const open: number[] = [];
  let slot = ran.firstOutside(Math.min(firstOpenSlot(earlier), pending));
  // The leader of the current period may be still to come. If it is not, that is a problem (missing-followers.ts).
  for (; slot <= current && open.length < maxOpenSlots; slot = ran.firstOutside(slot + 1))
    if (reopened.has(slot) || (slot >= pending && slot < current)) open.push(slot);
  return [
    ...(open.length > 0 ? [`not all periods are recorded as done; ${triggerAdvice(rule, open)}`] : []),
    ...(ran.has(current) ? [`the period of ${nameOfPeriod(rule, now)} has had its run, so it is left out`] : []),
  ];
}
