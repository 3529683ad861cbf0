/** A trigger must run the period that the operator means, and say if it repeats one. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { derivedId } from '../../../shared/ids.ts';
import { type Fields, Office, timeOf } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const month = { data_period: { unit: 'MONTH' } } as const;
const day = { data_period: { unit: 'DAY' } } as const;

/** Returns the warnings. */
async function trigger(time?: string): Promise<string> {
  const request = { task_id: 'bill', node_group: 'g', scheduled_time: time ? timeOf(time) : 0 };
  const { warnings } = await office.call('ScheduleService/TriggerSchedule', request);
  await office.until(office.now + 60_000);
  return warnings.join();
}

const preview = (): Promise<object> =>
  office.call('ScheduleService/PreviewTrigger', { task_id: 'bill', node_group: 'g' });

async function failUntil(time: string, tasks = office.failing): Promise<void> {
  tasks.add('bill');
  await office.until(time);
  tasks.clear();
}

/** Submits a schedule with its own times, or a follower of one. */
async function submit(isFollower: boolean, fields: Fields): Promise<void> {
  if (isFollower) await office.submit({ cron_expression: '@never', data_period: fields.data_period ?? null });
  await office.submit({ ...fields, ...(isFollower && { task_id: 'load', followers: ['bill'] }) });
}

describe.each([
  ['a schedule with times', false],
  ['a follower', true],
])('a trigger of %s', (_name, isFollower) => {
  const nightly = { cron_expression: '0 22 * * *', ...day };

  it('repairs the failure of last night, before the time of the next period', async () => {
    await office.until('01-02');
    await submit(isFollower, nightly);
    await failUntil('01-03T09:00');
    expect(await trigger()).toContain('is for the period of 2091-01-01');
    await office.until('01-04T23:00');
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-02', '2091-01-03']);
  });

  it('is refused while that repair is live, and runs after it', async () => {
    await office.until('01-02');
    await submit(isFollower, nightly);
    await failUntil('01-03T09:00');
    await office.stage.during(office.stage.client.limits.setGroup({ node_group: 'g', paused: true }));
    await trigger();
    for (const time of [undefined, '01-02T22:00'])
      await expect(trigger(time)).rejects.toThrow(/period of 2091-01-01 is being repaired/);
    await office.stage.during(office.stage.client.limits.setGroup({ node_group: 'g', paused: false }));
    await office.until('01-03T09:10');
    expect(await trigger('01-02T22:00')).toMatch(/2091-01-01 has had a run .* may repeat its work/);
    expect(await trigger()).toContain('so this one is for the period of 2091-01-02');
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-01', '2091-01-02']);
  });

  it.each([false, true])('returns its run if it is repeated with its id (half done: %s)', async (isHalfDone) => {
    await office.until('01-02');
    await submit(isFollower, nightly);
    await failUntil('01-03T09:00');
    if (isHalfDone) office.failingLate.add('bill');
    const request = { task_id: 'bill', node_group: 'g', instance_id: derivedId('repair', office.now) };
    for (const time of ['01-03T09:01', '01-03T09:02']) {
      expect((await office.call('ScheduleService/TriggerSchedule', request)).instance_id).toBe(request.instance_id);
      await office.until(time);
    }
    expect(office.billed()).toEqual(['2091-01-01']);
  });

  it('repairs a monthly failure that the retention has deleted', async () => {
    await office.until('02-01');
    await submit(isFollower, { cron_expression: '0 9 5 * *', ...month });
    await failUntil('02-06');
    await office.purge();
    await office.until('03-02');
    await trigger();
    await office.until('03-06');
    expect(office.billed()).toEqual(['2091-01-01', '2091-02-01']);
  });

  it('repairs a failure on a day to which the calendar has moved it ahead', async () => {
    // 1 April is a Sunday.
    await office.until('02-10');
    await submit(isFollower, { cron_expression: '0 9 1 * *', calendar: { name: 'c', shift: 'PREVIOUS' }, ...month });
    await office.until('03-29');
    await failUntil('03-30T12:00');
    await trigger();
    await office.until('04-03');
    expect(office.billed()).toEqual(['2091-02-01', '2091-03-01']);
  });

  it('names the last period if it is half done, and runs the present one', async () => {
    await office.until('01-02');
    await submit(isFollower, nightly);
    await failUntil('01-03T09:00', office.failingLate);
    expect(await preview()).toMatchObject({
      period: '2091-01-02',
      work: [{ period: '2091-01-01', state: 'half_done' }],
    });
    expect(await trigger()).toMatch(/period of 2091-01-01 .* "lts job retry \S+"/);
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-02']);
  });

  it('repeats a half-done period with a warning, which a preview shows beforehand', async () => {
    await office.until('01-02');
    await submit(isFollower, nightly);
    expect(await preview()).toMatchObject({ period: '2091-01-01', work: [] });
    await failUntil('01-02T22:10', office.failingLate);
    expect(await preview()).toMatchObject({ period: '2091-01-01', work: [{ state: 'half_done' }] });
    expect(await trigger()).toContain('may have done part of its work, so this one may repeat that part');
    expect(await preview()).toMatchObject({ work: [{ state: 'done' }] });
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-01']);
  });

  it('keeps the period of a given time, and warns only if it repeats one', async () => {
    await office.until('01-02');
    await submit(isFollower, nightly);
    await failUntil('01-03T22:10');
    expect(await trigger('01-02T22:00')).toBe('');
    expect(await trigger()).toBe('');
    await office.until('01-03T23:30');
    expect(await trigger()).toContain('the period of 2091-01-02 has had a run');
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-02', '2091-01-02']);
  });
});

