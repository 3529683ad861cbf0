/** A period that has had a run gets another chance: by a new schedule of the same name, or by a leader. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Runner } from '../../../services/task-tracker/index.ts';
import { newId } from '../../../shared/ids.ts';
import type { PlayedWorker } from '../../harness/played/stage.ts';
import { type Fields, Office, timeOf } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const name = { task_id: 'bill', node_group: 'g' };
const month = { data_period: { unit: 'MONTH', offset: 0 } } as const;
const follower = { cron_expression: '@never', data_period: { unit: 'MONTH', offset: -1 } } as const;
const atMostOnce = { on_worker_loss: 'FAIL' } as const;
const months = (...numbers: number[]): string[] => numbers.map((each) => `2091-0${each}-01`);
const remove = (): Promise<unknown> => office.call('ScheduleService/DeleteSchedule', name);
const trigger = (task: string, time?: string): Promise<unknown> =>
  office.call('ScheduleService/TriggerSchedule', { ...name, task_id: task, scheduled_time: timeOf(time ?? 0) });

async function retryFailed(task = 'bill'): Promise<void> {
  const { jobs } = await office.call('JobService/RetryJobs', {
    ...name,
    task_id: task,
    states: ['INSTANCE_STATE_FAILED'],
  });
  expect(jobs.filter(({ reason }) => reason !== '')).toEqual([]);
}

async function purgeOn(date: string): Promise<void> {
  await office.until(date);
  await office.purge();
}

async function purgeUnseenOn(date: string): Promise<void> {
  await office.until(date);
  await office.purgeUnseen();
}

async function failUntil(date: string, failing = office.failing): Promise<void> {
  failing.add('bill');
  await office.until(date);
  failing.clear();
}

describe('a schedule that is made again', () => {
  const again = { cron_expression: '0 9 20 * *', ...month };
  const leftOut = /^2091-01-20T09:00.* is left out, because the period of 2091-01 has had its run/;
  beforeEach(async () => {
    await office.submit({ cron_expression: '0 9 1 * *', ...month });
  });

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

  it.each<[string, (() => Promise<unknown>)[]]>([
    ['after the delete', [remove, () => purgeOn('01-15')]],
    ['before the delete', [() => purgeOn('01-15'), remove]],
    ['after a failed retry', [remove, retryFailed, () => failUntil('01-03'), () => purgeOn('01-15')]],
    ['between two deletes', [remove, () => office.submit(again), () => purgeOn('01-15'), remove]],
    ['after two deletes', [remove, () => office.submit(again), remove, () => purgeOn('01-15')]],
  ])('runs a failed period whose runs the retention has deleted %s', async (_name, steps) => {
    await failUntil('01-01T10:00');
    for (const step of steps) await step();
    expect(await office.submit(again)).toBe('');
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it.each([{}, { suspended: true }, { end_time: Date.UTC(2091, 0, 25) }])(
    'names the time that it leaves out for a run of unknown outcome, also to a resent submit, with %j',
    async (fields) => {
      await failUntil('01-02');
      await remove();
      await purgeUnseenOn('01-15');
      const job = { ...again, ...fields, instance_id: newId(office.now) };
      expect(await office.submit(job)).toMatch(leftOut);
      expect(await office.submit(job)).toMatch(leftOut);
    },
  );

  it.each<[string, (() => Promise<unknown>)[]]>([
    ['a retry', [retryFailed, () => purgeUnseenOn('01-10'), remove]],
    ['a backfill', [() => office.backfill('01-01'), () => purgeUnseenOn('01-10'), remove]],
    ['a retry after the delete', [remove, retryFailed, () => purgeUnseenOn('01-10')]],
    [
      'the next schedule',
      [remove, () => office.submit({ ...again, cron_expression: '0 9 5 * *' }), () => purgeUnseenOn('01-10'), remove],
    ],
  ])('does not trust a kept failure if the success of %s was not kept', async (_name, steps) => {
    await failUntil('01-01T10:00');
    await office.purge();
    for (const step of steps) await step();
    expect(await office.submit(again)).toMatch(leftOut);
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it('does not retry the failed retry of a period that the next schedule has billed', async () => {
    await failUntil('01-01T09:10');
    await remove();
    await retryFailed();
    await failUntil('01-01T09:20');
    await office.submit({ ...again, cron_expression: '30 9 1 * *' });
    await office.until('01-01T09:40');
    await remove();
    await retryFailed();
    await office.until('01-02');
    expect(office.billed()).toEqual(months(1));
  });

  it('retries a failed retry after one for another period has succeeded', async () => {
    await office.until('02-01');
    office.failing.add('bill');
    await office.until('02-01T09:10');
    await trigger('bill', '01-01T09:00');
    await office.until('02-01T09:20');
    await remove();
    for (const minute of [30, 40, 50]) {
      await retryFailed();
      await office.until(`02-01T09:${minute}`);
      office.failing.clear();
    }
    expect(office.billed()).toEqual(months(1, 2, 1));
  });

  it('runs a failed period whose retry was refused', async () => {
    await failUntil('01-01T10:00');
    await remove();
    const [failed] = (await office.call('AdminService/ListInstances', name)).instances;
    await office.submit({ trigger_time: timeOf('01-03'), time_zone: '', replace_on_exist: true });
    const { jobs } = await office.call('JobService/RetryJobs', {
      node_group: 'g',
      instance_id: failed?.instance_id ?? '',
    });
    expect(jobs.map(({ outcome }) => outcome)).toEqual(['RETRY_OUTCOME_DUPLICATE_IGNORED']);
    await purgeOn('01-15');
    await office.submit(again);
    await office.until('01-25');
    expect(office.billed()).toEqual(['', ...months(1)]);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['a second retry', retryFailed],
    ['a trigger', () => trigger('bill')],
    [
      'a retry while it is deleted once more',
      async () => {
        await remove();
        await retryFailed();
        await office.until('01-04');
        await office.submit(again);
      },
    ],
  ])('does not run a failed period that %s has made up for', async (_name, repair) => {
    await failUntil('01-01T09:10');
    await retryFailed();
    await failUntil('01-01T09:20');
    await remove();
    await office.submit(again);
    await repair();
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it.each([
    ['02-25', [2]],
    ['03-25', []],
  ])('on %s lists the months %j, whose time has passed in between, as missed', async (date, missed) => {
    await office.until('01-30');
    await remove();
    await office.until(date);
    expect(await office.submit(again)).toMatch(/period of 2091-02.*backfill/);
    await office.until('04-25');
    expect((await office.passed()).map((each) => each.date)).toEqual(months(...missed));
    await office.backfill('01-01');
    await office.until('04-26');
    expect(office.billed().toSorted()).toEqual(months(1, 2, 3, 4));
  });

  it.each([false, true])('knows its periods after a change of the unit is undone (deleted: %s)', async (isDeleted) => {
    const warnings: string[] = [];
    await purgeOn('01-05');
    for (const fields of [{ data_period: { unit: 'DAY' } } as const, {}]) {
      if (isDeleted) await remove();
      warnings.push(await office.submit({ ...again, ...fields, replace_on_exist: true }));
      await office.until(office.now + 60_000);
    }
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1, 2));
    expect(warnings).toEqual([expect.stringContaining('different boundaries'), expect.stringMatching(leftOut)]);
  });

  it('warns of a failed period whose time has passed', async () => {
    await failUntil('01-25');
    await remove();
    expect(await office.submit(again)).toMatch(/period of 2091-01.*backfill/);
  });

  it.each([
    ['stored', (date: string) => office.until(date)],
    ['deleted', purgeOn],
    ['deleted unseen', purgeUnseenOn],
  ])('does not run a missed period whose retry without a schedule is %s', async (_name, passTo) => {
    await office.update({ misfire_policy: { action: 'SKIP' } });
    await office.outage('01-01T10:00');
    await office.until('01-01T10:05');
    await remove();
    await office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_MISSED'] });
    await passTo('01-02');
    expect(await office.submit(again)).toMatch(leftOut);
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it('warns of the open period when it becomes a follower', async () => {
    await office.until('02-01');
    const { warnings } = await office.update({ cron_expression: '@never' });
    expect(warnings).toEqual([expect.stringMatching(/only upstream schedules.*2091-02-01/)]);
  });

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
  const openJanuary = /unless an upstream schedule starts this schedule again for the period of 2091-01/;
  const leader = { task_id: 'load', cron_expression: '0 9 * * THU', followers: ['bill'] };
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
    expect([office.billed(), warning]).toEqual([months(1, 2), expect.stringContaining('2091-01 has had its run')]);
  });

  it('runs a failed period when it is made again, though the retention passes first', async () => {
    await failUntil('02-02');
    await remove();
    expect(await office.submit(follower)).toMatch(openJanuary);
    await purgeOn('02-05');
    await office.until('03-10');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it('runs a failed period when it is made again after the retention', async () => {
    await failUntil('02-02');
    await remove();
    await purgeOn('02-05');
    expect(await office.submit(follower)).toMatch(openJanuary);
    await failUntil('02-09');
    await purgeOn('02-10');
    await office.until('03-10');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it.each<[string, (() => Promise<unknown>)[]]>([
    ['whose success was not kept', [retryFailed, () => purgeUnseenOn('02-05')]],
    [
      'between two schedules',
      [remove, retryFailed, () => office.until('02-01T10:10'), () => office.submit(follower), () => purgeOn('02-05')],
    ],
  ])('does not repeat a period after a retry %s', async (_name, steps) => {
    await failUntil('02-01T10:00');
    await office.purge();
    for (const step of steps) await step();
    await office.until('03-10');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it.each([
    ['after a success', '02-01T09:50', false],
    ['before one', '02-01T09:35', false],
    ['when it is deleted', '02-01T09:50', true],
  ])('bills once when its failed runs are retried %s', async (_name, date, isDeleted) => {
    await office.update({ cron_expression: '0,20,40 9 * * THU' }, 'load');
    await failUntil('02-01T09:30');
    await office.until(date);
    if (isDeleted) await remove();
    await retryFailed();
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1));
  });

  it.each(['@never', '0 9 20 * *'])('keeps a billed period closed after a failed trigger, as %s', async (cron) => {
    await purgeOn('02-03');
    await trigger('bill');
    await failUntil('02-04');
    await remove();
    await office.submit({ ...follower, cron_expression: cron });
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1));
  });

  it('is started until it succeeds, also after a failed retry', async () => {
    await failUntil('02-01T09:10');
    await retryFailed();
    await failUntil('02-16');
    await office.until('02-25');
    expect(office.billed()).toEqual(months(1));
  });

  it('lists the period as missed whose time has passed when it gets times', async () => {
    await office.until('02-25');
    await office.update({ followers: [] }, 'load');
    await office.until('03-10');
    await office.update({ cron_expression: '0 9 5 * *' });
    await office.until('04-10');
    expect([office.billed(), (await office.passed()).map(({ date }) => date)]).toEqual([months(1, 3), months(2)]);
  });

  it('warns when it is made again with another unit', async () => {
    await office.until('02-02');
    await remove();
    expect(await office.submit({ ...follower, data_period: { unit: 'WEEK' } })).toContain('different boundaries');
  });

  it('does not run again when a week is repeated', async () => {
    await office.until('02-10');
    for (const time of ['02-01T09:00', '02-08T09:00']) await trigger('load', time);
    await office.until('02-11');
    expect(office.billed()).toEqual(months(1));
  });

  it.each<Fields>([
    atMostOnce,
    { ...atMostOnce, cron_expression: '0 9 1 * *' },
    { workflow: { steps: [{ name: 'charge', job: atMostOnce }] } },
    { ...atMostOnce, type: 'prepared', sharding: { count: 1 } },
  ])('with %j does not repeat an at-most-once run whose worker was killed', async (fields) => {
    const charged: string[] = [];
    const startWorker = (): Promise<PlayedWorker> =>
      office.stage.startWorker('once', (host) => {
        const charge: Runner = async ({ period }) => {
          if (period === undefined) return;
          charged.push(period.date);
          await host.spend(120_000);
        };
        return { runners: { default: charge, prepared: { before: charge, run: () => undefined } } };
      });
    const worker = await startWorker();
    await office.submit({ ...follower, ...fields, node_group: 'once' });
    await office.submit({ ...leader, node_group: 'once' });
    await office.until('02-01T09:01');
    await office.stage.kill(worker);
    await startWorker();
    await office.until('02-05');
    await office.call('ScheduleService/BackfillSchedule', {
      ...name,
      node_group: 'once',
      time_from: timeOf('02-01'),
    });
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

describe('a monthly follower of a monthly leader', () => {
  const leader = { ...follower, task_id: 'load', cron_expression: '0 9 1 * *', followers: ['bill'] };
  beforeEach(async () => {
    await office.until('02-01');
    await office.submit(follower);
  });

  it.each([{}, { data_period: null }])(
    'runs again when the leader is repeated, down the chain (%j)',
    async (fields) => {
      await office.submit({ ...follower, task_id: 'between', followers: ['bill'] });
      await office.submit({ ...leader, ...fields, followers: ['between'] });
      await office.until('02-02');
      await trigger('load', '02-01T09:00');
      await office.until('02-03');
      expect(office.billed()).toEqual(months(1, 1));
    },
  );

  it('does not repeat saved work when the leader is repeated', async () => {
    await office.submit(leader);
    await failUntil('02-02', office.failingLate);
    await trigger('load');
    await office.until('02-03');
    expect(office.billed()).toEqual(months(1));
  });

  it('runs once if the leader is triggered before its time', async () => {
    await office.submit(leader);
    await trigger('load');
    await office.until('02-03');
    expect(office.billed()).toEqual(months(1));
  });

  it('runs once if the leader then fails at its time, and is retried', async () => {
    await office.submit(leader);
    await trigger('load');
    await office.until('02-01T08:00');
    office.failing.add('load');
    await failUntil('02-01T09:10');
    await retryFailed('load');
    await office.until('02-03');
    expect([office.billed('load'), office.billed()]).toEqual([months(1, 1), months(1)]);
  });

  it('runs once behind a follower that two leaders start', async () => {
    await office.submit({ task_id: 'between', cron_expression: '@never', followers: ['bill'] });
    for (const task of ['one', 'two']) await office.submit({ ...leader, task_id: task, followers: ['between'] });
    await office.until('03-03');
    expect(office.billed()).toEqual(months(1, 2));
  });
});

it('all periods that were shifted to the one time between two schedules are listed as missed', async () => {
  const daily = {
    cron_expression: '0 9 * * *',
    calendar: { name: 'c', shift: 'NEXT' },
    data_period: { unit: 'DAY', offset: 0 },
  } as const;
  await office.submit(daily);
  await office.until('01-08T08:00');
  await remove();
  await office.until('01-08T10:00');
  await office.submit(daily);
  await office.until('01-10');
  expect((await office.passed()).map(({ date }) => date).toSorted()).toEqual([
    '2091-01-06',
    '2091-01-07',
    '2091-01-08',
  ]);
});
