import { isUtf8 } from 'node:buffer';
import { runInNewContext } from 'node:vm';
import ICAL from 'ical.js';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import { dayMs, formatDate, parseDate, toCivilDate, toDayNumber } from '../../../../../shared/schedule/civil-date.ts';
import { zoneOf } from '../../../../../shared/schedule/zone.ts';
import { readText } from '../../../../../shared/text/read-text.ts';
import { UsageError } from '../../../usage-error.ts';
import { ianaName } from '../entry.ts';
import { appleDayProperty, type CalendarEvent, maxEvents } from './calendar-event.ts';
import { daysByPeriod, hasPosition } from './rule-days.ts';

export interface IcsOptions {
  /** Zone into which times are converted. Default: that of the file for times in UTC; others stay as they are. */
  zone: string | undefined;
  /** The years for which recurring events are expanded, both included. */
  firstYear: number;
  lastYear: number;
}

/** An occurrence of an event. Without an end or a TZID of its own, it has the length and the zone of the event. */
interface Occurrence {
  start: ICAL.Time;
  end?: ICAL.Time;
  zoneId?: string | undefined;
}

/** Maximum time to read a file. ical.js searches without end for an hourly rule that no day fits. */
const readTimeoutMs = 30_000;
const fold = /(?:\r\n?|\n)[ \t]/g;

/** Reads the events of an iCalendar file, with each occurrence of the recurring ones. Throws UsageError. */
export function icsEvents(name: string, bytes: Buffer, options: IcsOptions): CalendarEvent[] {
  const reader = new IcsReader(options);
  try {
    runInNewContext(
      'read()',
      { read: () => reader.read(mended(readText(unfolded(bytes)))) },
      { timeout: readTimeoutMs },
    );
  } catch (error) {
    const isTimeout = (error as { code?: string }).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
    const cause = isTimeout ? 'its rule fits no day, or takes too long' : messageOf(error).slice(0, 300);
    throw new UsageError(`${name}${reader.title === undefined ? '' : `: event ${quoted(reader.title)}`}: ${cause}`);
  }
  return reader.events;
}

/** Joins the lines of a file in UTF-8 that is folded within a character. Returns any other file as it is. */
export function unfolded(bytes: Buffer): Buffer {
  const joined = isUtf8(bytes) ? bytes : Buffer.from(bytes.toString('latin1').replaceAll(fold, ''), 'latin1');
  return isUtf8(joined) ? joined : bytes;
}

/** Mends what common publishers write against the standard: empty rules, and dates that are not marked as such. */
function mended(text: string): string {
  return text
    .replaceAll(fold, '')
    .split(/\r\n?|\n/)
    .map((line) =>
      line
        .trim()
        .replace(
          /^(DTSTART|DTEND|EXDATE|RDATE|RECURRENCE-ID)\b(?:[^:]*(;RANGE=\w+))?[^:]*:([\d,]+)$/i,
          '$1$2;VALUE=DATE:$3',
        ),
    )
    .filter((line) => line !== '' && !/^RRULE:$/i.test(line))
    .join('\r\n');
}

class IcsReader {
  readonly events: CalendarEvent[] = [];
  /** Title of the event that is being read. */
  title: string | undefined;
  readonly #options: IcsOptions;
  #fileZone: string | undefined;

  constructor(options: IcsOptions) {
    this.#options = options;
  }

  read(text: string): void {
    if (!/\nEND:VCALENDAR$/i.test(text)) throw new Error('it is cut off: its last line is not END:VCALENDAR');
    const parsed = ICAL.parse(text) as unknown[];
    // A file may have several calendars.
    for (const data of typeof parsed[0] === 'string' ? [parsed] : parsed) {
      const calendar = new ICAL.Component(data as unknown[]);
      this.#fileZone = ianaName(String(calendar.getFirstPropertyValue('x-wr-timezone') ?? '-'));
      const components = calendar.getAllSubcomponents('vevent');
      // An event with a RECURRENCE-ID replaces that occurrence of its series.
      const replaced = new Map<unknown, ICAL.Time[]>();
      for (const each of components) {
        const uid = each.getFirstPropertyValue('uid');
        for (const { start } of timesOf(each, 'recurrence-id')) replaced.getOrInsert(uid, []).push(start);
      }
      for (const each of components) this.#readEvent(each, replaced.get(each.getFirstPropertyValue('uid')) ?? []);
    }
  }

