// The console imports types through this module, but must not run it: not all browsers have Temporal.
/// <reference lib="esnext.temporal" />
import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';
import { dayMs } from './civil-date.ts';

/**
 * A period in which a zone has one UTC offset. The first and the last one are endless. Times are milliseconds. The
 * offset is local time minus UTC.
 */
export interface OffsetPeriod {
  readonly start: number;
  /** The first instant after the period. */
  readonly end: number;
  readonly offset: number;
  /** The offsets just before `start`, and from `end` on. */
  readonly before: number;
  readonly after: number;
}

/** A time zone. It finds the offset period of an instant. */
export interface Zone {
  /** The requested name. UTC for ''. */
  readonly name: string;
  at(instant: number): OffsetPeriod;
}

const hourMs = 3_600_000;

/** A zone that computes each period once, because Temporal takes microseconds for one. */
function cachedZone(name: string, periodAt: Zone['at']): Zone {
  const periods: OffsetPeriod[] = [];
  let last: OffsetPeriod | undefined;
  return {
    name,
    at(instant) {
      if (last !== undefined && instant >= last.start && instant < last.end) return last;
      last = periods.find(({ start, end }) => instant >= start && instant < end);
      if (last === undefined) periods.push((last = periodAt(Math.floor(instant))));
      return last;
    },
  };
}

function ianaPeriod(timeZone: string, instant: number): OffsetPeriod {
  const zoned = (at: number) => Temporal.Instant.fromEpochMilliseconds(at).toZonedDateTimeISO(timeZone);
  const offsetAt = (at: number): number => zoned(Number.isFinite(at) ? at : instant).offsetNanoseconds / 1e6;
  const start = zoned(instant + 1).getTimeZoneTransition('previous')?.epochMilliseconds ?? -Infinity;
  const end = zoned(instant).getTimeZoneTransition('next')?.epochMilliseconds ?? Infinity;
  return { start, end, offset: offsetAt(instant), before: offsetAt(start - 1), after: offsetAt(end) };
}

/**
 * Returns the period of a name such as SystemV/EST5EDT, which Intl accepts and Temporal does not. No IANA zone has its
 * summer time: from the last Sunday of April to that of October, at 02:00.
 */
function systemVPeriod(standard: number, instant: number): OffsetPeriod {
  const summer = standard + hourMs;
  const change = (year: number, month: number, offset: number): number => {
    const lastDay = new Date(Date.UTC(year, month, 0, 2));
    return lastDay.getTime() - lastDay.getUTCDay() * dayMs - offset;
  };
  const year = new Date(instant).getUTCFullYear();
  const [spring, autumn] = [change(year, 4, standard), change(year, 10, summer)];
  if (instant >= spring && instant < autumn)
    return { start: spring, end: autumn, offset: summer, before: standard, after: standard };
  const [start, end] =
    instant < spring ? [change(year - 1, 10, summer), spring] : [autumn, change(year + 1, 4, standard)];
  return { start, end, offset: standard, before: summer, after: summer };
}

const utcPeriod: OffsetPeriod = { start: -Infinity, end: Infinity, offset: 0, before: 0, after: 0 };
const utc: Zone = { name: 'UTC', at: () => utcPeriod };

/** Zones by lower-case name. Only names that Intl knows are added, so the map stays small. */
const zonesByName = new Map<string, Zone>([
  ['', utc],
  ['utc', utc],
]);

/** Returns the zone of an IANA name. '' means UTC. Throws INVALID_ARGUMENT. */
export function zoneOf(name: string): Zone {
  const key = name.toLowerCase();
  let zone = zonesByName.get(key);
  if (zone === undefined) {
    zone = cachedZone(name, rulesOf(resolvedName(name)));
    zonesByName.set(key, zone);
  }
  return zone;
}

function rulesOf(timeZone: string): Zone['at'] {
  const [, hours, summer] = /^SystemV\/\D+(\d+)(\D+)?$/.exec(timeZone) ?? [];
  if (summer !== undefined) return (instant) => systemVPeriod(-Number(hours) * hourMs, instant);
  return (instant) => ianaPeriod(hours === undefined ? timeZone : `Etc/GMT+${hours}`, instant);
}

/** Resolves a name by Intl, which also knows names that Temporal refuses, such as PST and US/Pacific-New. */
function resolvedName(name: string): string {
  // Newer versions of Intl also accept +05:30, which is no zone and would allow any number of entries.
  if (/^[A-Za-z]/.test(name)) {
    try {
      return new Intl.DateTimeFormat('en-US', { timeZone: name }).resolvedOptions().timeZone;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
    }
  }
  throw new LtsError(
    'INVALID_ARGUMENT',
    `time zone ${quoted(name)} is not known; use a name of the IANA list such as Europe/Berlin, or leave it empty for UTC`,
    { field: 'time_zone' },
  );
}
