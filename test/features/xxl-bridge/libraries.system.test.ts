// System parts: none.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import type { WireExecutor } from '../../harness/protocol/wire-executor.ts';
import { type Bridge, token, XxlFixture } from './xxl-fixture.ts';

const python = 'Python/3.11 aiohttp/3.8.4';
const go = 'Go-http-client/1.1';

let xxl: XxlFixture;
let bridge: Bridge;

beforeAll(async () => {
  xxl = await XxlFixture.start();
  bridge = await xxl.startBridge('bridge', ['--stop-wait', '1s']);
});
afterAll(() => xxl.stop());

function start(app: string, userAgent: string, intercept?: WireExecutor['intercept']): Promise<WireExecutor> {
  return xxl.startWire('2.3', app, [bridge], token, { userAgent, intercept });
}

const withId = (id: string): { ext_params: Record<string, string> } => ({ ext_params: { 'xxl.job_id': id } });

/** Expects that a run waits, and that the executor still has only its first run. */
async function expectToWait(id: string, executor: WireExecutor): Promise<void> {
  const { admin } = await xxl.cluster.owner();
  await eventually(async () => executor.runs.length > 1 || (await admin.logs(id)).length > 0, { everyMs: 50 });
  expect(executor.runs).toHaveLength(1);
}

describe.concurrent('an executor like pyxxl', () => {
  it.each([
    ['42', '42'],
    ['false', 'false'],
    ['{"rows": [1], "mean": NaN, "text": "NaN \\" NaN"}', '{"rows":[1],"mean":"NaN","text":"NaN \\" NaN"}'],
  ])('may return %s', async (json, message) => {
    const app = `values-${json.length}`;
    const [id, { request }] = await xxl.begin(app, await start(app, python));
    const response = await fetch(`http://${bridge.address}/api/callback`, {
      method: 'POST',
      headers: { 'xxl-job-access-token': token },
      body: `[{"logId": ${Number(request['logId'])}, "handleCode": 200, "handleMsg": ${json}}]`,
    });
    expect(await response.json()).toEqual({ code: 200 });
    expect(await xxl.ended(id)).toEqual({ state: 'SUCCEEDED', message, attempt: 1 });
  });

  it('gets a timeout above that of the job', async () => {
    const executor = await start('limits', python);
    for (const limit of [7_200_000, 0])
      await (await xxl.begin('limits', executor, { execution_timeout: limit }))[1].end(200);
    expect(executor.runs.map(({ request }) => request['executorTimeout'])).toEqual([7_260, 2_147_483_647]);
  });

  it('gives all pages of its log', async () => {
    const executor = await start('pages', python);
    executor.pageLines = 10;
    const [id, run] = await xxl.begin('pages', executor);
    run.lines.push(...Array.from({ length: 35 }, (_, at) => `line ${at}`), 'Traceback');
    await run.end(500);
    expect(await xxl.logWith(id, 'Traceback')).toEqual(run.lines);
  });
});

