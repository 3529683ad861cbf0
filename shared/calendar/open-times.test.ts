import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { checkedEntry } from '../catalog/entries.ts';
import { kindNamed } from '../catalog/kinds.ts';
import type { Calendar } from '../grpc/generated/lts/v1/Calendar.ts';
import { formatRange } from './day-ranges.ts';
import { resolveCalendar } from './open-times.ts';

const calendars: Record<string, Calendar> = {
  work: {
    rules: [
      { days: ['sat-sun'] },
      { days: ['12-24..01-02'], note: 'winter break' },
      { days: ['2026-10-10'], open: true, note: 'make-up day' },
    ],
  },
  lunch: { rules: [{ days: ['MON..THU'], hours: '12:00-13:00' }] },
  office: {
    bases: ['work', 'lunch'],
    rules: [{ hours: '18:00-09:00' }, { days: ['2026-12-31'], hours: '22:00-24:00', open: true, note: 'closing' }],
  },
};
const dayOf = (date: string): number => Date.parse(date) / 86_400_000;

it.each([
  ['2026-10-08', '09:00-12:00 13:00-18:00', []],
  ['2026-10-09', '09:00-18:00', []],
  ['2026-10-10', '09:00-18:00', ['make-up day']],
  ['2026-10-11', '', []],
  ['2026-12-31', '22:00-24:00', ['winter break', 'closing']],
  ['2030-01-02', '', ['winter break']],
])('lets the bases, then the last fitting rule decide %s', (date, hours, notes) => {
  const office = resolveCalendar('office', (name) => calendars[name]);
  expect([office.rangesOf(dayOf(date)).map(formatRange).join(' '), office.notesOf(dayOf(date))]).toEqual([
    hours,
    notes,
  ]);
});

it('decides each half hour as a reference that reads the rules one by one', async () => {
  const dateOf = (day: number): string => new Date(day * 86_400_000).toISOString().slice(0, 10);
  const weekdays = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];
  const clockOf = (slot: number): string => `${Math.floor(slot / 2)}:${slot % 2 === 0 ? '00' : '30'}`;
  const within = <T>(value: T, from: T, to: T): boolean =>
    from <= to ? value >= from && value <= to : value >= from || value <= to;
  const day = fc.integer({ min: dayOf('2027-12-01'), max: dayOf('2028-04-01') });
  const slot = fc.nat(47);
  const rule = fc.tuple(fc.nat(2), day, day, slot, slot, fc.boolean()).map(([kind, a, b, from, until, open]) => {
    const valueOf = (each: number): string | number => [dateOf(each), dateOf(each).slice(5), (each + 4) % 7][kind] ?? 0;
    const ends = (kind === 0 ? [a, b].toSorted((x, y) => x - y) : [a, b]).map(valueOf);
    const hours = from === until || open ? '' : `${clockOf(from)}-${clockOf(until)}`;
    const fits = (each: number, at: number): boolean =>
      within(valueOf(each), ends[0], ends[1]) && (hours === '' || within(at, from, (until + 47) % 48));
    return { days: [ends.map((end) => weekdays[end as number] ?? end).join('..')], hours, open: a % 2 === 0, fits };
  });
  const rules = fc.array(rule, { maxLength: 6 });
  await fc.assert(
    fc.property(rules, rules, rules, day, (own, a, b, first) => {
      const all: Record<string, Calendar> = {
        own: { bases: ['a', 'b'], rules: own },
        a: { rules: a },
        b: { rules: b },
      };
      const times = resolveCalendar('own', (name) => all[name]);
      for (let each = first; each < first + 35; each++) {
        const slots = Array.from({ length: 48 }, (_, at) => {
          const [byOwn, byA = true, byB = true] = [own, a, b].map(
            (list) => list.findLast(({ fits }) => fits(each, at))?.open,
          );
          return Number(byOwn ?? (byA && byB));
        }).join('');
        const ranges = Array.from(slots.matchAll(/1+/g), ({ index, 0: run }) => [index, index + run.length]);
        expect(times.rangesOf(each).map((range) => range.map((ms) => ms / 1_800_000))).toEqual(ranges);
      }
    }),
    { numRuns: 60 },
  );
});

it('follows a changed base', () => {
  const isOpen = (work: Calendar | undefined): boolean =>
    resolveCalendar('office', (name) => (name === 'work' ? work : calendars[name])).isOpen(dayOf('2026-10-11'));
  expect([isOpen(calendars['work']), isOpen({}), isOpen(calendars['work'])]).toEqual([false, true, false]);
});

it('refuses circles and more than five levels', () => {
  const chain = (name: string): Calendar => ({ bases: name === '0' ? [] : ['0', String(Number(name) - 1)] });
  expect(resolveCalendar('4', chain).depth).toBe(5);
  expect(() => resolveCalendar('5', chain)).toThrow('more than 5 levels');
  expect(() => resolveCalendar('a', (name) => ({ bases: [name === 'a' ? 'b' : 'a'] }))).toThrow(
    'a, b, a form a circle',
  );
});

it.each([
  [{ days: ['2026-02-30'] }, 'rules[0].days[0] is "2026-02-30"'],
  [{ days: ['2026-10-07..2026-10-01'] }, 'give a date'],
  [{ days: ['2026-10-01..10-07'] }, 'give a date'],
  [{ days: ['1-5'] }, 'give a date'],
  [{ days: ['..'] }, 'give a date'],
  [{ hours: '09:00-09:00' }, 'two different times'],
  [{ hours: '9-17' }, 'two different times'],
  [{ note: 'Easter' }, 'give days, hours or cron'],
  [{ day: ['SAT'] }, 'there is no such field'],
  [{ days: 'SAT', cron: '* * * * *' }, 'it stands alone'],
  [{ cron: '*/10 * * * * *' }, 'whole minutes'],
  [{ cron: '@every 1h' }, 'an expression with fields'],
])('refuses the rule %j', (rule, message) => {
  expect(() => checkedEntry(kindNamed('calendar'), 'c', { rules: [rule] })).toThrow(message);
});
