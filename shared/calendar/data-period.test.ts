import { expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../grpc/codecs/job-codec.ts';
import { checkJob } from '../job/check-job.ts';
import { readJob } from '../job/read-job.ts';
import { fixedPeriodOf } from './data-period.ts';

const job = { task_id: 't', node_group: 'g' };

it.each([
  // Days of 23 and 25 hours.
  [{ unit: 'DAY' }, 'Europe/Berlin', '2026-03-30T00:30+02:00', '2026-03-29T00:00+01:00', '2026-03-30T00:00+02:00'],
  [{ unit: 'DAY' }, 'Europe/Berlin', '2026-10-26T23:30+01:00', '2026-10-25T00:00+02:00', '2026-10-26T00:00+01:00'],
  // Days whose midnight is skipped, and comes twice.
  [{ unit: 'DAY' }, 'America/Havana', '2026-03-09T06:00-04:00', '2026-03-08T01:00-04:00', '2026-03-09T00:00-04:00'],
  [{ unit: 'DAY' }, 'America/Havana', '2026-11-02T06:00-05:00', '2026-11-01T00:00-04:00', '2026-11-02T00:00-05:00'],
  [{ unit: 'DAY', offset: 0 }, '', '2026-05-05T00:00Z', '2026-05-05T00:00Z', '2026-05-06T00:00Z'],
  [{ unit: 'DAY', length: 7 }, '', '2026-05-05T09:00Z', '2026-04-28T00:00Z', '2026-05-05T00:00Z'],
  [{ unit: 'WEEK' }, 'Asia/Shanghai', '2026-10-04T23:00+08:00', '2026-09-21T00:00+08:00', '2026-09-28T00:00+08:00'],
  [{ unit: 'WEEK' }, 'Asia/Shanghai', '2026-10-05T00:00+08:00', '2026-09-28T00:00+08:00', '2026-10-05T00:00+08:00'],
  [{ unit: 'MONTH' }, 'Asia/Shanghai', '2027-01-01T00:00+08:00', '2026-12-01T00:00+08:00', '2027-01-01T00:00+08:00'],
  [{ unit: 'MONTH' }, '', '2028-03-31T12:00Z', '2028-02-01T00:00Z', '2028-03-01T00:00Z'],
  [{ unit: 'MONTH', offset: -15, length: 3 }, '', '2027-01-10T00:00Z', '2025-10-01T00:00Z', '2026-01-01T00:00Z'],
  [{ unit: 'HOUR' }, 'Asia/Kolkata', '2026-05-05T00:05+05:30', '2026-05-04T23:00+05:30', '2026-05-05T00:00+05:30'],
  [{ unit: 'HOUR' }, 'Europe/Berlin', '2026-10-25T02:05+01:00', '2026-10-25T02:00+02:00', '2026-10-25T02:00+01:00'],
])('%j in "%s" at %s is from %s until %s', (period, zone, at, from, until) => {
  const decoded = readJob(encodeJob(checkJob({ ...job, data_period: period, time_zone: zone })), false);
  expect(fixedPeriodOf(decoded.data_period ?? {}, zone, Date.parse(at))).toEqual({
    from: Date.parse(from),
    until: Date.parse(until),
    date: from.slice(0, 10),
  });
});

it('keeps given bounds, whatever the scheduled time', () => {
  const [from, until] = [new Date('2026-03-01T00:00+01:00'), new Date('2026-04-01T00:00+02:00')];
  const { data_period: period } = decodeJob(encodeJob(checkJob({ ...job, data_period: { from, until } })));
  expect(fixedPeriodOf(period ?? {}, 'Europe/Berlin', 0)).toEqual({ from: +from, until: +until, date: '2026-03-01' });
});

it.each([
  [{ data_period: {} }, 'give HOUR, DAY, WEEK or MONTH'],
  [{ data_period: { offset: -1, from: 1e12, until: 2e12 } }, 'or only from and until'],
  [{ data_period: { unit: 'DAY', from: 1e12 } }, 'without from, until and date'],
  [{ data_period: { from: 2e12, until: 1e12 } }, 'a time after from'],
  [{ data_period: { from: 1.7e9, until: 1.8e9 } }, 'that is in seconds'],
  [{ data_period: { unit: 'DAY' }, time_zone: 'Mars/Base' }, 'is not known'],
  [{ workflow: { steps: [{ name: 'a', job: { data_period: { unit: 'DAY' } } }] } }, 'give it to the workflow'],
])('refuses %j', (fields, text) => {
  expect(() => checkJob({ ...job, ...fields })).toThrow(text);
});