describe.concurrent('an executor like that for Go', () => {
  it('gets one run of a handler at a time, whatever the job ids', async () => {
    const executor = await start('handlers', go);
    const [first, run] = await xxl.begin('handlers', executor, withId('7'));
    const second = await xxl.submit('handlers', { type: 'work', ...withId('8') });
    await expectToWait(second, executor);
    await (await xxl.begin('handlers', executor, { type: 'other' }))[1].end(200);
    await run.end(200);
    await (await eventually(() => executor.runs[2])).end(500);
    expect([(await xxl.ended(first)).state, (await xxl.ended(second)).state]).toEqual(['SUCCEEDED', 'FAILED']);
  });

  it('gets no run of a handler that has ignored its kill, until that returns', async () => {
    const executor = await start('deaf', go);
    const [first, run] = await xxl.begin('deaf', executor);
    await xxl.client.cancel({ instance_id: first, node_group: 'deaf' });
    await xxl.ended(first);
    const polls = (): number => executor.calls.filter((path) => path === '/idleBeat').length;
    const before = polls();
    const second = await xxl.submit('deaf', { type: 'work' });
    // Three polls outlast --stop-wait.
    await eventually(() => polls() >= before + 3);
    await expectToWait(second, executor);
    await run.end(200, 'first');
    await (await eventually(() => executor.runs[1])).end(200, 'second');
    expect((await xxl.ended(second)).message).toBe('second');
  });

  it('gets no run of a handler that an earlier bridge has left running', async () => {
    const earlier = await xxl.startBridge('restarted');
    const executor = await xxl.startWire('2.3', 'restart', [earlier], token, { userAgent: go });
    const [, run] = await xxl.begin('restart', executor, { ...withId('7'), on_worker_loss: 'FAIL' });
    earlier.process.kill();
    await earlier.process.exited();
    await xxl.startBridge('restarted', [], earlier.address);
    const second = await xxl.submit('restart', { type: 'work', ...withId('8') });
    await expectToWait(second, executor);
    await run.end(200, 'first');
    await (await eventually(() => executor.runs[1])).end(500);
    expect((await xxl.ended(second)).state).toBe('FAILED');
  });

  it('refuses a run in the form of a callback', async () => {
    const refusal = JSON.stringify([{ logId: 1, handleCode: 500, handleMsg: 'no such task' }]);
    await start('refusal', go, (path, response) => path === '/run' && Boolean(response.end(refusal)));
    const { message } = await xxl.ended(await xxl.submit('refusal', { type: 'typo' }));
    expect(message).toBe('the executor refused the run: no such task');
  });

  it('works without beats', async () => {
    const executor = await start(
      'gin',
      go,
      (path, response) => /beat/i.test(path) && Boolean(response.writeHead(404).end()),
    );
    const [id, run] = await xxl.begin('gin', executor);
    await run.end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });
});

describe.concurrent('any executor', () => {
  it('gets the runs of a job id one after the other', async () => {
    const executor = await start('turns', 'Java/17');
    const [, run] = await xxl.begin('turns', executor, withId('7'));
    await expectToWait(await xxl.submit('turns', { type: 'other', ...withId('7') }), executor);
    await run.end(200);
    await (await eventually(() => executor.runs[1])).end(200);
    expect(executor.runs.map(({ request }) => request['jobId'])).toEqual([7, 7]);
  });

  it('does not use up the timeout of a run that waits for its turn', async () => {
    const executor = await start('patient', 'Java/17');
    const [, run] = await xxl.begin('patient', executor, withId('7'));
    const id = await xxl.submit('patient', { type: 'work', execution_timeout: 90_000, ...withId('7') });
    await expectToWait(id, executor);
    await eventually(async () => (await xxl.outcomes(id)).includes('SLEEPS'), { everyMs: 200 });
    await run.end(200);
    await (await eventually(() => executor.runs[1])).end(200);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('loses no result to a malformed one in its batch', async () => {
    const executor = await start('batch', 'Java/17');
    const [id, { request }] = await xxl.begin('batch', executor);
    await executor.send('callback', [{}, { logId: request['logId'], handleCode: 200 }]);
    expect((await xxl.ended(id)).state).toBe('SUCCEEDED');
  });

  it('gets the period of a run in its parameter', async () => {
    const executor = await start('period', 'Java/17');
    const [, run] = await xxl.begin('period', executor, {
      payload: '${JOB_PERIOD_DATE} ${JOB_PERIOD_FROM}..${JOB_PERIOD_UNTIL} ${OTHER} $&',
      time_zone: 'Asia/Shanghai',
      data_period: { from: Date.parse('2025-11-01T00:00+08:00'), until: Date.parse('2025-12-01T00:00+08:00') },
    });
    await run.end(200);
    expect(run.request['executorParams']).toBe(
      '2025-11-01 2025-10-31T16:00:00.000Z..2025-11-30T16:00:00.000Z ${OTHER} $&',
    );
  });
});
