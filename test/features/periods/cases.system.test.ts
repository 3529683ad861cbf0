/** Ordinary ways to bill a period twice or never. In 2091, 1 April, 1 July and 30 September are Sundays. */
import { played } from '../../kit/played.ts';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { dayMs, type Fields, Office, timeOf } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => void (office = await Office.open()));
afterEach(() => office.stage.close());

const name = { task_id: 'bill', node_group: 'g' };
const month = { data_period: { unit: 'MONTH', offset: 0 } } as const;
const day = { data_period: { unit: 'DAY', offset: 0 } } as const;
const hour = { data_period: { unit: 'HOUR', offset: 0 } } as const;
const shifted = (cron: string, shift: 'NEXT' | 'PREVIOUS'): Fields => ({
  cron_expression: cron,
  calendar: { name: 'c', shift },
});
const lastOpenDay = { cron_expression: '0 18 * * *', calendar: { name: 'c', open_day: -1 } };
const monthEnds = [lastOpenDay, shifted('0 18 L * *', 'PREVIOUS')];

const pad = (n: number): string => String(n).padStart(2, '0');
const months = (...numbers: number[]): string[] => numbers.map((each) => `2091-${pad(each)}-01`);
const january = (...numbers: number[]): string[] => numbers.map((each) => `2091-01-${pad(each)}`);
const runDays = (): string[] => office.bills.map(({ at }) => new Date(at).toISOString().slice(5, 10));

describe('a shift', () => {
  it.each([shifted('0 9 1 * *', 'PREVIOUS'), shifted('0 9 L * *', 'NEXT')])(
    'keeps the month of %j, also for followers',
    async (times) => {
      await office.setCalendar({ days: ['2090-12-31'], open: true });
      await office.submit({ ...times, ...month, followers: ['between'] });
      await office.submit({ task_id: 'between', cron_expression: '@never', followers: ['mail'] });
      await office.submit({ task_id: 'mail', cron_expression: '@never', ...month });
      await office.until('07-31T12:00');
      await office.submit({ ...times, ...month, task_id: 'late' });
      await office.backfill('01-01', 'late');
      await office.until('07-31T13:00');
      for (const task of ['bill', 'mail', 'late'])
        expect([task, office.billed(task)]).toEqual([task, months(1, 2, 3, 4, 5, 6, 7)]);
    },
  );

  it('gives times that meet one run for each period, and one in all without periods', async () => {
    await office.until('01-05');
    await office.submit({ ...shifted('0 9 * * *', 'NEXT'), ...day });
    await office.submit({ ...shifted('0 9 * * *', 'NEXT'), task_id: 'plain' });
    await office.submit({ ...shifted('0 9,17 * * *', 'NEXT'), ...day, task_id: 'twice' });
    await office.until('01-09');
    expect(office.billed()).toEqual(january(5, 6, 7, 8));
    expect(new Set(office.bills.filter(({ task }) => task === 'bill').map(({ scheduledAt }) => scheduledAt)).size).toBe(
      4,
    );
    expect(office.billed('plain')).toHaveLength(2);
    expect(office.billed('twice')).toEqual(january(5, 5, 6, 7, 8, 6, 7, 8));
  });

  it.each<Fields>([
    { sharding: { count: 2 } },
    {
      workflow: {
        steps: [
          { name: 'a', job: {} },
          { name: 'b', job: {} },
        ],
      },
    },
  ])('reaches all work of %j', async (work) => {
    await office.until('03-29');
    await office.submit({ ...shifted('0 9 1 * *', 'PREVIOUS'), ...month, ...work });
    await office.until('04-03');
    expect(office.bills.map(({ date }) => date)).toEqual(months(4, 4));
  });

  it('holds in a retry after the calendar has changed, and in a trigger for the shifted time', async () => {
    await office.until('03-20');
    await office.submit({ ...shifted('0 9 1 * *', 'PREVIOUS'), ...month, misfire_policy: { action: 'SKIP' } });
    await office.outage('04-03');
    const [missed] = (await office.call('AdminService/ListInstances', name)).instances;
    await office.call('ScheduleService/TriggerSchedule', { ...name, scheduled_time: timeOf('03-30T09:00') });
    await office.setCalendar({ days: ['04-01'], open: true });
    await office.call('JobService/RetryJobs', { node_group: 'g', instance_id: missed?.instance_id ?? '', force: true });
    await office.until('04-04');
    expect(office.billed()).toEqual(months(4, 4));
  });
});

