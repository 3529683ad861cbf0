import { describe, expect, it } from 'vitest';
import { cron, type CronDialect } from './cron.ts';

function fires(
  expression: string,
  {
    dialect = 'AUTO',
    spread = '',
    zone = '',
    from = '2026-01-01T00:00:00Z',
    count = 2,
  }: { dialect?: CronDialect; spread?: string; zone?: string; from?: string; count?: number } = {},
): string[] {
  const timetable = cron({ expression, dialect, zone, gap: 'DEFAULT', overlap: 'DEFAULT', spread });
  const found: string[] = [];
  for (
    let next = timetable.next(Date.parse(from));
    next !== undefined && found.length < count;
    next = timetable.next(next + 1)
  )
    found.push(new Date(next).toISOString().slice(0, 19));
  return found;
}

const refused = (message: string): unknown =>
  expect.objectContaining({ reason: 'CRON_INVALID', message: expect.stringContaining(message) });

describe('dialect AUTO', () => {
  it.each<[string, string[]]>([
    ['0 12 * * 2', ['2026-01-06T12:00:00', '2026-01-13T12:00:00']],
    ['0 0 12 ? * 2', ['2026-01-05T12:00:00', '2026-01-12T12:00:00']],
    ['0 0 12 * * ? 2027', ['2027-01-01T12:00:00', '2027-01-02T12:00:00']],
    ['*/10 * * * * *', ['2026-01-01T00:00:00', '2026-01-01T00:00:10']],
    ['0 30 9 * * mon-fri', ['2026-01-01T09:30:00', '2026-01-02T09:30:00']],
    ['0 0 9 * * MON#2', ['2026-01-12T09:00:00', '2026-02-09T09:00:00']],
    ['0 0 L * *', ['2026-01-31T00:00:00', '2026-02-28T00:00:00']],
    ['0 0 * * 5L', ['2026-01-30T00:00:00', '2026-02-27T00:00:00']],
    ['0 0 * * 1#2', ['2026-01-12T00:00:00', '2026-02-09T00:00:00']],
    // Five fields that UNIX takes stay UNIX: cron-parser would fire on 1 and 3 January, and on 1 and 3 July.
    ['0 0 */2 * 1', ['2026-01-05T00:00:00', '2026-01-19T00:00:00']],
    ['0 0 */2 JUL 1', ['2026-07-13T00:00:00', '2026-07-27T00:00:00']],
    ['  0 12 * * 2  ', ['2026-01-06T12:00:00', '2026-01-13T12:00:00']],
  ])('reads %s', (expression, expected) => {
    expect(fires(expression)).toEqual(expected);
  });

  it.each([
    [
      '0 0 12 * * 2',
      'write "0 0 12 ? * 2" (dialect QUARTZ, day 2 is MON), or write "0 0 12 * * TUE" or give the dialect NODE (Node.js and Spring, with the weekdays of UNIX, day 2 is TUE)',
    ],
    ['0 0 12 * * 1-5', 'day 1 is SUN), or write "0 0 12 * * MON-FRI" or'],
    ['0 0 12 * * 5#3', 'day 5 is THU), or write "0 0 12 * * FRI#3" or'],
    ['0 0 12 * * 5-7', 'day 5 is THU), or write "0 0 12 * * FRI-SUN"'],
    ['0 0 12 * * 0-7', 'write "0 0 12 * * SUN-SAT"'],
    ['0 0 12 * * MON,5L', 'need a dialect here'],
    ['0 0 12 1 * 2', 'which takes only one of the two day fields'],
    ['0 12 * *', 'not 4'],
    ['0 12 * * * * * *', 'not 8'],
    ['0 12 ? * 2', 'belong to dialect QUARTZ'],
  ])('does not guess the meaning of %s', (expression, message) => {
    expect(() => fires(expression)).toThrow(refused(message));
  });
});

describe('an expression from elsewhere', () => {
  it.each([
    ['TZ=UTC 0 9 * * *', '0 9 * * *', 'with the time zone UTC'],
    ['TZ=Europe/London\nH 8 * * *', 'H 8 * * *', 'with the time zone Europe/London'],
    ['cron(0 9 * * ? *)', '0 0 9 * * ?', 'the form of AWS'],
    ['cron(30 9 ? JAN MON-FRI 2030)', '0 30 9 ? JAN MON-FRI 2030', 'the form of AWS'],
    ['0 9 * * MON-FRI *', '0 0 9 ? * MON-FRI', 'as AWS has them'],
    ['rate(5 minutes)', '@every 5m', 'the form of AWS'],
    ['0 0 9 L-3 * *', '0 0 9 L-3 * ?', 'dialect QUARTZ'],
    ['0 0 9 * * 0', '0 0 9 * * SUN', 'day 0 is SUN'],
    ['0 9 * * Mon, Wed', '0 9 * * Mon,Wed', 'no spaces within a field'],
    ['0 9 * * 1–5', '0 9 * * 1-5', 'only looks like'],
    ['"0 9 * * *"', '0 9 * * *', 'quotes'],
    ['0 9 * * * root /bin/report', '0 9 * * *', 'a line of a crontab'],
  ])('refuses %j and suggests a valid one: %j', (expression, right, because) => {
    expect(() => fires(expression)).toThrow(refused(`write "${right}"`));
    expect(() => fires(expression)).toThrow(refused(because));
    expect(fires(right)).not.toEqual([]);
  });

  it('does not take an invalid expression with seconds for one of AWS, whose times differ', () => {
    expect(() => fires('0 0 1,1-3 * * *')).toThrow(/cron expression/);
    expect(() => fires('0 0 1,1-3 * * *')).not.toThrow(/AWS/);
  });
});

