import { expect, it } from 'vitest';
import { parsePeriod, parseTime } from './parse-time.ts';

const now = Date.UTC(2026, 11, 25);

it.each(['20261226', '202612262300', '20261226230000'])('does not read the date %s as milliseconds', (date) => {
  expect(() => parseTime('--at', date, now)).toThrow(`--at ${date} is not an exact moment`);
  expect(() => parsePeriod(date, undefined, now)).toThrow(`--from ${date} is not an exact moment`);
});

it.each([0, now, 2_026_122_623_000])('reads %i as milliseconds', (time) => {
  expect(parseTime('--at', String(time), now)).toBe(time);
});

it('leaves a period open only where no limit is given', () => {
  expect(parsePeriod(undefined, undefined, now)).toEqual({ time_from: 0, time_before: 0 });
  expect(parsePeriod('-1s', 'now', now)).toEqual({ time_from: now - 1_000, time_before: now });
  expect(parsePeriod(undefined, '0', now)).toEqual({ time_from: 0, time_before: 1 });
});

it('refuses an empty period', () => {
  expect(() => parsePeriod('-1h', '-1h', now)).toThrow('--from -1h is not earlier than --before -1h');
});
