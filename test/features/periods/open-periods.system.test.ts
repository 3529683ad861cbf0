/** Backfills, warnings and problems must agree on which periods are done, after deletes and the retention. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { dayMs, type Fields, Office, timeOf } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const name = { task_id: 'bill', node_group: 'g' };
const month = { data_period: { unit: 'MONTH', offset: 0 } } as const;
const monthly = (day: number): Fields => ({ cron_expression: `0 9 ${day} * *`, ...month });
const daily = { cron_expression: '0 9 * * *', data_period: { unit: 'DAY', offset: 0 } } as const;
const months = (...numbers: number[]): string[] => numbers.map((each) => `2091-0${each}-01`);
const remove = (): Promise<unknown> => office.call('ScheduleService/DeleteSchedule', name);

async function purgeOn(date: string): Promise<void> {
  await office.until(date);
  await office.purge();
}

/** Lets the runs fail that an action starts, or that are due within ten minutes. */
async function failing(action: () => Promise<unknown>, tasks = office.failing): Promise<void> {
  tasks.add('bill');
  await action();
  await office.until(office.now + 600_000);
  tasks.clear();
}

const trigger = (time: string | number): Promise<unknown> =>
  office.call('ScheduleService/TriggerSchedule', { ...name, scheduled_time: timeOf(time) });

/** Backfills the year or a range, and returns its warnings or its refusal. */
async function backfill(range: { time_from?: number; time_before?: number } = {}): Promise<string> {
  const request = { ...name, time_from: timeOf('01-01'), ...range };
  const said = await office
    .call('ScheduleService/BackfillSchedule', request)
    .then(({ warnings }) => warnings.join(), String);
  await office.until(office.now + 600_000);
  return said;
}

describe('a plain job that bills a failed period of a deleted schedule', () => {
  it.each([
    ['at once', '01-01T09:30', false],
    ['before the retention passes', '01-01T09:30', true],
    ['after the runs of the schedule are deleted', '01-10', true],
  ])('%s closes the period', async (_name, date, isPurged) => {
    await office.submit(monthly(1));
    await failing(() => office.until('01-01T09:00'));
    await remove();
    await purgeOn(date);
    await office.purge();
    await office.submit(month);
    await office.until('01-12');
    if (isPurged) await office.purge();
    await office.submit(monthly(20));
    await backfill();
    await office.until('01-25');
    expect(office.billed()).toEqual(months(1));
  });

  it('is named to a schedule that it keeps from being created', async () => {
    await office.submit({ ...month, trigger_time: timeOf('01-02') });
    expect(await office.submit(monthly(20))).toMatch(/no schedule was created/);
    await office.until('01-03');
    expect([await office.submit(monthly(20)), await office.submit(monthly(20))]).toEqual([expect.any(String), '']);
  });
});

