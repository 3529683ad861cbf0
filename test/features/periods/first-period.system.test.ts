/** A schedule that gets a data period must not repeat the work of its last run without one. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Fields, Office } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const month = { data_period: { unit: 'MONTH' } } as const;
const remove = (): Promise<unknown> =>
  office.call('ScheduleService/DeleteSchedule', { task_id: 'bill', node_group: 'g' });
/** The effects of runs with a period. */
const billed = (): string[] => office.billed().filter(Boolean);

const changes: [string, (fields: Fields) => Promise<string>][] = [
  ['an update', async (fields) => (await office.update(fields)).warnings.join()],
  ['a replacement', (fields) => office.submit({ ...fields, replace_on_exist: true })],
  ['a delete and a submit', (fields) => remove().then(() => office.submit(fields))],
];

describe.each([
  ['a later time', { cron_expression: '0 9 20 * *', ...month }],
  ['no times', { cron_expression: '@never', ...month }],
])('a monthly schedule that gets a period and %s', (_name, fields) => {
  beforeEach(async () => {
    await office.until('01-10');
    await office.submit({ cron_expression: '0 9 1 * *', replace_on_exist: true });
    await office.until('02-03');
  });
  const leadUntil = async (time: string): Promise<void> => {
    await office.submit({ task_id: 'load', cron_expression: '0 9 15 * *', followers: ['bill'], ...month });
    await office.until(time);
  };

  it.each(changes)('by %s counts its last run for its period, and says so', async (_how, change) => {
    expect(await change(fields)).toContain('had no data_period, so it counts for the period of 2091-01;');
    await office.purge();
    await leadUntil('03-25');
    expect(billed()).toEqual(['2091-02-01']);
  });

  it('after the retention and a deployment that has submitted it unchanged does so too', async () => {
    await office.submit({ cron_expression: '0 9 1 * *', replace_on_exist: true });
    await office.purge();
    await office.update(fields);
    await leadUntil('03-25');
    expect(billed()).toEqual(['2091-02-01']);
  });

  it.each(changes.slice(0, 2))('by %s after the retention does so too', async (_how, change) => {
    await office.purge();
    await change(fields);
    await leadUntil('03-25');
    expect(billed()).toEqual(['2091-02-01']);
  });
});

it.each(changes)('an hourly schedule that becomes a daily one by %s runs the same day', async (_how, change) => {
  await office.until('01-02');
  await office.submit({ cron_expression: '0 * * * *' });
  await office.until('01-02T03:30');
  await change({ cron_expression: '0 22 * * *', data_period: { unit: 'DAY' } });
  await office.until('01-03');
  expect(billed()).toEqual(['2091-01-01']);
});

it('a failed run without a period leaves it open for the next schedule', async () => {
  await office.until('01-10');
  await office.submit({ cron_expression: '0 9 1 * *' });
  office.failing.add('bill');
  await office.until('02-03');
  office.failing.clear();
  await remove();
  await office.submit({ cron_expression: '0 9 20 * *', ...month });
  await office.until('02-25');
  expect(billed()).toEqual(['2091-01-01']);
});

it('a backfill leaves out the months of a schedule without a period in between', async () => {
  await office.until('01-10');
  await office.submit({ cron_expression: '0 9 1 * *', ...month });
  await office.until('02-03');
  await remove();
  await office.submit({ cron_expression: '0 9 2 * *' });
  for (const date of ['03-03', '04-03']) await office.until(date).then(() => office.purge());
  await remove();
  await office.submit({ cron_expression: '0 9 20 * *', ...month });
  await office.backfill('02-01');
  await office.until('05-25');
  expect(billed()).toEqual(['2091-01-01', '2091-04-01']);
});

describe('a follower without times that gets a period', () => {
  const lead = (cron: string): Promise<string> =>
    office.submit({ task_id: 'load', cron_expression: cron, followers: ['bill'], replace_on_exist: true });
  beforeEach(async () => {
    await office.until('01-30T12:00');
    await office.submit({ cron_expression: '@never' });
  });

  it.each([false, true])('does not repeat its monthly run (deleted by the retention: %s)', async (isPurged) => {
    await lead('0 9 1 * *');
    await office.until('02-03');
    if (isPurged) await office.purge();
    expect((await office.update(month)).warnings.join()).toContain('counts for the period of 2091-01;');
    await lead('0 9 1,4 * *');
    await office.until('03-05');
    expect(billed()).toEqual(['2091-02-01']);
  });

  it.each(['0 9 * * *', '0 9 4 * *'])('runs the month after one run behind a daily leader, now %s', async (cron) => {
    await office.until('02-02');
    await lead('0 9 * * *');
    await office.until('02-03');
    expect((await office.update(month)).warnings.join()).toContain('earlier runs had no data_period');
    await lead(cron);
    await office.until('02-05');
    expect(billed()).toEqual(['2091-01-01']);
  });

  it('runs the month if it has run each day, and warns', async () => {
    await lead('0 9 * * *');
    await office.until('02-03');
    expect((await office.update(month)).warnings.join()).toContain('earlier runs had no data_period');
    await office.until('02-05');
    expect(billed()).toEqual(['2091-01-01']);
  });
});

it('the last run counts by the zone that its schedule had', async () => {
  await office.until('01-10');
  await office.submit({ cron_expression: '0 2 1 * *', time_zone: '' });
  await office.until('02-03');
  await office.update({ cron_expression: '0 9 5 * *', time_zone: 'America/Los_Angeles', ...month });
  await office.until('03-06');
  expect(billed()).toEqual(['2091-02-01']);
});

it('a trigger in the morning does not count for the run of that night', async () => {
  await office.until('01-02');
  await office.submit({ cron_expression: '0 22 * * *' });
  await office.until('01-03T09:00');
  await office.call('ScheduleService/TriggerSchedule', { task_id: 'bill', node_group: 'g' });
  await office.until('01-03T10:00');
  await office.update({ data_period: { unit: 'DAY' } });
  await office.until('01-04');
  expect(billed()).toEqual(['2091-01-02']);
});

it('a run that has failed after saving work counts after the retention too', async () => {
  await office.until('01-10');
  await office.submit({ cron_expression: '0 9 1 * *' });
  office.failingLate.add('bill');
  await office.until('02-03');
  await office.purge();
  await office.update({ cron_expression: '0 9 20 * *', ...month });
  await office.until('02-25');
  expect(billed()).toEqual([]);
});

it('a failure from before the period is not retried once another run has done that period', async () => {
  await office.until('01-10');
  await office.submit({ cron_expression: '0 9 1 * *' });
  office.failing.add('bill');
  await office.until('02-01T09:10');
  office.failing.clear();
  const [failed] = (await office.call('AdminService/ListInstances', { node_group: 'g' })).instances;
  await office.update({ cron_expression: '30 9 1 * *', ...month });
  await office.until('02-01T09:40');
  await office.call('JobService/RetryJobs', { node_group: 'g', states: ['INSTANCE_STATE_FAILED'] });
  const byId = office.call('JobService/RetryJobs', { node_group: 'g', instance_id: failed?.instance_id ?? '' });
  await expect(byId).rejects.toThrow('same period is SUCCEEDED');
  await office.until('02-01T09:50');
  expect(billed()).toEqual(['2091-01-01']);
});
