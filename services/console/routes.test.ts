import { type sendUnaryData, ServerCredentials, type ServerUnaryCall } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { toGrpcStatus } from '../../shared/errors/grpc-status.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { contract } from '../../shared/grpc/contract.ts';
import { createServer, listen } from '../../shared/grpc/listen.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { eventually } from '../../test/kit/eventually.ts';
import { consoleSettings } from './config.ts';
import { Polls } from './live/polls.ts';
import { createRoutes } from './routes.ts';
import { Gateway } from './rpc/gateway.ts';

type Call = ServerUnaryCall<Record<string, unknown>, object>;
type Answer = (call: Call) => object;

/** Calls that the gateway received, and its answers. Each test sets its own. */
const asked: Call[] = [];
const answers: Record<string, Answer> = {};
const server = createServer();
let gateway: Gateway;
let polls: Polls;
let port = 0;

const serve = (service: 'JobService' | 'AdminService'): void => {
  const definition = contract[service].service;
  const handlers = Object.keys(definition).map((name) => [
    name,
    (call: Call, done: sendUnaryData<object>) => {
      asked.push(call);
      try {
        const answer = answers[name];
        if (answer === undefined) throw new LtsError('NOT_FOUND', `no answer for ${name}`);
        done(null, answer(call));
      } catch (error) {
        done(toGrpcStatus(error, () => undefined));
      }
    },
  ]);
  server.addService(definition, Object.fromEntries(handlers) as never);
};

beforeAll(async () => {
  serve('JobService');
  serve('AdminService');
  port = await listen(server, '127.0.0.1', 0, ServerCredentials.createInsecure());
  gateway = new Gateway(`127.0.0.1:${port}`, undefined, systemClock);
  polls = new Polls(gateway, systemClock);
});

afterAll(() => {
  gateway.close();
  server.forceShutdown();
});

function routes(flags: Record<string, unknown> = {}): ReturnType<typeof createRoutes> {
  const config = loadSettings(consoleSettings, { flags, env: {} }).values;
  return createRoutes(config, { gateway, polls, log: silentLogger, clock: systemClock });
}

const json = { host: 'localhost:7480', 'content-type': 'application/json' };
const post = (body: string, headers: Record<string, string> = json): RequestInit => ({ method: 'POST', body, headers });

