import { expect, it } from 'vitest';
import { AlertFixture, minute } from './alert-fixture.ts';

const fails = { outcome: 'FAILED' } as const;
const everyMinute = { task_id: 'nightly', cron_expression: '* * * * *' };

async function withRule(rule: Record<string, unknown>): Promise<AlertFixture> {
  const fixture = await AlertFixture.start();
  await fixture.put('channel', 'ops', { format: 'slack', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'rule', { to: ['ops'], ...rule });
  return fixture;
}

it('refuses a rule whose notices would go to a heartbeat, and so to nobody', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('channel', 'beat', { format: 'heartbeat', url: 'http://127.0.0.1/' });
  await expect(fixture.put('alert', 'rule', { to: ['beat'] })).rejects.toThrow('is a heartbeat, which gets no notices');
});

it('tells of a failed job once, with its start and a link, and then that no more have failed', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  fixture.plans.set('mail', fails);
  const [id] = await fixture.submit({ type: 'mail' }, { type: 'report' });
  await fixture.pass(minute);
  expect(fixture.notices[0]?.items).toMatchObject([
    { count: 1, url: `https://lts.example.com/runs/${id}`, since: fixture.world.db.tables.byId.get(id ?? '')?.endedAt },
  ]);
  expect(fixture.told()).toEqual([['1 run of type mail in group group-1 failed']]);
  await fixture.pass(8 * minute);
  expect(fixture.told()).toEqual([]);
  await fixture.pass(14 * minute);
  expect(fixture.told()).toEqual([['No further failures: 1 run of type mail in group group-1 failed']]);
  expect(fixture.problems()).toEqual([]);
});

it('keeps the failure of a schedule open until it succeeds, and names its title', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  fixture.plans.set('nightly', fails);
  await fixture.submit({ task_id: 'nightly', title: '月结', cron_expression: '0 0 1 1 *' });
  const trigger = async (): Promise<unknown> => {
    const { parts } = fixture.ownerOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1'));
    const order = {
      nodeGroup: 'group-1',
      taskId: 'nightly',
      instanceId: '',
      extParams: {},
      payload: undefined,
      scheduledTime: 0,
    };
    return fixture.answer(parts.schedules.trigger(order));
  };
  await trigger();
  await fixture.pass(12 * minute);
  expect(fixture.told()).toEqual([['1 run of task nightly (月结) in group group-1 failed']]);
  fixture.plans.clear();
  await trigger();
  await fixture.pass(6 * minute);
  expect(fixture.notices[0]?.items[0]?.facts).toContainEqual(['End', 'a later run has succeeded']);
  expect(fixture.told()).toEqual([['Solved: 1 run of task nightly (月结) in group group-1 failed']]);
});

it('tells of a failure that a success has solved before its notice was due', async () => {
  const fixture = await withRule({ on: ['FAILED'], task_id: 'bill' });
  fixture.plans.set('bill', fails);
  await fixture.submit({ task_id: 'bill' });
  await fixture.pass(1_000);
  fixture.plans.clear();
  await fixture.submit({ task_id: 'bill' });
  await fixture.pass(3 * minute);
  expect(fixture.told()).toEqual([['Already over: 1 run of task bill in group group-1 failed']]);
});

