/** Faults that make no noise by themselves, and notices that would make too much. */
import { describe, expect, it } from 'vitest';
import type { ReportGatewayRequest__Output } from '../../shared/grpc/generated/lts/v1/ReportGatewayRequest.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { TrackerSite, WorkerSite } from './world.ts';

const start = async (): Promise<AlertFixture> => (await AlertFixture.start()).setUp();
const workerOf = ({ world }: AlertFixture): WorkerSite =>
  world.workers.find(({ place }) => place.nodeGroup === 'group-1') as WorkerSite;
const toldAfter = async (fixture: AlertFixture, minutes: number): Promise<string[]> => {
  await fixture.pass(minutes * minute);
  return fixture.told().flat();
};

it('a hanging run that blocks its schedule is told once, also across a failover', async () => {
  const fixture = await start();
  fixture.plans.set('sync', { durationMs: 16 * minute });
  await fixture.submit({ task_id: 'sync', cron_expression: '*/20 * * * * ?' });
  const headline = 'Due runs of task sync in group group-1 are blocked';
  await fixture.pass(12 * minute);
  expect(fixture.notices[0]?.items[0]?.facts).toContainEqual([
    'Remedy',
    expect.stringContaining('cancel the run by its id'),
  ]);
  expect(fixture.told().flat()).toEqual([headline]);
  fixture.plans.clear();
  fixture.kill(fixture.siteOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1')));
  expect(await toldAfter(fixture, 4)).toEqual([]);
  expect(await toldAfter(fixture, 7)).toEqual([`Ended: ${headline}`]);
});

it('a batch is not told while it shrinks, but when it grows', async () => {
  const fixture = await start();
  const job = { placement: { max_per_node: 1 } };
  fixture.plans.set('default', { durationMs: 1.5 * minute });
  await fixture.submit(...Array.from({ length: 10 }, () => job));
  expect(await toldAfter(fixture, 7)).toEqual([]);
  await fixture.submit(job, job, job);
  expect(await toldAfter(fixture, 2)).toEqual([expect.stringContaining('cannot start')]);
});

it('a worker that keeps crashing is told', async () => {
  const fixture = await start();
  for (let round = 0; round < 4; round++) {
    workerOf(fixture).running?.crash(false);
    await fixture.pass(2_000);
    fixture.world.startWorker(workerOf(fixture));
    await fixture.pass(25_000);
  }
  expect(await toldAfter(fixture, 1)).toEqual(['Workers of group group-1 keep crashing']);
});

it('a killed tracker is told and listed, and one that has shut down is not', async () => {
  const fixture = await start();
  await fixture.pass(minute);
  const leaving = fixture.world.trackers.find((site) => site !== fixture.siteOf(0)) as TrackerSite;
  await fixture.answer(leaving.running?.leave() ?? Promise.resolve());
  expect(await toldAfter(fixture, 3)).toEqual([]);
  const killed = fixture.siteOf(0);
  fixture.kill(killed, 4 * minute);
  expect(await toldAfter(fixture, 3.9)).toEqual(['The cluster has lost 1 tracker']);
  expect(fixture.ownerOf(0).parts.problems.goneNodes()).toMatchObject([{ node_id: killed.nodeId }]);
  expect(await toldAfter(fixture, 2)).toEqual(['Solved: The cluster has lost 1 tracker']);
});

it.each([
  [1, { stopped: true }, []],
  [1, {}, ['The cluster has lost 1 gateway']],
  [11, { stopped: true, stored: 2 }, ['Gateway g on h cannot forward 2 requests', 'The cluster has lost 1 gateway']],
])('a gateway whose reports end after %i min with %j is told as %j', async (minutes, last, told) => {
  const fixture = await start();
  for (let left = 6 * minutes; left >= 0; left--) {
    const report = {
      node_id: 'g',
      host: 'h',
      incarnation: 'i',
      stored: 0,
      ...last,
      ...(left > 0 && { stopped: false }),
    };
    fixture.ownerOf(0).parts.gateways.report(report as ReportGatewayRequest__Output);
    await fixture.pass(10_000);
  }
  expect((await toldAfter(fixture, 3)).filter((each) => !each.startsWith('Ended'))).toEqual(told);
});

it('a worse cause of an open problem is news, and a pause solves nothing', async () => {
  const fixture = await start();
  await fixture.submit({ placement: { tags: ['retired'] } });
  expect(await toldAfter(fixture, 3)).toHaveLength(1);
  await fixture.answer(workerOf(fixture).running?.leave() ?? Promise.resolve());
  await fixture.pass(5 * minute);
  expect(JSON.stringify(fixture.notices.splice(0))).toContain('no worker of group group-1 is connected');
  const { parts } = fixture.ownerOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1'));
  await fixture.answer(parts.limits.set('group-1', { maxRunning: 0 }));
  expect(await toldAfter(fixture, 59)).toEqual([]);
  expect(await toldAfter(fixture, 2)).toEqual(['Group group-1 is paused; 1 ready']);
});

it('a schedule that fails every other minute is one incident, although two rules count it', async () => {
  const fixture = await start();
  await fixture.put('alert', 'own', { on: ['FAILED'], task_id: 'sync', to: ['ops'] });
  await fixture.submit({ task_id: 'sync', cron_expression: '0 * * * * ?' });
  for (let round = 0; round < 13; round++) {
    fixture.plans.set('sync', { outcome: round % 2 === 0 ? 'FAILED' : 'SUCCESS' });
    await fixture.pass(minute);
  }
  fixture.plans.clear();
  const told = await toldAfter(fixture, 12);
  // Each success repairs the failure before it.
  expect(told).toEqual([
    '1 run of task sync in group group-1 failed',
    '1 run of task sync in group group-1 failed',
    'Solved: 7 runs of task sync in group group-1 failed',
  ]);
});

it('a long run that ends between two rounds is still told', async () => {
  const fixture = await start();
  await fixture.put('alert', 'slow', { on: ['RUNS_LONG'], after: 2_000, to: ['ops'] });
  await fixture.pass(20_000);
  fixture.plans.set('default', { durationMs: 3_000 });
  await fixture.submit({});
  expect(await toldAfter(fixture, 2)).toEqual([expect.stringContaining('did not end within 2s')]);
});

describe('while notices cannot be sent as usual', () => {
  it('the heartbeat stops until a channel delivers again', async () => {
    const fixture = await start();
    await fixture.put('channel', 'pulse', { format: 'heartbeat', url: 'http://127.0.0.1/' });
    fixture.beforeNotice = async ({ channel }) => {
      if (channel === 'ops') await Promise.reject(new Error('404'));
    };
    await fixture.submit({ node_group: 'nobody' });
    await toldAfter(fixture, 3);
    await fixture.pass(2 * minute);
    expect(fixture.notices).toEqual([]);
    fixture.beforeNotice = () => undefined;
    await fixture.pass(4 * minute);
    expect(fixture.notices.slice(0, 2).map(({ channel }) => channel)).toEqual(['ops', 'pulse']);
  });

  it('each tracker that has told of an outage without the registry also tells its end', async () => {
    const fixture = await start();
    await fixture.pass(20_000);
    const trackers = fixture.world.runningTrackers;
    const reconnects = trackers.map(({ registry }) => registry.cut());
    for (const { lane } of trackers) lane.refusing = 'STORE_FAILED';
    await fixture.pass(2 * minute);
    for (const { lane } of trackers) lane.refusing = undefined;
    for (const reconnect of reconnects) reconnect();
    await fixture.pass(3 * minute);
    const threadsOf = (level: string): string[] =>
      fixture.notices
        .flatMap((each) => (each.level === level && each.title.includes('store') ? each.threadId : []))
        .toSorted();
    expect([threadsOf('critical').length, threadsOf('solved')]).toEqual([3, threadsOf('critical')]);
  });
});

it('the test of a webhook resolves its alert, and a rule for an unknown group gets a hint', async () => {
  const fixture = await (await AlertFixture.start()).setUp('webhook');
  await fixture.answer(fixture.ownerOf(0).parts.alerts.test('ops'));
  expect(fixture.notices).toMatchObject([{ level: 'info' }, { level: 'solved', threadId: fixture.notices[0]?.id }]);
  await fixture.submit({});
  expect(await fixture.put('alert', 'own', { node_groups: ['group-1', 'gruop-1'] })).toEqual([
    expect.stringContaining('gruop-1'),
  ]);
});
