// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as tracing from '@opentelemetry/api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Instance, JobClient, type NewJob, newId } from '../../../services/job-client/index.ts';
import { type Runners, TaskTracker } from '../../../services/task-tracker/index.ts';
import { group, otherGroup, stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';
import { type EchoServers, echoMethod, startEchoServers } from '../../kit/echo-servers.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { OtlpReceiver, type ReceivedSpan, startSdk } from '../../kit/otlp.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';

// The example of W3C Trace Context.
const [traceId, parentId] = ['0af7651916cd43dd8448eb211c80319c', 'b7ad6b7169203331'];
const [traceparent, tracestate] = [`00-${traceId}-${parentId}-01`, 'congo=t61rcWkgMzE'];
const given = { trace_parent: traceparent, trace_state: tracestate };
const tracer = tracing.trace.getTracer('shop');

const runners: Runners = {
  default: async ({ job }) => {
    await Promise.resolve();
    tracer.startSpan(`in ${job.taskId}`).end();
  },
  flaky: ({ attempt }) => (attempt === 1 ? Promise.reject(new Error('no stock\nprivate')) : undefined),
  map: ({ addParts }) => addParts([{ name: 'part' }]),
  tenant: () => tracing.propagation.getActiveBaggage()?.getEntry('tenant')?.value,
  calls: ({ runPart }) => runPart({ name: 'inner', type: 'tenant', as_job: true }),
  hangs: () => new Promise(() => undefined),
  blocks: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200),
};

const suite = new Suite();
const otlp = new OtlpReceiver();
let otlpUrl: string;
let echo: EchoServers;
let client: JobClient;
let stopSdk: () => Promise<void>;

/** A span processor with a bug, for jobs whose task id names the hook. */
const throwIn = (hook: string) => (span: { attributes: tracing.Attributes }) => {
  if (span.attributes['lts.task_id'] === hook) throw new Error('a bug of the SDK');
};

beforeAll(async () => {
  otlpUrl = await otlp.start();
  const done = (): Promise<void> => Promise.resolve();
  stopSdk = startSdk(otlpUrl, 10, {
    onStart: throwIn('onStart'),
    onEnd: throwIn('onEnd'),
    forceFlush: done,
    shutdown: done,
  });
  echo = await startEchoServers();
  await suite.start('sqlite');
  // The workers start inside a span, which must not become the parent of any job.
  await request(async () => {
    await suite.startWorker('t1', { nodeGroup: 'shop', runners, tracing, stopWaitMs: 0, graceMs: 0 });
    await suite.startWorker('t2', { nodeGroup: 'mail', runners, tracing });
  });
  client = new JobClient({ trackers: [suite.trackerAddress], tracing, submitTimeout: 120_000 });
});
afterAll(async () => {
  await client.close();
  await suite.stop();
  await stopSdk();
  echo.stop();
  otlp.stop();
});

/** Does the work inside a new root span, and returns the id of its trace. */
function request(work: () => Promise<unknown>): Promise<string> {
  return tracer.startActiveSpan('request', { root: true }, async (span) => {
    await work().finally(() => span.end());
    return span.spanContext().traceId;
  });
}

const jobOf = (task: string, work: Work = {}): NewJob => ({ task_id: task, node_group: 'shop', ...work });
const attemptsOf = (task: string, count = 1): Promise<ReceivedSpan[]> =>
  otlp.received(count, ({ name, attributes }) => name.startsWith('process') && attributes['lts.task_id'] === task);

/** Returns the path from the root to each span of a trace. */
async function pathsOf(id: string, count: number): Promise<string[]> {
  const spans = await otlp.received(count, (span) => span.traceId === id);
  const pathOf = ({ name, parentSpanId }: ReceivedSpan): string => {
    const parent = spans.find(({ spanId }) => spanId === parentSpanId);
    return parent === undefined ? name : `${pathOf(parent)} > ${name}`;
  };
  return spans.map(pathOf).toSorted();
}

