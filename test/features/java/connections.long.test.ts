// Transport cases that only Java has, beside those of the conformance suite: the JVM's caches of host names, and waits without streams.
import { once } from 'node:events';
import { cpSync, writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import type { Setup } from '../../harness/libraries/conformance/case.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { Stage } from '../../harness/libraries/conformance/stage.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../harness/libraries/jars.ts';

const server = new Server();
const classes = join(server.folder, 'classes');
const hosts = join(server.folder, 'hosts');

beforeAll(async () => {
  for (const file of ['TestProgram.java', 'Operations.java'])
    cpSync(join(packageRoot, 'test/features/java/programs', file), join(classes, file));
  await compileJava(classes);
  await server.start();
}, buildTimeoutMs);
afterAll(() => server.close());

/** Starts a worker that reaches the server at this address. */
async function openStage(group: string, address: string, flags: string[] = []): Promise<Stage> {
  const program = (): string[] => [...javaWith(classes), ...flags, 'TestProgram'];
  const atAddress = Object.create(server, { addresses: { value: { ...server.addresses, grpc: address } } }) as Server;
  const setup: Setup = { lease: 600_000 };
  const stage = new Stage({ name: 'Java', program, transport: 'grpc', abilities: [] }, atAddress, group, setup);
  onTestFinished(() => stage.close());
  await stage.start();
  return stage;
}

/** Starts a worker that looks its gateway up in the file `hosts`. The JVM keeps a failed lookup for so many seconds. */
function openNamedStage(group: string, negativeTtl: number): Promise<Stage> {
  const caches = ['-Dsun.net.inetaddr.ttl=0', `-Dsun.net.inetaddr.negative.ttl=${negativeTtl}`];
  const address = server.addresses.grpc.replace('127.0.0.1', 'gateway.lts.test');
  return openStage(group, address, [`-Djdk.net.hosts.file=${hosts}`, ...caches]);
}

/** A proxy that passes unary calls on, and never answers a stream, as one does that buffers each request. */
async function startUnaryProxy(): Promise<{ address: string; polls: { open: number; most: number } }> {
  const polls = { open: 0, most: 0 };
  const upstream = http2.connect(`http://${server.addresses.grpc}`).on('error', () => undefined);
  const proxy = http2.createServer().on('stream', (caller: http2.ServerHttp2Stream, headers) => {
    caller.on('error', () => undefined);
    if (headers[':path']?.endsWith('/WatchEnds')) return;
    const sent = caller.pipe(upstream.request(headers)).on('error', () => caller.destroy());
    if (headers[':path']?.endsWith('/GetInstance')) {
      polls.open++;
      polls.most = Math.max(polls.most, polls.open);
      sent.once('response', () => polls.open--);
    }
    sent.once('trailers', (trailers: http2.IncomingHttpHeaders) => {
      caller.once('wantTrailers', () => caller.sendTrailers(trailers));
    });
    sent.once('response', (head) => {
      if (caller.destroyed) return;
      const isWholeReply = 'grpc-status' in head;
      caller.respond(head, { endStream: isWholeReply, waitForTrailers: !isWholeReply });
      if (!isWholeReply) sent.pipe(caller);
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    proxy.close();
    upstream.destroy();
  });
  return { address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`, polls };
}

it('waits end behind a proxy that passes only unary calls, with few polls at a time', async () => {
  const { address, polls } = await startUnaryProxy();
  const stage = await openStage('unary', address);
  await stage.begin('waiter', { do: 'waits', count: 300 });
  await eventually(() => polls.most > 0);
  await stage.ticks('waiter', 30);
  expect(await stage.finishWaits('waiter')).toBe('SUCCEEDED: 300');
  expect(polls.most).toBeLessThan(50);
});

it('a worker follows a host name to its new address', async () => {
  writeFileSync(hosts, '');
  const stage = await openNamedStage('moved', 0);
  await stage.until(() => stage.output.includes('polls fail'));
  writeFileSync(hosts, '127.0.0.2 gateway.lts.test\n');
  await stage.until(() => stage.output.includes('io exception'));
  writeFileSync(hosts, '127.0.0.1 gateway.lts.test\n');
  expect(await stage.run('after', { do: 'return', text: 'ok' })).toBe('SUCCEEDED: ok');
});

it('a worker returns to its gateway while the JVM still remembers that the host name was missing', async () => {
  writeFileSync(hosts, '127.0.0.1 gateway.lts.test\n');
  const stage = await openNamedStage('vanished', 3_600);
  await stage.begin('outlasts');
  writeFileSync(hosts, '');
  await server.kill();
  // gRPC's own resolver would look the name up again after 30 s.
  await stage.ticks('outlasts', 460);
  await server.launch();
  writeFileSync(hosts, '127.0.0.1 gateway.lts.test\n');
  expect(await stage.run('after', { do: 'return', text: 'ok' })).toBe('SUCCEEDED: ok');
});
