import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readConnections } from '../../../shared/calls/connections.ts';
import { grpcCallRunner } from '../../../services/task-tracker/built-in/grpc-call-runner.ts';
import { hostNetwork, type Network } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { Targets } from '../../../shared/calls/targets.ts';
import { webCallRunner } from '../../../services/task-tracker/built-in/web-call-runner.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { echoMethod, type EchoServers, startEchoServers } from '../../kit/echo-servers.ts';
import { eventually } from '../../kit/eventually.ts';
import { issueCertificate, type Issued } from '../../kit/issue-certificate.ts';
import { type Nginx, serveNginx } from '../../kit/nginx.ts';
import { lastingPort } from '../../kit/ports.ts';
import { contextOf } from '../../kit/runner-context.ts';
import { startTinyproxy, type Tinyproxy } from '../../kit/tinyproxy.ts';

/* Calls with --connections, to nginx, which demands a client certificate, and through Tinyproxy. */

const folder = mkdtempSync(join(tmpdir(), 'lts-connections-'));
function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

let echo: EchoServers;
let nginx: Nginx;
let proxy: Tinyproxy;
let intermediate: Issued;
let served: Issued;
const ports = { web: 0, grpc: 0 };

async function saveClient(name: string): Promise<void> {
  const { certificate, key } = await issueCertificate(name, intermediate, ['worker.example']);
  save('client.crt', certificate + intermediate.certificate);
  save('client.key', key);
}

beforeAll(async () => {
  echo = await startEchoServers();
  const root = await issueCertificate('root');
  intermediate = await issueCertificate('intermediate', root);
  served = await issueCertificate('shop', intermediate, ['shop.example', 'localhost', '127.0.0.1']);
  save('intermediate.crt', intermediate.certificate);
  save('other.crt', (await issueCertificate('other')).certificate);
  save('proxy.txt', 'ada:lovelace\n');
  await saveClient('worker');
  [ports.web, ports.grpc] = [await lastingPort(), await lastingPort()];
  const pem = save('server.pem', served.certificate + intermediate.certificate + served.key);
  const tls = `ssl_certificate ${pem}; ssl_certificate_key ${pem}; ssl_protocols TLSv1.2 TLSv1.3;
    ssl_verify_client on; ssl_verify_depth 2; ssl_client_certificate ${save('root.crt', root.certificate)};`;
  nginx = await serveNginx(
    `server { listen 127.0.0.1:${ports.web} ssl; ${tls}
       location / { proxy_set_header X-Seen "$ssl_client_s_dn at $host"; proxy_pass http://${echo.web}; proxy_redirect off; } }
     server { listen 127.0.0.1:${ports.grpc} ssl http2; ${tls}
       location / { grpc_set_header X-Seen "$ssl_client_s_dn at $host"; grpc_pass grpc://${echo.grpc}; } }`,
    `127.0.0.1:${ports.grpc}`,
  );
  const open = [ports.web, ports.grpc, ...[echo.web, echo.grpc].map(portOf)];
  proxy = await startTinyproxy(['BasicAuth ada lovelace', ...open.map((port) => `ConnectPort ${port}`)]);
});
afterAll(async () => {
  await Promise.all([nginx.stop(), proxy.stop()]);
  echo.stop();
  rmSync(folder, { recursive: true, force: true });
});

const portOf = (address: string): number => Number(address.split(':')[1]);

/** Nothing listens on 127.0.0.2. The name localhost is known to the proxy alone. */
const names: Record<string, string[]> = {
  'shop.example': ['127.0.0.1'],
  'bank.example': ['127.0.0.1'],
  'twice.example': ['127.0.0.2', '127.0.0.1'],
  'inner.example': ['127.0.0.3'],
};
const network: Network = { ...hostNetwork, resolve: async (host) => names[host] ?? [] };

function routesOf(entries: object[], allow = ['127.0.0.1', '127.0.0.2', '*.example', 'localhost']): Routes {
  return new Routes(new Targets(allow), network, readConnections(save('connections.yaml', JSON.stringify(entries))));
}

/** The result or the error of one attempt, as text. */
async function attempt(routes: Routes, job: Job): Promise<string> {
  const run = (job.web_call ? webCallRunner : grpcCallRunner)(routes, systemClock);
  const end: unknown = await Promise.resolve(run(contextOf(job))).catch((error: unknown) => error);
  return typeof end === 'string' || end instanceof Error ? String(end) : JSON.stringify(end);
}

