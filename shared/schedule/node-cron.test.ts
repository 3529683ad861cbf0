import { CronExpressionParser } from 'cron-parser';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { lastYear } from './civil-date.ts';
import { cron, type CronSpec } from './cron.ts';
import { previewFires } from './preview.ts';

const defaults = { dialect: 'NODE', zone: '', gap: 'DEFAULT', overlap: 'DEFAULT', spread: '' } as const;

function fires(expression: string, from: number, count: number, spec: Partial<CronSpec> = {}): number[] {
  return previewFires(cron({ ...defaults, expression, ...spec }), '', from, count).map(({ at }) => at);
}

function field(min: number, max: number, ...special: fc.Arbitrary<string>[]): fc.Arbitrary<string> {
  const value = fc.integer({ min, max });
  const step = fc.integer({ min: 1, max: max - min + 1 });
  const range = fc.tuple(value, value).map(([a, b]) => `${Math.min(a, b)}-${Math.max(a, b)}`);
  const stepped = fc.tuple(fc.oneof(fc.constant('*'), value, range), step).map((parts) => parts.join('/'));
  const item = fc.oneof(value.map(String), range, stepped, ...special);
  return fc.oneof(
    fc.constantFrom('*', '*', '?'),
    item,
    fc.tuple(item, item).map((items) => items.join(',')),
  );
}

const weekday = fc.oneof(fc.integer({ min: 0, max: 7 }), fc.constantFrom('sun', 'MON', 'Thu'));
const expressions = fc
  .tuple(
    fc.option(field(0, 59), { freq: 3, nil: '' }),
    field(0, 59),
    field(0, 23),
    field(1, 31, fc.constant('L')),
    field(1, 12, fc.constantFrom('jan', 'JUL', 'MAR-SEP')),
    field(
      0,
      7,
      weekday.map((day) => `${day}L`),
      fc.tuple(weekday, fc.integer({ min: 1, max: 5 })).map((parts) => parts.join('#')),
    ),
  )
  .map((fields) => fields.join(' ').trim());

describe('dialect NODE', () => {
  it('accepts what cron-parser accepts, and fires at its times in zones without clock changes', async () => {
    let compared = 0;
    const starts = fc.integer({ min: Date.UTC(2026, 0), max: Date.UTC(2032, 0) });
    await fc.assert(
      fc.property(expressions, starts, fc.constantFrom('UTC', 'Asia/Kathmandu'), (expression, from, zone) => {
        let theirs: number | undefined;
        const at = (start: number): number =>
          CronExpressionParser.parse(expression, { currentDate: start - 1, tz: zone })
            .next()
            .getTime();
        try {
          CronExpressionParser.parse(expression);
        } catch {
          expect(() => fires(expression, from, 1)).toThrow(expect.objectContaining({ reason: 'CRON_INVALID' }));
          return;
        }
        // Each search begins at another distance, so that days and months are compared too.
        for (const distance of [1, 1, 3_600_000, 86_400_000, 86_400_000]) {
          const start = (theirs ?? from) + distance;
          theirs = at(start);
          const isInRange = new Date(theirs).getUTCFullYear() <= lastYear;
          expect(fires(expression, start, 1, { zone }), `of ${expression}`).toEqual(isInRange ? [theirs] : []);
          if (!isInRange) break;
        }
        compared++;
      }),
      { numRuns: 800 },
    );
    expect(compared).toBeGreaterThan(200);
  });

  it.each([
    ['* * * *', 'NODE has 5 or 6 fields'],
    ['0 0 0 * * * 2030', 'not 7; with seconds it is dialect QUARTZ'],
    ['*/90 * * * * *', 'the second has 60 values, so a step of 90 does not mean every 90'],
    ['0 5/25 * * *', 'the hour has 24 values'],
    ['0 61 * * * *', 'got value 61 expected range 0-59'],
    ['0 0 9 * * Monday', 'not valid in dialect NODE'],
    ['0 0 15W * *', 'not valid in dialect NODE'],
    ['0 0 LW * *', 'not valid in dialect NODE'],
    ['0 0 1,LW * *', 'not valid in dialect NODE'],
  ])('refuses %s', (expression, message) => {
    expect(() => fires(expression, 0, 1)).toThrow(message);
  });

  it.each(['SAT-SUN', 'MON-SUN', '5-0', 'SUN-SUN'])('reads the weekdays %s as UNIX does', (days) => {
    expect(fires(`0 0 9 * * ${days}`, 0, 9)).toEqual(fires(`0 9 * * ${days}`, 0, 9, { dialect: 'UNIX' }));
  });

  it('gives H the values of the other dialects', () => {
    const spread = 'shop/invoice';
    expect(fires('H H H/6 * * *', 0, 9, { spread })).toEqual(
      fires('H H H/6 * * ?', 0, 9, { spread, dialect: 'QUARTZ' }),
    );
    expect(fires('H(0-9) 3 * * THU', 0, 3, { spread })).toEqual(
      fires('H(0-9) 3 * * THU', 0, 3, { spread, dialect: 'UNIX' }),
    );
  });

  it('follows the policies for clock changes', () => {
    const [zone, spring, autumn] = ['Europe/Berlin', Date.UTC(2026, 2, 29), Date.UTC(2026, 9, 25)];
    expect(fires('0 30 2 * * *', spring, 1, { zone })).toEqual([Date.UTC(2026, 2, 29, 1)]);
    expect(fires('0 30 2 * * *', spring, 1, { zone, gap: 'SKIP' })).toEqual([Date.UTC(2026, 2, 30, 0, 30)]);
    expect(fires('0 30 * * * *', autumn, 2, { zone })).toEqual([
      Date.UTC(2026, 9, 25, 0, 30),
      Date.UTC(2026, 9, 25, 1, 30),
    ]);
  });
});
