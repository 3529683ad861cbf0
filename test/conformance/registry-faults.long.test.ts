import { ACL, createClient, CreateMode, Id, Permission, type ZooKeeperClient } from 'node-zookeeper-client';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { silentLogger } from '../../shared/log/logger.ts';
import { maxDocumentBytes } from '../../shared/registry/limits.ts';
import {
  ZooKeeperRegistry,
  type ZooKeeperRegistryOptions,
} from '../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import type { Election, Member, Registration, RegistryState } from '../../shared/registry/registry.ts';
import { type Clock, systemClock } from '../../shared/time/clock.ts';
import { eventually } from '../kit/eventually.ts';
import { ZooKeeperServer } from '../kit/zookeeper.ts';
import { memberNamed } from './registry.ts';
import { type ProxiedRegistry, proxiedRegistry } from './registry-on-zookeeper.ts';

/**
 * Session time in tests that wait for its end. How soon silence is detected is tested in virtual time, with the fake
 * server.
 */
const sessionMs = 2_000;
/** Session time in tests whose session must survive on a busy machine. */
const lastingMs = 5_000;

let server: ZooKeeperServer;
let numbered = 0;
const open: { close(): Promise<void> }[] = [];

beforeAll(async () => {
  server = await ZooKeeperServer.start();
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});
afterAll(() => server.stop());

interface Node extends ProxiedRegistry {
  registration: Registration;
  election: Election;
  /** Monotonic time of each state since the start. */
  states: { state: RegistryState; at: number }[];
}

/** A node like a tracker: registered, and a candidate of the election. */
async function node(cluster: string, id: string, options: Partial<ZooKeeperRegistryOptions> = {}): Promise<Node> {
  const one = await proxiedRegistry(server.port, cluster, { sessionTimeoutMs: sessionMs, ...options });
  open.push(one);
  const states: Node['states'] = [];
  one.registry.onState((state) => states.push({ state, at: systemClock.monotonic() }));
  const registration = one.registry.register(memberNamed(id));
  const election = one.registry.elect('lead', id);
  await registration.ready();
  await eventually(() => election.sequence !== undefined);
  return { ...one, registration, election, states };
}

/** Waits until all nodes are connected and registered, each has one place, and one leads. */
async function settled(nodes: readonly Node[]): Promise<void> {
  const first = nodes[0] as Node;
  let members: readonly Member[] = [];
  const watch = first.registry.watchMembers('job-tracker', (list) => {
    members = list;
  });
  await eventually(
    async () => {
      const queue = await first.registry.electionNodes('lead');
      const wanted = nodes.map((one) => one.registration.member.nodeId).toSorted();
      const registered = members.map((member) => member.nodeId);
      const places = queue.map((place) => place.candidateId).toSorted();
      const leaders = nodes.filter((one) => one.election.leading).map((one) => one.election.candidateId);
      if (nodes.some((one) => one.registry.state !== 'CONNECTED' || !one.registration.registered)) return false;
      return (
        JSON.stringify([registered, places, leaders]) === JSON.stringify([wanted, wanted, [queue[0]?.candidateId]])
      );
    },
    { what: 'all are registered, one place each, the first leads' },
  );
  watch.close();
}

/** A client of somebody else, who can write everything in ZooKeeper. */
async function stranger(): Promise<ZooKeeperClient> {
  const client = createClient(server.connect, { sessionTimeout: 4_000, spinDelay: 100, retries: 0 });
  open.push({ close: async () => client.close() });
  await new Promise<void>((resolve) => {
    client.on('connected', resolve);
    client.connect();
  });
  return client;
}

function put(client: ZooKeeperClient, path: string, data: string): Promise<void> {
  return new Promise((resolve, reject) =>
    client.create(path, Buffer.from(data), CreateMode.EPHEMERAL, (error) => (error ? reject(error) : resolve())),
  );
}