it('a trigger ahead of the time of its period says that the period will run again', async () => {
  await office.until('02-01');
  await office.submit({ cron_expression: '0 9 5 * *', ...month });
  expect(await trigger()).toContain('the period of 2091-01 runs again at 2091-02-05T09:00:00Z');
});

it.each(['@never', '0 22 * * *'])(
  'daily triggers of the suspended schedule %s lose no day to a failure',
  async (cron) => {
    await office.until('01-02T09:00');
    await office.submit({ cron_expression: cron, ...day });
    await office.call('ScheduleService/SuspendSchedule', { task_id: 'bill', node_group: 'g' });
    office.failing.add('bill');
    for (const date of ['01-03', '01-04', '01-05']) {
      await trigger();
      office.failing.clear();
      await office.until(`${date}T09:00`);
    }
    expect(office.billed()).toEqual(['2091-01-02', '2091-01-03']);
  },
);

it('a trigger repairs a missed period', async () => {
  await office.until('01-02');
  await office.submit({ cron_expression: '0 22 * * *', misfire_policy: { action: 'SKIP' }, ...day });
  await office.outage('01-03T09:00');
  await trigger();
  await office.until('01-03T23:00');
  expect(office.billed()).toEqual(['2091-01-01', '2091-01-02']);
});

it('a trigger of a schedule that runs several times in a period is for the present one', async () => {
  await office.until('01-02');
  await office.submit({ cron_expression: '0 10,22 * * *', ...day });
  await failUntil('01-03T09:00');
  expect([await trigger(), office.billed()]).toEqual(['', ['2091-01-02']]);
});

it.each([
  ['a trigger', trigger],
  ['a backfill', (): Promise<unknown> => office.backfill('01-02')],
])('the retry of a failure that %s has repaired needs force', async (_name, repair) => {
  await office.until('01-02');
  await office.submit({ cron_expression: '0 22 * * *', ...day });
  await failUntil('01-02T22:10');
  const [failed] = (await office.call('AdminService/ListInstances', { node_group: 'g' })).instances;
  const retry = { node_group: 'g', instance_id: failed?.instance_id ?? '' };
  await repair();
  await office.until('01-02T22:30');
  await expect(office.call('JobService/RetryJobs', retry)).rejects.toThrow(/same period is SUCCEEDED.*--force/);
  expect(office.billed()).toEqual(['2091-01-01']);
  await office.call('JobService/RetryJobs', { ...retry, force: true });
  await office.until('01-02T22:40');
  expect(office.billed()).toEqual(['2091-01-01', '2091-01-01']);
});

it.each([
  ['before', false],
  ['after', true],
])('of two failures of a period, only the one that has saved work %s the other is retried', async (_name, isLater) => {
  await office.until('01-02');
  await office.submit({ cron_expression: '0 22 * * *', ...day });
  await failUntil('01-02T22:10', isLater ? office.failing : office.failingLate);
  const tasks = isLater ? office.failingLate : office.failing;
  tasks.add('bill');
  await trigger('01-02T22:00');
  tasks.clear();
  const { instances } = await office.call('AdminService/ListInstances', { node_group: 'g' });
  const [saved, empty] = (isLater ? instances : instances.toReversed()).map((each) => each.instance_id);
  const retry = { node_group: 'g', only_failed: true };
  await expect(office.call('JobService/RetryJobs', { ...retry, instance_id: empty ?? '' })).rejects.toThrow(saved);
  const { jobs } = await office.call('JobService/RetryJobs', { ...retry, states: ['INSTANCE_STATE_FAILED'] });
  expect(jobs.map(({ instance }) => instance?.instance_id)).toEqual([saved]);
});
