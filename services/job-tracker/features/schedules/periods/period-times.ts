import {
  type FixedPeriod,
  type PeriodRule,
  startOfUnit,
  unitOf,
  unitOfPeriod,
} from '../../../../../shared/calendar/data-period.ts';
import { rangeAfter } from '../../../../../shared/calendar/day-ranges.ts';
import { monthAround, MovedDays } from '../../../../../shared/calendar/moved-days.ts';
import type { OpenTimes } from '../../../../../shared/calendar/open-times.ts';
import { OpenTimetable } from '../../../../../shared/calendar/open-timetable.ts';
import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import type { CronTimetable } from '../../../../../shared/schedule/cron-timetable.ts';
import { maxShiftDays, nextLocal } from '../../../../../shared/schedule/next-local.ts';
import { type SchedulePlan, timesWithoutBounds } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import { type Zone, zoneOf } from '../../../../../shared/schedule/zone.ts';
import { isMoved, type Slots, slotsOf } from './slots.ts';

/** A scheduled time with the work that it stands for. */
export interface Occurrence {
  at: number;
  /** The time from which the period follows. With a shift, the one that the expression names. */
  nominal: number;
  /** The slots that its run answers. There are several if shifted times of one period meet. */
  slots: number[];
}

/** The scheduled time of a slot, by the present calendar. */
export interface SlotTime extends Occurrence {
  slot: number;
  /** Whether the calendar leaves the time out. */
  isClosed?: boolean;
  /** Reason why the slot has no time. `at` is then the last one that it could have got. */
  obstacle?: string;
}

/**
 * Maps scheduled times to slots and back, for one version of a schedule and of its calendar. Shifted times of different
 * periods that meet follow each other by a millisecond, because users deduplicate by scheduled time.
 */
export class PeriodTimes {
  readonly plan: SchedulePlan;
  readonly rule: PeriodRule | undefined;
  readonly slots: Slots | undefined;
  readonly isShifted: boolean;
  /** Upper bound of the distance between a scheduled time and its nominal time. */
  readonly reachMs: number;
  readonly #zone: Zone;
  readonly #open: OpenTimes | undefined;
  readonly #candidates: Timetable;
  readonly #timetable: Pick<OpenTimetable, 'next'>;
  readonly #days: MovedDays | undefined;

  constructor(plan: SchedulePlan, rule: PeriodRule | undefined, spread: string, open: OpenTimes | undefined) {
    const { times, calendar } = plan;
    this.plan = plan;
    this.rule = rule;
    this.slots = slotsOf(plan, rule, spread);
    this.isShifted = times.kind === 'cron' && times.shift !== undefined;
    this.reachMs = isMoved(plan) ? (maxShiftDays + 1) * dayMs : 0;
    this.#zone = zoneOf(calendar?.zone ?? rule?.zone ?? '');
    this.#open = open;
    this.#candidates = timesWithoutBounds(times, spread);
    this.#timetable = calendar && open ? new OpenTimetable(this.#candidates, open, calendar) : this.#candidates;
    this.#days = open && isMoved(plan) ? new MovedDays(this.#cron.fields, open) : undefined;
  }

  /** Whether the slots are data periods. */
  get isOncePerPeriod(): boolean {
    return this.slots !== undefined && this.slots.timesOfDay === undefined;
  }