function replace(client: ZooKeeperClient, path: string, data: Buffer): Promise<void> {
  return new Promise((resolve, reject) =>
    client.setData(path, data, -1, (error) => (error ? reject(error) : resolve())),
  );
}

function take(client: ZooKeeperClient, folder: string, prefix: string): Promise<void> {
  return new Promise((resolve, reject) =>
    client.getChildren(folder, undefined, (error, names) => {
      const name = names?.find((each) => each.startsWith(prefix));
      if (error || name === undefined) return reject(error ?? new Error(`no ${prefix} in ${folder}`));
      client.remove(`${folder}/${name}`, -1, (failure) => (failure ? reject(failure) : resolve()));
    }),
  );
}

/** The clock of a process that was paused: time has passed, but no timer has fired. */
class LateClock implements Clock {
  lateMs = 0;
  readonly now = (): number => systemClock.now() + this.lateMs;
  readonly monotonic = (): number => systemClock.monotonic() + this.lateMs;
  readonly after: Clock['after'] = (...args) => systemClock.after(...args);
  readonly soon: Clock['soon'] = (callback) => systemClock.soon(callback);
  readonly sleep: Clock['sleep'] = (...args) => systemClock.sleep(...args);
}

const cluster = (): string => `f${++numbered}`;
const at = (one: Node, state: RegistryState, after: number): number =>
  (one.states.find((each) => each.state === state && each.at >= after)?.at ?? Infinity) - after;

describe('a real server that falls silent', () => {
  it.each([0.5, 3])('for %s session times is detected, and everything works again afterwards', async (times) => {
    const name = cluster();
    const nodes = [await node(name, 'a'), await node(name, 'b')];
    await settled(nodes);
    server.pause();
    try {
      await systemClock.sleep(times * sessionMs);
      const state = times < 1 ? 'SUSPENDED' : 'LOST';
      await eventually(() => nodes.every(({ states }) => states.some((each) => each.state === state)));
      for (const { election } of nodes) expect(election.leading).toBe(false);
    } finally {
      server.resume();
    }
    await settled(nodes);
    expect(nodes.map((one) => one.registry.state)).toEqual(['CONNECTED', 'CONNECTED']);
  });
});

describe('a real server behind a bad network', () => {
  it('that loses everything: operations fail in time, the leader steps down and leads again later', async () => {
    const name = cluster();
    const nodes = [await node(name, 'a'), await node(name, 'b')] as const;
    await settled(nodes);
    const [leader, rival] = nodes;
    const began = systemClock.monotonic();
    leader.proxy.blackhole();
    const read = leader.registry.document('d').read();
    await expect(read).rejects.toMatchObject({ reason: 'REGISTRY_UNAVAILABLE' });
    expect(leader.election.leading).toBe(false);
    await eventually(() => rival.election.leading);
    // The old leader had stepped down before the new one was elected.
    expect(at(leader, 'SUSPENDED', began)).toBeLessThan(systemClock.monotonic() - began);
    expect(leader.registry.state).not.toBe('CONNECTED');
    leader.heal();
    await settled([rival, leader]);
    expect(rival.election.leading).toBe(true);
  });

  it('that repeatedly cuts answers in the middle', async () => {
    const one = await node(cluster(), 'a', { sessionTimeoutMs: lastingMs });
    const place = one.election.sequence;
    for (const bytes of [1, 3, 5, 19, 30, 41, 60]) {
      const before = one.proxy.accepted;
      one.proxy.cutAfter('down', bytes);
      await eventually(() => one.proxy.spent && one.proxy.accepted > before && one.election.leading);
    }
    await settled([one]);
    expect(one.election.sequence).toBe(place);
  });

  it('that closes one half of the connection', async () => {
    const one = await node(cluster(), 'a', { sessionTimeoutMs: lastingMs });
    const place = one.election.sequence;
    one.proxy.halfClose();
    await eventually(() => one.proxy.accepted === 2 && one.election.leading);
    await settled([one]);
    expect(one.election.sequence).toBe(place);
  });

  it('that is slow: nothing changes', async () => {
    const one = await node(cluster(), 'a', { sessionTimeoutMs: lastingMs });
    await eventually(() => one.election.leading);
    one.proxy.delay(50);
    await systemClock.sleep(sessionMs);
    expect(one.states).toEqual([]);
    expect(one.election.leading).toBe(true);
  });
});