  #readEvent(component: ICAL.Component, replaced: readonly ICAL.Time[]): void {
    const title = String(component.getFirstPropertyValue('summary') ?? '');
    this.title = title;
    if (String(component.getFirstPropertyValue('status')).toUpperCase() === 'CANCELLED') return;
    if (!component.hasProperty('dtstart')) throw new Error('it has no DTSTART');
    const event = new ICAL.Event(component, { exceptions: [] });
    const { startDate, endDate } = event;
    const [startZone = '', endZone = startZone] = ['dtstart', 'dtend'].map(
      (name) => component.getFirstProperty(name)?.getFirstParameter('tzid') as string | undefined,
    );
    const length = this.#local(endDate, endZone) - this.#local(startDate, startZone);
    if (length < 0) throw new Error('it ends before it starts');
    const isRecurring = component.hasProperty('rrule') || event.isRecurrenceException();
    const isSeries = event.isRecurring();
    const leftOut = isSeries ? [...replaced, ...timesOf(component, 'exdate').map(({ start }) => start)] : [];
    const keys = new Set(leftOut.map((time) => (startDate.isDate ? `day ${this.#dayOf(time)}` : keyOf(time))));
    const shared = { title, isRecurring, ...meaningOf(component) };
    const listed = timesOf(component, 'rdate');
    const occurrences = shared.fault === undefined ? [...this.#byRule(event), ...listed] : [{ start: startDate }];
    for (const { start, end, zoneId = startZone } of occurrences) {
      if (shared.fault === undefined && keys.size > 0 && keysOf(start, zoneId).some((key) => keys.has(key))) continue;
      const from = this.#local(start, zoneId);
      const last = end === undefined ? from + length : this.#local(end, zoneId);
      // Some publishers give the first day as the end, too.
      const [first, until] = last > from ? [from, last] : wholeDayOf(from);
      if (this.events.push({ ...shared, from: first, until }) > maxEvents)
        throw new Error(`the file has more than ${maxEvents.toLocaleString('en-US')} occurrences`);
    }
  }

