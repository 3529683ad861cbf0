/** A failed period is told once, and ends only with its own success or a dismissal. */
import { expect, it, vi } from 'vitest';
import { dueItems, markOf, nextItems, withTold } from '../../services/job-tracker/operations/alerts/due-items.ts';
import { endsReports } from '../../services/job-tracker/operations/problems/documents.ts';
import { dismissPeriods } from '../../services/job-tracker/operations/problems/period-requests.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { SimTracker } from './sim-tracker.ts';

const name = { nodeGroup: 'group-1', taskId: 'bill' };
const partitionOf = (fixture: AlertFixture): number => fixture.ownerOf(0).parts.groups.partitionOf(name.nodeGroup);
const ownerOf = (fixture: AlertFixture): SimTracker['parts'] => fixture.ownerOf(partitionOf(fixture)).parts;

async function run(
  fixture: AlertFixture,
  date: string,
  outcome: 'SUCCESS' | 'FAILED',
  minutes: number,
): Promise<string[]> {
  fixture.plans.set('bill', { outcome });
  await fixture.answer(
    ownerOf(fixture).schedules.trigger({
      ...name,
      instanceId: '',
      extParams: {},
      payload: undefined,
      scheduledTime: Date.parse(date),
    }),
  );
  await fixture.pass(minutes * minute);
  return fixture.told().flat();
}

async function start(): Promise<AlertFixture> {
  const fixture = await AlertFixture.start();
  await fixture.submit({
    task_id: 'bill',
    cron_expression: '@never',
    time_zone: 'UTC',
    data_period: { unit: 'PERIOD_UNIT_MONTH' },
  });
  return fixture;
}

it('with the usual rules, the success of another month solves nothing', async () => {
  const fixture = await (await start()).setUp();
  const headline = '1 run of task bill in group group-1 failed';
  const facts: unknown[] = [];
  fixture.beforeNotice = ({ items }) => void facts.push(...(items[0]?.facts ?? []));
  expect(await run(fixture, '2020-01-01', 'FAILED', 2)).toEqual([headline]);
  expect(facts).toContainEqual(['Period', '2019-12']);
  expect(await run(fixture, '2019-12-01', 'SUCCESS', 7)).toEqual([]);
  const { now } = fixture.world.scheduler;
  const items = nextItems([], fixture.problems(), () => true, now);
  expect([items.length, dueItems(withTold(items, items.map(markOf), 'id', now), now + 3 * 86_400_000)]).toEqual([
    2,
    [],
  ]);
  expect(await run(fixture, '2020-01-01', 'SUCCESS', 12)).toEqual([`Solved: ${headline}`]);
});

it('a dismissal ends the problem for good, also across a failover', async () => {
  const fixture = await start();
  await fixture.put('channel', 'ops', { format: 'slack', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'all', { to: ['ops'] });
  const headline = 'Period 2019-12 of task bill in group group-1 did not succeed';
  expect(await run(fixture, '2020-01-01', 'FAILED', 2)).toEqual([headline]);
  const dismissal = { at: 1, by: '', note: '' };
  expect(await fixture.answer(dismissPeriods(ownerOf(fixture), name, '2019-11', dismissal))).toBe(0);
  expect(await fixture.answer(dismissPeriods(ownerOf(fixture), name, '2019-12', dismissal))).toBe(1);
  fixture.kill(fixture.siteOf(partitionOf(fixture)));
  await fixture.pass(3 * minute);
  expect([fixture.told().flat(), fixture.problems()]).toEqual([[`Ended: ${headline}`], []]);
});

it.each(['runs', 'period'])('a dismissal that was cut off before it stored the %s can be repeated', async (cutAt) => {
  const fixture = await start();
  await run(fixture, '2020-01-01', 'FAILED', 2);
  const owner = ownerOf(fixture);
  const dismissal = { at: 1, by: '', note: '' };
  const crash = new Error('crash');
  if (cutAt === 'runs') vi.spyOn(owner.store, 'dismiss').mockRejectedValueOnce(crash);
  else {
    await fixture.answer(owner.problems.refresh());
    vi.spyOn(owner.problems, 'refresh').mockResolvedValueOnce();
    vi.spyOn(owner.catalog, 'put').mockRejectedValueOnce(crash);
  }
  await expect(fixture.answer(dismissPeriods(owner, name, '2019-12', dismissal))).rejects.toThrow('crash');
  expect(await fixture.answer(dismissPeriods(owner, name, '2019-12', dismissal))).toBe(1);
  const { rows } = await fixture.answer(
    owner.store.status.listInstances({ ...name, states: ['FAILED'], before: undefined, limit: 9 }),
  );
  expect(rows.map((row) => row.dismissal)).toEqual([dismissal]);
});

it('an upgrade opens no period from the past', async () => {
  const fixture = await start();
  await run(fixture, '2020-01-01', 'FAILED', 1);
  const [{ catalog }, partition] = [ownerOf(fixture), String(partitionOf(fixture))];
  const older = { readUntil: 0, tallies: [], deadlines: [] };
  await fixture.answer(catalog.put(endsReports, partition, older, catalog.documents(endsReports).get(partition)));
  for (const site of fixture.world.trackers) fixture.kill(site);
  await fixture.pass(2 * minute);
  expect(fixture.problems()).toEqual([]);
  await run(fixture, '2020-02-01', 'FAILED', 1);
  expect(fixture.problems().map(({ values }) => values['open_periods'])).toEqual(['2020-01']);
});