describe('an answer that never comes', () => {
  it('to the creation of a place: the node finds its place again, and has only one', async () => {
    const name = cluster();
    const one = await proxiedRegistry(server.port, name, { sessionTimeoutMs: sessionMs });
    open.push(one);
    one.proxy.swallowOnce('down', (bytes) => bytes.includes(`/lts/${name}/elections/lead/n-`));
    const election = one.registry.elect('lead', 'a');
    await eventually(() => election.leading);
    expect(one.proxy.spent).toBe(true);
    expect(await one.registry.electionNodes('lead')).toEqual([{ candidateId: 'a', sequence: 0 }]);
    expect(election.sequence).toBe(0);
  });

  it('to the creation of a member: the member is registered once', async () => {
    const name = cluster();
    const one = await proxiedRegistry(server.port, name, { sessionTimeoutMs: sessionMs });
    open.push(one);
    let members: readonly Member[] = [];
    one.registry.watchMembers('job-tracker', (list) => {
      members = list;
    });
    one.proxy.swallowOnce('down', (bytes) => bytes.includes(`/lts/${name}/members/job-tracker/a-`));
    const registration = one.registry.register(memberNamed('a'));
    await registration.ready();
    expect(one.proxy.spent).toBe(true);
    await eventually(() => members.length === 1 && registration.registered);
  });

  it('to a write of a document: the outcome is reported as unknown, and a read shows it', async () => {
    const one = await proxiedRegistry(server.port, cluster(), { sessionTimeoutMs: sessionMs });
    open.push(one);
    const document = one.registry.document('d');
    await document.write(Buffer.from('a'), 'create');
    one.proxy.swallowOnce('down');
    await expect(document.write(Buffer.from('b'), 1)).rejects.toMatchObject({
      reason: 'REGISTRY_UNAVAILABLE',
      message: expect.stringContaining('unknown'),
    });
    await eventually(() => one.registry.state === 'CONNECTED');
    expect(await document.read()).toMatchObject({ version: 2 });
  });
});

describe('this process, paused', () => {
  it('for half a session time, does not lead until it has read the election again', async () => {
    const clock = new LateClock();
    const nodes = [await node(cluster(), 'a', { sessionTimeoutMs: lastingMs, clock })];
    await settled(nodes);
    clock.lateMs += lastingMs / 2;
    expect(nodes.map((one) => [one.election.leading, one.registry.state])).toEqual([[false, 'SUSPENDED']]);
    await settled(nodes);
  });

  it('for one and a half session times, knows at once that it does not lead', async () => {
    const name = cluster();
    const clock = new LateClock();
    const nodes = [await node(name, 'a', { clock }), await node(name, 'b', { clock })];
    await settled(nodes);
    clock.lateMs += sessionMs * 1.5;
    // No timer has fired and no answer has been read yet.
    expect(nodes.map((one) => one.election.leading)).toEqual([false, false]);
    expect(nodes.map((one) => one.registry.state)).toEqual(['LOST', 'LOST']);
    await settled(nodes);
  });
});

describe('the server', () => {
  it('killed and started again, finds all nodes in their places', async () => {
    const name = cluster();
    const nodes = [await node(name, 'a'), await node(name, 'b')];
    await settled(nodes);
    await server.kill();
    await eventually(() => nodes.every((one) => one.registry.state === 'SUSPENDED'));
    await server.restart();
    await settled(nodes);
    expect(nodes.map((one) => one.registration.registered)).toEqual([true, true]);
  });

  it('without its data, gets everything again', async () => {
    const name = cluster();
    const nodes = [await node(name, 'a'), await node(name, 'b')];
    await settled(nodes);
    await server.kill();
    await server.wipe();
    await server.restart();
    await settled(nodes);
    expect(nodes.map((one) => one.states.some(({ state }) => state === 'LOST'))).toEqual([true, true]);
  });
});

