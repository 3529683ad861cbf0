import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { type Bridge, XxlFixture } from './xxl-fixture.ts';

let xxl: XxlFixture;
let bridge: Bridge;

beforeAll(async () => {
  xxl = await XxlFixture.start();
  bridge = await xxl.startBridge();
});
afterAll(() => xxl.stop());

const portOf = async (id: string): Promise<number> =>
  (JSON.parse((await xxl.ended(id)).message) as { port: number }).port;

describe.concurrent('executors with the package xxl-job', () => {
  it('report failures and unknown handlers, which are retried', async () => {
    await xxl.startPackage('fails', bridge);
    const failed = await xxl.submit('fails', { type: 'fail', max_retry_times: 1, retry_policy: { delay: 1 } });
    expect(await xxl.ended(failed)).toEqual({ state: 'FAILED', message: 'the ledger is closed', attempt: 2 });
    const unknown = await xxl.ended(await xxl.submit('fails', { type: 'nothing' }));
    expect(unknown.message).toBe('the executor refused the run: No matched jobHandler: nothing');
  });

  it('show each line of a log once, also while the job runs', async () => {
    await xxl.startPackage('logs', bridge);
    const gate = xxl.cluster.gate('logs');
    const id = await xxl.submit('logs', { type: 'hold', payload: gate.path });
    await xxl.logWith(id, 'line 45');
    gate.open();
    const count = Number((await xxl.ended(id)).message);
    const lines = (await xxl.logWith(id, 'is finished')).flatMap((line) => /line (\d+)$/.exec(line)?.[1] ?? []);
    expect(lines).toEqual(Array.from({ length: count }, (_, at) => `${at + 1}`));
  });

  it('keep the logs of jobs that end at once', async () => {
    await xxl.startPackage('short', bridge);
    for (let at = 0; at < 30; at++) {
      const id = await xxl.submit('short', { type: 'echo', payload: `日志 ${at}` });
      expect(await xxl.logWith(id, `got 日志 ${at}`)).not.toEqual([]);
    }
  });

  it('kill one of two runs of a job at its cancel, and the other at its timeout', async () => {
    const executor = await xxl.startPackage('kills', bridge);
    const job = { type: 'hold', ext_params: { 'xxl.job_id': '7' } };
    const cancelled = await xxl.submit('kills', { ...job, payload: 'one' });
    await eventually(() => executor.events().includes('begun one'));
    const gate = xxl.cluster.gate('kills');
    const other = await xxl.submit('kills', { ...job, payload: gate.path });
    await xxl.logWith(other, 'waiting');
    await xxl.client.cancel({ instance_id: cancelled, node_group: 'kills' });
    expect((await xxl.ended(cancelled)).state).toBe('CANCELLED');
    await eventually(() => executor.events().includes('killed one'));
    // The end of the killed handler must not count for the next run of its job id.
    await eventually(() => executor.events().includes(`begun ${gate.path}`));
    expect((await xxl.client.get({ instance_id: other })).state).toBe('INSTANCE_STATE_EXECUTING');
    gate.open();
    expect((await xxl.ended(other)).state).toBe('SUCCEEDED');
    const late = await xxl.ended(
      await xxl.submit('kills', { type: 'hold', payload: 'late', execution_timeout: 3_000 }),
    );
    expect([late.state, late.message]).toEqual(['FAILED', expect.stringContaining('3000 ms')]);
    await eventually(() => executor.events().includes('killed late'));
  });

  it('run many jobs at once, each one once', async () => {
    const executor = await xxl.startPackage('many', bridge);
    const names = Array.from({ length: 200 }, (_, at) => `n${at}`);
    const ids = await Promise.all(names.map((payload) => xxl.submit('many', { type: 'echo', payload })));
    for (const [at, id] of ids.entries()) expect((await xxl.ended(id)).message).toContain(`"n${at}"`);
    expect(executor.events().toSorted()).toEqual(names.map((name) => `echo ${name} 0/1`).toSorted());
  });

  it('get broadcasts and routed jobs, and none after they have left', async () => {
    const executors = await Promise.all([xxl.startPackage('two', bridge), xxl.startPackage('two', bridge)]);
    const [first, last] = executors.toSorted((a, b) => a.port - b.port) as typeof executors;
    const all = await xxl.submit('two', { type: 'echo', payload: 'all', sharding: { broadcast: true } });
    expect((await xxl.ended(all)).message).toBe('2 of 2 shards succeeded');
    expect([first.events(), last.events()]).toEqual([['echo all 0/2'], ['echo all 1/2']]);
    const route = async (order: 'FIRST' | 'LAST' | 'TURN'): Promise<number> =>
      portOf(await xxl.submit('two', { type: 'echo', placement: { order, key: order } }));
    expect([await route('FIRST'), await route('LAST')]).toEqual([first.port, last.port]);
    expect([await route('TURN'), await route('TURN'), await route('TURN')]).toEqual([
      first.port,
      last.port,
      first.port,
    ]);
    await first.signal('SIGTERM');
    await xxl.online('two', first.nodeId, false);
    expect(await route('FIRST')).toBe(last.port);
  });

  it('lose a run at a restart under the same address, and get its retry', async () => {
    const before = await xxl.startPackage('restart', bridge);
    const gate = xxl.cluster.gate('restart');
    const job = { type: 'hold', payload: gate.path, max_retry_times: 1, retry_policy: { delay: 1 } };
    const id = await xxl.submit('restart', job);
    await eventually(() => before.events().length > 0);
    await before.signal('SIGKILL');
    gate.open();
    await xxl.startPackage('restart', bridge, before.port);
    expect(await xxl.ended(id)).toMatchObject({ state: 'SUCCEEDED', attempt: 2 });
    const attempts = await xxl.cluster.tracker('a').admin.attempts(id);
    expect(attempts[0]?.message).toBe('the executor has lost the run: it is idle and has sent no result');
  });

  it('fail their run when they are killed, while new jobs go to another without using a retry', async () => {
    const executors = await Promise.all([xxl.startPackage('dies', bridge), xxl.startPackage('dies', bridge)]);
    const [first, last] = executors.toSorted((a, b) => a.port - b.port) as typeof executors;
    const job = { placement: { order: 'FIRST' }, on_worker_loss: 'FAIL' } as const;
    // A worker is listed before it has granted slots. Until then the jobs go to the other one.
    await eventually(async () => (await portOf(await xxl.submit('dies', { ...job, type: 'echo' }))) === first.port);
    const id = await xxl.submit('dies', { ...job, type: 'hold', payload: 'never' });
    await eventually(() => first.events().includes('begun never'));
    await first.signal('SIGKILL');
    expect(await portOf(await xxl.submit('dies', { ...job, type: 'echo' }))).toBe(last.port);
    const { state, message } = await xxl.ended(id);
    expect([state, message]).toEqual([
      'FAILED',
      expect.stringMatching(/^the executor has lost the run: .*ECONNREFUSED/),
    ]);
    expect(await xxl.outcomes(id)).toEqual(['EXCEPTION']);
  });
});
