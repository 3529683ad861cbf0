import { describe, expect, it, type TestContext } from 'vitest';
import type { ClusterOptions } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Bridge, XxlFixture } from './xxl-fixture.ts';

const app = 'shop';

async function start({ onTestFinished }: TestContext, options?: ClusterOptions): Promise<XxlFixture> {
  const xxl = await XxlFixture.start(options);
  onTestFinished(() => xxl.stop());
  return xxl;
}

async function kill({ process }: Bridge): Promise<void> {
  process.kill();
  await process.exited();
}

describe.concurrent('when the tracker is killed', () => {
  it('a callback is accepted, and its result outlives a kill of the bridge, too', async (test) => {
    const xxl = await start(test, { graceMs: 120_000 });
    const bridge = await xxl.startBridge();
    const executor = await xxl.startWire('2.3', app, [bridge]);
    const [id, run] = await xxl.begin(app, executor);
    await xxl.cluster.tracker('a').kill();
    expect(await run.end(200, 'done meanwhile')).toEqual({ code: 200 });
    await bridge.process.says('failstore.stored');
    await kill(bridge);
    await xxl.cluster.tracker('a').start();
    await xxl.startBridge(bridge.name, [], bridge.address);
    expect(await xxl.ended(id)).toEqual({ state: 'SUCCEEDED', message: 'done meanwhile', attempt: 1 });
    expect(executor.runs.length).toBe(1);
  });

  it('a run of the package goes on under the next owner', async (test) => {
    const xxl = await start(test, { trackers: 2, graceMs: 120_000 });
    const executor = await xxl.startPackage(app, await xxl.startBridge());
    const gate = xxl.cluster.gate();
    const id = await xxl.submit(app, { type: 'hold', payload: gate.path });
    await eventually(() => executor.events().length > 0);
    await xxl.cluster.tracker('a').kill();
    await xxl.cluster.tracker('b').owns();
    gate.open();
    expect(await xxl.ended(id)).toMatchObject({ state: 'SUCCEEDED', attempt: 1 });
  });

  it('runs are killed after the grace time, and repeated', async (test) => {
    const xxl = await start(test, { graceMs: 2_000 });
    const executor = await xxl.startWire('2.3', app, [await xxl.startBridge()]);
    const [id, run] = await xxl.begin(app, executor);
    await xxl.cluster.tracker('a').kill();
    await eventually(() => run.isKilled);
    await run.end(200, 'killed, which this executor calls a success');
    await xxl.cluster.tracker('a').start();
    await (await eventually(() => executor.runs[1])).end(200, 'again');
    expect(await xxl.ended(id)).toEqual({ state: 'SUCCEEDED', message: 'again', attempt: 2 });
  });
});

