import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NewJob } from '../../../services/job-client/index.ts';
import { issueCertificate } from '../../kit/issue-certificate.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { versions, WireExecutor } from '../../harness/protocol/wire-executor.ts';
import { type Bridge, token, vault, XxlFixture } from './xxl-fixture.ts';

let xxl: XxlFixture;
let bridge: Bridge;

beforeAll(async () => {
  xxl = await XxlFixture.start();
  bridge = await xxl.startBridge('bridge', ['--allow-glue', '--metrics-listen', '127.0.0.1:0']);
});
afterAll(() => xxl.stop());

const glue = (source: string) => ({
  type: 'xxl.glue',
  payload: JSON.stringify({ type: 'GLUE_SHELL', source, param: 'p' }),
});

describe.concurrent.each(versions)('an executor of version %s', (version) => {
  it('gets a run, and gives its log and its result', async () => {
    const app = `runs-${version}`;
    const executor = await xxl.startWire(version, app, [bridge]);
    const job = { type: 'bill', payload: '月 2026-11', execution_timeout: 600_000, ext_params: { 'xxl.job_id': '17' } };
    const [id, run] = await xxl.begin(app, executor, job);
    expect(run.request).toEqual({
      jobId: 17,
      executorHandler: 'bill',
      executorParams: '月 2026-11',
      executorBlockStrategy: 'SERIAL_EXECUTION',
      executorTimeout: 0,
      logId: expect.toSatisfy(Number.isSafeInteger) as unknown,
      logDateTime: expect.toSatisfy(Number.isSafeInteger) as unknown,
      glueType: 'BEAN',
      glueSource: '',
      glueUpdatetime: 0,
      broadcastIndex: 0,
      broadcastTotal: 1,
    });
    run.lines.push('<br>开始<br>a < b');
    await xxl.logWith(id, '开始');
    run.lines.push('last');
    expect(await run.end(200, 'billed')).toEqual({ code: 200 });
    expect(await xxl.ended(id)).toEqual({ state: 'SUCCEEDED', message: 'billed', attempt: 1 });
    expect(await xxl.logWith(id, 'last')).toEqual(['开始', 'a < b', 'last']);
    expect(await run.end(200, 'repeated')).toEqual({ code: 200 });
  });

  it('fails a run with its deepest cause, and confirms a kill by its callback', async () => {
    const app = `fails-${version}`;
    const executor = await xxl.startWire(version, app, [bridge]);
    const [failed, run] = await xxl.begin(app, executor);
    await run.end(500, 'java.lang.reflect.InvocationTargetException\nCaused by: A: outer\nCaused by: B: inner\n\tat x');
    expect((await xxl.ended(failed)).message).toMatch(/^B: inner\njava\.lang\.reflect/);
    const [id, killed] = await xxl.begin(app, executor);
    await xxl.client.cancel({ instance_id: id, node_group: app });
    await eventually(() => killed.isKilled);
    killed.lines.push('still running');
    await xxl.logWith(id, 'still running');
    expect((await xxl.client.get({ instance_id: id })).state).toBe('INSTANCE_STATE_CANCELLING');
    await killed.end(500);
    expect((await xxl.ended(id)).state).toBe('CANCELLED');
  });
});

