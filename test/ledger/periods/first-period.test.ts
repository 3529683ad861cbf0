/** A schedule that gets a data period must not repeat the work of its last run without one. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Fields, Office } from './office.js';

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
    await office.submit({ cron_expression: '0 9 1 * *' });
    await office.until('02-03');
  });
  const leadUntil = async (time: string): Promise<void> => {
    await office.submit({ task_id: 'load', cron_expression: '0 9 15 * *', followers: ['bill'], ...month });
    await office.until(time);
  };

  it.each(changes)('by %s counts its last run for its period, and says so', async (_how, change) => {
    expect(await change(fields)).toContain('had no data_period, so it counts for the period of 2091-01-01');
    await office.purge();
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