describe.each(monthEnds)('the end of the month by %j', (times) => {
  it('runs once if its day is closed that morning, or a later one is opened afterwards', async () => {
    await office.submit(times);
    await office.until('01-31T08:00');
    await office.setCalendar({ days: ['01-31'] });
    await office.until('03-30T20:00');
    await office.setCalendar({ days: ['03-31'], open: true });
    const { schedule } = await office.call('ScheduleService/GetSchedule', name);
    expect(schedule?.next_fire_time).toBe(timeOf('04-30T18:00'));
    await office.until('04-05');
    expect(runDays()).toEqual(['01-31', '02-28', '03-30']);
  });

  it('comes before a half day', async () => {
    await office.setCalendar({ days: ['01-31'], hours: '12:00-24:00' });
    await office.submit(times);
    await office.until('02-05');
    expect(runDays()).toEqual(['01-30']);
  });

  it('has a row if no day is open', async () => {
    await office.setCalendar({ days: ['12-01..01-31'] });
    await office.submit({ ...times, ...month });
    await office.until('03-01');
    expect([office.billed(), await office.passed()]).toMatchObject([months(2), [{ date: '2091-01-01' }]]);
  });
});

describe('an edit', () => {
  it.each<Fields>([
    { cron_expression: '0 9 27 * *' },
    { cron_expression: '0 9 1 * *', data_period: { unit: 'MONTH' } },
    { time_zone: 'America/Denver' },
  ])('to %j repeats no month, and says so', async (change) => {
    await office.submit({ cron_expression: '0 9 26 * *', ...month });
    await office.until('01-26T10:00');
    const { warnings, schedule } = await office.update(change);
    await office.until('03-02');
    expect(office.billed()).toEqual(months(1, 2));
    expect(warnings).toEqual([expect.stringContaining('the period of 2091-01 has had its run')]);
    expect(schedule?.next_fire_time).toBe(office.bills[1]?.scheduledAt);
  });

  it('lists the day that it leaves out, which is all that a backfill then runs', async () => {
    await office.submit({ cron_expression: '0 18 * * *', ...day });
    await office.until('01-03T10:00');
    const { warnings } = await office.update({ cron_expression: '0 6 * * *' });
    await office.stage.settle();
    expect([warnings, await office.passed()]).toMatchObject([
      [expect.stringContaining('2091-01-03')],
      [{ date: '2091-01-03' }],
    ]);
    await office.backfill('01-01');
    await office.until('01-05');
    expect(office.billed()).toEqual(january(1, 2, 3, 4));
  });

  it('that is undone lets a bulk retry skip the period that has run after all', async () => {
    await office.submit({ cron_expression: '0 18 * * *', ...day });
    await office.until('01-01T17:30');
    for (const time of [6, 18])
      await office.update({ cron_expression: `0 ${time} * * *` }).then(() => office.stage.settle());
    await office.until('01-01T18:10');
    await office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_MISSED'] });
    await office.until('01-02');
    expect([office.billed(), (await office.passed()).length]).toEqual([january(1), 1]);
  });

  it('to a later start runs nothing before it', async () => {
    await office.submit({ cron_expression: '@every 1h', ...hour });
    await office.update({ start_time: Date.UTC(9000, 0) });
    await office.until('01-03');
    await office.update({ start_time: timeOf('01-04') });
    await office.until('01-04T01:00');
    expect([office.billed(), await office.passed()]).toEqual([january(4), []]);
  });

  it('warns if the calendar closes all new times', async () => {
    await office.submit({ cron_expression: '0 9 * * *', calendar: { name: 'c', shift: 'SKIP' } });
    expect((await office.update({ cron_expression: '0 9 * * SAT' })).warnings).toEqual([
      expect.stringContaining('does not fire within a year'),
    ]);
  });
});

it.each([
  ['03-23T22:30', '03-27T12:00', ['03-23', '03-24', '03-25', '03-26', '03-27']],
  ['10-26T22:30', '10-30T12:00', ['10-27', '10-28', '10-29']],
])('an interval of a day from %s bills each day across the clock change', async (from, until, dates) => {
  await office.until(from);
  await office.submit({ repeat_interval: 86_400_000, repeat_count: -1, time_zone: 'Europe/Berlin', ...day });
  await office.until(until);
  expect(office.billed()).toEqual(dates.map((date) => `2091-${date}`));
});