describe('any dialect', () => {
  it.each([
    ['', 'is empty'],
    ['   ', 'is empty'],
    ['@Fortnightly', 'at "@Fortnightly"'],
    ['0 12 * * *\n', 'at "\\n": only letters, digits, signs, spaces and tabs are possible, on one line'],
    ['0 12\u00a0* * *', 'only looks like a hyphen or a space: write "0 12 * * *"'],
    ['0 12 * * \u0000', 'on one line'],
    ['0 12 * * 😀', 'on one line'],
    [`0 12 * * ${'1,'.repeat(150)}1`, 'has 310 characters, at most 256 are possible'],
    [
      '@often',
      'there are @yearly, @annually, @monthly, @weekly, @daily, @midnight, @hourly, @never, @reboot, and @every 90s',
    ],
    ['@constructor', 'there are @yearly'],
    ['0 0 3 * * MON-FRI *', 'exactly one of day of month and day of week is ?'],
  ])('refuses %j', (expression, message) => {
    expect(() => fires(expression)).toThrow(refused(message));
    expect(() => fires(expression, { dialect: 'QUARTZ' })).toThrow(refused(message));
  });

  it('fires from 1970 to 2099', () => {
    expect(fires('0 12 * * *', { from: '1950-01-01T00:00:00Z', count: 1 })).toEqual(['1970-01-01T12:00:00']);
    expect(fires('0 12 * * *', { from: '2099-12-31T00:00:00Z' })).toEqual(['2099-12-31T12:00:00']);
  });

  it('accepts 256 characters', () => {
    expect(fires(`0 12 * * ${'1,'.repeat(123)}1`.padEnd(256))).toEqual(['2026-01-05T12:00:00', '2026-01-12T12:00:00']);
  });

  it('refuses an unknown zone', () => {
    for (const zone of ['Mars/Base', '+02:00', 'Europe/Berlin ', '../etc'])
      expect(() => fires('0 12 * * *', { zone })).toThrow(
        expect.objectContaining({ reason: 'INVALID_ARGUMENT', message: expect.stringContaining('time zone "') }),
      );
  });

  it('accepts the name of a zone in any case', () => {
    expect(fires('0 12 * * *', { zone: 'europe/BERLIN' })).toEqual(fires('0 12 * * *', { zone: 'Europe/Berlin' }));
    expect(fires('0 12 * * *', { zone: 'Europe/Berlin' })).toEqual(['2026-01-01T11:00:00', '2026-01-02T11:00:00']);
  });

  it.each<[string, string[]]>([
    ['@yearly', ['2026-01-01T00:00:00', '2027-01-01T00:00:00']],
    ['@annually', ['2026-01-01T00:00:00', '2027-01-01T00:00:00']],
    ['@monthly', ['2026-01-01T00:00:00', '2026-02-01T00:00:00']],
    ['@weekly', ['2026-01-04T00:00:00', '2026-01-11T00:00:00']],
    ['@daily', ['2026-01-01T00:00:00', '2026-01-02T00:00:00']],
    ['@Midnight', ['2026-01-01T00:00:00', '2026-01-02T00:00:00']],
    ['@HOURLY', ['2026-01-01T00:00:00', '2026-01-01T01:00:00']],
  ])('reads %s', (expression, expected) => {
    for (const dialect of ['AUTO', 'UNIX', 'QUARTZ', 'NODE'] as const)
      expect(fires(expression, { dialect })).toEqual(expected);
  });

  it('fires @hourly at every real hour, and @daily once a day', () => {
    const zone = 'America/Sao_Paulo';
    expect(fires('@hourly', { zone, from: '2018-02-18T01:00:00Z', count: 3 })).toEqual([
      '2018-02-18T01:00:00',
      '2018-02-18T02:00:00',
      '2018-02-18T03:00:00',
    ]);
    expect(fires('@daily', { zone, from: '2018-11-03T04:00:00Z', count: 2 })).toEqual([
      '2018-11-04T03:00:00',
      '2018-11-05T02:00:00',
    ]);
  });
});

