import { expect, it } from 'vitest';
import { OpenTimes } from '../../../../shared/calendar/open-times.ts';
import { advanced, type Deadline, firstDeadline, resumed, type Success } from './deadlines.ts';
import type { Rule } from './rules.ts';

const hour = 3_600_000;
const ruleOf = (fields: Partial<Rule>): Rule =>
  ({ name: 'r', by: '', time_zone: '', after: 0, calendar: '', openTimes: () => undefined, ...fields }) as Rule;
const at = (text: string): number => Date.parse(`${text}Z`);
const success = (end: string, due = end): Success => ({ scheduledAt: at(due), dueAt: at(due), endedAt: at(end) });
const period = ({ countsAfter, dueAt }: Deadline): string[] =>
  [countsAfter, dueAt].map((time) => new Date(time).toISOString().slice(0, 16));

it('a new rule on working days takes a success since Friday for Monday', () => {
  const rule = ruleOf({ by: '0 6 * * 1-5' });
  expect(period(firstDeadline(rule, 'g', at('2026-12-27T12:00')))).toEqual(['2026-12-25T06:00', '2026-12-28T06:00']);
});

it('finds the last deadline in a calendar that opens only listed days', () => {
  const open = new OpenTimes(
    { rules: [{ days: ['MON-SUN'] }, { days: ['2026-12-22', '2026-12-29'], open: true }] },
    [],
  );
  const rule = ruleOf({ by: '0 6 * * *', time_zone: 'UTC', calendar: 'trading', openTimes: () => open });
  expect(period(firstDeadline(rule, 'g', at('2026-12-27T12:00')))).toEqual(['2026-12-22T06:00', '2026-12-29T06:00']);
});

it('follows the zone across the change to summer time', () => {
  const rule = ruleOf({ by: '0 6 * * *', time_zone: 'Europe/Berlin' });
  expect(period(firstDeadline(rule, 'g', at('2027-03-27T12:00')))).toEqual(['2027-03-27T05:00', '2027-03-28T04:00']);
});

it('remembers the success of a monthly job until its deadline', () => {
  const rule = ruleOf({ by: '0 6 28 * *' });
  const met = advanced(
    firstDeadline(rule, 'g', at('2027-01-01T00:00')),
    rule,
    success('2027-01-02T03:00'),
    at('2027-01-02T03:01'),
  );
  expect(period(advanced(met, rule, undefined, at('2027-01-28T06:00')))).toEqual([
    '2027-01-28T06:00',
    '2027-02-28T06:00',
  ]);
});

it('does not let a late success count for the next night too', () => {
  const rule = ruleOf({ by: '0 6 * * *' });
  const late = success('2027-01-02T07:30', '2027-01-02T02:00');
  const next = advanced(firstDeadline(rule, 'g', at('2027-01-01T12:00')), rule, late, late.endedAt + 10_000);
  expect([period(next), next.metAt]).toEqual([['2027-01-02T07:30', '2027-01-03T06:00'], 0]);
});

it.each([
  ['2027-01-03T02:00', '2027-01-03T02:10'],
  ['2027-01-09T02:00', '2027-01-09T02:10'],
])('lets the regular run of %s meet its own deadline after a miss', (due, end) => {
  const rule = ruleOf({ by: '0 6 * * *', after: 6 * hour });
  const next = advanced(firstDeadline(rule, 'g', at('2027-01-01T12:00')), rule, success(end, due), at(end));
  expect([next.dueAt, next.metAt]).toEqual([at(due) + 4 * hour, at(end)]);
});

it('keeps the last success when the times of a rule change', () => {
  const [rule, end] = [ruleOf({ by: '0 6 28 * *' }), '2027-01-02T03:00'];
  const met = advanced(firstDeadline(rule, 'g', at('2027-01-01T00:00')), rule, success(end), at(end));
  const now = at('2027-01-20T00:00');
  expect(resumed(met, ruleOf({ by: '0 9 28 * *' }), 'g', now).metAt).toBe(at(end));
  expect(period(resumed(met, ruleOf({ after: 31 * 24 * hour }), 'g', now))).toEqual([end, '2027-02-02T03:00']);
});

it('with both fields, only a success shortly before the deadline counts', () => {
  const rule = ruleOf({ by: '0 6 * * *', after: 6 * hour });
  expect(period(firstDeadline(rule, 'g', at('2027-01-01T12:00')))).toEqual(['2027-01-02T00:00', '2027-01-02T06:00']);
});

it('with a duration, the deadline counts from the making of the rule, and then from each success', () => {
  const rule = ruleOf({ after: 25 * hour });
  const first = firstDeadline(rule, 'g', at('2027-01-01T12:00'));
  expect(period(first)).toEqual(['2027-01-01T12:00', '2027-01-02T13:00']);
  expect(period(advanced(first, rule, success('2027-01-02T02:00'), at('2027-01-02T02:01')))).toEqual([
    '2027-01-02T02:00',
    '2027-01-03T03:00',
  ]);
});