it('skips the periods of a suspension, keeps a manual run extra, and keeps firing several times in a period', async () => {
  await office.submit({ cron_expression: '0 9 * * *', ...day });
  await office.submit({ cron_expression: '0 9 * * *', ...month, task_id: 'often' });
  await office.until('01-02');
  await office.call('ScheduleService/SuspendSchedule', name);
  await office.until('01-04');
  await office.call('ScheduleService/ResumeSchedule', name);
  await office.call('ScheduleService/TriggerSchedule', name);
  await office.until('01-05');
  expect([office.billed(), office.billed('often'), await office.passed()]).toEqual([
    january(1, 4, 4),
    months(1, 1, 1, 1),
    [],
  ]);
});

it('catches up once after an outage with more times than get a row', async () => {
  await office.submit({ cron_expression: '0 * * * *', ...hour });
  await office.outage('03-01T00:30');
  await office.until('03-01T02:30');
  expect(office.billed()).toEqual(months(3, 3, 3));
});

describe('a backfill after the retention', () => {
  it('runs only the periods that have had no run, also before the schedule existed', async () => {
    await office.until('03-01');
    await office.submit({ cron_expression: '0 18 * * *', ...day });
    for (const until of ['03-20', '03-22']) {
      await office.until(until);
      await office.purge();
      expect((await office.backfill('01-01')).warnings).toEqual([
        expect.stringContaining('were deleted by the retention; if one has failed'),
      ]);
    }
    await office.until('03-23');
    expect([office.bills.length, new Set(office.billed()).size]).toEqual([81, 81]);
  });

  it('skips the kept successes of a schedule without periods, and names times of which nothing is known', async () => {
    await office.submit({ cron_expression: '0 18 * * *' });
    await office.until('01-20');
    await office.purge();
    expect(await office.backfill('01-10')).toMatchObject({ scheduled_times: [], skipped: 10 });
    const before = office.bills.length;
    const request = { node_group: 'g', task_id: 'bill', time_from: timeOf('01-01') - 2 * 86_400_000 };
    const reply = await office.call('ScheduleService/BackfillSchedule', request);
    expect(reply).toMatchObject({ skipped: 12, unknown_times: { length: 7 } });
    expect(reply.warnings).toEqual([
      expect.stringMatching(/7 times \(2091-01-01\S+ to 2091-01-07\S+ whose outcome is not known/),
    ]);
    await office.until('01-20T01:00');
    expect(office.bills).toHaveLength(before + 2);
  });
});

describe('a join', () => {
  it.each([
    ['all have periods', hour],
    ['only the follower has one', {}],
  ])('starts once for each period after a bulk retry, if %s', async (_name, period) => {
    await office.submit({ task_id: 'close', cron_expression: '@never', follows_all: ['load', 'bill'], ...hour });
    await office.submit({ task_id: 'load', cron_expression: '10 * * * *', followers: ['close'], ...period });
    await office.submit({ cron_expression: '20 * * * *', followers: ['close'], ...period });
    office.failing.add('bill');
    await office.until('01-01T01:30');
    office.failing.clear();
    await office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_FAILED'] });
    const closed = (): number[] =>
      office.bills.filter(({ task }) => task === 'close').map(({ from }) => new Date(from).getUTCHours());
    await office.until('01-01T02:15');
    expect(closed()).toEqual([0, 1]);
    await office.until('01-01T02:30');
    expect(closed()).toEqual([0, 1, 2]);
  });

  it('finds a success that the retention has deleted', async () => {
    await office.submit({ task_id: 'close', cron_expression: '@never', follows_all: ['load', 'bill'], ...month });
    await office.submit({ task_id: 'load', cron_expression: '0 1 1 * *', followers: ['close'], ...month });
    await office.submit({ cron_expression: '0 2 20 * *', followers: ['close'], ...month });
    await office.until('01-15');
    await office.purge();
    await office.until('02-05');
    expect(office.billed('close')).toEqual(months(1));
  });

  it('still starts after schedules that never run in the same period', async () => {
    await office.submit({ task_id: 'close', cron_expression: '@never', follows_all: ['load', 'bill'], ...day });
    await office.submit({ task_id: 'load', cron_expression: '0 1 * * MON', followers: ['close'] });
    await office.submit({ cron_expression: '0 1 * * TUE', followers: ['close'] });
    await office.until('01-11');
    expect(office.billed('close')).toEqual(january(2, 9));
  });
});

it('a backfill that is refused half-way names the runs that it has created', async () => {
  await office.stage.during(office.stage.client.limits.setGroup({ node_group: 'g', paused: true }));
  await office.submit({ cron_expression: '30 * * * *' });
  await office.backfill(office.now - 40 * dayMs);
  await expect(office.backfill(office.now - 50 * dayMs)).rejects.toMatchObject({
    reason: 'BACKLOG_FULL',
    message: expect.stringContaining('has created 40 runs of 240'),
  });
});

it('a change of a calendar names its days and schedules', async () => {
  await office.submit(lastOpenDay);
  await office.submit({ task_id: 'other', cron_expression: '0 9 * * MON', calendar: { name: 'c', shift: 'SKIP' } });
  expect(await office.setCalendar({ days: ['2091-10-31'] }, { days: ['2091-01-06'], open: true })).toEqual([
    'calendar c opens 2091-01-06; closes 2091-10-31; 1 schedule gets other times\n  g/bill now has the time 2091-10-30T18:00:00+00:00',
  ]);
  expect((await office.setCalendar({ days: ['FRI'], hours: '22:00-06:00' }))[0]).toContain(
    '{ days: [FRI], hours: 22:00-24:00 }',
  );
});

describe('a follower with times of its own', () => {
  beforeEach(async () => {
    await office.submit({ task_id: 'load', cron_expression: '0 9 1 * *', ...month, followers: ['bill'] });
    await office.submit({ cron_expression: '0 9 3 * *', ...month });
  });

  it('bills each period once, and again only if its leader is repeated', async () => {
    await office.until('02-10');
    expect([office.billed(), runDays().at(-1)]).toEqual([months(1, 2), '02-01']);
    await office.call('ScheduleService/BackfillSchedule', {
      ...name,
      task_id: 'load',
      time_from: timeOf('02-01'),
      again: true,
    });
    await office.until('02-11');
    expect(office.billed()).toEqual(months(1, 2, 2));
  });

  it.each([[['load']], [['load', 'bill']]])(
    'bills once when the leader is backfilled after a failure of %j',
    async (tasks) => {
      for (const task of tasks) office.failing.add(task);
      await office.until('01-10');
      office.failing.clear();
      await office.backfill('01-01', 'load');
      await office.until('01-11');
      expect([office.billed('load'), office.billed()]).toEqual([months(1), months(1)]);
    },
  );
});

describe('a schedule that begins a new record of periods', () => {
  it('knows the runs that it had as a follower', async () => {
    await office.submit({ task_id: 'load', cron_expression: '0 9 1 1 *', ...month, followers: ['bill'] });
    await office.submit({ cron_expression: '@never', ...month });
    await office.until('01-02');
    await office.update({ cron_expression: '0 9 3 * *' });
    await office.until('02-10');
    expect(office.billed()).toEqual(months(1, 2));
  });

  it('knows the runs of an ended schedule of its name', async () => {
    await office.submit({ cron_expression: '0 9 1 * *', ...month, end_time: timeOf('01-31') });
    await office.until('01-02');
    await office.submit({ cron_expression: '0 9 5 * *', ...month });
    await office.until('02-10');
    expect(office.billed()).toEqual(months(1, 2));
  });
});

it.each<[Fields, number[]]>([
  [{ ...shifted('0 9 1 * *', 'NEXT'), end_time: timeOf('04-01T23:59') }, [1, 2, 3]],
  [{ ...shifted('0 9 1 * *', 'PREVIOUS'), start_time: timeOf('04-01') }, [5]],
])('a period that is shifted out of %j is listed', async (fields, billed) => {
  await office.submit({ ...fields, ...month });
  await office.until('05-10');
  expect([office.billed(), (await office.passed()).map(({ date }) => date)]).toEqual([months(...billed), months(4)]);
});

it('a calendar that closes for good pulls no period forward', async () => {
  await office.setCalendar({ days: ['2091-01-03..'] });
  await office.submit({ ...shifted('0 9 * * *', 'PREVIOUS'), ...day });
  await office.until('01-05');
  expect(office.billed()).toEqual(january(1, 2));
});

it.each<[string, Fields, Fields]>([
  ['before the period of 2091-03-01 has ended', { data_period: { unit: 'MONTH' } }, shifted('0 9 1 * *', 'PREVIOUS')],
  ['leave some periods without a run', month, { cron_expression: '0 9 30 1,3 *' }],
  ['earlier runs had no data_period', {}, { cron_expression: '0 9 5 * *', ...month }],
])('an edit warns: %s', async (text, before, change) => {
  await office.submit({ cron_expression: '0 9 1 * *', ...before });
  await office.until('01-02');
  expect((await office.update(change)).warnings.join()).toContain(text);
});

describe('a follower without times', () => {
  const follower = { cron_expression: '@never', data_period: { unit: 'MONTH' } } as const;

  it('must name the zone of its period', async () => {
    const submitted = office.stage.client.submit({ ...name, ...follower });
    await expect(office.stage.during(submitted)).rejects.toThrow('give the time_zone of the schedule that it follows');
  });

  it('bills a past period once, however often its leader runs, and a current one each time', async () => {
    await office.until('02-01');
    await office.submit({ task_id: 'load', cron_expression: '0 9 2,20 * *', followers: ['bill', 'report'] });
    await office.submit(follower);
    await office.submit({ ...follower, ...month, task_id: 'report' });
    await office.until('02-15');
    await office.purge();
    await office.until('03-25');
    expect([office.billed(), office.billed('report')]).toEqual([months(1, 2), months(2, 2, 3, 3)]);
  });

  it('does not bill an old period again when a second leader is backfilled', async () => {
    const leader = { cron_expression: '0 9 * * *', followers: ['bill'] };
    await office.until('01-02');
    await office.submit({ ...leader, task_id: 'load' });
    await office.submit({ cron_expression: '@never', data_period: { unit: 'DAY' } });
    await office.until('01-18');
    await office.purge();
    await office.submit({ ...leader, task_id: 'late' });
    await office.backfill('01-02', 'late');
    await office.until('01-18T10:00');
    await office.update({ cron_expression: '0 11 * * *' });
    await office.until('01-20');
    const all = Array.from({ length: 18 }, (_, i) => i + 1);
    expect([office.billed(), await office.passed()]).toEqual([january(...all), []]);
  });
});

describe('several cron expressions', () => {
  it('fire once at equal times, and leave out the closed days of a calendar', async () => {
    await office.submit({
      cron_expression: '0 9 1-6 * *; 0 0 9 ? * MON,WED; 0 15 3 * *',
      calendar: { name: 'c', shift: 'SKIP' },
    });
    await office.until('01-10');
    expect(runDays()).toEqual(['01-01', '01-02', '01-03', '01-03', '01-04', '01-05', '01-08']);
  });

  it('share one overlap policy and one history', async () => {
    await office.submit({ cron_expression: '0 9 1 * *; 0 10 1 * *', type: 'nobody' });
    await office.until('01-02');
    const { instances } = await office.stage.client.list(name);
    expect(instances.map(({ state }) => state)).toEqual(['INSTANCE_STATE_DISCARDED', 'INSTANCE_STATE_READY']);
  });

  it('give each period one run across an edit', async () => {
    await office.submit({ cron_expression: '0 9 * * MON-FRI; 0 12 * * SAT,SUN', ...day });
    await office.until('01-05T12:00');
    await office.stage.client.schedules.update({ ...name, cron_expression: '0 18 * * MON-FRI; 0 6 * * SAT,SUN' });
    await office.until('01-08');
    expect(office.billed()).toEqual(january(1, 2, 3, 4, 5, 6, 7));
  });

  it.each([
    ['0 9 * * *; 0 0 15 2 1 ? 2091', day, 3],
    ['0 9 2 * *; 0 0 15 2 1 ? 2091', month, 2],
    ['0 9 * * *; 0 30 9 2 1 ? 2091', hour, 3],
  ])('keep the rare second time of a period in %s', async (cron_expression, period, runs) => {
    await office.submit({ cron_expression, ...period });
    await office.until('01-03');
    expect(office.bills).toHaveLength(runs);
  });

  it.each<[Fields, string]>([
    [shifted('0 9 1 * *; 0 9 15 * *', 'NEXT'), 'one cron expression'],
    [{ cron_expression: '@daily; @reboot' }, 'one of several'],
    [{ cron_expression: '@daily;' }, 'between two'],
    [{ cron_expression: '@daily; 0 0 30 2 *' }, 'never'],
  ])('are refused in %j', (fields, text) => expect(office.submit(fields)).rejects.toThrow(text));
});

it.each([
  ['0 3 * * MON-FRI; 0 5 1 * *', true],
  ['0 3 * * MON-FRI; 0 3 1 * *', false],
  ['0 * * * MON-FRI; 0 5 * * SAT', false],
])('%s is warned of a period that runs twice: %s', async (cron_expression, isWarned) => {
  const { client } = await played({});
  const { message } = await client.submit({
    task_id: 't',
    node_group: 'g',
    cron_expression,
    data_period: { unit: 'DAY' },
  });
  expect(message.includes('runs twice')).toBe(isWarned);
});