/** Jobs without a runner. Their results have the trace context that the script or server got. */
const builtIns = (own: Record<string, string> = {}): Work[] => {
  const print = 'console.log(JSON.stringify({traceparent:process.env.TRACEPARENT,tracestate:process.env.TRACESTATE}))';
  const environment = Object.fromEntries(Object.entries(own).map(([name, value]) => [name.toUpperCase(), value]));
  return [
    { script: { program: process.execPath, arguments: ['-e', print], environment } },
    { web_call: { url: `http://${echo.web}/200`, headers: own } },
    { grpc_call: { address: echo.grpc, method: echoMethod, plain_text: true, metadata: own }, payload: '{}' },
  ];
};
const contextIn = (result: string): (string | undefined)[] =>
  ['traceparent', 'tracestate'].map((name) => new RegExp(`${name}\\\\?":\\\\?"([^"\\\\]*)`).exec(result)?.[1]);

describe('with an SDK', () => {
  it('the baggage of a request reaches its job and the parts of that, but not the next job or a call', async () => {
    const tenant = '客户 a,b=c;d';
    const baggage = tracing.propagation.createBaggage({ tenant: { value: tenant } });
    const run = (task: string, work: Work): Promise<Instance> =>
      tracing.context.with(tracing.propagation.setBaggage(tracing.context.active(), baggage), () =>
        client.run(jobOf(task, work)),
      );
    expect(await run('with-tenant', { type: 'tenant' })).toMatchObject({
      message: tenant,
      job: { baggage: 'tenant=%E5%AE%A2%E6%88%B7%20a%2Cb%3Dc%3Bd' },
    });
    expect((await run('with-part', { type: 'calls' })).message).toBe(tenant);
    expect((await client.run(jobOf('without-tenant', { type: 'tenant' }))).message).toBe('');
    const { message: echoed } = await run('to-stranger', { web_call: { url: `http://${echo.web}/200` } });
    expect([echoed.includes('traceparent'), echoed.includes('baggage')]).toEqual([true, false]);
  });

  it('one trace leads from the request into the runner', async () => {
    const id = await request(() => client.run(jobOf('order')));
    expect((await pathsOf(id, 4)).at(-1)).toBe('request > send shop > process shop > in order');
    const [send, attempt] = await otlp.received(2, ({ attributes }) => attributes['lts.task_id'] === 'order');
    const { instance_id: runId } = await client.get({ task_id: 'order', node_group: 'shop' });
    // OTLP numbers the kinds PRODUCER and CONSUMER 4 and 5.
    expect(new Set([send?.kind, attempt?.kind])).toEqual(new Set([4, 5]));
    for (const span of [send, attempt]) expect(span?.attributes['messaging.message.id']).toBe(runId);
    expect(await suite.lts('job', 'get', runId)).toMatch(new RegExp(`^trace id +${id}$`, 'm'));
  });

  it('a bulk of one job has its count, and the attempt links to it', async () => {
    const id = await request(() => client.submitMany([jobOf('alone')]));
    const [send] = await otlp.received(1, (span) => span.traceId === id && span.name === 'send shop');
    expect(send?.attributes['messaging.batch.message_count']).toBe(1);
    expect((await attemptsOf('alone'))[0]?.links).toMatchObject([{ traceId: id, spanId: send?.spanId }]);
  });

  it('a bulk has one span, which shows a refusal', async () => {
    const id = await request(() => client.submitMany([jobOf('a'), jobOf('b'), jobOf('', {})]));
    expect((await pathsOf(id, 6)).slice(-2)).toEqual(
      ['a', 'b'].map((task) => `request > send shop > process shop > in ${task}`),
    );
    const [send] = await otlp.received(1, (span) => span.traceId === id && span.name === 'send shop');
    expect(send).toMatchObject({
      status: { code: 2 },
      attributes: { 'messaging.batch.message_count': 3, 'error.type': 'INVALID_ARGUMENT' },
    });
  });

  it('parts, shards and steps in any group are children of their run', async () => {
    const steps = [
      { name: 'map', job: { type: 'map' } },
      { name: 'cut', job: { sharding: { count: 1 } } },
      { name: 'far', job: { node_group: 'mail' } },
    ];
    const id = await request(() => client.run(jobOf('flow', { workflow: { steps } })));
    const leaves = (await pathsOf(id, 12)).filter((path) => path.includes(' > in '));
    const step = 'request > send shop > process shop > process shop';
    expect(leaves.map((path) => path.replace(/in \S+\/far$/, 'in far'))).toEqual([
      `${step} > process mail > in far`,
      `${step} > process shop > in 0`,
      `${step} > process shop > in part`,
    ]);
  });

  it('each attempt has its own span, and a failed one leaks into no later job', async () => {
    await client.run(jobOf('flaky', { type: 'flaky', max_retry_times: 1, retry_policy: { delay: 1 }, ...given }));
    expect(await attemptsOf('flaky', 2)).toMatchObject([
      { traceId, parentSpanId: parentId, traceState: tracestate, status: { code: 2, message: 'Error: no stock' } },
      { traceId, parentSpanId: parentId, status: { code: 0 }, attributes: { 'lts.attempt': 2 } },
    ]);
    await suite.run('untraced', { node_group: 'shop' });
    const [next] = await attemptsOf('untraced');
    expect(await pathsOf(next?.traceId ?? '', 2)).toEqual(['process shop', 'process shop > in untraced']);
  });

  it.each(['hangs', 'blocks'])('a runner that %s beyond its timeout has a failed span', async (type) => {
    await client.submit(jobOf(type, { type, execution_timeout: 50 }));
    expect(await attemptsOf(type)).toMatchObject([{ status: { code: 2 }, attributes: { 'error.type': 'TIMED_OUT' } }]);
  });

  it('scripts and calls are children of their attempt', async () => {
    for (const [index, work] of builtIns().entries()) {
      const { message } = await client.run(jobOf(`built-in-${index}`, { ...work, ...given }));
      const [span] = await attemptsOf(`built-in-${index}`);
      expect(contextIn(message)).toEqual([`00-${traceId}-${span?.spanId}-01`, tracestate]);
    }
  });

  it('a trace that is not sampled stays so', async () => {
    const { message } = await client.run(
      jobOf('quiet', { ...builtIns()[1], trace_parent: `00-${traceId}-${parentId}-00` }),
    );
    expect(contextIn(message)[0]).toMatch(new RegExp(`^00-${traceId}-[0-9a-f]{16}-00$`));
  });

  it('each run of a schedule starts a trace, which its steps continue', async () => {
    const workflow = { steps: [{ name: 'tick', job: {} }] };
    const id = await request(() =>
      client.submit(jobOf('often', { workflow, repeat_interval: 1_000, repeat_count: 3 })),
    );
    const ids = (await attemptsOf('often', 2)).map((span) => span.traceId);
    expect(new Set([id, ...ids]).size).toBe(ids.length + 1);
    for (const each of ids) expect((await pathsOf(each, 3)).at(-1)).toBe('process shop > process shop > in tick');
  });

  it('a job that is run again starts a trace that links to the old one', async () => {
    const failed = await suite.run('again', { node_group: 'shop', type: 'flaky', ...given });
    await suite.retryFailed(failed);
    const [, again] = await attemptsOf('again', 2);
    expect(again?.links).toMatchObject([{ traceId, spanId: parentId }]);
    expect(again?.traceId).not.toBe(traceId);
    expect(again?.parentSpanId).toBeUndefined();
  });

  it('a job that is sent again in another trace is no conflict, and stays in the first', async () => {
    const job = jobOf('twice', { instance_id: newId() });
    const first = await request(() => client.run(job));
    await request(async () => expect((await client.submit(job)).outcome).toBe('SUBMIT_OUTCOME_ACCEPTED'));
    expect((await client.get({ instance_id: job.instance_id })).job?.trace_parent).toContain(first);
  });

  it('a job from the FailStore keeps its trace', async () => {
    const proxy = await TcpProxy.start(Number(suite.address.split(':')[1]));
    proxy.refuse();
    const offline = new JobClient({
      gateway: proxy.connect,
      tracing,
      dataDir: join(suite.folder, 'client'),
      submitTimeout: 200,
    });
    const id = await request(async () =>
      expect((await offline.submit(jobOf('late'))).outcome).toBe('SUBMIT_OUTCOME_STORED_LOCALLY'),
    );
    proxy.heal();
    expect((await pathsOf(id, 4)).at(-1)).toBe('request > send shop > process shop > in late');
    await offline.close();
    await proxy.stop();
  });

  it.each(['onStart', 'onEnd'])('an SDK that throws in %s does not harm the job', async (hook) => {
    expect(stateOf(await client.run(jobOf(hook)))).toBe('SUCCEEDED');
  });

  it('refuses a tracer in place of the API', () => {
    const options = { trackers: [suite.trackerAddress], tracing: tracer as never };
    expect(() => new JobClient(options)).toThrow('tracing: is not the module @opentelemetry/api');
    expect(() => new TaskTracker({ ...options, nodeGroup: 'g', runners })).toThrow('tracing: is not the module');
  });

  it('lts task-tracker takes the API from the runners, activates the span in threads, and exports at its end', async () => {
    const file = join(import.meta.dirname, 'traced-runners.js');
    const places = ['--trackers', suite.trackerAddress, '--data-dir', join(suite.folder, 'command')];
    const worker = new ServiceProcess(
      ['task-tracker', '--group', 'command', '--runners', file, '--shutdown-grace', '1s', ...places],
      { TEST_OTLP_URL: otlpUrl },
    );
    const id = await suite.submit('stuck', { node_group: 'command', type: 'hangs' });
    await eventually(async () => (await client.get({ instance_id: id })).attempt > 0, { what: 'the run has begun' });
    const { message } = await suite.run('threaded', { node_group: 'command', type: 'thread', ...given });
    await worker.stop();
    const spanId = (await attemptsOf('threaded'))[0]?.spanId;
    expect(JSON.parse(message)).toEqual({ traceparent: `00-${traceId}-${spanId}-01`, tracestate, active: spanId });
    expect(await attemptsOf('stuck')).toMatchObject([{ attributes: { 'lts.outcome': 'INTERRUPTED' } }]);
  });
});