it('counts only the last attempt, only ends after the rule was made, and only from min_count on', async () => {
  const fixture = await AlertFixture.start();
  fixture.plans.set('mail', { outcome: 'EXCEPTION' });
  const retried = { type: 'mail', max_retry_times: 2, retry_policy: { law: 'RETRY_LAW_FIXED', delay: 100 } } as const;
  await fixture.submit(retried, retried);
  await fixture.pass(5_000);
  await fixture.put('channel', 'ops', { format: 'webhook', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'rule', { on: ['FAILED'], min_count: 2, to: ['ops'] });
  await fixture.submit(retried);
  await fixture.pass(minute);
  expect([fixture.told(), fixture.problems()]).toEqual([[], []]);
  await fixture.submit(retried);
  await fixture.pass(minute);
  expect(fixture.told()).toEqual([['2 runs of type mail in group group-1 failed']]);
});

it('tells timeouts from failures, and tells of successes without listing them', async () => {
  const fixture = await withRule({ on: ['FAILED', 'TIMED_OUT', 'SUCCEEDED'], node_groups: ['group-*'] });
  fixture.plans.set('slow', { durationMs: 5_000 }).set('mail', fails);
  await fixture.submit(
    { type: 'slow', execution_timeout: 1_000, max_retry_times: 0 },
    { type: 'mail' },
    { type: 'fine' },
  );
  await fixture.pass(minute);
  expect(fixture.told().flat().toSorted()).toEqual([
    '1 run of type fine in group group-1 succeeded',
    '1 run of type mail in group group-1 failed',
    '1 run of type slow in group group-1 timed out',
  ]);
  expect(
    fixture
      .problems()
      .map(({ kind }) => kind)
      .toSorted(),
  ).toEqual(['FAILED', 'TIMED_OUT']);
});

it('tells of runs that start late or run long, until they do not', async () => {
  const fixture = await withRule({ on: ['STARTS_LATE', 'RUNS_LONG'], after: 20_000, type: 'import' });
  fixture.plans.set('import', { durationMs: 100_000 });
  await fixture.answer(
    fixture
      .ownerOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1'))
      .parts.limits.set('group-1', { maxRunning: 1 }),
  );
  await fixture.submit({ type: 'import' }, { type: 'import' }, { type: 'other' });
  await fixture.pass(90_000);
  expect(fixture.told().flat().toSorted()).toEqual([
    '1 run of type import in group group-1 did not end within 20s',
    '1 run of type import in group group-1 did not start within 20s',
  ]);
  await fixture.pass(8 * minute);
  expect(fixture.told().flat()).toEqual([
    'Solved: 1 run of type import in group group-1 did not start within 20s',
    'Ended: 1 run of type import in group group-1 did not end within 20s',
  ]);
});

it('rings when a suspended schedule misses its deadline, also after a takeover', async () => {
  const fixture = await withRule({
    on: ['NOT_SUCCEEDED'],
    node_groups: ['group-1'],
    task_id: 'nightly',
    by: '*/2 * * * *',
  });
  const partition = fixture.ownerOf(0).parts.groups.partitionOf('group-1');
  const name = { nodeGroup: 'group-1', taskId: 'nightly' };
  await fixture.submit(everyMinute);
  await fixture.pass(5 * minute);
  expect(fixture.told()).toEqual([]);
  await fixture.answer(fixture.ownerOf(partition).parts.schedules.suspend(name));
  fixture.kill(fixture.siteOf(partition));
  await fixture.pass(4 * minute);
  expect(fixture.notices[0]?.items[0]?.facts).toContainEqual(['Cause', 'its schedule is suspended']);
  // The simulation begins at 08:00, and the run of 08:05 has met the deadline of 08:06.
  const headline = 'No run of task nightly in group group-1 has succeeded by 2027-01-15 08:08:00 UTC';
  expect(fixture.told()).toEqual([[headline]]);
  await fixture.answer(fixture.ownerOf(partition).parts.schedules.resume(name));
  await fixture.pass(5 * minute);
  expect(fixture.told()).toEqual([[`Solved: ${headline}`]]);
});

it('finds a schedule that keeps failing without any rule', async () => {
  const fixture = await AlertFixture.start();
  fixture.plans.set('nightly', fails);
  await fixture.submit(everyMinute);
  await fixture.pass(2.5 * minute);
  expect(fixture.problems()).toEqual([]);
  await fixture.pass(2 * minute);
  expect(fixture.problems()).toMatchObject([{ kind: 'SCHEDULE_FAILING', subject: 'nightly', count: 4 }]);
  fixture.plans.clear();
  await fixture.pass(minute);
  expect(fixture.problems()).toEqual([]);
});

it('finds a schedule whose failures all fall between two readings', async () => {
  const fixture = await AlertFixture.start();
  fixture.plans.set('nightly', fails);
  await fixture.submit({ task_id: 'nightly', repeat_interval: 500, repeat_count: 4 });
  await fixture.pass(minute);
  expect(fixture.problems()).toMatchObject([{ kind: 'SCHEDULE_FAILING', subject: 'nightly' }]);
});

it('tells of a group without workers and of the one that went, but not of its backlog or a paused group', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  const [site] = fixture.world.workers;
  const { parts } = fixture.ownerOf(fixture.ownerOf(0).parts.groups.partitionOf('held'));
  await fixture.answer(parts.limits.set('held', { maxRunning: 0 }));
  await fixture.submit({ node_group: 'held' });
  await fixture.pass(15_000);
  site?.running?.crash(false);
  await fixture.pass(10_000);
  await fixture.submit({}, {});
  await fixture.pass(7 * minute);
  const open = ['Group group-1 has lost 1 worker', 'No worker can run the next job of group group-1; 2 ready'];
  expect(fixture.told().flat().toSorted()).toEqual(open);
  for (const tracker of fixture.world.runningTrackers)
    expect(fixture.problems(tracker).map(({ kind }) => kind)).toEqual(['NO_WORKER', 'WORKER_GONE', 'PAUSED']);
  const gone = (): unknown[] => fixture.world.runningTrackers.flatMap((each) => each.parts.problems.goneNodes());
  expect(gone()).toMatchObject([{ node_id: 'worker-1-1', state: 'NODE_STATE_GONE' }]);
  fixture.world.startWorker(site as never);
  await fixture.pass(7 * minute);
  expect(fixture.told().flat().toSorted()).toEqual(open.map((headline) => `Solved: ${headline}`));
  expect(gone()).toEqual([]);
});

