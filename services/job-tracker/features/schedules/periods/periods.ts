import { lruCache } from '../../../../../shared/lru-cache.ts';
import { type PeriodRule, periodRuleOf, unitOfPeriod } from '../../../../../shared/calendar/data-period.ts';
import type { OpenTimes } from '../../../../../shared/calendar/open-times.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { planFromText, planOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import { Semaphore } from '../../../../../shared/semaphore.ts';
import { haveSameData } from '../../../core/history/same-data.ts';
import type { Fire, ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { type Calendars, mayHavePeriods } from '../calendars/calendars.ts';
import type { PlanCache } from '../firing/plan-cache.ts';
import { assumedSlots, type AssumedStore, assumedWarning } from './assumed-runs.ts';
import { earlierSlots, type EarlierStore, lastStoredRuns } from './earlier-slots.ts';
import { formerJob } from './former-job.ts';
import { Ledger } from './ledger.ts';
import { PeriodTimes } from './period-times.ts';
import { isForPastPeriod, jobFor, runPeriodOf } from '../../../core/reads/run-periods.ts';
import { SlotSet } from './slot-set.ts';
import { kindOf, slotsOf } from './slots.ts';
import {
  followerLedger,
  hasUnknownRuns,
  type Inherited,
  parseLedger,
  type StoredLedger,
  untimedLedger,
  withRepeated,
  withRun,
} from './stored-ledger.ts';

/** The parts of a schedule's definition from which its ledger follows. */
export interface PeriodFacts {
  job: Buffer;
  times: PeriodTimes;
  /** The times by which it has made its last run, if the ledger lacks that run and the definition has changed since. */
  former?: PeriodTimes | undefined;
  /** Slots of the runs that the task has had before its ledger. */
  earlier?: Inherited | undefined;
}

/** A manual run, as far as periods are concerned. */
export interface ManualPeriod {
  id: string;
  scheduledAt: number;
  /** Job that replaces that of the schedule. */
  job: Buffer | undefined;
  /** The time from which its period follows. Default: that of the schedule's run at `scheduledAt`. */
  nominal?: number | undefined;
  /** Makes no run if the slot has had one. */
  isOnlyFirst?: boolean | undefined;
  /** Whether it answers its slot even ahead of its time, as a rerun and the run after a leader do. */
  mayBeEarly?: boolean | undefined;
  /** Whether it makes up for a run that did not succeed. Otherwise a second run for a slot may repeat a success. */
  isRepair?: boolean | undefined;
}

type Entered = Pick<ManualPeriod, 'job'> & Pick<Fire, 'periods'>;

export interface PeriodDeps {
  plans: PlanCache;
  calendars: Calendars;
  store: EarlierStore & AssumedStore & WithStatus<'findSchedule'>;
}

/** Returns the ledger of a schedule, or undefined if it has no slots. */
export function ledgerOf(row: ScheduleRow, { times, former, earlier }: PeriodFacts, now: number): Ledger | undefined {
  const ledger = times.slots && new Ledger(row, times, now, former);
  if (earlier) ledger?.inherit(earlier);
  return ledger;
}

/** The periods that have had a run, of a schedule that runs each once. */
export interface RanSlots {
  rule: PeriodRule;
  ran: SlotSet;
  entries: Pick<StoredLedger, 'runs' | 'repeated'>;
  /** Undefined for a follower without times. */
  ledger?: Ledger;
}

/** Returns undefined unless the schedule runs each period once, by its times or as a follower. */
export function ranSlotsOf(row: ScheduleRow, facts: PeriodFacts, now: number): RanSlots | undefined {
  const { job, times, earlier } = facts;
  const { rule } = times;
  const ledger = times.isOncePerPeriod ? ledgerOf(row, facts, now) : undefined;
  if (rule && ledger) return { rule, ran: ledger.ran, entries: ledger.entries, ledger };
  if (rule === undefined || !followsPastPeriods(job, now)) return undefined;
  const entries = parseLedger(followedText(row.periods, kindOf(rule), earlier, now)) as StoredLedger;
  return { rule, ran: new SlotSet(entries.ran), entries };
}

/** Returns the ledger of a follower without times, with the runs from before it. */
function followedText(stored: string | undefined, kind: string, earlier: Inherited = { ran: [] }, now: number): string {
  return stored ? followerLedger(stored, kind, now, earlier.ran) : untimedLedger(kind, earlier, now);
}

/**
 * Whether a schedule, read with its job, has at most one run in each period: by its times, or as a follower.
 *
 * @param other the rule of the periods, if not its own
 */
export function isOncePerPeriod(row: ScheduleRow | undefined, other?: PeriodRule): boolean {
  if (row?.job === undefined) return false;
  const own = periodRuleOf(decodeJob(row.job));
  const rule = other ?? own;
  if (followsPastPeriods(row.job, row.createdAt)) return own !== undefined && own.unit === rule?.unit;
  const slots = rule && slotsOf(planFromText(row.plan), rule, spreadOf(row.nodeGroup, row.taskId));
  return slots !== undefined && slots.timesOfDay === undefined;
}

/** Finds the facts about the periods of schedules, and enters manual runs into their ledgers. */
export class Periods {
  readonly #deps: PeriodDeps;
  /** Times by the id of the definition. */
  readonly #times = lruCache<string, { open: OpenTimes | undefined; times: PeriodTimes }>(20_000);
  /** The ledger after the last manual run that is being stored, by schedule. The next one builds on it. */
  readonly #pending = new Map<number, string>();
  readonly #reads = new Semaphore(8);

  constructor(deps: PeriodDeps) {
    this.#deps = deps;
  }

  /** Whether a schedule may need a ledger, as far as that is known without a read. */
  mayHaveSlots(row: ScheduleRow): boolean {
    if (!mayHavePeriods(row)) return false;
    const { plan } = this.#deps.plans.of(row);
    if (row.job === undefined) return plan.times.kind !== 'repeat' || !plan.times.fixedDelay;
    return slotsOf(plan, periodRuleOf(decodeJob(row.job)), spreadOf(row.nodeGroup, row.taskId)) !== undefined;
  }

  /** Whether the fires of a schedule need its facts. True until they are known. */
  concerns(row: ScheduleRow): boolean {
    const times = this.#times.get(row.id)?.times;
    return times === undefined || times.slots !== undefined || times.isShifted;
  }

  /** Returns the facts, or undefined if they must be read. Throws NOT_FOUND for the calendar. */
  known(row: ScheduleRow): PeriodFacts | undefined {
    if (row.job === undefined) return undefined;
    const times = this.#timesOf(row, row.job);
    return needsFormer(row, times) || beginsLedger(row, times) ? undefined : { job: row.job, times };
  }

  /**
   * Reads the facts. If the schedule has changed meanwhile, they are wrong, but the store refuses a fire of this row.
   * Throws NOT_FOUND for the calendar, and the errors of the store.
   */
  async read(row: ScheduleRow): Promise<PeriodFacts> {
    const { store, calendars } = this.#deps;
    const { nodeGroup, taskId, lastAt = 0 } = row;
    const job = row.job ?? (await store.status.findSchedule(nodeGroup, taskId))?.job ?? Buffer.alloc(0);
    const times = this.#timesOf(row, job);
    const isFollower = followsPastPeriods(job, row.createdAt);
    const begins = beginsLedger(row, times) || (row.periods === undefined && isFollower);
    const isOnce = times.isOncePerPeriod || isFollower;
    const rule = begins || (isOnce && hasRunByOtherDefinition(row)) ? times.rule : undefined;
    const facts = { job, times, earlier: rule && (await this.#reads.run(() => this.#earlier(row, rule, begins))) };
    if (!needsFormer(row, times)) return facts;
    const fields = await formerJob(store, row, lastAt);
    if (fields === undefined) return facts;
    const plan = planOf(fields, lastAt) ?? times.plan;
    const open = plan.calendar && calendars.orAlwaysOpen(plan.calendar.name, nodeGroup);
    return { ...facts, former: new PeriodTimes(plan, periodRuleOf(fields), spreadOf(nodeGroup, taskId), open) };
  }

  /** Warns if a run without a period keeps the period of the present time from running. */
  async assumedWarning(row: ScheduleRow, rule: PeriodRule, now: number): Promise<string | undefined> {
    const { store } = this.#deps;
    return assumedWarning(rule, await assumedSlots(store, row, rule, await lastStoredRuns(store, row)), now);
  }

  async #earlier(row: ScheduleRow, rule: PeriodRule, begins: boolean): Promise<Inherited> {
    const { store } = this.#deps;
    const last = await lastStoredRuns(store, row);
    const earlier = begins ? await earlierSlots(store, row, rule, last) : { ran: [] };
    const ran = new SlotSet(earlier.ran);
    for (const slot of await assumedSlots(store, row, rule, last)) ran.add(slot);
    return { ...earlier, ran: ran.ranges };
  }

  /** Reads the facts for a request, which a missing calendar does not prevent. Undefined if there are none. */
  async find(row: ScheduleRow): Promise<PeriodFacts | undefined> {
    if (!mayHavePeriods(row)) return undefined;
    await this.#deps.calendars.refreshFor([row]);
    return this.read(row).catch((error: unknown) => {
      if (error instanceof LtsError && ['NOT_FOUND', 'INVALID_ARGUMENT'].includes(error.reason)) return undefined;
      throw error;
    });
  }

  /**
   * Returns the job of a manual run and the change of the ledger, or undefined if it must not run. The fire must go to
   * the pipeline at once, and `settled` must follow. A run ahead of its slot's time is extra, and is only noted.
   */
  enter(row: ScheduleRow, facts: PeriodFacts, run: ManualPeriod, now: number): Entered | undefined {
    const { times } = facts;
    const { id, scheduledAt, nominal = times.at(scheduledAt).nominal } = run;
    const job = nominal === scheduledAt ? run.job : jobFor(run.job ?? facts.job, nominal);
    const fields = decodeJob(job ?? facts.job);
    const own = runPeriodOf(fields, scheduledAt);
    if (own.isSample) return { job };
    const from = this.#pending.get(row.sched) ?? row.periods;
    const entered = (to: string): Entered => {
      this.#pending.set(row.sched, to);
      return { job, periods: { from, to } };
    };
    const again = (text: string, slot: number): Entered | undefined => {
      if (run.isOnlyFirst) return undefined;
      return entered(run.isRepair ? withRun(text, [slot, id]) : withRepeated(text, slot));
    };
    if (times.rule && own.period && isForPastPeriod(fields, own)) {
      const followed = unitOfPeriod(times.rule, own.period);
      if (followed === undefined) return { job };
      const text = followedText(from, kindOf(times.rule), facts.earlier, now);
      const hasRun = new SlotSet(parseLedger(text)?.ran).has(followed);
      return hasRun ? again(text, followed) : entered(withRun(text, [followed, id]));
    }
    const slot = times.slotOf(own);
    const time = slot === undefined ? undefined : times.firstFrom(slot);
    if (time === undefined || time.slot !== slot) return { job };
    const ledger = ledgerOf({ ...row, periods: from }, facts, now) as Ledger;
    if (ledger.hasRun(time)) return again(ledger.text(), time.slot);
    if (time.at > now && !run.mayBeEarly && !ledger.isReopened(time.slot))
      return haveSameData(job ?? facts.job, facts.job) ? entered(ledger.text({ extra: [time.slot, id] })) : { job };
    ledger.enter(time.slots, id);
    return entered(ledger.text());
  }

  /** Takes the end of a fire from `enter`, whatever its outcome. */
  settled({ sched, periods }: Fire, isApplied: boolean): void {
    if (periods && (!isApplied || this.#pending.get(sched) === periods.to)) this.#pending.delete(sched);
  }

  #timesOf(row: ScheduleRow, job: Buffer): PeriodTimes {
    const { plan } = this.#deps.plans.of(row);
    const open = plan.calendar && this.#deps.calendars.named(plan.calendar.name, row.nodeGroup);
    const known = this.#times.get(row.id);
    if (known?.times.plan === plan && known.open === open) return known.times;
    const times = new PeriodTimes(plan, periodRuleOf(decodeJob(job)), spreadOf(row.nodeGroup, row.taskId), open);
    this.#times.set(row.id, { open, times });
    return times;
  }
}

function beginsLedger({ periods }: ScheduleRow, { isOncePerPeriod: isOnce }: PeriodTimes): boolean {
  return isOnce && (periods === undefined || periods.includes('"timing":""'));
}

export function followsPastPeriods(job: Buffer, at: number): boolean {
  const fields = decodeJob(job);
  return isForPastPeriod(fields, runPeriodOf(fields, at));
}

function needsFormer(row: ScheduleRow, { slots }: PeriodTimes): boolean {
  return slots !== undefined && hasRunByOtherDefinition(row);
}

/** Whether the ledger lacks the last run, and the definition has changed since. */
function hasRunByOtherDefinition(row: ScheduleRow): boolean {
  return row.createdAt > (row.lastAt ?? Infinity) && hasUnknownRuns(row);
}