describe.concurrent('the bridge', () => {
  it('sends GLUE with a number that changes with its source, and only if it may', async () => {
    const executor = await xxl.startWire('2.3', 'glue', [bridge]);
    const times: unknown[] = [];
    for (const source of ['echo 1', 'echo 2', 'echo 1']) {
      const [, { request }] = await xxl.begin('glue', executor, glue(source));
      expect(request).toMatchObject({ glueType: 'GLUE_SHELL', glueSource: source, executorParams: 'p' });
      times.push(request['glueUpdatetime']);
    }
    expect([times[0] === times[1], times[0] === times[2]]).toEqual([false, true]);
    const odd = await xxl.ended(await xxl.submit('glue', { type: 'xxl.glue', payload: '{}', max_retry_times: 3 }));
    expect(odd).toMatchObject({ state: 'FAILED', attempt: 1 });

    const guarded = await xxl.startWire('2.3', 'no-glue', [await xxl.startBridge('no-glue')]);
    expect((await xxl.ended(await xxl.submit('no-glue', glue('echo 1')))).message).toContain('--allow-glue');
    expect(guarded.runs).toEqual([]);
  });

  it('does not repeat a run whose reply is lost', async () => {
    const executor = await xxl.startWire('2.3', 'silent', [bridge]);
    executor.intercept = (path, response, handle) => path === '/run' && Boolean(handle() && response.destroy());
    const [id, run] = await xxl.begin('silent', executor);
    await xxl.logWith(id, 'not known yet whether the run has started');
    await run.end(200);
    expect([(await xxl.ended(id)).state, executor.runs.length]).toEqual(['SUCCEEDED', 1]);
  });

  it('kills a run again that has arrived after its kill', async () => {
    const executor = await xxl.startWire('2.3', 'late', [bridge]);
    let deliver: (() => unknown) | undefined;
    executor.intercept = (path, response, handle) => {
      if (path === '/run') deliver = handle;
      return path === '/run' && Boolean(response.destroy());
    };
    const id = await xxl.submit('late', { type: 'work' });
    await eventually(() => deliver);
    await xxl.client.cancel({ instance_id: id, node_group: 'late' });
    await eventually(() => executor.calls.includes('/kill'));
    deliver?.();
    await eventually(() => executor.runs[0]?.isKilled);
    await executor.runs[0]?.end(500);
    expect((await xxl.ended(id)).state).toBe('CANCELLED');
  });

  it('gives two apps of one process different job ids', async () => {
    const executor = await xxl.startWire('2.3', 'first', [bridge]);
    await (await xxl.listenWire('2.3', 'second', [bridge])).register('registry', `http://${executor.nodeId}`);
    // Both ask before either has started.
    executor.intercept = (path, response) => path === '/idleBeat' && Boolean(response.end('{"code":200}'));
    const runs = [(await xxl.begin('first', executor))[1], (await xxl.begin('second', executor))[1]];
    expect(runs.map(({ request }) => request['jobId'])).toEqual([1_000_000_000, 1_000_000_001]);
    for (const run of runs) await run.end(200);
  });

  it('refuses a second executor that differs only in its path', async () => {
    const executor = await xxl.startWire('2.3', 'proxied', [bridge]);
    for (const call of ['registry', 'registryRemove'] as const)
      expect((await executor.register(call, `http://${executor.nodeId}/b`)).msg).toContain('its own host or port');
    expect(await executor.register('registry', `http://${executor.nodeId}`)).toEqual({ code: 200 });
  });

  it('fails a job or step with a period, unless it needs none', async () => {
    const executor = await xxl.startWire('2.3', 'periods', [bridge]);
    const job = { data_period: { unit: 'DAY' }, max_retry_times: 2 } as const;
    expect(await xxl.ended(await xxl.submit('periods', { ...job, type: 'work' }))).toEqual({
      state: 'FAILED',
      message: expect.stringContaining('cannot be told the data period'),
      attempt: 1,
    });
    const mistyped = { ...job, type: 'work', payload: '${JOB_PERIOD_FROM} ${JOB_PERIOD_TO}' };
    expect((await xxl.ended(await xxl.submit('periods', mistyped))).message).toContain('_TO} is not known');
    const flow = (params: Record<string, string>): Partial<NewJob> => ({
      data_period: job.data_period,
      workflow: { steps: [{ name: 'bill', job: { type: 'work', ext_params: params } }] },
    });
    expect((await xxl.ended(await xxl.submit('periods', flow({})))).state).toBe('FAILED');
    expect(executor.runs).toEqual([]);
    const id = await xxl.submit('periods', flow({ 'xxl.ignore_period': 'true' }));
    await (await eventually(() => executor.runs[0])).end(200, 'billed');
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('drops control characters', async () => {
    const executor = await xxl.startWire('2.3', 'colours', [bridge]);
    const [id, run] = await xxl.begin('colours', executor);
    run.lines.push('\x1b[1;31mred\x1b[0m\t\x1b]0;title\x07\r');
    await run.end(200, '\x1b[32mgreen\x9b');
    expect((await xxl.ended(id)).message).toBe('green');
    expect(await xxl.logWith(id, 'red')).toEqual(['red\t]0;title']);
  });

  it('calls an executor by HTTPS, if it trusts its certificate', async (test) => {
    const authority = await issueCertificate('authority');
    const { certificate: cert, key } = await issueCertificate('executor', authority, ['127.0.0.1']);
    const connections = join(xxl.cluster.folder, 'connections.yaml');
    writeFileSync(join(xxl.cluster.folder, 'ca.crt'), authority.certificate);
    writeFileSync(connections, '- { targets: [127.0.0.1], ca: ca.crt }');
    const executor = await new WireExecutor('3.3', 'secure', token, [bridge.address], { cert, key }).listen();
    test.onTestFinished(() => executor.close());
    await executor.register('registry', `https://${executor.nodeId}`);
    await bridge.process.says('no secure connection');
    expect(executor.calls).toEqual([]);
    executor.admins = [(await xxl.startBridge('trusting', ['--connections', connections])).address];
    await executor.register('registry', `https://${executor.nodeId}`);
    const [id, run] = await xxl.begin('secure', executor);
    await run.end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('limits the log and the result of a run', async () => {
    const executor = await xxl.startWire('3.3', 'large', [bridge]);
    const [id, run] = await xxl.begin('large', executor);
    run.lines.push('x'.repeat(9 * 1024 * 1024));
    await xxl.logWith(id, 'more than 8 MiB');
    expect((await run.end(200, 'x'.repeat(17 * 1024 * 1024))).code).toBe(500);
    await run.end(200, 'x'.repeat(100_000));
    expect((await xxl.ended(id)).message).toHaveLength(100_000);
  });

  it('keeps apps with their own tokens apart', async () => {
    const executor = await xxl.startWire('3.5', vault.app, [bridge], vault.token);
    const stranger = await xxl.listenWire('3.5', vault.app, [bridge]);
    expect(await stranger.register()).toEqual({ code: 500, msg: 'the access token is not that of the app "vault"' });
    const [id, run] = await xxl.begin(vault.app, executor);
    expect((await stranger.send('callback', [{ logId: run.request['logId'], handleCode: 500 }])).code).toBe(500);
    await run.end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('refuses wrong tokens, apps, addresses and bodies, and says why', async () => {
    const listed = await xxl.listenWire('2.3', 'listed', []);
    const more = ['--apps', 'listed,known', '--executor', `listed=http://${listed.nodeId}`];
    const strict = await xxl.startBridge('strict', more);
    const executor = await xxl.listenWire('2.3', 'known', [strict]);
    const as = async (app: string, own = token): Promise<string | undefined> =>
      (await (await xxl.listenWire('2.3', app, [strict], own)).register()).msg;
    const at = async (url: string): Promise<string | undefined> => (await executor.register('registry', url)).msg;
    expect(await as('known', '')).toBe('the access token is wrong or missing');
    expect(await as('other')).toBe('the app other is not in --apps');
    expect(await as('商店')).toContain('cannot be a group');
    expect(await at(`http://127.0.0.2:${executor.nodeId.split(':')[1]}/`)).toContain(
      'this bridge may not call 127.0.0.2',
    );
    for (const url of [executor.nodeId, `ftp://${executor.nodeId}`, `http://a:b@${executor.nodeId}`, 'http://['])
      expect(await at(url)).toContain('is no URL');
    expect((await executor.send('registry', 'x'.repeat(20_000))).msg).toBe('the body has more than 16 KiB');
    for (const body of [null, {}, [{}], [{ logId: '1', handleCode: 200 }]])
      for (const call of ['registry', 'callback', 'other']) expect((await executor.send(call, body)).code).toBe(500);
    expect([executor.calls, await xxl.workers('known')]).toEqual([[], []]);
    expect(strict.process.output).not.toContain(token);

    const [id, run] = await xxl.begin('listed', listed);
    listed.admins = [strict.address];
    await run.end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('puts apps into its namespace', async () => {
    const executor = await xxl.listenWire('3.5', 'spaced', [await xxl.startBridge('spaced', ['--namespace', 'test'])]);
    await executor.register();
    const [id, run] = await xxl.begin('test:spaced', executor);
    await run.end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('follows no redirect', async () => {
    const [executor, other] = [
      await xxl.listenWire('2.3', 'moved', [bridge]),
      await xxl.listenWire('2.3', 'moved', []),
    ];
    executor.intercept = (path, response) =>
      Boolean(response.writeHead(307, { location: `http://${other.nodeId}${path}` }).end());
    await executor.register();
    await bridge.process.says('answered with status 307');
    expect([other.calls, await xxl.workers('moved')]).toEqual([[], []]);
  });

  it('keeps the counts of executors that have left, and is alive without any', async () => {
    const executor = await xxl.listenWire('2.3', 'counted', [bridge]);
    await executor.register();
    const [id, run] = await xxl.begin('counted', executor);
    await run.end(200);
    await xxl.ended(id);
    await executor.register('registryRemove');
    const scrape = async (): Promise<string> =>
      (await fetch(/metrics at (\S+)/.exec(bridge.process.output)?.[1] ?? '')).text();
    await eventually(async () => !(await scrape()).includes('lts_worker_slots{node_group="counted"}'));
    expect(await scrape()).toContain('lts_worker_attempts_total{node_group="counted",outcome="success"} 1');
    await xxl.startBridge('empty');
    const check = () => xxl.lts('node', 'check', '--self', '--ready', '--data-dir', join(xxl.cluster.folder, 'empty'));
    await eventually(async () => (await check()).code === 0);
  });

  it('does not start without tokens or targets', async () => {
    const process = new ServiceProcess(['xxl-bridge', '--listen', '127.0.0.1:0']);
    expect(await process.exited()).toBe(78);
    expect(process.output).toMatch(/tokenFile: is missing[^]*allowTargets: is missing/);
  });
});
