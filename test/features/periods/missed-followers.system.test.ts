/** A period that a leader has done and its follower has not must stay a problem, whose advice runs it. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MissingFollowers } from '../../../services/job-tracker/operations/problems/missing-followers.ts';
import { Office } from '../../harness/played/office.ts';
import { asTaskId } from '../../../shared/job/names/hashed-names.ts';

let office: Office;
beforeEach(async () => {
  office = await Office.open();
  await office.until('01-10');
});
afterEach(() => office.stage.close());

const month = { data_period: { unit: 'MONTH' } } as const;
const follower = { cron_expression: '@never', ...month };
const leader = { task_id: 'load', cron_expression: '0 4 1 * *', followers: ['bill'], ...month };
const remove = (task: string): Promise<unknown> =>
  office.call('ScheduleService/DeleteSchedule', { task_id: task, node_group: 'g' });

async function problem(): Promise<string> {
  for (let minutes = 0; minutes < 3; minutes++) await office.stage.advance(60_000);
  const { problems } = await office.call('AlertService/ListProblems', {});
  return problems.flatMap(({ kind, cause }) => (kind === 'FOLLOWER_MISSING' ? cause : [])).join();
}

async function followAdvice(): Promise<void> {
  const time = Date.parse(/--at (\S+)/.exec(await problem())?.[1] ?? '');
  expect(time).not.toBeNaN();
  await office.call('ScheduleService/TriggerSchedule', { task_id: 'bill', node_group: 'g', scheduled_time: time });
  expect(await problem()).toBe('');
}

it('a missing follower stays a problem after the retention and a takeover', async () => {
  await office.submit(leader);
  await office.until('02-01T04:10');
  expect(await problem()).toContain('create the schedule');
  await office.until('02-10');
  await office.purge();
  await office.stage.restartTracker();
  expect(await problem()).toContain('create the schedule');
  await office.submit(follower);
  await followAdvice();
  expect(office.billed()).toEqual(['2091-01-01']);
});

it.each([
  ['followers', [{ ...leader, followers: ['报表'] }]],
  ['follows_all', [{ ...follower, follows_all: ['load', '报表'] }, leader]],
])(
  'a later schedule under a hash that %s names by its text is a problem, which gives its task id',
  async (field, jobs) => {
    const typed = { task_id: asTaskId('报表'), cron_expression: '0 3 1 * *', ...month };
    for (const job of [...jobs, typed]) await office.submit(job);
    await office.until('02-01T04:10');
    expect(await problem()).toContain(`${field} needs the task id ${typed.task_id} in place of 报表`);
  },
);

it('a follower that comes back with its leader after the retention owes the period', async () => {
  for (const job of [follower, leader]) await office.submit(job);
  await office.until('02-27');
  await remove('bill');
  await office.until('03-01T12:00');
  await remove('load');
  await office.until('03-10');
  await office.purge();
  for (const job of [follower, leader]) await office.submit(job);
  await followAdvice();
  expect(office.billed()).toEqual(['2091-01-01', '2091-02-01']);
});

it('a follower that is created after its own time owes the period', async () => {
  await office.submit(leader);
  await office.until('02-03');
  await problem();
  await office.submit({ cron_expression: '0 9 2 * *', ...month });
  await followAdvice();
  await office.until('03-03');
  expect(office.billed()).toEqual(['2091-01-01', '2091-02-01']);
});

it('a follower that is created before its own time owes nothing', async () => {
  await office.submit(leader);
  await office.until('02-03');
  await problem();
  await office.submit({ cron_expression: '0 9 5 * *', ...month });
  expect(await problem()).toBe('');
  await office.until('02-06');
  expect(office.billed()).toEqual(['2091-01-01']);
});

it('a follower that its zone puts a month behind is a problem, and so is the month that the correction skips', async () => {
  await office.submit({ ...leader, time_zone: 'Asia/Tokyo' });
  await office.submit(follower);
  await office.until('02-01');
  expect(await problem()).toMatch(/period of 2091-01, but starts this downstream schedule for 2090-12.*same time_zone/);
  await office.update({ time_zone: 'Asia/Tokyo' });
  await followAdvice();
  await office.until('03-01');
  expect(office.billed()).toEqual(['2090-12-01', '2091-01-01', '2091-02-01']);
});

it('another zone is no problem while it gives the same month', async () => {
  await office.submit({ ...leader, time_zone: 'Europe/Berlin' });
  await office.submit(follower);
  await office.until('02-01T05:00');
  expect([await problem(), office.billed()]).toEqual(['', ['2091-01-01']]);
});

it('each leader that has missed a follower is a problem until its period has run', async () => {
  await office.submit({ ...leader, cron_expression: '0 4 1 2 *' });
  await office.submit({ ...leader, task_id: 'rates', cron_expression: '0 4 1 3 *' });
  for (const date of ['02-02', '03-02']) await office.until(date).then(problem);
  await office.submit(follower);
  for (const time of ['2091-02-01T00:00:00Z', '2091-03-01T00:00:00Z']) {
    expect(await problem()).toContain(time);
    const request = { task_id: 'bill', node_group: 'g', scheduled_time: Date.parse(time) };
    await office.call('ScheduleService/TriggerSchedule', request);
  }
  expect([await problem(), office.billed()]).toEqual(['', ['2091-01-01', '2091-02-01']]);
});

it('a follower whose name is corrected owes the period', async () => {
  await office.submit(follower);
  await office.submit({ ...leader, followers: ['bil'] });
  await office.until('02-02');
  expect(await problem()).toContain('correct its name in followers');
  await office.update({ followers: ['bill'] }, 'load');
  await followAdvice();
  expect(office.billed()).toEqual(['2091-01-01']);
});

it('a miss that a killed tracker has not reported is found with the next one', async () => {
  await office.submit(leader);
  const unreported = vi.spyOn(MissingFollowers.prototype, 'add').mockReturnValue();
  await office.until('02-02').finally(() => unreported.mockRestore());
  await office.until('03-02');
  await problem();
  await office.submit(follower);
  expect(await problem()).toContain('period of 2091-01');
});
