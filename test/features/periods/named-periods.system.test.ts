/** Operators name periods, see which are open, and skip a time. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { NewTrigger } from '../../../services/job-client/schedules/schedules.ts';
import { eventually } from '../../kit/eventually.ts';
import { Office, timeOf } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const bill = { task_id: 'bill', node_group: 'g' };
const monthly = { cron_expression: '0 9 1 * *', data_period: { unit: 'MONTH' } } as const;
const daily = { cron_expression: '0 9 * * *', data_period: { unit: 'DAY' } } as const;
const pass = (): Promise<void> => office.until(office.now + 60_000);
const trigger = (fields: Omit<NewTrigger, 'task_id' | 'node_group'>): Promise<void> =>
  office.stage.during(office.stage.client.schedules.trigger({ ...bill, ...fields })).then(pass);
const backfill = (period: string): Promise<void> =>
  office.call('ScheduleService/BackfillSchedule', { ...bill, period }).then(pass);
const states = async (period: string): Promise<string[]> =>
  (await office.call('ScheduleService/ListPeriods', { ...bill, period })).periods.map(
    (each) => `${each.period} ${each.state}`,
  );

async function untilOpen(...periods: string[]): Promise<void> {
  await eventually(async () => {
    await pass();
    await office.call('AlertService/ListProblems', {});
    return (await office.call('ScheduleService/GetSchedule', bill)).schedule?.open_periods.join() === periods.join();
  });
}

it.each([
  ['in UTC', {}],
  ['in Auckland', { time_zone: 'Pacific/Auckland' }],
  // 1 April is a Sunday, so March is billed on 30 March.
  ['with a shift', { calendar: { name: 'c', shift: 'PREVIOUS' } }],
  ['with an offset', { data_period: { unit: 'MONTH', offset: -2 } }],
] as const)('a trigger and a backfill run the months that they name, %s', async (_name, fields) => {
  await office.until('05-10');
  await office.submit({ ...monthly, ...fields });
  await trigger({ period: '2091-02' });
  expect(await states('2091-01..2091-02')).toEqual(['2091-01 missing', '2091-02 done']);
  await backfill('2090-12..2091-03');
  await trigger({ period: '2091-03' });
  expect(office.billed()).toEqual(['2091-02-01', '2090-12-01', '2091-01-01', '2091-03-01', '2091-03-01']);
  const { instances } = await office.call('AdminService/ListInstances', bill);
  expect(instances.map(({ period }) => period)).toEqual(['2091-03', '2091-03', '2091-01', '2090-12', '2091-02']);
  await expect(trigger({ period: '2091-05' })).rejects.toThrow('not due yet');
  await expect(trigger({ period: '2091-02-15' })).rejects.toThrow('are months');
});

it('a month names its days for a backfill, and a local hour its instant', async () => {
  await office.until('03-10');
  await office.submit(daily);
  await expect(trigger({ period: '2091-02' })).rejects.toThrow('it covers 28 periods');
  for (const bad of ['2091-02-30', 'February', '2091-03..2091-01', '2091-02..'])
    await expect(backfill(bad)).rejects.toThrow(/^period/);
  await backfill('2091-02');
  expect([office.billed().length, office.billed().at(-1)]).toEqual([28, '2091-02-28']);
  await office.update({ cron_expression: '@never', data_period: { unit: 'HOUR' }, time_zone: 'Asia/Kolkata' });
  await trigger({ period: '2091-03-01T10' });
  expect(office.bills.at(-1)?.from).toBe(timeOf('03-01T04:30'));
});

it('a failed month stays open through other successes, a sample, a restart and the retention', async () => {
  await office.until('01-20');
  await office.submit(monthly);
  office.failing.add('bill');
  await office.until('02-01T09:10');
  office.failing.clear();
  await trigger({ period: '2090-12' });
  await trigger({ payload: 'acme', sample: true });
  await untilOpen('2091-01');
  expect(await states('2091-01')).toEqual(['2091-01 failed']);
  await office.stage.restartTracker();
  await office.until('03-02');
  await office.purge();
  await untilOpen('2091-01');
  expect((await office.call('ScheduleService/ListSchedules', { failing: true })).schedules).toHaveLength(1);
  await trigger({ period: '2091-01' });
  await untilOpen();
  expect((await office.call('ScheduleService/ListSchedules', { failing: true })).schedules).toEqual([]);
});

it('a backfill marks only the failure of its own period as repaired', async () => {
  await office.submit(daily);
  office.failing.add('bill');
  await office.until('01-02T10:00');
  office.failing.clear();
  await backfill('2090-12-31');
  const { instances } = await office.call('AdminService/ListInstances', { states: ['INSTANCE_STATE_FAILED'] });
  expect(instances.map(({ period, repaired }) => [period, repaired])).toEqual([
    ['2091-01-01', false],
    ['2090-12-31', true],
  ]);
});

it('a program that triggers each run with a payload starts its followers, also after a failure', async () => {
  await office.until('01-01T01:00');
  await office.submit({ ...daily, task_id: 'mail', cron_expression: '@never' });
  await office.submit({ ...daily, cron_expression: '@never', followers: ['mail'] });
  office.failing.add('bill');
  await trigger({ payload: 'file-1', whole_period: true });
  office.failing.clear();
  await trigger({ payload: 'file-1', whole_period: true });
  expect(office.billed('mail')).toEqual(['2090-12-31']);
});

it('a sample does not take the period of a follower from its leader', async () => {
  await office.until('01-01T01:00');
  await office.submit({ ...daily, cron_expression: '@never' });
  await office.submit({ ...daily, task_id: 'load', followers: ['bill'] });
  await trigger({ payload: 'acme', sample: true });
  await office.until('01-01T10:00');
  expect(office.billed()).toEqual(['2090-12-31', '2090-12-31']);
});

it.each([daily, { cron_expression: '0 9 * * *' }])(
  'a skip outlasts a deployment and a restart, and can be undone: %j',
  async (job) => {
    await office.submit(job);
    await office.call('ScheduleService/SkipNextTime', bill);
    expect((await office.call('ScheduleService/SkipNextTime', bill)).schedule?.skipped_time).toBe(
      timeOf('01-01T09:00'),
    );
    await office.submit({ ...job, replace_on_exist: true });
    await office.outage('01-01T09:30');
    await office.until('01-02T10:00');
    for (const undo of [false, true]) await office.call('ScheduleService/SkipNextTime', { ...bill, undo });
    await office.until('01-03T10:00');
    expect(office.bills.map(({ scheduledAt }) => scheduledAt)).toEqual(['01-02T09:00', '01-03T09:00'].map(timeOf));
    expect([
      (await office.passed()).length,
      (await office.call('AlertService/ListProblems', { node_group: 'g' })).problems.filter((each) => each.node_group),
    ]).toEqual([1, []]);
    await office.call('ScheduleService/SuspendSchedule', bill);
    await expect(office.call('ScheduleService/SkipNextTime', bill)).rejects.toThrow('has no next time');
  },
);

it.each([[[]], [['bill', 'load']]])(
  'followers wait for the scheduled run after a sample, with follows_all %j',
  async (all) => {
    await office.until('01-01T01:00');
    await office.submit({ ...daily, task_id: 'mail', cron_expression: '@never', follows_all: all });
    await office.submit({ ...daily, followers: ['mail'] });
    if (all.length > 0)
      await office.submit({ ...daily, task_id: 'load', cron_expression: '0 8 * * *', followers: ['mail'] });
    await trigger({ payload: 'acme', sample: true });
    await office.until('01-01T08:30');
    expect(office.billed('mail')).toEqual([]);
    await office.until('01-01T10:00');
    expect(office.billed('mail')).toEqual(['2090-12-31']);
  },
);

it('only an update that moves a skipped time warns of it', async () => {
  await office.submit(daily);
  await office.call('ScheduleService/SkipNextTime', bill);
  expect((await office.update({ priority: 5 })).warnings).toEqual([]);
  expect((await office.update({ cron_expression: '0 10 * * *' })).warnings.join()).toContain('skip it again');
});