describe.concurrent('when the bridge', () => {
  it('is killed, its attempts are lost while the executor works on', async (test) => {
    const xxl = await start(test, { graceMs: 2_000 });
    const bridge = await xxl.startBridge();
    const executor = await xxl.startWire('2.3', app, [bridge]);
    const [failing, orphan] = await xxl.begin(app, executor, { on_worker_loss: 'FAIL' });
    const [repeated, earlier] = await xxl.begin(app, executor, { ext_params: { 'xxl.job_id': '5' } });
    await kill(bridge);
    expect((await xxl.ended(failing)).state).toBe('LOST');
    await xxl.startBridge(bridge.name, [], bridge.address);

    await xxl.logWith(repeated, 'still busy with an earlier run of job 5');
    const [, single] = await xxl.begin(app, executor);
    expect([orphan.request['jobId'], single.request['jobId']]).toEqual([1_000_000_000, 1_000_000_001]);
    expect([orphan.isKilled, earlier.isKilled, executor.runs.length]).toEqual([false, false, 3]);
    await earlier.end(200, 'first');
    await (await eventually(() => executor.runs[3])).end(200, 'second');
    expect((await xxl.ended(repeated)).message).toBe('second');
    expect(await xxl.outcomes(repeated)).toEqual(['LOST', 'SUCCESS']);
  });

  it('is shut down, runs finish within the grace period and the rest is killed', async (test) => {
    const xxl = await start(test);
    const bridge = await xxl.startBridge('bridge', ['--shutdown-grace', '8s']);
    const executor = await xxl.startWire('2.3', app, [bridge]);
    const [finished, short] = await xxl.begin(app, executor);
    const [interrupted, long] = await xxl.begin(app, executor);
    const leaving = await xxl.listenWire('2.3', 'leaving', [bridge]);
    await leaving.register();
    const [, left] = await xxl.begin('leaving', leaving);
    await leaving.register('registryRemove');
    const stopped = bridge.process.stop();
    await bridge.process.says('process.draining');
    await short.end(200);
    expect((await executor.register()).msg).toBe('this bridge is shutting down');
    for (const run of [long, left]) await (await eventually(() => run.isKilled && run)).end(500);
    expect(await stopped).toBe(0);
    expect([await xxl.outcomes(finished), await xxl.outcomes(interrupted)]).toEqual([['SUCCESS'], ['INTERRUPTED']]);
  });

  it('has a twin, that takes its executors and keeps them when it returns', async (test) => {
    const xxl = await start(test);
    const [first, second] = [await xxl.startBridge('first'), await xxl.startBridge('second')];
    const executor = await xxl.startWire('2.3', app, [first, second]);
    expect(await xxl.workers(app)).toEqual([{ nodeId: executor.nodeId, pid: first.process.pid }]);
    await kill(first);
    const [id, run] = await xxl.begin(app, executor);
    await xxl.startBridge(first.name, [], first.address);

    const onlyFirst = await xxl.listenWire('2.3', app, [first]);
    expect((await onlyFirst.register('registry', `http://${executor.nodeId}/`)).msg).toContain(
      'is online at the bridge',
    );
    expect(await xxl.workers(app)).toEqual([{ nodeId: executor.nodeId, pid: second.process.pid }]);
    expect(await run.end(200, 'travelled on')).toEqual({ code: 200 });
    expect((await xxl.ended(id)).message).toBe('travelled on');
    await executor.register('registryRemove');
    await second.process.says('it has removed its registration');
  });
});

describe.concurrent('an executor', () => {
  it('that fails its beats gets no jobs until it answers, and keeps its run', async (test) => {
    const xxl = await start(test);
    const executor = await xxl.startWire('2.3', app, [await xxl.startBridge()]);
    const [running, run] = await xxl.begin(app, executor);
    executor.close();
    await xxl.online(app, executor.nodeId, false);
    const waiting = await xxl.submit(app, { sharding: { broadcast: true } });
    await eventually(async () => (await xxl.cluster.tracker('a').admin.explain(waiting)).length > 0);
    await executor.listen();
    await (await eventually(() => executor.runs[1])).end(200);
    expect(await xxl.ended(waiting)).toEqual({ state: 'SUCCEEDED', message: '1 of 1 shards succeeded', attempt: 1 });
    await run.end(200);
    expect(await xxl.ended(running)).toMatchObject({ state: 'SUCCEEDED', attempt: 1 });
    expect(run.isKilled).toBe(false);
  });

  it('that stops registering leaves, and its run ends by its callback', async (test) => {
    const xxl = await start(test);
    const bridge = await xxl.startBridge();
    const executor = await xxl.listenWire('2.3', app, [bridge]);
    await executor.register();
    const [id, run] = await xxl.begin(app, executor);
    await bridge.process.says('it has not registered for 90 s');
    await xxl.online(app, executor.nodeId, false);
    await run.end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('that never confirms a kill frees its slot after --stop-wait', async (test) => {
    const xxl = await start(test);
    const bridge = await xxl.startBridge('bridge', ['--stop-wait', '1s', '--work-threads', '1']);
    const executor = await xxl.startWire('2.3', app, [bridge]);
    const [id, run] = await xxl.begin(app, executor, { execution_timeout: 3_000 });
    expect((await xxl.ended(id)).message).toContain('its code did not stop within 1000 ms');
    const [, next] = await xxl.begin(app, executor);
    expect(next.request['jobId']).not.toBe(run.request['jobId']);
    expect(await run.end(500)).toEqual({ code: 200 });
  });
});
