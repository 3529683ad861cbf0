import { beforeAll, expect, it } from 'vitest';
import { cron, type CronSpec } from '../../../shared/schedule/cron.ts';
import { cronInWords } from './cron-words.ts';
import { loadTexts } from './texts/texts.ts';

beforeAll(() => loadTexts('en'));

it.each([
  ['* * * * *', 'every minute'],
  ['*/15 * * * *', 'every 15 minutes'],
  ['5 * * * *', 'every hour at :05'],
  ['@hourly', 'every hour'],
  ['0 3 * * *', 'every day at 03:00'],
  ['30 8,17 * * *', 'every day at 08:30 and 17:30'],
  ['0 9 * * 1-5', 'Monday to Friday at 09:00'],
  ['0 9 * * SAT-MON', 'Saturdays, Sundays, and Mondays at 09:00'],
  ['0 9 * * 7', 'Sundays at 09:00'],
  ['0 6 1 * *', 'on the 1st of each month at 06:00'],
])('%s means %s', (expression, words) => {
  expect(cronInWords(expression)).toBe(words);
});

// The meanings are those of the tutorial of Quartz, and of the manual page crontab(5).
it.each([
  ['0 15 10 ? * 6L 2002-2005', 'at 10:15, on the last Friday of the month, 2002 through 2005'],
  ['0 15 10 ? * 6#3', 'at 10:15, on the third Friday of the month'],
  ['0 15 10 L-2 * ?', 'at 10:15, 2 days before the last day of the month'],
  ['0 0 12 ? * 2', 'at 12:00, only on Monday'],
  ['0 9 * * 2#1', 'at 09:00, on the first Tuesday of the month'],
  ['30 4 1,15 * 5', 'at 04:30, on day 1 and 15 of the month, and on Friday'],
  ['0 0 */2 * SUN', 'at 00:00, every 2 days in a month, only on Sunday'],
  ['0 9 * 6 *', 'at 09:00, only in June'],
  ['0 9-17 * * *', 'every hour, between 09:00 and 17:00'],
  ['@weekly', 'at 00:00, only on Sunday'],
])('%s means %s', (expression, words) => {
  expect(cronInWords(expression)).toBe(words);
});

// A step counts within its field: crontab(5) says that */23 for the hour means 0 and 23.
it.each([
  ['*/45 * * * *', 'at 0 and 45 minutes past the hour'],
  ['0 */23 * * *', 'every day at 00:00 and 23:00'],
  ['0 */5 * * *', 'every day at 00:00, 05:00, 10:00, 15:00, and 20:00'],
  ['0 0 */30 * *', 'at 00:00, on day 1 and 31 of the month'],
  ['0 0 */10 * SUN', 'at 00:00, on day 1, 11, 21, and 31 of the month, only on Sunday'],
  ['0 0 1 */5 *', 'at 00:00, on day 1 of the month, only in January, June, and November'],
  ['0 0 * * */3', 'Sundays, Wednesdays, and Saturdays at 00:00'],
  ['0 10/40 * * * ?', 'at 10 and 50 minutes past the hour'],
  ['0 0 12 ? * 2/2', 'at 12:00, only on Monday, Wednesday, and Friday'],
  ['*/25 * * * * *', 'at 0, 25, and 50 seconds past the minute'],
  ['0 */6 * * *', 'on the hour, every 6 hours'],
  ['0 0 12 1/1 * ? *', 'at 12:00'],
])('the steps of %s mean %s', (expression, words) => {
  expect(cronInWords(expression)).toBe(words);
});

it('follows the steps of the dialect NODE, which has Sunday as 7 and only a lone star as any day', () => {
  expect(cronInWords('0 0 * * 5/2', 'NODE')).toBe('Sundays and Fridays at 00:00');
  expect(cronInWords('0 0 */1 * 1', 'NODE')).toBe('at 00:00, between day 1 and 31 of the month, and on Monday');
  expect(cronInWords('0 0 */1 * 1', 'UNIX')).toBe('at 00:00, only on Monday');
});

it('counts weekdays as the dialect does', () => {
  expect(cronInWords('0 0 12 ? * 2', 'NODE')).toBe('at 12:00, only on Tuesday');
});

it.each(['H H * * *', '0 H H ? * H'])('names the time at which %s really fires', (expression) => {
  const spec = {
    expression,
    dialect: 'AUTO',
    zone: '',
    gap: 'SKIP',
    overlap: 'FIRST',
    spread: 'shop/report',
  } as CronSpec;
  const fire = new Date(cron(spec).next(0) ?? 0);
  const words = cronInWords(expression, 'AUTO', spec.spread);
  expect(words).toContain(`at ${fire.toISOString().slice(11, 16)}`);
  if (expression.endsWith('H'))
    expect(words).toContain(fire.toLocaleString('en', { weekday: 'long', timeZone: 'UTC' }));
});

it.each(['0 25 * * *', '60 * * * *', '0 6 32 * *', 'H * * * *', '0 0 12 * * 2', '@nonsense', 'nonsense'])(
  '%s is shown as it is',
  (expression) => {
    expect(cronInWords(expression)).toBeUndefined();
  },
);
