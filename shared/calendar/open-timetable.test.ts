import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Calendar } from '../grpc/generated/lts/v1/Calendar.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { checkJob } from '../job/check-job.ts';
import { packageRoot } from '../package-root.ts';
import { planOf, timesWithoutBounds } from '../schedule/schedule-plan.ts';
import { resolveCalendar } from './open-times.ts';
import { OpenTimetable } from './open-timetable.ts';

const dayMs = 86_400_000;

function timetableOf(calendars: Record<string, Calendar>, fields: object): OpenTimetable {
  const plan = planOf(checkJob({ task_id: 't', node_group: 'g', time_zone: 'UTC', ...fields }), 0);
  if (plan?.calendar === undefined) throw new Error('the job has no calendar');
  const open = resolveCalendar(plan.calendar.name, (name) => calendars[name]);
  return new OpenTimetable(timesWithoutBounds(plan.times, ''), open, plan.calendar);
}

function fires(timetable: OpenTimetable, from: string, until: string): number[] {
  const times: number[] = [];
  const end = Date.parse(until);
  for (let at = timetable.next(Date.parse(from)); at !== undefined && at < end; at = timetable.next(at + 1))
    times.push(at);
  return times;
}

const asText = (times: number[]): string[] => times.map((at) => new Date(at).toISOString().slice(0, 16));

describe('the calendars of Quartz', () => {
  // test/features/calendars/QuartzCalendars.java has the same calendars in the terms of Quartz, whose ranges include their end.
  const calendars: Record<string, Calendar> = {
    weekly: { rules: [{ days: ['SAT-SUN'] }] },
    annual: { rules: [{ days: ['01-01', '02-29', '12-24..12-26'] }] },
    holiday: { rules: [{ days: ['2026-03-29', '2026-10-25', '2027-03-14', '2030-04-19..2030-04-20', '2035-12-31'] }] },
    daily: { rules: [{ hours: '11:00-14:00:01' }] },
    monthly: { rules: [{ cron: '* * 1,15,31 * *' }] },
    cron: { rules: [{ cron: '* * 0-7,18-23 ? * MON-FRI' }] },
    chain: { bases: ['weekly', 'annual', 'holiday', 'daily'] },
  };
  const rows = readFileSync(join(packageRoot, 'shared/calendar/quartz-calendars.fixture.tsv'), 'utf8')
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split('\t'));

  it.each(Object.keys(calendars))('%s gives the same fires for ten years', (kind) => {
    const ofKind = rows.filter(([name]) => name === kind);
    expect(ofKind).toHaveLength(9);
    for (const [name, zone, expression, count, hash] of ofKind) {
      const job = { cron_expression: expression, time_zone: zone, dst_gap: 'SKIP', dst_overlap: 'SECOND' };
      const times = fires(timetableOf(calendars, { ...job, calendar: { name } }), '2026-01-01', '2036-01-01');
      const digest = createHash('sha256').update(times.map((at) => `${at}\n`).join(''));
      expect([times.length, digest.digest('hex')], `${zone} ${expression}`).toEqual([Number(count), hash]);
    }
  });
});