describe('calls over HTTP', () => {
  it('reach the gateway as JSON, with the names of the contract', async () => {
    answers['SubmitJob'] = () => ({ result: { instance_id: 'a', outcome: 'SUBMIT_OUTCOME_ACCEPTED' } });
    const job = {
      task_id: 't',
      node_group: 'g',
      payload: Buffer.from('hi').toString('base64'),
      trigger_time: '5000000000',
    };
    const response = await routes().request('/lts.v1.JobService/SubmitJob', post(JSON.stringify({ job })));
    expect(response.status).toBe(200);
    expect(await response.json()).toEqual({ result: { instance_id: 'a', outcome: 'SUBMIT_OUTCOME_ACCEPTED' } });
    expect(asked.at(-1)?.request).toMatchObject({
      job: { task_id: 't', payload: Buffer.from('hi'), trigger_time: 5_000_000_000 },
    });
  });

  it.each([
    ['SubmitJob', { job: { payload: 'hello world' } }],
    ['SubmitJob', { job: { payload: '{"a":1}' } }],
    ['SubmitJobs', { jobs: [{ payload: 'aGk=' }, { payload: 'run it now' }] }],
    ['SubmitJob', { job: { workflow: { steps: [{ job: { payload: 'hello world' } }] } } }],
  ])('refuse text where %s needs base64: %j', async (method, request) => {
    const response = await routes().request(`/lts.v1.JobService/${method}`, post(JSON.stringify(request)));
    expect(await response.json()).toMatchObject({ message: expect.stringContaining('payload is not base64') });
  });

  it('take JSON payloads with all digits, durations as text and short enum values, also in steps', async () => {
    const step = '{"payload_json":"hi","contentType":"text/x","retryPolicy":{"delays":["2m",5,"7"]}}';
    const fields = '"execution_timeout":"30s","on_worker_loss":"FAIL","ext_params":{"timeout":"1s"}';
    const body = `{"job":{"payload_json":{"id":2064875200729235458},${fields},"workflow":{"steps":[{"job":${step}}]}}}`;
    await routes().request('/lts.v1.JobService/SubmitJob', post(body));
    const retries = { delays: [120_000, 5, 7] };
    expect(asked.at(-1)?.request).toMatchObject({
      job: {
        payload: Buffer.from('{"id":2064875200729235458}'),
        content_type: 'application/json',
        execution_timeout: 30_000,
        on_worker_loss: 'ON_WORKER_LOSS_FAIL',
        ext_params: { timeout: '1s' },
        workflow: { steps: [{ job: { payload: Buffer.from('"hi"'), content_type: 'text/x', retry_policy: retries } }] },
      },
    });
  });

  it('take base64 with line breaks', async () => {
    await routes().request('/lts.v1.JobService/SubmitJob', post(JSON.stringify({ job: { payload: 'aGVs\nbG8=\n' } })));
    expect(asked.at(-1)?.request).toMatchObject({ job: { payload: Buffer.from('hello') } });
  });

  it('pass protobuf through as it is', async () => {
    answers['ListQueues'] = () => ({ queues: [{ node_group: 'mail', ready: 7 }] });
    const { requestSerialize, responseDeserialize } = contract.AdminService.service.ListQueues;
    const response = await routes().request('/lts.v1.AdminService/ListQueues', {
      method: 'POST',
      headers: { ...json, 'content-type': 'application/proto' },
      body: new Uint8Array(requestSerialize({ node_group: 'mail' })),
    });
    expect(response.headers.get('content-type')).toBe('application/proto');
    expect(responseDeserialize(Buffer.from(await response.arrayBuffer()))).toMatchObject({
      queues: [{ node_group: 'mail', ready: 7 }],
    });
    expect(asked.at(-1)?.request).toMatchObject({ node_group: 'mail' });
  });

  it('fail with the reason of the contract and the status of Connect', async () => {
    answers['GetInstance'] = () => {
      throw new LtsError('INSTANCE_NOT_FOUND', 'there is no run x');
    };
    const response = await routes().request('/lts.v1.AdminService/GetInstance', post('{}'));
    expect(response.status).toBe(404);
    expect(response.headers.get('lts-reason')).toBe('INSTANCE_NOT_FOUND');
    expect(await response.json()).toEqual({
      code: 'not_found',
      reason: 'INSTANCE_NOT_FOUND',
      message: 'there is no run x',
    });
  });

  it.each([
    ['{"job":{"task":"t"}}', json, 'INVALID_ARGUMENT', 400],
    ['{"job":{"payload":"aGk=","payload_json":1}}', json, 'INVALID_ARGUMENT', 400],
    ['{"job":{"trigger_time":"30s"}}', json, 'INVALID_ARGUMENT', 400],
    ['{', json, 'INVALID_ARGUMENT', 400],
    ['{"a":'.repeat(50_000) + '1' + '}'.repeat(50_000), json, 'INVALID_ARGUMENT', 400],
    ['{}', { ...json, 'content-type': 'text/plain' }, 'INVALID_ARGUMENT', 400],
    ['{}', { ...json, 'content-encoding': 'gzip' }, 'UNSUPPORTED', 501],
    ['{}', { ...json, origin: 'http://elsewhere.example' }, 'NOT_PERMITTED', 403],
    ['{}', { ...json, 'sec-fetch-site': 'cross-site' }, 'NOT_PERMITTED', 403],
    ['{}', { ...json, host: 'elsewhere.example' }, 'NOT_PERMITTED', 403],
  ])('are refused without reaching the gateway: %.30s %j', async (body, headers, reason, status) => {
    const before = asked.length;
    const response = await routes().request('/lts.v1.JobService/SubmitJob', post(body, headers));
    expect(response.status).toBe(status);
    expect(await response.json()).toMatchObject({ reason });
    expect(asked.length).toBe(before);
  });

  it.each([
    ['https://ops.example.com', 'ops.example.com:443', 200],
    ['http://ops.example.com', 'OPS.example.com:80', 200],
    ['https://ops.example.com', 'ops.example.com:80', 403],
    ['https://ops.example.com:8443', 'ops.example.com:443', 403],
  ])('from %s behind a proxy that names the host %s get %i', async (origin, host, status) => {
    answers['ListQueues'] = () => ({});
    const app = routes({ allowedHosts: 'ops.example.com' });
    const response = await app.request('/lts.v1.AdminService/ListQueues', post('{}', { ...json, origin, host }));
    expect(response.status).toBe(status);
  });

  it('are refused when they are too large', async () => {
    const response = await routes().request('/lts.v1.JobService/SubmitJob', post(`"${'x'.repeat(6 * 1024 * 1024)}"`));
    expect(await response.json()).toMatchObject({ message: expect.stringContaining('larger than') });
  });

  it('do not offer streams or unknown methods', async () => {
    for (const path of ['/lts.v1.JobService/SubmitStream', '/lts.v1.JobService/Nothing', '/lts.v1.No/SubmitJob'])
      expect((await routes().request(path, post('{}'))).status).toBe(501);
  });

  it('work under the path of a proxy and under its name', async () => {
    const app = routes({ basePath: '/tools/lts/', allowedHosts: 'ops.example.com' });
    const headers = { ...json, host: 'ops.example.com' };
    expect((await app.request('/tools/lts/lts.v1.AdminService/ListQueues', post('{}', headers))).status).toBe(200);
    expect((await app.request('/lts.v1.AdminService/ListQueues', post('{}', headers))).status).toBe(404);
  });
});