describe('a folder that this user may not change', () => {
  it('does not matter when the path in the settings exists', async () => {
    const admin = await stranger();
    const done = (resolve: () => void, reject: (error: unknown) => void) => (error: unknown) =>
      error ? reject(error) : resolve();
    for (const path of ['/locked', '/locked/apps'])
      await new Promise<void>((resolve, reject) =>
        admin.create(path, Buffer.alloc(0), CreateMode.PERSISTENT, done(resolve, reject)),
      );
    await new Promise<void>((resolve, reject) =>
      admin.setACL('/locked', [new ACL(Permission.READ, Id.ANYONE_ID_UNSAFE)], -1, done(resolve, reject)),
    );
    const registry = new ZooKeeperRegistry({
      connect: `${server.connect}/locked/apps`,
      cluster: 'c',
      log: silentLogger,
    });
    open.push(registry);
    await registry.start();
    expect(await registry.document('d').write(Buffer.from('x'), 'create')).toBe(1);
  });
});

describe('a stranger', () => {
  it('who writes invalid members and places is ignored', async () => {
    const name = cluster();
    const one = await node(name, 'b');
    const client = await stranger();
    const good = memberNamed('a');
    const members = `/lts/${name}/members/job-tracker`;
    await put(client, `${members}/no-json`, '{');
    await put(client, `${members}/empty`, '');
    await put(client, `${members}/long`, JSON.stringify({ ...good, nodeGroup: 'x'.repeat(5_000) }));
    await put(client, `${members}/other-kind`, JSON.stringify({ ...good, kind: 'job-client' }));
    await put(client, `${members}/hostile`, JSON.stringify({ ...good, address: 'a b:1' }));
    await put(client, `${members}/good`, JSON.stringify({ ...good, surplus: true }));
    for (const place of ['a', 'n-1-0000000000', 'n-00000000-0000-4000-8000-000000000000-0', '0000000000'])
      await put(client, `/lts/${name}/elections/lead/${place}`, 'x');
    let seen: readonly Member[] = [];
    one.registry.watchMembers('job-tracker', (list) => {
      seen = list;
    });
    await eventually(() => seen.length === 2);
    expect(seen).toEqual([good, one.registration.member]);
    await eventually(() => one.election.leading);
    expect(await one.registry.electionNodes('lead')).toHaveLength(1);
  });

  it('who deletes a member and a place cannot prevent their return', async () => {
    const name = cluster();
    const lasting = { sessionTimeoutMs: lastingMs };
    const nodes = [await node(name, 'a', lasting), await node(name, 'b', lasting)] as const;
    await settled(nodes);
    const client = await stranger();
    await take(client, `/lts/${name}/members/job-tracker`, 'a-');
    await settled(nodes);
    await take(client, `/lts/${name}/elections/lead`, 'n-');
    await settled(nodes);
    await eventually(() => nodes[0].election.leading !== nodes[1].election.leading);
    expect(nodes.map((one) => one.states)).toEqual([[], []]);
  });
});

