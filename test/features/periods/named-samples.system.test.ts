/** A run with its own data is a sample for one customer, which leaves its period open, or the run of the whole period. */
import { describe, expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import { textsOf } from '../../../shared/rerun/plan.ts';
import { eventually } from '../../kit/eventually.ts';
import { played } from '../../kit/played.ts';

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
  return { lts, bills, broken, schedules: lts.client.schedules };
}

/** Runs November with the payload 7: by a trigger, or by a retry of its failed run. */
async function runNovember(
  { client }: TestScheduler,
  way: 'trigger' | 'retry',
  says: { sample?: true; whole_period?: true },
): Promise<unknown> {
  if (way === 'trigger') return client.schedules.trigger({ ...november, ...says });
  const { instances } = await client.list({ ...name, states: ['FAILED'] });
  return client.retry({ instance_id: instances[0]?.instance_id ?? '', payload: '7', ...says });
}

describe.each(['trigger', 'retry'] as const)('a %s with its own payload', (way) => {
  it('is refused unless it says what the payload is for', async () => {
    const { lts, bills } = await billing();
    await expect(runNovember(lts, way, {})).rejects.toThrow(/--sample if .* --whole-period if/);
    await lts.advance('5m');
    expect(bills).toEqual(['2090-12 all']);
  });

  it('closes the period if it is for the whole period', async () => {
    const { lts, bills, schedules } = await billing();
    await runNovember(lts, way, { whole_period: true });
    await lts.advance('5m');
    await schedules.backfill({ ...name, period: '2090-11' });
    await lts.advance('5m');
    expect(bills).toEqual(['2090-12 all', '2090-11 7']);
    // The JobTracker updates this list after the commit of the run's end.
    await eventually(async () => (await schedules.get(name)).open_periods.length === 0);
  });

  it.each(['backfill', 'retry by filter'])('as a sample leaves the period and its failure to a %s', async (repair) => {
    const { lts, bills, schedules } = await billing();
    await runNovember(lts, way, { sample: true });
    await lts.advance('5m');
    expect((await schedules.get(name)).open_periods).toEqual(['2090-11']);
    expect((await lts.client.list({ ...name, failure_state: 'OPEN' })).instances).toHaveLength(1);
    await (repair === 'backfill' ? schedules.backfill({ ...name, period: '2090-11' }) : lts.client.retry(name));
    await lts.advance('5m');
    expect(bills).toEqual(['2090-12 all', '2090-11 7', '2090-11 all']);
  });
});

it('a failed sample leaves an old period without a run to a backfill', async () => {
  const { lts, bills, broken, schedules } = await billing();
  broken.isSet = true;
  await schedules.trigger({ ...name, period: '2090-06', payload: '7', sample: true });
  await lts.advance('5m');
  broken.isSet = false;
  await schedules.backfill({ ...name, period: '2090-06' });
  await lts.advance('5m');
  expect(bills).toEqual(['2090-12 all', '2090-06 all']);
});

it('the parameters of a trigger are added to those of the schedule', async () => {
  const seen: unknown[] = [];
  const lts = await played({ workers: { shop: ({ job }) => void seen.push({ ...job.extParams }) } });
  await lts.client.submit({ ...name, cron_expression: '@never', ext_params: { currency: 'EUR', customer: 'all' } });
  await lts.client.schedules.trigger({ ...name, ext_params: { customer: 'acme' } });
  await lts.advance('5m');
  expect(seen).toEqual([{ currency: 'EUR', customer: 'acme' }]);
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
  await expect(schedules.trigger({ ...plain, payload: '7', sample: true })).rejects.toThrow('--sample has no meaning');
  await lts.advance('5m');
  expect(bills).toEqual(['2090-12 all']);
});
