import { createServer, type IncomingHttpHeaders, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { WebCall } from '../../../shared/grpc/generated/lts/v1/WebCall.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { contextOf, type TestContext } from '../../../test/kit/runner-context.ts';
import { capText } from '../../../shared/text/cap-text.ts';
import { DoNotRetry, Outcome, RetryLater } from '../run/outcome.ts';
import { hostNetwork, type Network } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { Targets } from '../../../shared/calls/targets.ts';
import { webCallRunner } from './web-call-runner.ts';

interface Received {
  method: string;
  path: string;
  headers: IncomingHttpHeaders;
  body: string;
}

let server: Server;
let port = 0;
let received: Received[] = [];
let answer: (response: ServerResponse, request: Received) => void;

beforeAll(async () => {
  server = createServer((request, response) => {
    let body = '';
    request.setEncoding('utf8').on('data', (chunk: string) => (body += chunk));
    request.on('end', () => {
      const { method = '', url: path = '', headers } = request;
      received.push({ method, path, headers, body });
      answer(response, { method, path, headers, body });
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  port = (server.address() as AddressInfo).port;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});
beforeEach(() => {
  received = [];
  answer = (response) => response.end('done');
});

/** Where calls have gone. */
let connected: string[] = [];
/** Finds made-up addresses, and leads every connection to the server of this test. */
function madeUp(addresses: Record<string, string[]>): Network {
  connected = [];
  return {
    resolve: async (host) => addresses[host] ?? [],
    connect: (address, at, signal) => {
      connected.push(`${address}:${at}`);
      return hostNetwork.connect('127.0.0.1', port, signal);
    },
  };
}

/** Makes a call. Returns what the runner returned or threw. */
async function call(
  webCall: WebCall,
  {
    job = {},
    allow = [`127.0.0.1:${port}`],
    network = hostNetwork,
  }: { job?: Job; allow?: string[]; network?: Network } = {},
): Promise<{ end: unknown; context: TestContext }> {
  const context = contextOf({ ...job, web_call: webCall });
  try {
    return { end: await webCallRunner(new Routes(new Targets(allow), network), systemClock)(context), context };
  } catch (error) {
    return { end: error, context };
  }
}

const here = (path = '/'): string => `http://127.0.0.1:${port}${path}`;

describe('a web call', () => {
  it('sends the payload with its headers and a key that is the same in each attempt', async () => {
    const job = { payload: '{"a":1}', content_type: 'application/json' };
    const { end, context } = await call(
      { url: here('/pay?to=x'), headers: { Authorization: 'Bearer secret1' } },
      { job },
    );
    expect(end).toBe('done');
    expect(received).toMatchObject([{ method: 'POST', path: '/pay?to=x', body: '{"a":1}' }]);
    expect(received[0]?.headers).toMatchObject({
      ...{ authorization: 'Bearer secret1', 'content-type': 'application/json', 'idempotency-key': context.instanceId },
    });
    expect(context.lines).toEqual([expect.stringMatching(/^info POST http:\/\/127\.0\.0\.1:\d+\/pay: 200 in \d+ ms$/)]);
  });

  it('succeeds only with the expected status and text, and hides secrets that come back', async () => {
    answer = (response, { path, headers }) => {
      response.statusCode = Number(path.slice(1));
      response.end(`you sent ${String(headers['x-token'])}`);
    };
    const headers = { 'X-Token': 'hunter2' };
    expect((await call({ url: here('/404'), headers, expected_status: '200,400-404' })).end).toBe('you sent ***');
    expect((await call({ url: here('/200'), expected_text: 'you sent' })).end).toBe('you sent undefined');
    expect((await call({ url: here('/200'), expected_text: 'paid' })).end).toMatchObject({
      message: 'the response lacks the expected text\nyou sent undefined',
    });
    expect((await call({ url: here('/404'), headers })).end).toEqual(Outcome.failed('status 404\nyou sent ***'));
    expect((await call({ url: here('/500') })).end).toMatchObject({ name: 'RunFailed', message: /^status 500/ });
  });

  it('runs again when the server asks for that', async () => {
    const before = systemClock.now();
    answer = (response) => response.writeHead(503, { 'retry-after': '120' }).end();
    const { end } = await call({ url: here() });
    expect(end).toBeInstanceOf(RetryLater);
    expect((end as RetryLater).at).toBeGreaterThanOrEqual(before + 120_000);
  });

  it('fails when the response does not come in time, or is cancelled', async () => {
    answer = () => undefined;
    expect((await call({ url: here(), response_timeout: 20 })).end).toMatchObject({
      message: `the response of 127.0.0.1:${port} took longer than 20 ms`,
    });
    const context = contextOf({ web_call: { url: here() } });
    answer = () => context.abort(new Error('cancelled'));
    const run = webCallRunner(new Routes(new Targets(['127.0.0.1']), hostNetwork), systemClock);
    await expect(run(context)).rejects.toThrow('cancelled');
  });

  it('reads a response to its end, and keeps little of it', async () => {
    const long = 'x'.repeat(3_000_000);
    answer = (response) => response.write(`${long}pa`, () => response.end('id'));
    const { end } = await call({ url: here(), expected_text: 'paid' });
    expect(String(end).length).toBeLessThan(200_000);
    expect(capText(String(end)).truncated).toBe(true);
    answer = (response) => response.write(long, () => response.destroy());
    expect((await call({ url: here() })).end).toMatchObject({
      name: 'RunFailed',
      message: expect.stringContaining('has answered with status 200 and an incomplete body'),
    });
  });

  it('marks a long result as cut, however short the hiding of secrets makes it', async () => {
    const secret = 's'.repeat(100);
    answer = (response) => response.end(secret.repeat(10_000));
    expect(capText(String((await call({ url: here(), headers: { 'X-Key': secret } })).end)).truncated).toBe(true);
  });

  it('unpacks a response, up to a limit', async () => {
    const packed = async (encoding: string, body: Buffer): Promise<unknown> => {
      answer = (response) => response.writeHead(200, { 'content-encoding': encoding }).end(body);
      return (await call({ url: here() })).end;
    };
    expect(await packed('deflate', deflateSync('paid'))).toBe('paid');
    expect(await packed('br', brotliCompressSync('paid'))).toBe('paid');
    expect(await packed('gzip', Buffer.alloc(0))).toBe('status 200');
    expect(await packed('gzip', gzipSync('paid').subarray(0, 12))).toMatchObject({ name: 'RunFailed' });
    const megabyte = gzipSync(Buffer.alloc(1024 * 1024));
    expect(await packed('gzip', Buffer.concat(Array.from({ length: 5_000 }, () => megabyte)))).toEqual(
      new DoNotRetry('the response (status 200) unpacks to more than 256 MiB'),
    );
  });

  it.each([
    // RFC 9110, 8.4.1.2: some servers send deflate without its zlib wrapper.
    ['deflate', deflateRawSync('paid'), 'paid'],
    ['gzip', Buffer.from('paid'), 'paid'],
    ['gzip', Buffer.concat([gzipSync('paid'), Buffer.from('<br>Notice')]), expect.any(DoNotRetry)],
    ['br', Buffer.from('paid, and not packed'), expect.any(DoNotRetry)],
  ])('is not repeated for a success whose body is not the %s that it claims (%#)', async (encoding, body, end) => {
    answer = (response) => response.writeHead(200, { 'content-encoding': encoding }).end(body);
    expect((await call({ url: here() })).end).toEqual(end);
  });

  it('ends when the server leaves HTTP', async () => {
    answer = (response) => response.writeHead(101, { connection: 'upgrade', upgrade: 'websocket' }).end();
    expect((await call({ url: here() })).end).toMatchObject({ name: 'RunFailed', message: 'status 101' });
    server.once('connect', (_request, socket) => socket.end('HTTP/1.1 405 Method Not Allowed\r\n\r\n'));
    expect((await call({ url: here(), method: 'CONNECT' })).end).toEqual(Outcome.failed('status 405'));
  });

  it('names the host without a default port', async () => {
    await call(
      { url: 'http://api.example/' },
      { allow: ['127.0.0.1'], network: madeUp({ 'api.example': ['127.0.0.1'] }) },
    );
    expect(received[0]?.headers.host).toBe('api.example');
  });

  it('is not repeated for a header that an earlier release has accepted, and that cannot be sent', async () => {
    const context = contextOf({ web_call: { url: here() } });
    const job = { webCall: { ...context.job.webCall, headers: { City: '北京' } } } as unknown as TestContext['job'];
    const run = webCallRunner(new Routes(new Targets(['127.0.0.1']), hostNetwork), systemClock);
    await expect(run({ ...context, job })).rejects.toBeInstanceOf(DoNotRetry);
  });

  it('follows redirects only if the job says so, and never takes its headers to another server', async () => {
    answer = (response, { path }) =>
      path === '/' ? response.writeHead(302, { location: 'http://other.example/next' }).end() : response.end('there');
    const network = madeUp({ 'first.example': ['93.184.215.14'], 'other.example': ['93.184.215.15'] });
    const allow = ['*.example'];
    const job = { payload: 'in' };
    const webCall = { url: 'http://first.example/', headers: { 'X-Key': 'secret' } };
    const refused = await call(webCall, { allow, network, job });
    expect(refused.end).toBeInstanceOf(DoNotRetry);
    expect((refused.end as Error).message).toContain('leads to http://other.example/next');
    received = [];
    expect((await call({ ...webCall, max_redirects: 1 }, { allow, network, job })).end).toBe('there');
    expect(received.map(({ method, headers, body }) => [method, headers['x-key'], body])).toEqual([
      ['POST', 'secret', 'in'],
      ['GET', undefined, ''],
    ]);
  });
});

describe('the guard of web calls', () => {
  const network = (...addresses: string[]): Network => madeUp({ 'api.example.com': addresses });
  const url = 'http://api.example.com:8080/';

  it('connects to the address that was checked, and asks for the name only once', async () => {
    let asked = 0;
    const changing = network('93.184.215.14');
    const resolve = async (): Promise<string[]> => (asked++ === 0 ? ['93.184.215.14'] : ['127.0.0.1']);
    expect((await call({ url }, { allow: ['api.example.com'], network: { ...changing, resolve } })).end).toBe('done');
    expect([asked, connected]).toEqual([1, ['93.184.215.14:8080']]);
    expect(received[0]?.headers.host).toBe('api.example.com:8080');
  });

  it.each([
    ...['127.0.0.1', '10.0.0.1', '172.16.0.1', '192.168.1.1', '169.254.169.254', '100.64.0.1', '0.0.0.0', '224.0.0.1'],
    ...['::1', '::ffff:10.0.0.1', '::127.0.0.1', 'fd00::1', 'fe80::1', '64:ff9b::a00:1', '2002:7f00:1::'],
  ])('refuses a name that leads to %s, also beside a public address', async (address) => {
    for (const addresses of [[address], ['93.184.215.14', address]]) {
      const { end } = await call({ url }, { allow: ['*'], network: network(...addresses) });
      expect(end).toBeInstanceOf(DoNotRetry);
      expect((end as Error).message).toContain(`has the address ${address}, which is private or reserved`);
    }
    expect(connected).toEqual([]);
    expect(
      (await call({ url }, { allow: [address.includes(':') ? `[${address}]` : address], network: network(address) }))
        .end,
    ).toBe('done');
  });

  it.each(['http://2130706433/', 'http://0x7f.1/', 'http://127.1/', 'http://[::ffff:7f00:1]/'])(
    'refuses %s, another form of a private address',
    async (hidden) => {
      const { end } = await call({ url: hidden }, { allow: ['*'], network: madeUp({}) });
      expect((end as Error).message).toContain('private or reserved');
      expect(connected).toEqual([]);
    },
  );

  it.each<[string[], boolean]>([
    [['other.example.com'], false],
    [['example.com'], false],
    [['*.example.com'], true],
    [['API.example.com:8080'], true],
    [['api.example.com:443'], false],
    [['*:8080'], true],
    [['93.184.215.0/24'], true],
    [['93.184.215.14:80'], false],
  ])('with the list %s decides whether a public server may be called: %s', async (allow, isAllowed) => {
    const { end } = await call({ url }, { allow, network: network('93.184.215.14') });
    if (isAllowed) expect(end).toBe('done');
    else
      expect((end as Error).message).toBe(
        `this worker may not call api.example.com:8080; it has --allow-targets ${allow.join(',')}`,
      );
  });

  it('checks each redirect', async () => {
    answer = (response) => response.writeHead(307, { location: 'http://169.254.169.254/latest' }).end();
    const { end } = await call({ url, max_redirects: 5 }, { allow: ['*'], network: network('93.184.215.14') });
    expect((end as Error).message).toContain('169.254.169.254 has the address 169.254.169.254, which is private');
    expect(connected).toEqual(['93.184.215.14:8080']);
  });
});

it('names its shard to the server', async () => {
  await call({ url: `http://127.0.0.1:${port}/` }, { job: { shard: { index: 1, count: 2, parameter: '南 1' } } });
  expect(received).toMatchObject([
    { headers: { 'job-shard-index': '1', 'job-shard-count': '2', 'job-shard-parameter': '%E5%8D%97%201' } },
  ]);
});