describe('@every', () => {
  it.each<[string, string[]]>([
    ['@every 90s', ['2026-01-01T00:00:00', '2026-01-01T00:01:30']],
    ['@every 1h30m', ['2026-01-01T00:00:00', '2026-01-01T01:30:00']],
    ['@EVERY 1H', ['2026-01-01T00:00:00', '2026-01-01T01:00:00']],
    ['@every 2d', ['2026-01-01T00:00:00', '2026-01-03T00:00:00']],
    ['@every 11s', ['2026-01-01T00:00:03', '2026-01-01T00:00:14']],
  ])('%s fires on a grid from 1970 on', (expression, expected) => {
    expect(fires(expression)).toEqual(expected);
  });

  it('is shifted by the spread text, by whole seconds and less than the interval', () => {
    const shifts = Array.from(
      { length: 200 },
      (_, index) =>
        Date.parse(`${fires('@every 1h', { spread: `demo/task-${index}` })[0]}Z`) - Date.parse('2026-01-01T00:00:00Z'),
    );
    expect(shifts.every((shift) => shift >= 0 && shift < 3_600_000 && shift % 1_000 === 0)).toBe(true);
    expect(new Set(shifts).size).toBeGreaterThan(150);
  });

  it.each([
    ['@every'],
    ['@every 5'],
    ['@every 0s'],
    ['@every 500ms'],
    ['@every 1.5h'],
    ['@every -1h'],
    ['@every 999999999d'],
    ['@every90s'],
    ['@every 1h 30m'],
  ])('refuses %s', (expression) => {
    expect(() => fires(expression)).toThrow(refused('@every'));
  });
});

describe('H', () => {
  const spreads = Array.from({ length: 600 }, (_, index) => `demo/task-${index}`);
  const minuteOf = (expression: string, spread: string): number =>
    Number(fires(expression, { spread })[0]?.slice(14, 16));

  it('has the same value for the same text, in every process and at any time', () => {
    expect(fires('H H * * *', { spread: 'shop/invoice' })).toEqual(['2026-01-01T10:45:00', '2026-01-02T10:45:00']);
    expect(fires('H H H * * ?', { spread: 'shop/invoice' })).toEqual(['2026-01-01T10:45:42', '2026-01-02T10:45:42']);
  });

  it('is spread evenly over the whole field', () => {
    const counts = new Map<number, number>();
    for (const spread of spreads)
      counts.set(minuteOf('H * * * *', spread), (counts.get(minuteOf('H * * * *', spread)) ?? 0) + 1);
    expect(counts.size).toBe(60);
    expect(Math.max(...counts.values())).toBeLessThan(30);
  });

  it('stays within its range, and with a step begins below the step', () => {
    for (const spread of spreads.slice(0, 100)) {
      expect(minuteOf('H(10-19) * * * *', spread)).toBeGreaterThanOrEqual(10);
      expect(minuteOf('H(10-19) * * * *', spread)).toBeLessThanOrEqual(19);
      const steps = fires('H/15 * * * *', { spread, count: 5 }).map((at) => Number(at.slice(14, 16)));
      expect(steps).toEqual([0, 15, 30, 45, 60].map((by) => ((steps[0] ?? 0) + by) % 60));
      expect(steps[0]).toBeLessThan(15);
      expect(
        fires('H(30-59)/10 5 * * *', { spread, count: 3 }).map((at) => Math.floor(Number(at.slice(14, 16)) / 10)),
      ).toEqual([3, 4, 5]);
    }
  });

  it('chooses a day that every month has, or a day of the week', () => {
    const [unix, quartz] = [new Set<number>(), new Set<number>()];
    for (const spread of spreads.slice(0, 100)) {
      expect(new Set(fires('0 0 H * *', { spread, count: 12 }).map((at) => at.slice(0, 7))).size).toBe(12);
      unix.add(new Date(`${fires('0 0 * * H', { spread })[0]}Z`).getUTCDay());
      quartz.add(new Date(`${fires('0 0 0 ? * H', { spread })[0]}Z`).getUTCDay());
    }
    expect([unix.size, quartz.size]).toEqual([7, 7]);
  });

  it('has the lowest value without a spread text', () => {
    expect(fires('H H(3-5) * * *')).toEqual(['2026-01-01T03:00:00', '2026-01-02T03:00:00']);
  });

  it.each([
    ['H(5) * * * *'],
    ['H(20-10) * * * *'],
    ['H(0-60) * * * *'],
    ['H5 * * * *'],
    ['H-5 * * * *'],
    ['H/90 * * * *'],
  ])('refuses %s', (expression) => {
    expect(() => fires(expression)).toThrow(refused('at "H'));
  });
});