describe('shift and open_day', () => {
  const dates = Array.from({ length: 500 }, (_, i) => new Date(Date.UTC(2027, 8, 1 + i)));
  const [from, until] = ['2027-12-01', '2028-11-01'];
  const texts = dates.map((date) => date.toISOString().slice(0, 10));
  const dateOf = (i: number): string => texts[i] ?? '';
  const pauses = fc.array(fc.tuple(fc.nat(450), fc.oneof(fc.nat(4), fc.nat(45))), { maxLength: 8 });
  const calendars = fc.record({ pauses, makeUp: fc.array(fc.nat(499), { minLength: 1, maxLength: 9 }) });

  /** Compares with days that `choose` picks from the list of open flags. */
  function expectDays(
    { pauses: closed, makeUp }: { pauses: [number, number][]; makeUp: number[] },
    job: Job,
    choose: (open: boolean[]) => number[],
  ): void {
    const rules = [
      { days: ['SAT-SUN', ...closed.map(([first, more]) => `${dateOf(first)}..${dateOf(first + more)}`)] },
      { days: makeUp.map(dateOf), open: true },
    ];
    const open = dates.map(
      (date, i) =>
        makeUp.includes(i) ||
        (date.getUTCDay() % 6 !== 0 && !closed.some(([first, more]) => i >= first && i <= first + more)),
    );
    const expected = [...new Set(choose(open).map(dateOf))].filter((date) => date >= from && date < until).toSorted();
    expect(asText(fires(timetableOf({ c: { rules } }, job), from, until))).toEqual(
      expected.flatMap((date) => [`${date}T09:00`, `${date}T17:00`]),
    );
  }

  it('moves each day as a walk from day to day does', async () => {
    const days = fc.uniqueArray(fc.integer({ min: 1, max: 31 }), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(calendars, days, fc.boolean(), (calendar, listed, isNext) => {
        const shift = isNext ? 'CALENDAR_SHIFT_NEXT' : 'CALENDAR_SHIFT_PREVIOUS';
        expectDays(
          calendar,
          { cron_expression: `0 9,17 ${listed.join()} * *`, calendar: { name: 'c', shift } },
          (open) =>
            dates.flatMap((date, i) => {
              const walk = Array.from({ length: 32 }, (_, steps) => i + (isNext ? steps : -steps));
              return listed.includes(date.getUTCDate()) ? (walk.find((day) => open[day]) ?? []) : [];
            }),
        );
      }),
    );
  });

  it('takes the n-th open day of each month', async () => {
    await fc.assert(
      fc.property(calendars, fc.constantFrom(1, 2, 10, 22, -1, -3, -21), (calendar, n) => {
        expectDays(calendar, { cron_expression: '0 9,17 * * *', calendar: { name: 'c', open_day: n } }, (open) =>
          [...new Set(dates.map((_, i) => dateOf(i).slice(0, 7)))].flatMap((month) => {
            const openDays = dates.flatMap((_, i) => (open[i] && dateOf(i).startsWith(month) ? [i] : []));
            return openDays.at(n > 0 ? n - 1 : n) ?? [];
          }),
        );
      }),
    );
  });

  it.each([
    [{ cron_expression: '0 9 1 * *', calendar: { name: 'c', open_day: 1 } }, 'would have no effect'],
    [{ cron_expression: '0 0 9 15W * ?', calendar: { name: 'c', shift: 'NEXT' } }, 'leave the W out'],
    [{ cron_expression: '@every 1h', calendar: { name: 'c', shift: 'NEXT' } }, 'does not go with an interval'],
    [{ cron_expression: '0 9 * * *', calendar: { name: 'c', shift: 'NEXT', open_day: 1 } }, 'give one of them'],
    [{ cron_expression: '0 9 * * *', calendar: { name: 'c' }, time_zone: '' }, 'needs the time_zone'],
    [{ cron_expression: '0 9 * * *', calendar: { shift: 'NEXT' } }, 'calendar.name is not given'],
    [{ calendar: { name: 'c' }, time_zone: '' }, 'calendar is given, but the job has no schedule'],
  ])('refuses %j', (job, message) => {
    expect(() => timetableOf({ c: {} }, job)).toThrow(message);
  });
});

describe('clock changes', () => {
  const calendar = { name: 'c' };

  it('judge a time that moves to the next day by its own day', () => {
    // In Nuuk, Saturday 28 March 2026 ends at 23:00.
    const job = { cron_expression: '30 23 * * *', time_zone: 'America/Nuuk', calendar };
    const timetable = timetableOf({ c: { rules: [{ days: ['SUN-FRI'] }] } }, job);
    expect(asText(fires(timetable, '2026-03-27', '2026-04-01'))).toEqual(['2026-03-29T01:00']);
  });

  it('open the repeated hour twice for an interval', () => {
    const job = { repeat_interval: 900_000, repeat_count: -1, time_zone: 'Europe/Berlin', calendar };
    const rules = [{ days: ['MON-SUN'] }, { days: ['2026-10-25'], hours: '02:00-02:30', open: true }];
    expect(asText(fires(timetableOf({ c: { rules } }, job), '2026-10-01', '2027-01-01'))).toEqual(
      ['00:00', '00:15', '01:00', '01:15'].map((time) => `2026-10-25T${time}`),
    );
  });
});

it('ends a search that finds no open time', () => {
  const job = { cron_expression: '*/2 * * * *', calendar: { name: 'c' } };
  for (const rule of [{ days: ['2026-01-01..'] }, { cron: '*/2 * * * *' }]) {
    const timetable = timetableOf({ c: { rules: [rule] } }, job);
    const from = Date.UTC(2026, 5);
    expect([timetable.next(from), timetable.next(from, from + 9 * dayMs)]).toEqual([undefined, undefined]);
  }
});
