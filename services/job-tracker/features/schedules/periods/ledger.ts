/*
 * Each period once. A schedule with slots (slots.ts) keeps a ledger in its row: the slots that have had a run, and a
 * cursor before which all are answered. Every fire replaces the ledger in the commit that makes its runs, and only if
 * it is unchanged. Edits of schedules and calendars write nothing here. Instead, each fire first compares the ledger
 * with the present definition:
 *
 *   a time whose slot has had a run                   is left out
 *   a slot that a calendar has moved into the past    is overdue: it runs now, or is MISSED with the policy SKIP
 *   a slot that an edit has moved into the past       is MISSED, because a changed schedule does not fire for the past
 *   a slot whose time passed during a suspension      is skipped
 *   runs that a release without ledgers has made      are entered by the rule of that release, and its gaps are MISSED
 *
 * The ledger outlasts its schedule, together with the last runs (features/schedules/upkeep/last-runs.ts). A rerun without a schedule is
 * entered there (features/reruns/past-reruns.ts), and the next schedule of the task inherits it (earlier-slots.ts).
 */
import { createHash } from 'node:crypto';
import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { RanTimes } from '../firing/ran-times.ts';
import type { Occurrence, PeriodTimes, SlotTime } from './period-times.ts';
import { type SlotRange, SlotSet } from './slot-set.ts';
import {
  type EnteredRun,
  hasUnknownRuns,
  type Inherited,
  inheritedFrom,
  maxRanges,
  newestEntered,
  parseLedger,
  type StoredLedger,
} from './stored-ledger.ts';

/** Bounds of the search for gaps that an earlier release has left. */
const [maxReplayedMs, maxReplayedSlots] = [400 * dayMs, 400];

const timings = new WeakMap<PeriodTimes, string>();

export function timingOf(times: PeriodTimes): string {
  const { plan, rule } = times;
  const text = (): string => JSON.stringify([plan.times, plan.calendar, plan.startAt, rule]);
  return timings.getOrInsertComputed(times, () => createHash('sha256').update(text()).digest('base64url').slice(0, 12));
}

/** The ledger of a schedule with slots, brought up to date with its row. */
export class Ledger {
  readonly times: PeriodTimes;
  readonly ran: SlotSet;
  readonly passed: SlotSet;
  readonly #lost: SlotSet;
  readonly #state: StoredLedger;
  readonly #row: ScheduleRow;