describe('many watches', () => {
  it('of 5,000 documents and 5,000 members survive a reconnect', async () => {
    const name = cluster();
    const many = 5_000;
    const writer = await proxiedRegistry(server.port, name, { sessionTimeoutMs: lastingMs });
    const reader = await proxiedRegistry(server.port, name, { sessionTimeoutMs: lastingMs });
    open.push(writer, reader);
    await eventually(() => writer.registry.state === 'CONNECTED');
    const documents = Array.from({ length: many }, (_, i) => `document-with-a-name-of-a-usual-length-${i}`);
    await writer.registry.document('first').write(Buffer.from('x'), 'create');
    await Promise.all(documents.map((path) => writer.registry.document(path).write(Buffer.from(path), 'create')));
    const seen = new Map<string, number>();
    for (const path of documents) reader.registry.document(path).watch((value) => seen.set(path, value?.version ?? 0));
    let members: readonly Member[] = [];
    reader.registry.watchMembers('task-tracker', (list) => {
      members = list;
    });
    for (let i = 0; i < many; i++) writer.registry.register(memberNamed(`w${i}`, { kind: 'task-tracker' }));
    await eventually(() => seen.size === many && members.length === many);
    const before = reader.proxy.accepted;
    reader.proxy.cut();
    await eventually(() => reader.proxy.accepted > before && reader.registry.state === 'CONNECTED');
    await Promise.all(documents.slice(0, 100).map((path) => writer.registry.document(path).write(Buffer.from('y'), 1)));
    await eventually(() => documents.slice(0, 100).every((path) => seen.get(path) === 2));
    expect(reader.registry.state).toBe('CONNECTED');
    expect(reader.proxy.accepted - before).toBeLessThanOrEqual(2);
    expect(members).toHaveLength(many);
  });
});

describe('a counter of requests', () => {
  it('that is almost full makes the node reconnect within its session', async () => {
    const name = cluster();
    const one = await proxiedRegistry(server.port, name, { sessionTimeoutMs: sessionMs, maxRequests: 200 });
    open.push(one);
    const election = one.registry.elect('lead', 'a');
    await eventually(() => election.leading);
    for (let read = 0; read < 500; read++)
      await one.registry
        .document('d')
        .read()
        .catch(() => undefined);
    await eventually(() => one.proxy.accepted > 1 && election.leading);
    expect(election.sequence).toBe(0);
  });
});

describe('a document that a stranger has written beyond the limit', () => {
  it('is read without its bytes, and can be replaced', async () => {
    const name = cluster();
    const one = await node(name, 'a');
    const document = one.registry.document('d');
    await document.write(Buffer.from('first'), 'create');
    const seen: (string | undefined)[] = [];
    document.watch((value) =>
      seen.push(value === null ? undefined : `${value.version} ${Buffer.from(value.data).toString()}`),
    );
    const client = await stranger();
    await replace(client, `/lts/${name}/documents/d`, Buffer.alloc(maxDocumentBytes + 1, 'x'));
    await eventually(() => seen.at(-1) === '2 ');
    expect(await document.read()).toEqual({ data: new Uint8Array(), version: 2 });
    expect(await document.write(Buffer.from('again'), 2)).toBe(3);
    await eventually(() => seen.at(-1) === '3 again');
  });
});

describe('start', () => {
  it('fails and names the servers when none answers, and closes the registry', async () => {
    const registry = new ZooKeeperRegistry({
      connect: '127.0.0.1:1',
      cluster: 'c',
      startDeadlineMs: 300,
      log: silentLogger,
    });
    await expect(registry.start()).rejects.toMatchObject({
      reason: 'REGISTRY_UNAVAILABLE',
      message: expect.stringContaining('127.0.0.1:1'),
    });
    expect(registry.state).toBe('CLOSED');
  });

  it('continues in the background on request, and earlier registrations take effect then', async () => {
    const name = cluster();
    const proxy = await import('../kit/tcp-proxy.ts').then(({ TcpProxy }) => TcpProxy.start(server.port));
    proxy.refuse();
    const registry = new ZooKeeperRegistry({
      connect: proxy.connect,
      cluster: name,
      sessionTimeoutMs: sessionMs,
      startDeadlineMs: 300,
      keepTrying: true,
      log: silentLogger,
    });
    open.push({ close: () => registry.close().then(() => proxy.stop()) });
    const registration = registry.register(memberNamed('a'));
    const election = registry.elect('lead', 'a');
    await expect(registry.start()).rejects.toMatchObject({ reason: 'REGISTRY_UNAVAILABLE' });
    expect(registry.state).toBe('LOST');
    proxy.heal();
    await registration.ready();
    await eventually(() => election.leading);
  });
});