it('notices a worker that has died together with its tracker', async () => {
  const fixture = await AlertFixture.start();
  await fixture.pass(20_000);
  fixture.kill(fixture.siteOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1')));
  fixture.world.workers[0]?.running?.crash(false);
  await fixture.pass(minute + 20_000);
  expect(fixture.problems()).toMatchObject([{ kind: 'WORKER_GONE', node_group: 'group-1' }]);
});

it('does not miss a worker that was replaced while its tracker was away', async () => {
  const fixture = await AlertFixture.start();
  await fixture.pass(20_000);
  const [site] = fixture.world.workers;
  fixture.kill(fixture.siteOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1')));
  site?.running?.crash(false);
  fixture.world.startWorker(site as never);
  await fixture.pass(minute + 20_000);
  expect(fixture.problems()).toEqual([]);
});

it('holds notices back during a silence, and tells what is still open after it', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  const until = fixture.world.storeWall.now() + 4 * minute;
  await fixture.put('silence', 'moving', { node_group: 'no-*', until });
  await fixture.submit({ node_group: 'no-workers' });
  await fixture.pass(3.5 * minute);
  expect([fixture.told(), fixture.problems()]).toMatchObject([[], [{ kind: 'NO_WORKER', silencedUntil: until }]]);
  await fixture.pass(minute);
  expect(fixture.told()).toEqual([['No worker can run the next job of group no-workers; 1 ready']]);
});

it('sends a channel only the groups of its rules, in its language', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('channel', 'cn', { format: 'feishu', url: 'http://127.0.0.1/', language: 'zh-CN' });
  await fixture.put('alert', 'cn', { on: ['FAILED'], node_groups: ['group-2'], to: ['cn'] });
  fixture.plans.set('mail', fails);
  await fixture.submit({ type: 'mail' });
  await fixture.submit({ type: 'mail', node_group: 'group-2' });
  await fixture.pass(minute);
  expect(fixture.told()).toEqual([['分组 group-2 的类型 mail 有 1 次运行失败']]);
});

it('finds a workflow that waits for a person', async () => {
  const fixture = await AlertFixture.start();
  fixture.plans.set('pay', fails);
  const workflow = { on_failure: 'FAILURE_ACTION_HOLD', steps: [{ name: 'a', job: { type: 'pay' } }] } as const;
  const [id] = await fixture.submit({ task_id: 'payout', type: 'lts.workflow', workflow: workflow as never });
  await fixture.pass(minute);
  expect(fixture.problems()).toMatchObject([
    { kind: 'WORKFLOW_HELD', subject: 'payout', instance_id: id, cause: expect.stringContaining('step a has failed') },
  ]);
});
