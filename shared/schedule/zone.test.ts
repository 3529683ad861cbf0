import { describe, expect, it } from 'vitest';
import { zoneOf } from './zone.ts';

/** Computes the offset from the fields that Intl shows, unlike the tested code. */
function offsetOf(format: Intl.DateTimeFormat, at: number): number {
  const [month = 0, day = 0, year = 0, hour = 0, minute = 0, second = 0] =
    format.format(at).match(/\d+/g)?.map(Number) ?? [];
  return Date.UTC(year, month - 1, day, hour, minute, second) - Math.floor(at / 1_000) * 1_000;
}

const formatOf = (timeZone: string): Intl.DateTimeFormat =>
  new Intl.DateTimeFormat('en-US', {
    timeZone,
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
    second: 'numeric',
  });

describe('a zone', () => {
  // The zones have two changes within a week, an offset with seconds, a missing day, and two changes a year around
  // Ramadan.
  it.each([
    ['America/Boa_Vista', 2000],
    ['Africa/Monrovia', 1972],
    ['Pacific/Apia', 2011],
    ['Africa/Casablanca', 2030],
    ['Europe/Berlin', 2099],
    // Temporal refuses these names, but stored schedules may have them.
    ['IST', 2027],
    ['US/Pacific-New', 2027],
    ['SystemV/HST10', 2027],
    ['SystemV/EST5EDT', 2027],
    ['systemv/yst9ydt', 2028],
  ])('%s has the right offset at every half hour of %i', (name, year) => {
    const [zone, format] = [zoneOf(name), formatOf(name)];
    const wrong: string[] = [];
    for (let at = Date.UTC(year, 0, 1) - 1_800_000; at < Date.UTC(year + 1, 0, 1); at += 1_800_000)
      if (zone.at(at).offset !== offsetOf(format, at)) wrong.push(new Date(at).toISOString());
    expect(wrong).toEqual([]);
  });

  it('follows the rules of Intl, whose version the trackers report', () => {
    const instants = [2026, 2027, 2040].flatMap((year) => [Date.UTC(year, 0, 15), Date.UTC(year, 6, 15)]);
    const wrong = Intl.supportedValuesOf('timeZone').filter((name) => {
      const format = formatOf(name);
      return instants.some((at) => zoneOf(name).at(at).offset !== offsetOf(format, at));
    });
    expect(wrong).toEqual([]);
  });

  it('is divided into adjacent offset periods, each with the offsets of its neighbours', () => {
    for (const name of ['Europe/Berlin', 'Asia/Kathmandu', 'America/Boa_Vista', 'SystemV/PST8PDT', 'UTC']) {
      const zone = zoneOf(name);
      for (let period = zone.at(Date.UTC(1999, 0, 1)); period.end < Date.UTC(2010, 0, 1);) {
        const next = zone.at(period.end);
        expect([next.start, next.before, next.offset]).toEqual([period.end, period.offset, period.after]);
        expect(zone.at(period.end - 1)).toEqual(period);
        period = next;
      }
    }
  });

  it('is one object for all callers', () => {
    expect(zoneOf('europe/berlin')).toBe(zoneOf('Europe/Berlin'));
    expect(zoneOf('')).toBe(zoneOf('UTC'));
  });
});
