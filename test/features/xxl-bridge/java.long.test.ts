import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildTimeoutMs } from '../../harness/libraries/jars.ts';
import { eventually } from '../../kit/eventually.ts';
import { javaApplication } from '../../kit/java-application.ts';
import { type Bridge, type CommandLine, type PackageExecutor, XxlFixture } from './xxl-fixture.ts';

const versions = ['2.5.0', '3.3.2'];
const retried = { max_retry_times: 1, retry_policy: { delay: 1 } };
const commands = new Map<string, CommandLine>();
let xxl: XxlFixture;
let bridge: Bridge;

beforeAll(async () => {
  xxl = await XxlFixture.start();
  bridge = await xxl.startBridge();
  for (const version of versions) {
    const [folder, library] = [join(xxl.cluster.folder, version), `com.xuxueli:xxl-job-core:${version}`];
    commands.set(version, await javaApplication(folder, 'test/features/xxl-bridge/JavaExecutor.java', [library]));
  }
}, buildTimeoutMs);
afterAll(() => xxl.stop());

describe.concurrent.each(versions)('executors with xxl-job-core %s', (version) => {
  const start = (app: string, admin = bridge, port?: number): Promise<PackageExecutor> =>
    xxl.startPackage(app, admin, port, commands.get(version));

  it('lose a run at a restart under the same address, and get its retry', async () => {
    const app = `restart-${version}`;
    const [before, gate] = [await start(app), xxl.cluster.gate(app)];
    const id = await xxl.submit(app, { type: 'hold', payload: gate.path, ...retried });
    await eventually(() => before.events().includes('begun'));
    await before.signal('SIGKILL');
    gate.open();
    const after = await start(app, bridge, before.port);
    expect(await xxl.ended(id)).toMatchObject({ state: 'SUCCEEDED', attempt: 2 });
    expect(after.events()).toEqual(['begun', 'begun', 'ended']);
    const attempts = await xxl.cluster.tracker('a').admin.attempts(id);
    expect(attempts[0]?.message).toContain('the executor has lost the run');
  });

  it('come back to a bridge that has restarted', async () => {
    const app = `bridge-${version}`;
    const own = await xxl.startBridge(app);
    const executor = await start(app, own);
    own.process.kill();
    await own.process.exited();
    await xxl.online(app, executor.nodeId, false);
    const id = await xxl.submit(app, { type: 'echo', payload: 'meanwhile' });
    await xxl.startBridge(own.name, [], own.address);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
    expect(executor.events()).toEqual(['echo meanwhile 0/1']);
  });

  it('report results, exceptions and unknown handlers', async () => {
    const app = `run-${version}`;
    const executor = await start(app);
    const id = await xxl.submit(app, { type: 'echo', payload: '"订单" a=1', ext_params: { 'xxl.job_id': '17' } });
    expect(await xxl.ended(id)).toEqual({ state: 'SUCCEEDED', message: '"订单" a=1 for job 17', attempt: 1 });
    expect(executor.events()).toEqual(['echo "订单" a=1 0/1']);
    await xxl.logWith(id, 'got "订单" a=1');
    expect(await xxl.ended(await xxl.submit(app, { type: 'fail', ...retried }))).toEqual({
      state: 'FAILED',
      message: expect.stringMatching(/^java.lang.IllegalStateException: the ledger is closed\n/),
      attempt: 2,
    });
    const unknown = await xxl.ended(await xxl.submit(app, { type: 'nothing' }));
    expect(unknown.message).toMatch(/^the executor refused the run: .*nothing/);
  });

  it('run each shard once, and none after they have left', async () => {
    const app = `shards-${version}`;
    const [one, other] = await Promise.all([start(app), start(app)]);
    const all = await xxl.submit(app, { type: 'echo', payload: 'all', sharding: { broadcast: true } });
    expect((await xxl.ended(all)).message).toBe('2 of 2 shards succeeded');
    expect([one.events().join(), other.events().join()].toSorted()).toEqual(['echo all 0/2', 'echo all 1/2']);
    await one.signal('SIGTERM');
    await xxl.online(app, one.nodeId, false);
    const three = await xxl.submit(app, { type: 'echo', payload: 'part', sharding: { count: 3 } });
    expect((await xxl.ended(three)).message).toBe('3 of 3 shards succeeded');
    expect(other.events().slice(1).toSorted()).toEqual(['echo part 0/3', 'echo part 1/3', 'echo part 2/3']);
  });

  it('show each line of a log once, also while the job runs', async () => {
    const app = `log-${version}`;
    await start(app);
    const gate = xxl.cluster.gate(app);
    const id = await xxl.submit(app, { type: 'hold', payload: gate.path });
    await xxl.logWith(id, 'line 45');
    gate.open();
    const count = Number((await xxl.ended(id)).message);
    const lines = (await xxl.logWith(id, `line ${count}`)).flatMap((line) => /line (\d+)$/.exec(line)?.[1] ?? []);
    expect(lines).toEqual(Array.from({ length: count }, (_, at) => `${at + 1}`));
  });

  it('kill a run at its cancel and at its timeout, but not the next run of its job', async () => {
    const app = `kill-${version}`;
    const [executor, gate] = [await start(app), xxl.cluster.gate(app)];
    const job = { type: 'hold', payload: 'never', ext_params: { 'xxl.job_id': '7' } };
    const cancelled = await xxl.submit(app, job);
    await eventually(() => executor.events().includes('begun'));
    const next = await xxl.submit(app, { ...job, payload: gate.path });
    await xxl.logWith(next, 'waiting');
    await xxl.client.cancel({ instance_id: cancelled, node_group: app });
    expect((await xxl.ended(cancelled)).state).toBe('CANCELLED');
    await xxl.logWith(next, 'line 1');
    gate.open();
    expect(await xxl.ended(next)).toMatchObject({ state: 'SUCCEEDED', attempt: 1 });
    const late = await xxl.ended(await xxl.submit(app, { ...job, execution_timeout: 5_000 }));
    expect([late.state, late.message]).toEqual(['FAILED', expect.stringContaining('5000 ms')]);
    await eventually(() => executor.events().length >= 6);
    expect(executor.events()).toEqual(['begun', 'killed', 'begun', 'ended', 'begun', 'killed']);
  });
});
