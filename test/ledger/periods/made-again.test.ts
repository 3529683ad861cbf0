/** A period that has had a run gets another chance: by a new schedule of the same name, or by a leader. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PlayedWorker } from '../stage.js';
import { Office } from './office.js';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const name = { task_id: 'bill', node_group: 'g' };
const month = { data_period: { unit: 'MONTH', offset: 0 } } as const;
const months = (...numbers: number[]): string[] => numbers.map((each) => `2091-0${each}-01`);
const remove = (): Promise<unknown> => office.call('ScheduleService/DeleteSchedule', name);

async function purgeOn(date: string): Promise<void> {
  await office.until(date);
  await office.purge();
}

async function failUntil(date: string, failing = office.failing): Promise<void> {
  failing.add('bill');
  await office.until(date);
  failing.clear();
}

describe('a schedule that is made again', () => {
  const again = { cron_expression: '0 9 20 * *', ...month };
  const leftOut = /^2091-01-20T09:00.* is left out, because the period of 2091-01-01 has had its run/;
  beforeEach(async () => void (await office.submit({ cron_expression: '0 9 1 * *', ...month })));

  it('repeats no period whose run the retention has deleted, by a later time or by a backfill', async () => {
    await office.until('03-10');
    await remove();
    await purgeOn('03-15');
    await office.submit(again);
    await office.backfill('01-01');
    await office.until('04-25');
    expect(office.billed()).toEqual(months(1, 2, 3, 4));
  });

  it.each([false, true])(
    'runs a failed period, though the retention passes first (suspended: %s)',
    async (suspended) => {
      await failUntil('01-02');
      await remove();
      expect(await office.submit({ ...again, suspended })).toBe('');
      await purgeOn('01-15');
      await office.call('ScheduleService/ResumeSchedule', name);
      await office.until('01-25');
      expect(office.billed()).toEqual(months(1));
    },
  );

  it.each([{}, { suspended: true }, { end_time: Date.UTC(2091, 0, 25) }])(
    'names the time that it leaves out for a run of unknown outcome, with %j',
    async (fields) => {
      await failUntil('01-02');
      await remove();
      await purgeOn('01-15');
      expect(await office.submit({ ...again, ...fields })).toMatch(leftOut);
    },
  );

  it('names the time that a replacement leaves out', async () => {
    await failUntil('01-02');
    expect(await office.submit({ cron_expression: '0 9 1 * *', ...month, replace_on_exist: true })).toBe('');
    expect(await office.submit({ ...again, replace_on_exist: true })).toMatch(leftOut);
  });

  it('does not repeat the saved work of a failed run', async () => {
    await failUntil('01-02', office.failingLate);
    await remove();
    const warning = await office.submit(again);
    await office.until('02-25');
    expect([office.billed(), warning]).toEqual([months(1, 2), expect.stringMatching(leftOut)]);
  });
});

describe('a monthly follower of a weekly leader', () => {
  const leader = { task_id: 'load', cron_expression: '0 9 * * THU', followers: ['bill'] };
  const follower = { cron_expression: '@never', data_period: { unit: 'MONTH', offset: -1 } } as const;
  beforeEach(async () => {
    await office.until('02-01');
    await office.submit(follower);
    await office.submit(leader);
  });

  it('repeats no period when it is made again after the retention', async () => {
    await office.until('02-02');
    await remove();
    await purgeOn('02-05');
    const warning = await office.submit(follower);
    await office.until('03-10');
    expect([office.billed(), warning]).toEqual([months(1, 2), expect.stringContaining('2091-01-01 has had its run')]);
  });

  it('runs a failed period when it is made again, though the retention passes first', async () => {
    await failUntil('02-02');
    await remove();
    expect(await office.submit(follower)).toBe('');
    await purgeOn('02-05');
    await office.until('03-10');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it('does not repeat an at-most-once run whose worker was killed', async () => {
    const charged: string[] = [];
    const startWorker = (): Promise<PlayedWorker> =>
      office.stage.startWorker('once', (host) => ({
        runners: {
          default: async ({ period }) => {
            if (period === undefined) return;
            charged.push(period.date);
            await host.spend(120_000);
          },
        },
      }));
    const worker = await startWorker();
    await office.submit({ ...follower, node_group: 'once', on_worker_loss: 'FAIL' });
    await office.submit({ ...leader, node_group: 'once' });
    await office.until('02-01T09:01');
    await office.stage.kill(worker);
    await startWorker();
    await office.until('03-10');
    expect(charged).toEqual(months(1, 2));
  });

  it.each([false, true])('does not repeat the saved work of a failed run (deleted: %s)', async (isDeleted) => {
    await failUntil('02-02', office.failingLate);
    if (isDeleted) await purgeOn('02-05');
    await office.until('03-10');
    expect(office.billed()).toEqual(months(1, 2));
  });
});