  /** Returns the first occurrence from a time on, without the bounds of the plan. `until` ends a search in a calendar. */
  next(from: number, until?: number): Occurrence | undefined {
    let time = this.#timetable.next(this.isShifted ? from - maxShiftDays : from, until);
    for (; time !== undefined; time = this.#timetable.next(time + 1, until)) {
      const found = this.#meetingAt(time).find(({ at }) => at >= from);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Lists the occurrences in a range of time, with one for each period if the slots are periods. */
  *between(from: number, until: number): Generator<Occurrence> {
    if (this.isOncePerPeriod) {
      for (const each of this.upTo(this.lowestSlot(from), until))
        if (each.at >= from && each.at < until && !each.isClosed && each.obstacle === undefined) yield each;
    } else
      for (let each = this.next(from, until); each && each.at < until; each = this.next(each.at + 1, until)) yield each;
  }

  /** Returns the occurrence at exactly this time, or else one that is not moved. */
  at(time: number): Occurrence {
    const found = this.isShifted ? this.next(time, time + 1) : undefined;
    return found?.at === time ? found : { at: time, nominal: time, slots: this.#slotsAt([time]) };
  }

  /** Returns the slot of a nominal time. Only for a schedule with slots. */
  slotAt(nominal: number): number {
    const { unit, offset, timesOfDay } = this.slots as Slots;
    const number = unitOf(unit, this.#zone, nominal) + offset;
    if (timesOfDay === undefined) return number;
    const time = (nominal + this.#zone.at(nominal).offset) % dayMs;
    const index = timesOfDay.findLastIndex((each) => each <= time);
    return number * timesOfDay.length + Math.max(0, index);
  }

  /** Returns the slot of a run, or undefined if the run is for none. */
  slotOf({ nominal, period }: { nominal: number; period?: FixedPeriod | undefined }): number | undefined {
    if (this.slots === undefined) return undefined;
    if (this.isOncePerPeriod) return period && unitOfPeriod(this.rule as PeriodRule, period);
    return this.#candidates.next(nominal) === nominal ? this.slotAt(nominal) : undefined;
  }

  /** Returns the first slot from this one on that the schedule's times name. */
  firstFrom(slot: number): SlotTime | undefined {
    return this.#days ? this.#firstMoved(slot, this.#days) : this.#firstUnmoved(slot);
  }

  /** Lists all slots from this one on whose time may be before `until`, and at least one. */
  *upTo(slot: number, until: number): Generator<SlotTime> {
    for (let each = this.firstFrom(slot); each !== undefined; each = this.firstFrom(each.slot + 1)) {
      yield each;
      if (each.nominal >= until + this.reachMs) return;
    }
  }

  /** Returns a slot before which none has its time from `time` on. */
  lowestSlot(time: number): number {
    return this.slotAt(time - this.reachMs) - 1;
  }

  get #cron(): CronTimetable {
    return this.#candidates as CronTimetable;
  }

  #slotsAt(nominals: readonly number[]): number[] {
    return this.slots ? nominals.map((each) => this.slotAt(each)) : [];
  }

  /** Returns the occurrences at an open time, one for each period. */
  #meetingAt(time: number): Occurrence[] {
    if (!this.isShifted || !this.#days) return [{ at: time, nominal: time, slots: this.#slotsAt([time]) }];
    const local = this.#localOf(time);
    const today = Math.floor(local / dayMs);
    const byPeriod = new Map<number, number[]>();
    for (const day of this.#days.shiftedTo(today)) {
      const nominal = this.#nominalOf(local + (day - today) * dayMs, time);
      const period = this.rule ? unitOf(this.rule.unit, this.#zone, nominal) : 0;
      byPeriod.getOrInsert(period, []).push(nominal);
    }
    return Array.from(byPeriod.values(), (nominals, i) => ({
      at: time + i,
      nominal: nominals.at(this.#cron.fields.shift === 'NEXT' ? -1 : 0) as number,
      slots: this.#slotsAt(nominals),
    }));
  }

  #firstUnmoved(from: number): SlotTime | undefined {
    const { unit, offset, isDense } = this.slots as Slots;
    const startOf = (slot: number): number => startOfUnit(unit, this.#zone, slot - offset);
    const at = this.#candidates.next(startOf(from));
    if (at === undefined) return undefined;
    const slot = Math.max(from, this.slotAt(at));
    const isClosed = this.#open !== undefined && this.#timetable.next(at, at + 1) !== at;
    const found = { at, nominal: at, slot, slots: [slot], isClosed };
    if (!isDense || slot !== from + 1 || startOf(from) === startOf(slot)) return found;
    const before = this.#candidates.next(startOf(from - 1)) ?? at;
    if (this.#zone.at(before).offset === this.#zone.at(at).offset) return found;
    // A clock change has left this unit without a time, so it comes with the next one.
    const { times } = this.plan;
    const skipped = times.kind === 'cron' && times.gap === 'SKIP' && { obstacle: skippedByClocks };
    return { at: at - 1, nominal: startOf(from), slot: from, slots: [from], isClosed, ...skipped };
  }

  #firstMoved(from: number, days: MovedDays): SlotTime | undefined {
    const { unit, offset, timesOfDay = [0] } = this.slots as Slots;
    const { fields } = this.#cron;
    const start = startOfUnit(unit, this.#zone, Math.floor(from / timesOfDay.length) - offset);
    const startLocal = start + this.#zone.at(start).offset;
    const low = unit === 'HOUR' ? startLocal : startLocal - (startLocal % dayMs);
    const named = nextLocal({ ...fields, shift: undefined }, low + (timesOfDay[from % timesOfDay.length] ?? 0));
    if (named === undefined) return undefined;
    const [namedDay, timeOfDay] = [Math.floor(named / dayMs), named % dayMs];
    const nominal = this.#nominalOf(named, start);
    const slot = Math.max(from, this.slotAt(nominal));
    const own = { nominal, slot, slots: [slot] };
    const { name, openDay } = this.plan.calendar ?? {};
    const day = openDay === undefined ? days.shifted(namedDay) : days.nthOpen(namedDay, openDay);
    const lastDay = openDay ? monthAround(namedDay)[1] : namedDay + (fields.shift === 'NEXT' ? maxShiftDays : 0);
    const local = (day ?? lastDay) * dayMs + timeOfDay;
    const at = this.#cron.filtered((each) => (each <= local ? local : undefined)).next(local - dayMs);
    if (day === undefined || at === undefined) {
      const obstacle = day === undefined ? `calendar ${name} has no open day for it` : skippedByClocks;
      return { ...own, at: at ?? this.#nominalOf(local, start), obstacle };
    }
    const [opensAt = Infinity] = rangeAfter(this.#open?.rangesOf(day) ?? [], timeOfDay) ?? [];
    const met = this.#meetingAt(at).find(({ slots }) => slots.includes(slot));
    return { ...own, at, ...met, isClosed: opensAt > timeOfDay };
  }

  /** Returns the local time that the expression names for a fire, which a clock change may have moved. */
  #localOf(time: number): number {
    const { start, offset, before } = this.#zone.at(time);
    const local = nextLocal(this.#cron.fields, time + offset);
    const named = local !== time + offset && time === start ? nextLocal(this.#cron.fields, time + before) : local;
    return named ?? time + offset;
  }

  /** Converts a local time to an instant of the same day. A repeated one gets the offset of the instant `near`. */
  #nominalOf(local: number, near: number): number {
    const offsets = [near, local - dayMs, local + dayMs].map((time) => this.#zone.at(time).offset);
    const offset = offsets.find((each) => this.#zone.at(local - each).offset === each);
    if (offset !== undefined) return local - offset;
    const endOfDay = startOfUnit('DAY', this.#zone, Math.floor(local / dayMs) + 1);
    return Math.min(this.#zone.at(local - dayMs).end, endOfDay - 1);
  }
}

const skippedByClocks = 'a clock change skips its time';