  /** @param former the times by which the schedule has made its last run, if the ledger lacks that run */
  constructor(row: ScheduleRow, times: PeriodTimes, now: number, former: PeriodTimes = times) {
    this.times = times;
    this.#row = row;
    const [kind, timing, nextAt] = [times.slots?.kind ?? '', timingOf(times), row.nextAt ?? now];
    const stored = parseLedger(row.periods);
    const known = stored?.kind === kind ? stored : undefined;
    const since = row.lastAt === undefined && stored === undefined ? 0 : now;
    this.#state = known ?? {
      kind,
      timing,
      since,
      cursor: 0,
      ...inheritedFrom(stored, kind),
      passed: [],
      lost: [],
      nextAt,
    };
    this.ran = new SlotSet(this.#state.ran);
    this.passed = new SlotSet(this.#state.passed);
    this.#lost = new SlotSet(this.#state.lost);
    const isBehind = hasUnknownRuns(row);
    if (isBehind) this.#state.since = now;
    if (this.#state.since > 0) this.#addUnknown([new RanTimes(row).since, this.#state.since - 1]);
    if (isBehind && former.slots?.kind === kind) this.#enterEarlierRuns(former, known, now);
    else if (isBehind || !known?.timing) this.#beginAt(nextAt);
    if (this.#state.timing === timing) this.#skipSuspended();
    else if (times.isOncePerPeriod) this.#followEdit();
    else this.#beginAt(nextAt);
    Object.assign(this.#state, { timing, rule: times.rule, lastAt: row.lastAt });
  }

  /** The runs and repeats that it has entered. */
  get entries(): Pick<StoredLedger, 'runs' | 'repeated' | 'extra'> {
    return this.#state;
  }

  /** Whether it would lack a run for this time. */
  isUnknown(time: number): boolean {
    return new SlotSet(this.#state.unknown).has(time);
  }

  get caughtUpAt(): number {
    return this.#state.caughtUpAt ?? -1;
  }

  isReopened(slot: number): boolean {
    return new SlotSet(this.#state.reopened).has(slot);
  }

  enter(slots: readonly number[], id: string): void {
    for (const slot of slots) this.ran.add(slot);
    this.#state.runs = newestEntered(
      this.#state.runs,
      slots.map((slot): EnteredRun => [slot, id]),
    );
  }

  /** Adds the runs from before this ledger. A single time that passed between two schedules is MISSED. */
  inherit({ unknown = [], ran, runs, reopened, repeated, others, pending }: Inherited): void {
    for (const range of ran) this.ran.add(...range);
    for (const range of unknown) this.#addUnknown(range);
    this.#state.runs = newestEntered(runs, this.#state.runs);
    this.#state.reopened ??= reopened;
    this.#state.others ??= others;
    this.#state.repeated ??= repeated;
    const gap: SlotTime[] = [];
    for (const time of pending === undefined ? [] : this.leftBehind(pending)) {
      // Times that meet are a millisecond apart.
      if (time.at - (gap[0] ?? time).at >= 1_000) return;
      gap.push(time);
    }
    for (const { slot } of gap.filter(({ at }) => at >= this.times.plan.startAt)) {
      this.#state.cursor = Math.min(this.#state.cursor, slot);
      this.passed.delete(slot);
      this.#lose(slot, 'its time had passed when the schedule was recreated or changed');
    }
  }

  /** Lists the slots from this one on that have had no run, and whose time was before the present definition. */
  *leftBehind(slot: number): Generator<SlotTime> {
    const { createdAt } = this.#row;
    for (const time of this.times.upTo(slot, createdAt))
      if (time.at < createdAt && !time.isClosed && !this.ran.has(time.slot)) yield time;
  }

  hasRun({ slots }: Pick<Occurrence, 'slots'>): boolean {
    return slots.every((slot) => this.ran.has(slot));
  }

  /** Returns the first scheduled time from `from` on that is for a slot without a run. */
  next(from: number, until?: number): number | undefined {
    let each = this.times.next(from, until);
    while (each !== undefined && (this.hasRun(each) || this.#isSecond(each)))
      each = this.times.next(each.at + 1, until);
    return each?.at;
  }

  /** Returns unanswered slots that no time from the row's next one on will answer, oldest first. */
  overdue(now: number, max: number): SlotTime[] {
    const found: SlotTime[] = [];
    const { endAt } = this.times.plan;
    for (const each of this.#unpassed()) {
      if (found.length >= max || each.at > now || (endAt !== 0 && each.at > endAt)) break;
      if (each.isClosed || this.#isAnswered(each) || found.some(({ slots }) => slots.includes(each.slot))) continue;
      if (each.obstacle === undefined && each.at >= (this.#row.nextAt ?? now)) break;
      found.push(this.#lost.has(each.slot) ? { obstacle: this.#state.reason ?? '', ...each } : each);
    }
    return found;
  }

  /** Returns the text to store, with the times that the row has after a fire. */
  text(after: Partial<Pick<StoredLedger, 'nextAt' | 'lastAt' | 'caughtUpAt' | 'extra'>> = {}): string {
    const state = Object.assign(this.#state, after);
    for (const each of this.#unpassed()) {
      state.cursor = each.slot;
      if (each.at >= state.nextAt || !(each.isClosed || this.#isAnswered(each))) break;
      state.cursor++;
    }
    for (const set of [this.passed, this.#lost]) set.delete(-Infinity, state.cursor - 1);
    this.ran.limit(maxRanges);
    const [ran, passed, lost] = [this.ran.ranges, this.passed.ranges, this.#lost.ranges];
    return JSON.stringify({ ...state, ran, passed, lost, reason: lost.length > 0 ? state.reason : undefined });
  }

  /** A time that is moved to one that has run in the same period is covered by that run. */
  #isAnswered({ slot, slots }: SlotTime): boolean {
    return this.passed.has(slot) || slots.some((each) => this.ran.has(each));
  }

  /** Whether a clock change gives a period a second time, and the first one is still to be answered. */
  #isSecond({ at, slots: [slot = 0] }: Occurrence): boolean {
    const first = this.times.firstFrom(slot);
    return first?.slot === slot && !first.isClosed && first.at < at && first.at >= (this.#row.nextAt ?? 0);
  }

  /** Lists the slots from the cursor on that are not passed. */
  *#unpassed(): Generator<SlotTime> {
    const from = (slot: number): SlotTime | undefined => this.times.firstFrom(this.passed.firstOutside(slot));
    for (let each = from(this.#state.cursor); each !== undefined; each = from(each.slot + 1))
      if (!this.passed.has(each.slot)) yield this.#withinPlan(each);
  }

  /** Gives an obstacle to a period of the schedule whose time is shifted before its start or after its end. */
  #withinPlan(time: SlotTime): SlotTime {
    const { startAt, endAt } = this.times.plan;
    const isWithin = (at: number): boolean => at >= startAt && (endAt === 0 || at - (at % 1_000) <= endAt);
    if (!this.times.isShifted || isWithin(time.at) || !isWithin(time.nominal)) return time;
    const obstacle = time.obstacle ?? 'the calendar shifts its time beyond start_time or end_time';
    return { ...time, at: time.nominal, obstacle };
  }

  /** Passes the slots from the cursor on whose time is in a range. */
  #passBetween(from: number, until: number): void {
    if (from >= until) return;
    const { times } = this;
    // The range may have years of slots. Only those near its ends need a look at the calendar.
    const [first, last] = [times.slotAt(from + times.reachMs) + 1, times.lowestSlot(until) - 1];
    if (first <= last && this.#lost.ranges.every(([, lost]) => lost < first)) this.passed.add(first, last);
    for (const { at, nominal, slot } of this.#unpassed()) {
      if (nominal >= until + times.reachMs) break;
      if (at >= from && at < until && !this.#lost.has(slot)) this.passed.add(slot);
    }
  }

  #beginAt(nextAt: number): void {
    Object.assign(this.#state, { cursor: this.times.lowestSlot(nextAt), timing: timingOf(this.times), nextAt });
    for (const set of [this.passed, this.#lost]) set.delete(-Infinity, Infinity);
    this.#passBetween(0, nextAt);
  }

  /** An active schedule cannot be changed while a time is due, so the times in this range passed in a suspension. */
  #skipSuspended(): void {
    this.#passBetween(this.#state.nextAt, this.#row.updatedAt);
  }

  #followEdit(): void {
    const { times } = this;
    const { updatedAt } = this.#row;
    const { cursor } = this.#state;
    for (const each of times.upTo(Math.min(cursor, times.lowestSlot(updatedAt)), updatedAt)) {
      const { slot, at } = each;
      if (at >= updatedAt) {
        this.#state.cursor = Math.min(this.#state.cursor, slot);
        for (const set of [this.passed, this.#lost]) set.delete(slot);
      } else if (slot < cursor) this.passed.add(slot);
      else if (!this.#isAnswered(each)) this.#lose(slot, 'the schedule was changed, and its new time had passed');
    }
    this.#passBetween(updatedAt, times.plan.startAt);
  }

  #addUnknown([from, until]: SlotRange): void {
    if (from > until) return;
    const unknown = new SlotSet(this.#state.unknown);
    unknown.add(from, until);
    unknown.limit(maxRanges);
    this.#state.unknown = unknown.ranges;
  }

  #lose(slot: number, reason: string): void {
    this.#lost.add(slot);
    this.#state.reason = reason;
  }

  /** Earlier releases made one run for times that met, and took its period from the shifted time. */
  #enterEarlierRuns(former: PeriodTimes, known: StoredLedger | undefined, now: number): void {
    const { lastAt = 0, updatedAt, nextAt = updatedAt, createdAt } = this.#row;
    const ranTimes = new RanTimes(this.#row);
    const enter = (time: number): void => {
      for (const slot of former.isOncePerPeriod ? [former.slotAt(time)] : former.at(time).slots) this.ran.add(slot);
    };
    enter(lastAt);
    const hasGaps = former.isShifted && former.isOncePerPeriod;
    const from = hasGaps ? Math.max(lastAt - maxReplayedMs, known?.nextAt ?? 0) : lastAt;
    const cursor = Math.max(former.lowestSlot(from), former.slotAt(lastAt) - maxReplayedSlots);
    const isEdited = timingOf(former) !== timingOf(this.times);
    const until = isEdited ? createdAt : Math.min(nextAt, now);
    for (const { slot, at, isClosed, obstacle } of former.upTo(cursor, until)) {
      if (at >= until) continue;
      const time = at - (at % 1_000);
      const hasFired = hasGaps && at >= from && !isClosed && obstacle === undefined && ranTimes.has(time);
      if (hasFired) enter(time);
      // A calendar edit or a half day may have lost a time since the last run.
      const isLeftOut = former.reachMs > 0 && time > Math.max(lastAt, updatedAt);
      if (hasFired || isLeftOut) this.#lose(slot, 'an earlier release seems to have made no run for it');
      else this.passed.add(slot);
    }
    Object.assign(this.#state, { cursor, timing: timingOf(former), nextAt });
    if (!isEdited) this.#passBetween(until, former.plan.startAt);
  }
}