describe('without an SDK', () => {
  const run = async (work: Work): Promise<(string | undefined)[]> =>
    contextIn((await suite.run(newId(), work)).message);

  it('scripts and calls get the context of the job, also as steps in another group', async () => {
    for (const work of builtIns()) {
      expect(await run(work)).toEqual([undefined, undefined]);
      expect(await run({ ...work, ...given })).toEqual([traceparent, tracestate]);
      const steps = [{ name: 'far', job: { ...work, node_group: otherGroup } as object }];
      const { instance_id: parent } = await suite.run(newId(), { workflow: { steps }, ...given });
      const { instances } = await client.list({ node_group: group, parent });
      expect(contextIn(instances[0]?.message ?? '')).toEqual([traceparent, tracestate]);
    }
  });

  it("the job's own header or variable wins", async () => {
    for (const work of builtIns({ traceparent: 'mine' }))
      expect(await run({ ...work, ...given })).toEqual(['mine', undefined]);
  });

  it('lts job submit takes the context from its environment, but not for a schedule', async () => {
    const submit = (parent: string, ...words: string[]): Promise<unknown> =>
      lts(['job', 'submit', ...words, '--target', suite.address], {
        env: { TRACEPARENT: parent, TRACESTATE: tracestate },
      });
    const stored = async (task: string): Promise<unknown> =>
      (await client.get({ task_id: task, node_group: 'idle' })).job;
    const file = join(suite.folder, 'jobs.ndjson');
    writeFileSync(file, JSON.stringify({ task_id: 'filed', node_group: 'idle' }));
    await submit(traceparent, '--file', file);
    await submit(traceparent, '--group', 'idle', '--task-id', 'typed');
    await submit('garbage', '--group', 'idle', '--task-id', 'invalid');
    await submit(traceparent, '--group', 'idle', '--task-id', 'nightly', '--cron', '0 3 29 2 *');
    expect([await stored('filed'), await stored('typed')]).toMatchObject([given, given]);
    expect(await stored('invalid')).toMatchObject({ trace_parent: '', trace_state: '' });
    expect((await client.schedules.get({ node_group: 'idle', task_id: 'nightly' })).job?.trace_parent).toBe('');
    expect(await suite.lts('export', '--group', 'idle')).toMatch(/^(?![^]*trace_)[^]*nightly/);
  });
});