describe('a backfill after the retention', () => {
  it('does not take the times from before a data period for open ones, when the schedule is made again', async () => {
    await office.submit({ cron_expression: '0 9 1 * *' });
    await purgeOn('02-10');
    await office.update(month);
    for (const date of ['02-11', '02-12']) {
      await office.until(date);
      await remove();
      await office.submit(monthly(1));
    }
    expect([await backfill(), office.billed()]).toEqual([expect.stringMatching(/outcome.*not known/), ['', '']]);
  });

  it.each<[string, Fields, boolean]>([
    ['hourly', { cron_expression: '0 * * * *', data_period: { unit: 'HOUR' } }, false],
    ['monthly and made again', monthly(1), true],
    ['hourly without periods', { cron_expression: '0 * * * *' }, false],
  ])('does not repeat a success for which a later trigger has failed (%s)', async (_name, fields, isMadeAgain) => {
    const time = timeOf('01-01T09:00');
    await office.submit(fields);
    await purgeOn('01-01T12:10');
    if (isMadeAgain) await remove().then(() => office.submit(fields));
    await failing(() => trigger('01-01T09:00'));
    const said = await backfill({ time_from: time, time_before: time + 1 });
    const bills = office.bills.filter(({ scheduledAt }) => scheduledAt === time);
    expect([said, bills.length]).toEqual([
      expect.stringContaining(fields.data_period ? 'were deleted by the retention; if one has failed' : 'is not known'),
      1,
    ]);
  });

  it('does not repeat a success whose period has got a recent time, for which a trigger has failed', async () => {
    await office.submit(monthly(1));
    await purgeOn('01-02');
    await remove();
    await office.submit(monthly(20));
    await office.until('01-20T09:10');
    await failing(() => trigger('01-20T09:00'));
    expect([await backfill(), office.billed()]).toEqual([
      expect.stringContaining('were deleted by the retention; if one has failed'),
      months(1),
    ]);
  });

  it('does not repeat saved work whose retry has failed', async () => {
    await office.submit(monthly(1));
    await failing(() => office.until('01-01T09:00'), office.failingLate);
    await office.until('01-01T10:50');
    await failing(() =>
      office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_FAILED'], from_start: true }),
    );
    await purgeOn('01-01T12:30');
    expect([await backfill(), office.billed()]).toEqual([
      expect.stringContaining('finish the remaining work by hand'),
      months(1),
    ]);
  });

  it('does not repeat saved work whose retry has failed, after many later runs', async () => {
    const time = timeOf('01-01T01:00');
    await office.submit({ cron_expression: '0 * * * *', data_period: { unit: 'HOUR' } });
    await failing(() => office.until(time), office.failingLate);
    await office.until('01-01T02:40');
    await failing(() => office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_FAILED'] }));
    await office.backfill(timeOf('01-01T00:00') - 6 * 3_600_000);
    await purgeOn('01-01T04:20');
    await backfill({ time_from: time, time_before: time + 1 });
    expect(office.bills.filter(({ scheduledAt }) => scheduledAt === time)).toHaveLength(1);
  });

  it('does not advise to repeat a failure that has saved work', async () => {
    await office.submit(monthly(1));
    await failing(() => office.until('01-01T09:00'), office.failingLate);
    await purgeOn('01-10');
    expect(await backfill()).toMatch(/^skipped 1 period.*part of their work/);
  });

  it('does not repeat the periods of many plain jobs between two schedules', async () => {
    await office.submit(daily);
    await office.until('01-02');
    await remove();
    for (let day = 2; day <= 16; day++) {
      await office.submit({ data_period: daily.data_period });
      await office.until(office.now + dayMs);
      await office.purge();
    }
    await office.submit(daily);
    await backfill();
    expect([office.billed().length, new Set(office.billed()).size]).toEqual([16, 16]);
  });

  it('retries a period whose first run has failed and is deleted', async () => {
    await office.submit(monthly(1));
    await failing(() => office.until('01-01T09:00'));
    await office.until('01-01T10:50');
    await failing(() => office.backfill('01-01'));
    await purgeOn('01-01T12:30');
    expect([await backfill(), office.billed()]).toEqual(['', months(1)]);
  });
});

describe('a schedule that is made again', () => {
  it('names a failed period beside the time that it leaves out', async () => {
    await office.submit(monthly(1));
    await failing(() => office.until('01-01T09:00'));
    await office.until('02-02');
    await remove();
    expect(await office.submit(monthly(5))).toMatch(/period of 2091-01 is not.*2091-02 has had its run/);
  });

  it('names the hour of an hourly period', async () => {
    const hourly = { data_period: { unit: 'HOUR', offset: 0 } } as const;
    await office.submit({ cron_expression: '5 * * * *', ...hourly });
    await office.until('01-01T03:10');
    await remove();
    expect(await office.submit({ cron_expression: '30 * * * *', ...hourly })).toContain(
      'period of 2091-01-01T03:00:00Z',
    );
  });

  it('names the first of many periods whose backfill the delete has cancelled, and can run them later', async () => {
    const job: Fields = { ...daily, max_retry_times: 3, retry_policy: { delay: 3_600_000 } };
    await office.until('01-10');
    await office.submit(job);
    await failing(() => office.backfill('01-01'));
    await remove();
    expect(await office.submit(job)).toContain('period of 2091-01-01 is not');
    await purgeOn('01-10T08:00');
    await backfill();
    expect(office.billed()).toEqual(Array.from({ length: 9 }, (_, i) => `2091-01-0${i + 1}`));
  });
});

it('a retry by filter compares plain jobs of one task by their periods', async () => {
  await office.until('01-02');
  for (const offset of [-2, -1]) await failing(() => office.submit({ data_period: { unit: 'MONTH', offset } }));
  for (let calls = 0; calls < 3; calls++) {
    await office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_FAILED'] });
    await office.until(office.now + 60_000);
  }
  expect(office.billed()).toEqual(['2090-11-01', '2090-12-01']);
});

describe('the follower of a plain job', () => {
  const lastMonth = { data_period: { unit: 'MONTH', offset: -1 } } as const;
  const leader = { task_id: 'load', followers: ['bill'] };
  beforeEach(async () => {
    await office.until('03-31T23:00');
    await office.submit({ cron_expression: '@never', ...lastMonth });
  });

  it('runs for the period that the job is given', async () => {
    await office.submit({ ...leader, data_period: { from: timeOf('01-01'), until: timeOf('02-01') } });
    await office.until('04-01');
    expect([office.billed('load'), office.billed()]).toEqual([months(1), months(1)]);
  });

  it('runs for the period of its first run after a retry in the next month', async () => {
    office.failing.add('load');
    await office.submit({ ...leader, ...lastMonth });
    await office.until('04-01T00:10');
    office.failing.clear();
    await office.call('JobService/RetryJobs', { node_group: 'g', states: ['INSTANCE_STATE_FAILED'] });
    await office.until('04-02');
    expect([office.billed('load'), office.billed()]).toEqual([months(2), months(2)]);
  });
});

it.each([
  ['0 9 30 * *', true],
  ['0 0 9 31 * ?', true],
  ['0 9 28 * *', false],
  ['0 9 L * *', false],
  ['0 9 31 12 *', false],
])('the submit of a monthly period with %s is refused for short months: %s', async (cron, isRefused) => {
  const answer = await office.submit({ cron_expression: cron, ...month }).catch(String);
  expect(answer.includes('shorter months')).toBe(isRefused);
});

describe('a schedule that becomes a follower', () => {
  const lastMonth = { data_period: { unit: 'MONTH', offset: -1 } } as const;

  it.each([
    [{}, [expect.stringContaining('the last run had no data_period')]],
    [lastMonth, []],
  ])('after its run with %j warns only if the period of that run is assumed', async (fields, warnings) => {
    await office.submit({ cron_expression: '0 9 1 * *', ...fields });
    await office.until('02-03');
    expect((await office.update({ cron_expression: '@never', ...lastMonth })).warnings).toEqual(warnings);
  });
});

describe('a follower that is made again', () => {
  const follower = { cron_expression: '@never', data_period: { unit: 'MONTH', offset: -1 } } as const;
  const leader = { ...follower, task_id: 'load', cron_expression: '0 9 1 * *', followers: ['bill'] };
  const followAdvice = async (text: string): Promise<void> => {
    const times = text.replace(/.*trigger.* --at /, '').match(/[\d-]+T[\d:]+Z/g) ?? [];
    expect(times).not.toEqual([]);
    for (const time of times) await trigger(Date.parse(time));
    await office.until(office.now + 60_000);
  };
  const missing = async (): Promise<string[]> => {
    for (let minutes = 0; minutes < 3; minutes++) await office.stage.advance(60_000);
    const { problems } = await office.call('AlertService/ListProblems', {});
    return problems.filter(({ kind }) => kind === 'FOLLOWER_MISSING').map(({ cause }) => cause);
  };
  beforeEach(async () => {
    await office.until('02-01');
    await office.submit(follower);
    await office.submit(leader);
  });

  it('says how to run a period that has failed', async () => {
    await failing(() => office.until('02-01T09:00'));
    await remove();
    await followAdvice(await office.submit(follower));
    await office.until('03-02');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it('says how to run a period that has passed without it', async () => {
    await office.until('02-02');
    await remove();
    await purgeOn('04-01');
    await followAdvice(await office.submit(follower));
    await office.until('04-02');
    expect(office.billed()).toEqual(months(1, 2, 3));
  });

  it('names only the periods that are open', async () => {
    await failing(() => office.until('02-01T09:00'));
    await office.until('03-02');
    await remove();
    await office.until('05-01');
    await followAdvice(await office.submit(follower));
    await office.until('05-02');
    expect(office.billed()).toEqual(months(2, 1, 3, 4));
  });

  it('stays a problem until all periods have run that it has missed', async () => {
    await remove();
    await office.until('03-01T09:10');
    await missing();
    await office.submit(follower);
    for (let periods = 0; periods < 2; periods++) await followAdvice((await missing()).join());
    expect([await missing(), office.billed()]).toEqual([[], months(1, 2)]);
  });

  it('is a problem if its leader has run without naming it', async () => {
    await office.until('02-02');
    await remove();
    await office.update({ followers: [] }, 'load');
    await office.until('03-01T09:10');
    await office.submit(follower);
    await office.update({ followers: ['bill'] }, 'load');
    await followAdvice((await missing()).join());
    expect([await missing(), office.billed()]).toEqual([[], months(1, 2)]);
  });

  it('is no problem for the runs of its leader from before its first period', async () => {
    await office.update({ followers: [] }, 'load');
    await office.until('02-02');
    await office.update({ followers: ['bill'] }, 'load');
    expect(await missing()).toEqual([]);
    await office.until('03-02');
    await office.update({ title: 'Load' }, 'load');
    expect([await missing(), office.billed()]).toEqual([[], months(2)]);
  });

  it('is no problem while it waits for another leader', async () => {
    await remove();
    await office.submit({ ...leader, task_id: 'rates', cron_expression: '0 9 2 * *' });
    await office.until('02-01T09:10');
    await missing();
    await office.submit({ ...follower, follows_all: ['load', 'rates'] });
    expect(await missing()).toEqual([]);
    await office.until('02-03');
    expect(office.billed()).toEqual(months(1));
  });

  it('joins the success of a leader that was made again after the retention', async () => {
    await office.update({ follows_all: ['load', 'rates'] });
    await office.submit({ ...leader, task_id: 'rates', cron_expression: '0 9 10 * *' });
    await purgeOn('02-09');
    await office.call('ScheduleService/DeleteSchedule', { ...name, task_id: 'load' });
    await office.submit(leader);
    await office.until('02-11');
    expect(office.billed()).toEqual(months(1));
  });

  it('says that a backfill cannot run its periods', async () => {
    expect(await backfill()).toContain('no scheduled times of its own');
  });

  it('stays a problem until the period has run for which its leader has missed it', async () => {
    await remove();
    await office.until('02-01T09:10');
    expect(await missing()).toEqual([expect.stringContaining('create the schedule')]);
    await office.submit(follower);
    expect(await missing()).toEqual([expect.stringContaining('--at')]);
    await followAdvice((await missing()).join());
    expect(await missing()).toEqual([]);
    expect(office.billed()).toEqual(months(1));
  });
});
