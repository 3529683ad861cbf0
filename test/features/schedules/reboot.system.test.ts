/** Runs that belong on one worker, or on another one. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { newId } from '../../../shared/ids.ts';
import { Fleet } from '../../harness/played/fleet.ts';
import { retentionMs } from '../../harness/played/played-tracker.ts';
import { minuteMs } from '../../harness/played/stage.ts';

const name = { node_group: 'g', task_id: 't' };
const retried = { max_retry_times: 1, retry_policy: { delay: minuteMs } };
const reboot = { cron_expression: '@reboot' };

describe('@reboot', () => {
  it('runs once at each start of a matching worker, whatever happens to tracker, schedule and history', async () => {
    const fleet = await Fleet.open();
    const { stage } = fleet;
    const tags = ['ssd'];
    await fleet.start('o', { tags });
    await stage.advance(2 * minuteMs);
    await fleet.submit('t', { ...reboot, placement: { tags } });
    const first = await fleet.start('a', { tags });
    await fleet.start('b', { tags });
    await fleet.start('c');
    await fleet.start('d', { tags, runners: { other: () => '' } });
    expect(fleet.ran()).toEqual({ t: 'ab' });
    first.stream?.cancelWithStatus(14, 'cut');
    await fleet.do(stage.client.schedules.update({ ...name, title: 'Warm up' }));
    for (const pause of [minuteMs, 2 * retentionMs]) {
      await stage.advance(pause);
      await stage.purge();
      await stage.restartTracker();
    }
    expect([fleet.ran(), (await stage.client.list(name)).instances]).toEqual([{}, []]);
    await stage.stop(first);
    await fleet.start('a', { tags });
    expect(fleet.ran()).toEqual({ t: 'a' });
  });

  it('counts a start just before the schedule, and none during a suspension', async () => {
    const fleet = await Fleet.open();
    await fleet.start('a');
    await fleet.submit('t', reboot);
    await fleet.do(fleet.stage.client.schedules.suspend(name));
    await fleet.start('b');
    await fleet.stage.advance(2 * minuteMs);
    await fleet.do(fleet.stage.client.schedules.resume(name));
    await fleet.stage.restartTracker();
    expect(fleet.ran()).toEqual({ t: 'a' });
  });

  it.each([5 * minuteMs, 2 * retentionMs])('reaches a process that first connects after %i ms', async (delay) => {
    const fleet = await Fleet.open();
    let runs = 0;
    const worker = new TaskTracker({
      trackers: [fleet.stage.address],
      nodeGroup: 'g',
      dataDir: false,
      runners: () => runs++,
    });
    onTestFinished(() => fleet.stage.during(worker.drain(0)));
    await fleet.stage.advance(delay);
    await fleet.submit('t', reboot);
    await fleet.do(worker.start().then(() => worker.connected));
    await fleet.stage.restartTracker();
    expect(runs).toBe(1);
  });

  it('retries on its own process, and never on the next one of the node', async () => {
    const fleet = await Fleet.open();
    const { stage } = fleet;
    await fleet.submit('t', { ...reboot, ...retried, max_retry_times: 9 });
    fleet.broken.add('a');
    const first = await fleet.start('a');
    await fleet.start('b');
    await stage.restartTracker();
    await stage.advance(minuteMs);
    expect(fleet.ran()).toEqual({ t: 'aba' });
    await stage.stop(first);
    fleet.broken.clear();
    await fleet.start('a');
    await stage.advance(6 * minuteMs);
    await fleet.start('c');
    expect(fleet.ran()).toEqual({ t: 'ac' });
    expect((await stage.client.list(name)).instances.at(-1)).toMatchObject({
      state: 'INSTANCE_STATE_CANCELLED',
      message: expect.stringContaining('is gone'),
    });
  });

  it('runs once for each process that polls', async () => {
    const fleet = await Fleet.open();
    await fleet.submit('t', reboot);
    const [first, second] = [0, 1].map(() => newId(fleet.stage.clock.now()));
    for (const [process_id, lease] of [[first], [first, 9_000], [second], ['']])
      await fleet.call('TaskService/TakeTasks', {
        node_group: 'g',
        node_id: 'p',
        types: ['default'],
        wait: 0,
        process_id,
        lease,
      });
    const { instances } = await fleet.stage.client.list({ ...name, with_jobs: true });
    expect(instances.map(({ job }) => job?.pin?.process_id)).toEqual([second, first]);
  });
});

it.each<[JobInput['placement'], RegExp]>([
  [null, /ab|ba/],
  [{ order: 'FIRST' }, /ab/],
  [{ order: 'FIRST', wait: true }, /aa/],
  [{ order: 'HASH' }, /aa|bb/],
  [{ nodes: ['b'] }, /ba/],
  [{ not_nodes: ['a'] }, /bb/],
])('a job with the placement %j and its retry run on %s', async (placement, nodes) => {
  const fleet = await Fleet.open();
  for (const node of fleet.broken.add('a').add('b')) await fleet.start(node);
  await fleet.submit('t', { ...retried, placement });
  // It would be the turn of the same worker again.
  await fleet.submit('between', {});
  await fleet.stage.advance(minuteMs);
  expect(fleet.ran()['t']).toMatch(nodes);
});

describe('a manual run that names its node', () => {
  it.each<[Partial<JobInput>, string]>([
    [{ placement: { order: 'FIRST' } }, 'b'],
    [{ sharding: { count: 2, allocation: 'BALANCED', loads: [2] } }, 'bb'],
    [{ sharding: { broadcast: true } }, 'b'],
  ])('stays there with %j, also when it runs again', async (job, once) => {
    const fleet = await Fleet.open();
    const { stage } = fleet;
    for (const node of 'ab') await fleet.start(node);
    fleet.broken.add('b');
    await fleet.submit('t', { cron_expression: '@never', ...retried, ...job });
    const { instance_id } = await fleet.do(stage.client.schedules.trigger({ ...name, node_id: 'b' }));
    await stage.advance(minuteMs);
    fleet.broken.clear();
    await fleet.call('JobService/RetryJobs', { node_group: 'g', instance_id });
    expect(fleet.ran()).toEqual({ t: once.repeat(3) });
    await fleet.do(stage.client.schedules.trigger(name));
    expect(fleet.ran()['t']).toContain('a');
  });

  it.each<[Partial<JobInput>, number, string]>([
    [{}, 99, 'ba'],
    [{ sharding: { count: 1 } }, 99, 'ba'],
    [{}, 3, 'bba'],
    [{ sharding: { count: 1 } }, 3, 'bba'],
  ])('does not hold up the schedule %j if the node is away for %i minutes', async (job, minutes, nodes) => {
    const fleet = await Fleet.open();
    const { stage } = fleet;
    await fleet.start('a');
    const named = await fleet.start('b');
    fleet.broken.add('b');
    const times = { repeat_interval: 60 * minuteMs, repeat_count: -1, trigger_time: stage.clock.now() + 10 * minuteMs };
    await fleet.submit('t', { ...times, ...retried, placement: { order: 'FIRST' }, ...job });
    await fleet.do(stage.client.schedules.trigger({ ...name, node_id: 'b' }));
    await stage.stop(named);
    await stage.restartTracker();
    for (let minute = 0; minute < 11; minute++) {
      await stage.advance(minuteMs);
      // A worker that joins makes the tracker look at once.
      await stage.stop(await fleet.start(minute === minutes ? 'b' : 'c'));
    }
    expect(fleet.ran()).toEqual({ t: nodes });
  });

  it.each<[Partial<JobInput>, string, string]>([
    [{}, 'typo', 'not connected'],
    [{ placement: { not_nodes: ['a'] } }, 'a', 'excludes it'],
    [{ workflow: { steps: [{ name: 's', job: {} }] } }, 'a', 'has no node'],
  ])('is refused with %j on %s', async (job, node_id, text) => {
    const fleet = await Fleet.open();
    await fleet.start('a');
    await fleet.submit('t', { cron_expression: '@never', ...job });
    await expect(fleet.do(fleet.stage.client.schedules.trigger({ ...name, node_id }))).rejects.toThrow(text);
  });
});

it.each<[Partial<JobInput>, string]>([
  [{ placement: { order: 'FIRST' } }, 'abc'],
  [{ placement: { order: 'FIRST', nodes: ['a'] } }, 'abc'],
  [{ placement: { order: 'FIRST', nodes: ['a', 'b'], only_nodes: true } }, 'abab'],
  [{ sharding: { count: 1, allocation: 'AVERAGE' } }, 'aaaa'],
])('the retries of %j go to %s if only c works', async (job, nodes) => {
  const fleet = await Fleet.open();
  for (const node of 'abc') await fleet.start(node);
  fleet.broken.add('a').add('b');
  await fleet.submit('t', { ...retried, max_retry_times: 3, ...job });
  await fleet.stage.advance(5 * minuteMs);
  expect(fleet.ran()).toEqual({ t: nodes });
});

it('loads alone balance the shards, and a schedule with @reboot can start them', async () => {
  const fleet = await Fleet.open();
  await fleet.start('a');
  await fleet.stage.advance(2 * minuteMs);
  await fleet.submit('t', { cron_expression: '0 2 29 2 *', sharding: { count: 4, loads: [3, 1] } });
  await fleet.submit('start', { ...reboot, followers: ['t'] });
  await fleet.start('b');
  await fleet.stage.advance(minuteMs);
  expect(fleet.ran()).toEqual({ start: 'b', t: expect.stringMatching(/^(abbb|baaa)$/) });
});
