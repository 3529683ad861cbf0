import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster, group, type Tracker } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

/** The command itself, against one tracker. */
async function lts(tracker: Tracker, ...args: string[]): Promise<unknown> {
  const { stdout } = await promisify(execFile)(process.execPath, [
    join(packageRoot, 'dist/services/cli/main.js'),
    ...args,
    '-o',
    'json',
    '--target',
    tracker.address,
  ]);
  return JSON.parse(stdout);
}

describe('limits of a group', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  /** Maximum number of simultaneous runs. */
  function maxConcurrent(): number {
    let [running, max] = [0, 0];
    for (const { kind } of cluster.witness.lines()) max = Math.max(max, (running += kind === 'start' ? 1 : -1));
    return max;
  }

  it('apply over all workers, are reported, and are kept by the next owner', async () => {
    cluster = await Cluster.start({ trackers: 2 });
    const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
    await a.owns();
    expect(await lts(a, 'queue', 'limit', group, '--max-running', '3', '--backlog', '20')).toEqual({
      backlog: 20,
      max_running: 3,
    });
    for (const name of ['w1', 'w2']) await cluster.startWorker(name);
    await cluster.workersConnected(2);
    load = new Load(cluster);
    load.receive();
    const gate = cluster.gate();
    const held = (count: number, from: number): Promise<string[]> =>
      Promise.all(
        Array.from({ length: count }, (_, i) =>
          load.submitted({ task_id: `held-${from + i}`, type: 'hold', payload: gate.path }),
        ),
      );
    const ids = await held(8, 0);
    await eventually(() => cluster.witness.starts().length === 3, { what: 'three run' });
    expect(await a.admin.queues()).toMatchObject([
      { node_group: group, executing: 3, ready: 5, limits: { max_running: 3, backlog: 20 } },
    ]);
    const ready = (await a.admin.instances()).find(({ state }) => state === 'INSTANCE_STATE_READY');
    expect(await lts(a, 'job', 'explain', ready?.instance_id ?? '')).toMatchObject({
      causes: expect.arrayContaining([
        expect.objectContaining({
          reason: 'WAIT_REASON_MAX_RUNNING',
          message: expect.stringMatching(/3 tasks .* max_running is 3/),
        }),
      ]),
    });

    await a.kill();
    await b.owns();
    await held(4, 8);
    await cluster.workersConnected(2);
    await eventually(async () => (await b.admin.queues())[0]?.ready === 9, { what: 'the next owner holds them' });
    expect(cluster.witness.starts()).toHaveLength(3);
    expect(ids).toHaveLength(8);

    gate.open();
    expect(await conclude(cluster, load)).toEqual([]);
    expect(maxConcurrent()).toBe(3);
    expect(await lts(b, 'queue', 'limit', group, '--max-running', 'none', '--starts-per-second', '10')).toEqual({
      backlog: 20,
      starts_per_second: 10,
    });
  });

  it('stay while the group is paused, also when another owner takes over', async () => {
    cluster = await Cluster.start({ trackers: 2 });
    const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
    await a.owns();
    await lts(a, 'queue', 'limit', group, '--max-running', '2');
    expect(await lts(a, 'queue', 'pause', group)).toEqual({ max_running: 2, paused: true });
    await cluster.startWorker('w1');
    await cluster.workersConnected(1);
    load = new Load(cluster);
    load.receive();
    const id = await load.submitted({ task_id: 'waits' });
    expect(await lts(a, 'job', 'explain', id)).toMatchObject({ causes: [{ reason: 'WAIT_REASON_PAUSED' }] });
    await a.kill();
    await b.owns();
    await cluster.workersConnected(1);
    await load.submitted({ task_id: 'waits-too' });
    await eventually(async () => (await b.admin.queues())[0]?.ready === 2, { what: 'the next owner holds them' });
    expect(cluster.witness.starts()).toEqual([]);
    expect(await lts(b, 'queue', 'resume', group)).toEqual({ max_running: 2 });
    expect(await conclude(cluster, load)).toEqual([]);
    expect(cluster.witness.starts()).toHaveLength(2);
  });

  it('slow starts down to a rate, refuse jobs beyond the backlog, and end when they are removed', async () => {
    cluster = await Cluster.start();
    const a = cluster.tracker('a');
    await lts(a, 'queue', 'limit', group, '--starts-per-second', '10', '--backlog', '15');
    await cluster.startWorker('w1', { workThreads: 16 });
    await cluster.workersConnected(1);
    load = new Load(cluster, { submitTimeout: 2_000 });
    load.receive();
    await Promise.all(Array.from({ length: 40 }, () => load.submit()));
    expect(load.failures.length).toBeGreaterThan(0);
    expect(load.failures[0]).toMatch(/limit is 15; .*lts queue limit work --backlog/);
    await eventually(() => cluster.witness.starts().length === load.acked.length, { what: 'all ran' });
    // Uses the times of the tracker, since workers may start their tasks later.
    const attempts = await Promise.all(cluster.witness.starts().map(({ id }) => a.admin.attempts(id)));
    const times = attempts.map(([first]) => first?.assigned_at ?? 0).toSorted((x, y) => x - y);
    // 11 consecutive starts take a second, except for delays of timers.
    for (let i = 10; i < times.length; i++)
      expect((times[i] as number) - (times[i - 10] as number)).toBeGreaterThan(700);
    const noLimits = ['--starts-per-second', 'none', '--backlog', 'none'];
    expect(await lts(a, 'queue', 'limit', group, ...noLimits)).toEqual({});
    const before = cluster.witness.starts().length;
    // At the old rate, these jobs would take longer than the test waits.
    const many = 1_000;
    await Promise.all(Array.from({ length: many }, () => load.submitted()));
    await eventually(() => cluster.witness.starts().length === before + many, {
      what: 'nothing holds them',
    });
    expect(await conclude(cluster, load)).toEqual([]);
  });
});