  /** Returns the occurrences of an event by its rule, or its start if it has none. */
  *#byRule({ component, startDate, endDate }: ICAL.Event): Generator<Occurrence> {
    const rules = component.getAllProperties('rrule').map((each) => each.getFirstValue() as ICAL.Recur);
    if (rules.length === 0) yield { start: startDate };
    const zone = ianaName(timesOf(component, 'dtstart')[0]?.zoneId ?? '-');
    for (const rule of rules) {
      if (rule.until !== null && startDate.isDate)
        rule.until = ICAL.Time.fromDateString(formatDate(this.#dayOf(rule.until)));
      else if (rule.until?.isDate === true) rule.until = timeAt(wallOf(rule.until) + dayMs - 1_000, startDate);
      // Without a VTIMEZONE, ical.js would compare the local start with an end in UTC.
      else if (rule.until?.zone === ICAL.Timezone.utcTimezone && zone !== undefined)
        rule.until = timeAt(wallOf(rule.until) + zoneOf(zone).at(wallOf(rule.until)).offset, startDate);
      for (const start of timesByRule(rule, startDate, this.#options.lastYear))
        if (start.year + (endDate.year - startDate.year) >= this.#options.firstYear) yield { start };
    }
  }

  /** Returns the day of an all-day series that a time means. Exchange writes its local midnight, also in UTC. */
  #dayOf(time: ICAL.Time): number {
    const written = wallOf(time);
    const mayBeMidnight = time.zone === ICAL.Timezone.utcTimezone && written % dayMs > 0 && written % 900_000 === 0;
    const local = mayBeMidnight ? this.#local(time, '') : written;
    return Math.floor((local % dayMs === 0 ? local : written) / dayMs);
  }

  /** Converts a time to the wall clock of the calendar. */
  #local(time: ICAL.Time, zoneId: string): number {
    const wall = wallOf(time);
    if (time.isDate) return wall;
    const isUtc = time.zone === ICAL.Timezone.utcTimezone;
    const wanted = this.#options.zone ?? (isUtc ? this.#fileZone : undefined);
    if (isUtc && wanted === undefined) throw new Error('its time is in UTC; give the zone of its days with --zone');
    if (wanted === undefined || (!isUtc && zoneId === '')) return wall;
    // Without a VTIMEZONE, ical.js reads a TZID as no zone.
    const instant = time.zone === ICAL.Timezone.localTimezone ? instantOf(wall, zoneId) : time.toUnixTime() * 1_000;
    return instant + zoneOf(wanted).at(instant).offset;
  }
}

/** Reads the properties of an event that say more than its times. */
function meaningOf(component: ICAL.Component): Pick<CalendarEvent, 'fields' | 'open' | 'fault'> {
  const written = new Map<string, string>();
  for (const [name, , , ...values] of component.jCal[1] as [string, unknown, string, ...unknown[]][]) {
    const texts = values.map((value) => (typeof value === 'string' ? value : JSON.stringify(value)));
    written.set(name, [written.get(name) ?? [], texts].flat().join(','));
  }
  const fields = new Map([['status', 'CONFIRMED'], ['transp', 'OPAQUE'], ...written]);
  const date = fields.get('dtstart')?.slice(0, 10) ?? '';
  // ical.js would move 30 February into March.
  if (/^[1-9]/.test(date) && parseDate(date) === undefined)
    return { fields, fault: `its start ${quoted(date)} is no date` };
  const special = fields.get(appleDayProperty);
  const open = special === undefined ? undefined : special === 'ALTERNATE-WORKDAY';
  const unsupported = [
    /"rscale":"(?!gregorian)|"skip":"(?!omit)/i.test(fields.get('rrule') ?? '') && 'RSCALE',
    /"by(?!(second|minute|hour|day|monthday|yearday|weekno|month|setpos)")/i.test(fields.get('rrule') ?? '') &&
      'a part of its RRULE',
    fields.has('exrule') && 'EXRULE',
    component.getFirstProperty('recurrence-id')?.getFirstParameter('range') !== undefined && 'RANGE',
    open === false && special !== 'WORK-HOLIDAY' && `the special day ${quoted(special ?? '')}`,
  ].find((name) => name !== false);
  return { fields, open, fault: unsupported && `${unsupported} is not supported` };
}

/** Yields the times of a rule up to the end of a year. */
function* timesByRule(rule: ICAL.Recur, start: ICAL.Time, lastYear: number): Generator<ICAL.Time> {
  if (!/^(YEAR|MONTH|WEEK|DAI)LY$/.test(rule.freq)) {
    const iterator = rule.iterator(start);
    for (let time = iterator.next(); time && time.year <= lastYear; time = iterator.next()) yield time.clone();
    return;
  }
  const { BYHOUR = [start.hour], BYMINUTE = [start.minute], BYSECOND = [start.second], BYSETPOS } = rule.parts;
  const seconds = BYHOUR.flatMap((hour) =>
    BYMINUTE.flatMap((minute) => BYSECOND.map((second) => (hour * 60 + minute) * 60 + second)),
  );
  const offsets = start.isDate ? [0] : seconds.map((second) => second * 1_000).toSorted((a, b) => a - b);
  // The calendar repeats after 28 years.
  const lastDay = toDayNumber(Math.max(lastYear, start.year + 28), 12, 31);
  let count = 0;
  for (const days of daysByPeriod(rule, Math.floor(wallOf(start) / dayMs), lastDay)) {
    if (days.length * offsets.length > maxEvents) throw new Error('its rule has too many occurrences');
    const walls = days.flatMap((day) => offsets.map((offset) => day * dayMs + offset));
    for (const [at, wall] of walls.entries()) {
      if (wall < wallOf(start) || !hasPosition(BYSETPOS, at + 1, walls.length)) continue;
      const time = timeAt(wall, start);
      if (time.year > lastYear || (rule.until !== null && time.compare(rule.until) > 0)) return;
      yield time;
      if (++count === rule.count) return;
    }
  }
  if (count === 0) throw new Error('its rule fits no day');
}

/** Makes a time from a wall clock, with the zone and the type of another. */
function timeAt(wall: number, { zone, isDate }: ICAL.Time): ICAL.Time {
  const at = new Date(wall);
  const time = { hour: at.getUTCHours(), minute: at.getUTCMinutes(), second: at.getUTCSeconds() };
  return new ICAL.Time({ ...toCivilDate(Math.floor(wall / dayMs)), ...time, isDate }, zone);
}

/** Returns the values of all properties with a name. */
function timesOf(component: ICAL.Component, name: string): Occurrence[] {
  return component.getAllProperties(name).flatMap((property) => {
    const zoneId = property.getFirstParameter('tzid') as string | undefined;
    return (property.getValues() as (ICAL.Time | ICAL.Period)[]).map((value) =>
      value instanceof ICAL.Period ? { start: value.start, end: value.getEnd(), zoneId } : { start: value, zoneId },
    );
  });
}

/** Returns a time as it is written, without its zone. */
function wallOf({ year, month, day, hour, minute, second, isDate }: ICAL.Time): number {
  return toDayNumber(year, month, day) * dayMs + (isDate ? 0 : ((hour * 60 + minute) * 60 + second) * 1_000);
}

/** Returns the most exact name of an occurrence that a time can give. */
function keyOf(time: ICAL.Time): string {
  if (time.isDate) return `day ${wallOf(time) / dayMs}`;
  return time.zone === ICAL.Timezone.localTimezone ? `wall ${wallOf(time)}` : `instant ${time.toUnixTime() * 1_000}`;
}

/** Returns all names by which an occurrence can be left out. */
function keysOf(time: ICAL.Time, zoneId: string): string[] {
  const wall = wallOf(time);
  const hasZone = time.zone === ICAL.Timezone.localTimezone && zoneId !== '' && ianaName(zoneId) !== undefined;
  return [
    `day ${Math.floor(wall / dayMs)}`,
    `wall ${wall}`,
    hasZone ? `instant ${instantOf(wall, zoneId)}` : keyOf(time),
  ];
}

function wholeDayOf(time: number): [from: number, until: number] {
  const from = Math.floor(time / dayMs) * dayMs;
  return [from, from + dayMs];
}

function instantOf(wall: number, zoneId: string): number {
  const name = ianaName(zoneId);
  if (name === undefined) throw new Error(`the file does not define its zone ${quoted(zoneId)}; leave --zone out`);
  const zone = zoneOf(name);
  return wall - zone.at(wall - zone.at(wall).offset).offset;
}
