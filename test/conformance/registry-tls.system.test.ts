import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  type Certificate,
  makeAuthority,
  makeCallerCertificate,
  makeServerCertificate,
} from '../../shared/access/authority.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { TlsRelay } from '../../shared/registry/registries/zookeeper/tls-relay.ts';
import { ZooKeeperRegistry } from '../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import type { Member, RegistryState } from '../../shared/registry/registry.ts';
import { eventually } from '../kit/eventually.ts';
import { TcpProxy } from '../kit/tcp-proxy.ts';
import { ZooKeeperServer } from '../kit/zookeeper.ts';
import { memberNamed } from './registry.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-zookeeper-tls-'));
const now = Date.now();
const day = 86_400_000;
let authority: Certificate;
let zookeeper: ZooKeeperServer;

beforeAll(async () => {
  authority = await makeAuthority(now, 10 * day);
  const server = await makeServerCertificate(authority, ['localhost'], now, day);
  zookeeper = await ZooKeeperServer.start({ tls: { ...server, authority: authority.certificate } });
  folderWith('good', await makeCallerCertificate(authority, 'worker', now, day));
});
afterAll(async () => {
  await zookeeper.stop();
  rmSync(folder, { recursive: true });
});

/** Makes a folder for the setting, with the certificate of a node if one is given. */
function folderWith(name: string, certificate?: Certificate, trusted = authority): string {
  const path = join(folder, name);
  mkdirSync(path);
  writeFileSync(join(path, 'ca.crt'), trusted.certificate);
  if (certificate === undefined) return path;
  writeFileSync(join(path, 'tls.crt'), certificate.certificate);
  writeFileSync(join(path, 'tls.key'), certificate.key);
  return path;
}

/** Returns why no session begins. */
async function whyNot(tls: string, address = zookeeper.secureConnect): Promise<string> {
  const registry = new ZooKeeperRegistry({ connect: address, tls, cluster: 'c', log: silentLogger });
  registry.start().catch(() => undefined);
  let why = '';
  await eventually(async () => {
    why = await registry.electionNodes('lead').then(
      () => 'it has begun',
      (error: Error) => error.message,
    );
    return !why.includes('no attempt has ended yet');
  });
  await registry.close();
  return why;
}

it('a session by TLS moves on to the next server with all that is registered', async () => {
  const proxies = [await TcpProxy.start(zookeeper.securePort), await TcpProxy.start(zookeeper.securePort)];
  const servers = proxies.map(({ port }) => `localhost:${port}`).join(',');
  const common = { cluster: 'c', log: silentLogger, sessionTimeoutMs: 5_000 };
  const registry = new ZooKeeperRegistry({
    ...common,
    connect: `${servers}/below`,
    tls: join(folder, 'good'),
  });
  const other = new ZooKeeperRegistry({ ...common, connect: `${zookeeper.connect}/below` });
  try {
    const states: RegistryState[] = [];
    registry.onState((state) => states.push(state));
    await Promise.all([registry.start(), other.start()]);
    const registration = registry.register(memberNamed('a'));
    const election = registry.elect('lead', 'a');
    await registration.ready();
    const seen: (readonly Member[])[] = [];
    other.watchMembers('job-tracker', (members) => seen.push(members));
    await eventually(() => election.leading && seen.at(-1)?.length === 1);
    const place = election.sequence;
    // On a busy machine, the first connection may have been too slow already.
    const used = proxies.find(({ open }) => open > 0);
    const next = proxies.find((proxy) => proxy !== used);
    used?.refuse();
    await eventually(() => next?.open === 1 && registry.state === 'CONNECTED' && election.leading);
    expect(states).toContain('SUSPENDED');
    expect(states).not.toContain('LOST');
    expect([election.sequence, seen.at(-1)?.[0]?.nodeId]).toEqual([place, 'a']);
    await registration.close();
    await eventually(() => seen.at(-1)?.length === 0);
  } finally {
    await Promise.all([registry.close(), other.close()]);
    await Promise.all(proxies.map((proxy) => proxy.stop()));
  }
});

it('a refused certificate is named with the reason', async () => {
  const foreign = await makeAuthority(now, day);
  expect(await whyNot(folderWith('none'))).toContain(`it wants a certificate of this node, but there is no ${folder}`);
  const stranger = folderWith('stranger', await makeCallerCertificate(foreign, 'worker', now, day));
  expect(await whyNot(stranger)).toContain('it refuses the certificate');
  expect(await whyNot(join(folder, 'good'), `127.0.0.1:${zookeeper.securePort}`)).toContain("certificate's altnames");
  expect(await whyNot(join(folder, 'good'), zookeeper.connect)).toContain('it does not speak TLS at this port');
  const expired = folderWith('expired', await makeCallerCertificate(authority, 'worker', now - 2 * day, day));
  expect(() => new ZooKeeperRegistry({ connect: 'a', tls: expired, cluster: 'c', log: silentLogger })).toThrow(
    /^zookeeperTls: .*tls\.crt cannot be used: it has expired on/,
  );
});

/** Answers by TLS with what it gets. */
async function startEcho(certificate: Certificate): Promise<Server> {
  const server = createServer({ cert: certificate.certificate, key: certificate.key }, (socket) =>
    socket.on('error', () => socket.destroy()).pipe(socket),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return server;
}

function portOf(server: Server): number {
  return (server.address() as { port: number }).port;
}

it('a server with an expired certificate, or one of another authority, is refused', async () => {
  const foreign = await makeAuthority(now, day);
  for (const [signer, from, why] of [
    [authority, now - 2 * day, 'certificate has expired'],
    [foreign, now, 'unable to verify the first certificate'],
  ] as const) {
    const server = await startEcho(await makeServerCertificate(signer, ['localhost'], from, day));
    expect(await whyNot(join(folder, 'good'), `localhost:${portOf(server)}`)).toContain(
      `its certificate is not accepted with ${join(folder, 'good', 'ca.crt')}: ${why}`,
    );
    server.close();
  }
});

it('only the connection of the library is carried, not one of another process', async () => {
  const server = await startEcho(await makeServerCertificate(authority, ['localhost'], now, day));
  const port = await new Promise<number>((opened, failed) => {
    const relay = new TlsRelay({ host: 'localhost', port: portOf(server) }, join(folder, 'good'), { opened, failed });
    relays.push(relay);
  });
  const own = connect(port, '127.0.0.1');
  relays[0]?.expect(own);
  const stranger = connect(port, '127.0.0.1');
  own.write('own');
  stranger.write('stranger');
  expect(await heard(stranger)).toBe('');
  await new Promise<void>((resolve) => own.once('readable', resolve));
  own.end();
  expect(await heard(own)).toBe('own');
  relays[0]?.close();
  server.close();
});

const relays: TlsRelay[] = [];

/** All that comes until the connection ends. */
function heard(socket: Socket): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    socket.on('data', (bytes) => (text += bytes.toString()));
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(text));
  });
}
