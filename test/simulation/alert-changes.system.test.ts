/** Open problems and deadlines while rules, clocks and the number of problems change. */
import { expect, it } from 'vitest';
import { AlertFixture, minute } from './alert-fixture.ts';

const fails = { outcome: 'FAILED' } as const;
const deadline = { on: ['NOT_SUCCEEDED'], node_groups: ['group-1'], task_id: 'bill', to: ['ops'] };
const ofBill = 'of task bill in group group-1';

async function withRule(rule: Record<string, unknown>): Promise<AlertFixture> {
  const fixture = await AlertFixture.start();
  await fixture.put('channel', 'ops', { format: 'webhook', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'rule', { to: ['ops'], ...rule });
  return fixture;
}

it('lets the next regular run both solve a missed deadline and meet its own', async () => {
  const fixture = await withRule({ ...deadline, by: '2-59/4 * * * *' });
  fixture.plans.set('bill', fails);
  await fixture.submit({ task_id: 'bill', cron_expression: '1-59/4 * * * *' });
  await fixture.pass(4 * minute);
  const headline = `No run ${ofBill} has succeeded by 2027-01-15 08:02:00 UTC`;
  expect(fixture.told()).toEqual([[headline]]);
  fixture.plans.clear();
  await fixture.pass(4 * minute);
  expect([fixture.told(), fixture.problems()]).toEqual([[[`Solved: ${headline}`]], []]);
});

it.each([
  [{ after: minute }, { after: 2 * minute }],
  [{ by: '* * * * *' }, { by: '*/2 * * * *' }],
])('does not call a missed deadline solved when %o becomes %o', async (before, after) => {
  const fixture = await withRule({ ...deadline, ...before });
  await fixture.pass(2.2 * minute);
  expect(fixture.told()).toHaveLength(1);
  await fixture.put('alert', 'rule', { ...deadline, ...after });
  await fixture.pass(minute);
  expect([fixture.told(), fixture.problems()]).toMatchObject([[], [{ kind: 'NOT_SUCCEEDED' }]]);
});

it('says no more about jobs that a changed rule does not cover', async () => {
  const rule = { on: ['FAILED', 'RUNS_LONG'], after: 1_000, task_id: 'bill', to: ['ops'] };
  const fixture = await withRule({ ...rule, node_groups: ['group-1'] });
  fixture.plans.set('bill', fails);
  await fixture.submit({ task_id: 'bill' });
  await fixture.pass(1_000);
  fixture.plans.set('bill', { durationMs: 10 * minute });
  await fixture.submit({ task_id: 'bill' });
  await fixture.pass(1.2 * minute);
  expect(fixture.told().flat()).toHaveLength(2);
  await fixture.put('alert', 'rule', { ...rule, node_groups: ['group-2'] });
  await fixture.pass(minute);
  expect([fixture.told(), fixture.problems()]).toEqual([[], []]);
});

it('tells of the failure rate of a type although one of its tasks has a rule of its own', async () => {
  const fixture = await withRule({ on: ['FAILED'], task_id: 'bill' });
  await fixture.put('alert', 'all', { to: ['ops'] });
  fixture.plans.set('mail', fails);
  await fixture.submit({ task_id: 'bill', type: 'mail' }, ...Array.from({ length: 19 }, () => ({ type: 'mail' })));
  await fixture.pass(2 * minute);
  expect(fixture.told().flat()).toContain('20 of 20 runs of type mail in group group-1 failed in 10 minutes');
});

it('watches deadlines and failures again after the clock of the store was a year ahead', async () => {
  const fixture = await withRule({ ...deadline, on: ['NOT_SUCCEEDED', 'FAILED'], after: 2 * minute });
  fixture.world.storeWall.set(365 * 1_440 * minute);
  await fixture.pass(30_000);
  fixture.plans.set('mail', fails);
  await fixture.submit({ task_id: 'bill' });
  await fixture.pass(1.5 * minute);
  fixture.world.storeWall.set(0);
  await fixture.pass(30_000);
  fixture.told();
  await fixture.submit({ task_id: 'bill', type: 'mail' });
  await fixture.pass(3 * minute);
  expect(fixture.told().flat()).toEqual([
    `1 run ${ofBill} failed`,
    expect.stringContaining(`No run ${ofBill} has succeeded by 2027-01-15`),
  ]);
});

it('does not call a problem solved that worse ones push beyond the limit of its partition', async () => {
  const fixture = await AlertFixture.start({ partitions: 1 });
  await fixture.put('channel', 'ops', { format: 'webhook', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'slow', { on: ['RUNS_LONG'], after: 1_000, to: ['ops'] });
  fixture.plans.set('import', { durationMs: 10 * minute });
  await fixture.submit({ type: 'import' });
  await fixture.pass(minute);
  expect(fixture.told()).toHaveLength(1);
  await fixture.submit(...Array.from({ length: 200 }, (_, i) => ({ node_group: `nobody-${i}` })));
  await fixture.pass(1.2 * minute);
  expect(fixture.told()).toEqual([]);
});