describe('what a page watches', () => {
  it('is looked at once for all pages, and sent when it changes', async () => {
    let ready = 1;
    let calls = 0;
    answers['ListQueues'] = () => {
      calls += 1;
      return { queues: [{ node_group: 'mail', ready }] };
    };
    const app = routes();
    const watch = encodeURIComponent(JSON.stringify([['AdminService/ListQueues', {}]]));
    const ends = new AbortController();
    const texts = ['', ''];
    for (const page of [0, 1]) {
      // One of the pages takes it compressed.
      const headers = { host: 'localhost', ...(page === 1 ? { 'accept-encoding': 'gzip, br' } : {}) };
      const response = await app.request(`/events?watch=${watch}`, { headers, signal: ends.signal });
      expect(response.headers.get('content-encoding')).toBe(page === 1 ? 'gzip' : null);
      const body = page === 1 ? response.body?.pipeThrough(new DecompressionStream('gzip')) : response.body;
      const reader = body?.getReader();
      void (async () => {
        for (;;) {
          const part = await reader?.read();
          if (part === undefined || part.done) return;
          texts[page] += new TextDecoder().decode(part.value);
        }
      })().catch(() => undefined);
      ends.signal.addEventListener('abort', () => void reader?.cancel());
    }
    await eventually(() => texts.every((text) => text.includes('"ready":"1"')));
    const before = calls;
    ready = 2;
    await eventually(() => texts.every((text) => text.includes('"ready":"2"')));
    expect(calls - before).toBeLessThanOrEqual(3);
    expect(texts[0]?.match(/^event: 0$/gm)).toHaveLength(2);
    expect(texts[1]).toBe(texts[0]);
    expect(polls.size).toBe(1);
    ends.abort();
    await eventually(() => polls.size === 0);
  });

  it('comes with the document of the same address from the second time on, as text', async () => {
    const hostile = '</script><img src=x onerror=alert(1)>';
    answers['ListQueues'] = () => ({ queues: [{ node_group: hostile }] });
    const app = routes();
    const calls = [['AdminService/ListQueues', { node_group: 'a' }]];
    const documentOf = async (address: string, encoding = ''): Promise<string> => {
      const response = await app.request(address, { headers: { host: 'localhost', 'accept-encoding': encoding } });
      const body = encoding === '' ? response.body : response.body?.pipeThrough(new DecompressionStream('gzip'));
      return new Response(body).text();
    };
    const first = (html: string): unknown =>
      JSON.parse(/<script type="application\/json" id="first">(.*?)<\/script>/s.exec(html)?.[1] ?? '');
    expect(first(await documentOf('/groups?a=1'))).toEqual({});
    const watch = new URLSearchParams({ at: '/groups?a=1', watch: JSON.stringify(calls) });
    const events = await app.request(`/events?${watch.toString()}`, { headers: { host: 'localhost' } });
    await events.body?.cancel();
    const found = { [JSON.stringify(calls[0])]: { data: { queues: [{ node_group: hostile }] } } };
    for (const encoding of ['', 'gzip']) {
      const html = await documentOf('/groups?a=1', encoding);
      expect(first(html)).toEqual(found);
      expect(html).not.toContain('<img');
      expect(html.trimEnd().endsWith('</html>')).toBe(true);
    }
    expect(first(await documentOf('/groups'))).toEqual({});
  });

  it.each(['JobService/SubmitJob', 'AdminService/DrainNode', 'JobService/SubmitStream', 'No/Such'])(
    'is never a call that changes something: %s',
    async (name) => {
      const watch = encodeURIComponent(JSON.stringify([[name, {}]]));
      const response = await routes().request(`/events?watch=${watch}`, { headers: { host: 'localhost' } });
      expect(response.status).toBe(400);
    },
  );
});

describe('a job as YAML', () => {
  it('has the form of a file, without what belongs to one run', async () => {
    const job = { task_id: 't', node_group: 'g', payload: 'aGk=', content_type: 'text/plain', priority: 0 };
    const ofRun = { instance_id: 'a', shard: { count: 2 }, inputs: { load: '1' } };
    const response = await routes().request('/job-yaml', post(JSON.stringify({ job: { ...job, ...ofRun } })));
    expect(await response.json()).toEqual({
      yaml: 'jobs:\n  - task_id: t\n    node_group: g\n    payload_text: hi\n    priority: 0',
    });
  });

  it.each(['{', '[]', '{"job":{"nothing":1}}'])('is refused for %s', async (body) => {
    expect((await routes().request('/job-yaml', post(body))).status).toBe(400);
  });
});