async function serve(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

function relay(socket: Socket, address: string): Socket {
  const onward = connect(portOf(address), '127.0.0.1');
  for (const each of [socket, onward]) each.on('error', () => undefined);
  socket.pipe(onward);
  return onward;
}

const identity = { targets: ['*'], ca: 'root.crt', cert: 'client.crt', key: 'client.key' };
const viaProxy = (): object => ({ ...identity, proxy: `http://${proxy.address}`, proxy_credentials: 'proxy.txt' });

describe.each(['web', 'grpc'] as const)('a call of the kind %s', (kind) => {
  /** A gRPC call repeats a handshake that fails until its connect timeout, so `isFailing` shortens that. */
  function jobOf(host: string, { port = ports[kind], isPlain = false, isFailing = false } = {}): Job {
    if (kind === 'web') return { web_call: { url: `${isPlain ? 'http' : 'https'}://${host}:${port}/` } };
    const call = { address: `${host}:${port}`, method: echoMethod, plain_text: isPlain };
    return { grpc_call: { ...call, connect_timeout: isFailing ? 1_000 : 60_000 } };
  }
  const plainJob = (host: string): Job => jobOf(host, { port: portOf(echo[kind]), isPlain: true });

  it('shows the client certificate with its chain, and a renewed one without a restart', async () => {
    const routes = routesOf([identity]);
    expect(await attempt(routes, jobOf('shop.example'))).toContain('CN=worker at shop.example');
    onTestFinished(() => saveClient('worker'));
    await saveClient('renewed');
    expect(await attempt(routes, jobOf('shop.example'))).toContain('CN=renewed at shop.example');
    save('client.key', served.key);
    expect(await attempt(routes, jobOf('shop.example'))).toMatch(/^RunFailed: --connections: the key in .*client\.key/);
  });

  it('takes the first entry that has the target, by its name or its addresses', async () => {
    const others = { targets: ['bank.example', 'shop.example:1', '10.0.0.0/8'], ca: 'other.crt' };
    const own = { ...identity, targets: ['127.0.0.0/24'], ca: 'intermediate.crt' };
    const routes = routesOf([others, own, { targets: '*', ca: 'other.crt' }]);
    expect(await attempt(routes, jobOf('shop.example'))).toContain('CN=worker');
  });

  it('gives authority and certificate to no other target, and checks the name of the server', async () => {
    const ends: string[] = [];
    // On a busy machine the short connect timeout may pass before the handshake has failed.
    const fails = (entry: object, host: string, cause: string): Promise<unknown> =>
      eventually(async () => {
        const end = await attempt(routesOf([entry]), jobOf(host, { isFailing: true }));
        ends.push(end);
        if (!end.includes(cause)) throw new Error(end);
        return true;
      });
    const [unknownIssuer, otherName] = [
      'unable to get local issuer certificate',
      "Host: bank.example. is not in the cert's altnames",
    ];
    await Promise.all([
      fails({ ...identity, targets: ['bank.example'] }, 'shop.example', unknownIssuer),
      fails({ ...identity, ca: 'other.crt' }, 'shop.example', unknownIssuer),
      fails(identity, 'bank.example', otherName),
      fails(viaProxy(), 'bank.example', otherName),
      fails({ targets: ['*'], ca: 'root.crt' }, 'shop.example', '400'),
    ]);
    expect(ends.filter((end) => end.includes('CN=worker'))).toEqual([]);
  });

  /** The end of an attempt, and the servers for which the proxy was asked in it. */
  async function proxied(routes: Routes, job: Job): Promise<[string, string[]]> {
    const before = proxy.asked().length;
    return [await attempt(routes, job), proxy.asked().slice(before)];
  }

  it('asks the proxy for the checked address, and keeps the password of the proxy from the server', async () => {
    const [end, asked] = await proxied(routesOf([viaProxy()]), jobOf('shop.example'));
    expect([end, asked]).toEqual([expect.stringContaining('CN=worker at shop.example'), [`127.0.0.1:${ports[kind]}`]]);
    const [plainEnd, plainAsked] = await proxied(routesOf([viaProxy()]), plainJob('twice.example'));
    expect(plainAsked).toEqual([`127.0.0.2:${portOf(echo[kind])}`, echo[kind]]);
    expect(plainEnd).toContain('idempotency-key');
    expect(end + plainEnd).not.toContain('proxy-');
  });

  it('asks by name only for an exact entry of --allow-targets', async () => {
    const job = jobOf('localhost');
    const direct = { targets: ['10.0.0.0/8'] };
    expect(await proxied(routesOf([direct, viaProxy()], [`localhost:${ports[kind]}`]), job)).toEqual([
      expect.stringContaining('CN=worker at localhost'),
      [`localhost:${ports[kind]}`],
    ]);
    for (const allow of ['*', 'localhost:1'])
      expect(await proxied(routesOf([viaProxy()], [allow]), job)).toEqual(['RunFailed: localhost has no address', []]);
  });

  it('keeps the guard on addresses with a proxy', async () => {
    expect(await proxied(routesOf([viaProxy()], ['*.example']), jobOf('inner.example'))).toEqual([
      expect.stringMatching(/^DoNotRetry: inner\.example has the address 127\.0\.0\.3, which is private/),
      [],
    ]);
    expect(await proxied(routesOf([viaProxy()], ['bank.example']), jobOf('shop.example'))).toEqual([
      expect.stringMatching(/^DoNotRetry: this worker may not call shop\.example/),
      [],
    ]);
  });

  it('names the refusal of a proxy, asks once, and never goes around it', async () => {
    const anonymous = { ...viaProxy(), proxy_credentials: undefined };
    expect(await proxied(routesOf([anonymous]), jobOf('twice.example'))).toEqual([
      expect.stringMatching(/^RunFailed: .* answers CONNECT 127\.0\.0\.2:\d+ with 407 Proxy Authentication Required$/),
      [`127.0.0.2:${ports[kind]}`],
    ]);
    const closed = await lastingPort();
    expect(await attempt(routesOf([viaProxy()]), jobOf('shop.example', { port: closed }))).toContain(
      'with 403 Forbidden (it is asked by name only if --allow-targets has exactly shop.example)',
    );
    const away = routesOf([{ ...identity, proxy: `http://127.0.0.1:${closed}` }]);
    expect(await attempt(away, jobOf('shop.example', { isFailing: true }))).toMatch(
      new RegExp(`the proxy 127.0.0.1:${closed}.*ECONNREFUSED`),
    );
  });

  it('reaches a proxy by TLS, with an authority of its own', async () => {
    const options = { cert: served.certificate + intermediate.certificate, key: served.key };
    const port = await serve(createTlsServer(options, (socket) => relay(socket, proxy.address).pipe(socket)));
    const entry = { ...viaProxy(), proxy: `https://shop.example:${port}` };
    const routes = routesOf([{ ...entry, proxy_ca: 'root.crt' }]);
    expect(await attempt(routes, jobOf('localhost'))).toContain('CN=worker at localhost');
    expect(await attempt(routes, plainJob('shop.example'))).toContain('idempotency-key');
    expect(await attempt(routesOf([entry]), jobOf('localhost'))).toContain('no secure connection to the proxy');
  });

  it('gives up on a proxy that says nothing, and closes the connection', async () => {
    const sockets: Socket[] = [];
    const port = await serve(createServer((socket) => sockets.push(socket.resume())));
    const job = jobOf('shop.example');
    Object.assign(job.web_call ?? job.grpc_call ?? {}, { connect_timeout: 200 });
    const end = await attempt(routesOf([{ targets: '*', proxy: `http://127.0.0.1:${port}` }]), job);
    expect(end).toMatch(/^RunFailed: connecting to .* took longer than 200 ms$/);
    await eventually(() => sockets.every(({ destroyed }) => destroyed));
  });
});

it('a gRPC call keeps bytes of the server that arrive with the answer of the proxy', async () => {
  const eager = createServer((socket) =>
    socket.once('data', () => {
      const onward = relay(socket, echo.grpc);
      onward.once('data', (first: Buffer) => {
        socket.write(Buffer.concat([Buffer.from('HTTP/1.1 200 OK\r\n\r\n'), first]));
        onward.pipe(socket);
      });
    }),
  );
  const routes = routesOf([{ targets: '*', proxy: `http://127.0.0.1:${await serve(eager)}` }]);
  const job = { grpc_call: { address: echo.grpc, method: echoMethod, plain_text: true } };
  expect(await attempt(routes, job)).toContain('idempotency-key');
});

it('a redirect takes the way of its own target', async () => {
  const routes = routesOf([{ ...viaProxy(), targets: ['shop.example'] }]);
  const before = proxy.asked().length;
  const url = `https://shop.example:${ports.web}/302?to=http://${echo.web}/200`;
  expect(await attempt(routes, { web_call: { url, max_redirects: 1 } })).toContain(`"host":"${echo.web}"`);
  expect(proxy.asked().slice(before)).toEqual([`127.0.0.1:${ports.web}`]);
});

it.each<[object, string]>([
  [{ ca: 'missing.crt' }, 'missing.crt cannot be used: ENOENT'],
  [{ ca: 'client.key' }, 'it has no certificate in PEM'],
  [{ ca: '.' }, 'is no regular file'],
  [{ cert: 'client.crt' }, 'it has no private key in PEM'],
  [{ cert: 'client.crt', key: 'server.pem' }, 'is not that of the first certificate'],
  [{ cert: 'client.crt', key: 'ed25519.key' }, 'is not that of the first certificate'],
  [{ cert: 'client.crt', key: 'locked.key' }, 'its key has a passphrase'],
  [{ key: 'client.key' }, 'key needs cert'],
  [{ certificate: 'client.crt' }, 'Unrecognized key: "certificate"'],
  [{ targets: ['https://shop.example'] }, 'targets, entry 1: a host or an address'],
  [{ proxy: 'socks5://proxy.example:1080' }, 'give http://host:port'],
  [{ proxy: 'http://ada:hunter2/50%@proxy.example:3128' }, 'belong in the file of proxy_credentials'],
  [{ proxy: 'http://proxy.example', proxy_credentials: 'client.key' }, 'it is not one line with user:password'],
])('a worker does not start with the entry %j', (entry, cause) => {
  const locked = { type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'hunter2' } as const;
  save('locked.key', String(createPrivateKey(served.key).export(locked)));
  save('ed25519.key', String(generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })));
  const start = (): unknown => routesOf([{ targets: '*', ...entry }]);
  expect(start).toThrow(expect.objectContaining({ reason: 'CONFIG_INVALID', message: expect.stringContaining(cause) }));
  expect(start).not.toThrow('hunter2');
});
