/** A sample runs a named period for one customer, and leaves it open. */
import { expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.js';
import { textsOf } from '../../../shared/rerun/plan.js';
import { eventually } from '../../kit/eventually.js';
import { played } from '../../kit/played.js';

const name = { task_id: 'bill', node_group: 'shop' };
const november = { ...name, period: '2090-11', payload: '7' };

/** A monthly billing whose run for November has failed, in the middle of January. */
async function billing() {
  const [bills, broken] = [[] as string[], { isSet: true }];
  const lts = await played({
    now: new Date('2090-11-20T00:00:00Z'),
    workers: {
      shop: ({ job, period }) => {
        if (broken.isSet) throw new Error('the bank is away');
        bills.push(`${period?.from.toISOString().slice(0, 7)} ${job.text()}`);
      },
    },
  });
  const monthly = { cron_expression: '0 3 1 * *', time_zone: 'UTC', data_period: { unit: 'MONTH' } } as const;
  await lts.client.submit({ ...name, ...monthly, payload: 'all' });
  await lts.advance('20d');
  broken.isSet = false;
  await lts.advance('35d');
  return { lts, bills, schedules: lts.client.schedules };
}

it.each([
  [true, ['2090-11']],
  [false, []],
])('with sample: %s, a run for one customer leaves the open periods %j', async (sample, open) => {
  const { lts, bills, schedules } = await billing();
  expect((await schedules.get(name)).open_periods).toEqual(['2090-11']);
  const { warnings } = await schedules.trigger({ ...november, sample });
  expect(warnings.join()).toContain(sample ? 'which stays open' : 'only some of the data, add --sample');
  await lts.advance('5m');
  expect(bills).toEqual(['2090-12 all', '2090-11 7']);
  // The JobTracker updates this list after the commit of the run's end.
  await eventually(async () => (await schedules.get(name)).open_periods.join() === open.join());
});

it.each([false, true])('a backfill with again: %s says that it runs a dismissed period', async (again) => {
  const { lts, bills, schedules } = await billing();
  const request = { ...name, period: '2090-11', again };
  expect((await schedules.backfill({ ...request, dry_run: true })).warnings.join()).not.toContain('dismissed');
  await (lts as PlayedScheduler).call('ScheduleService/DismissPeriods', { ...name, period: '2090-11' });
  const note = 'the failure of 1 period (2090-11) was dismissed, but a backfill runs it anyway';
  expect(textsOf((await schedules.backfill({ ...request, dry_run: true })).plan ?? [])).toContain(note);
  expect((await schedules.backfill(request)).warnings).toContain(note);
  await lts.advance('5m');
  expect(bills).toEqual(['2090-12 all', '2090-11 all']);
});

it('refuses a sample that would do all the work, and one without periods', async () => {
  const { lts, bills, schedules } = await billing();
  await expect(schedules.trigger({ ...name, period: '2090-11', sample: true })).rejects.toThrow(
    'would process the whole period',
  );
  const plain = { ...name, task_id: 'plain' };
  await lts.client.submit({ ...plain, cron_expression: '@never' });
  await expect(schedules.trigger({ ...plain, payload: '7', sample: true })).rejects.toThrow(
    'a sample run has no meaning',
  );
  await lts.advance('5m');
  expect(bills).toEqual(['2090-12 all']);
});

it('names --sample to a run with its own data for a period that is done', async () => {
  const { schedules } = await billing();
  expect((await schedules.trigger({ ...november, period: '2090-12' })).warnings.join()).toContain('add --sample');
});
