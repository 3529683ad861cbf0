import dns from 'node:dns/promises';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { silentLogger } from '../../shared/log/logger.ts';
import { ZooKeeperRegistry } from '../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import type { RegistryState } from '../../shared/registry/registry.ts';
import { eventually } from '../kit/eventually.ts';
import { FakeZooKeeper, type FakeMode } from '../kit/fake-zookeeper.ts';
import { VirtualClock } from '../kit/virtual-clock.ts';

/** Session time of these tests, in virtual time. */
const sessionMs = 1_200;
let clock: VirtualClock;
const open: { close(): Promise<void> }[] = [];

beforeEach(() => {
  clock = new VirtualClock();
});
afterEach(async () => {
  for (const one of open.splice(0).toReversed()) await passing(one.close());
});

/** Lets time pass until `check` returns true, while connections are served. Returns how long that took. */
async function passes(check: () => boolean): Promise<number> {
  const began = clock.monotonic();
  await eventually(
    async () => {
      if (check()) return true;
      await clock.advance(10);
      return check();
    },
    { everyMs: 1, what: check.toString() },
  );
  return clock.monotonic() - began;
}

/** Lets time pass until the promise is settled. Returns how long that took. */
function passing(promise: Promise<unknown>): Promise<number> {
  let settled = false;
  const settle = (): void => void (settled = true);
  promise.then(settle, settle);
  return passes(() => settled);
}

async function fakeServer(mode: FakeMode): Promise<FakeZooKeeper> {
  const fake = await FakeZooKeeper.start(mode);
  open.push({ close: () => fake.stop() });
  return fake;
}

function registryOn(
  connect: string,
  startDeadlineMs = 5_000,
): { registry: ZooKeeperRegistry; states: RegistryState[] } {
  const registry = new ZooKeeperRegistry({
    connect,
    cluster: 'c',
    sessionTimeoutMs: sessionMs,
    startDeadlineMs,
    keepTrying: true,
    log: silentLogger,
    random: () => 0,
    clock,
  });
  open.push({ close: () => registry.close() });
  const states: RegistryState[] = [];
  registry.onState((state) => states.push(state));
  return { registry, states };
}

describe('a server that takes connections but never shakes hands', () => {
  it('is replaced by the next server', async () => {
    const [mute, good] = [await fakeServer('mute'), await fakeServer('good')];
    const { registry } = registryOn(`${mute.connect},${good.connect}`);
    expect(await passing(registry.start())).toBeLessThan(sessionMs);
    expect(registry.state).toBe('CONNECTED');
    await passes(() => mute.open === 0);
    expect(mute.handshakes).toBe(0);
  });

  it('is tried again until it answers, and close() does not wait for it', async () => {
    const mute = await fakeServer('mute');
    const { registry, states } = registryOn(mute.connect, sessionMs);
    const starting = registry.start();
    await passing(starting);
    await expect(starting).rejects.toMatchObject({
      reason: 'REGISTRY_UNAVAILABLE',
      message: expect.stringContaining('no session within'),
    });
    mute.mode = 'good';
    expect(await passes(() => registry.state === 'CONNECTED')).toBeLessThan(sessionMs);
    mute.mode = 'mute';
    mute.cut();
    expect(await passes(() => registry.state === 'LOST')).toBeLessThan(sessionMs * 1.2);
    expect(states).toEqual(['CONNECTED', 'SUSPENDED', 'LOST']);
    expect(await passing(registry.close())).toBeLessThan(200);
  });
});

describe('a name with several addresses', () => {
  afterEach(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });

  it('is tried at the next address when the first one does not answer', async () => {
    const mute = await fakeServer('mute');
    const port = Number(mute.connect.split(':')[1]);
    const good = await FakeZooKeeper.start('good', port, '127.0.0.2');
    open.push({ close: () => good.stop() });
    const both = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
    vi.spyOn(dns, 'lookup').mockResolvedValue(both as never);
    syncBuiltinESMExports();
    const { registry } = registryOn(`localhost:${port}`);
    await passing(registry.start());
    expect([registry.state, good.handshakes]).toEqual(['CONNECTED', 1]);
  });
});

describe('a server that falls silent', () => {
  it('loses the session in time, even without calls', async () => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    await clock.advance(sessionMs * 3);
    expect(states).toEqual(['CONNECTED']);
    fake.mode = 'mute';
    const suspended = await passes(() => registry.state === 'SUSPENDED');
    expect(suspended).toBeLessThan(sessionMs / 2);
    const lost = suspended + (await passes(() => registry.state === 'LOST'));
    // The time counts from the last answer, which may be older than the silence by one probe.
    expect(lost).toBeGreaterThan(sessionMs * 0.75);
    expect(lost).toBeLessThan(sessionMs * 1.2);
  });
});

describe('a server that shakes hands and then answers nothing', () => {
  it('is detected before half the session time, and no operation hangs', async () => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = 'no-answers';
    const read = registry.document('d').read();
    expect(await passing(read)).toBeLessThan(sessionMs / 2);
    await expect(read).rejects.toMatchObject({
      reason: 'REGISTRY_UNAVAILABLE',
      message: expect.stringContaining('no answer to "get'),
    });
    expect(states).toEqual(['CONNECTED', 'SUSPENDED']);
    fake.mode = 'good';
    expect(await passes(() => registry.state === 'CONNECTED')).toBeLessThan(sessionMs);
    expect(await registry.document('d').read()).toBeNull();
  });
});

describe('a server that answers probes and nothing else', () => {
  it('answers out of order: the operation fails, and its connection', async () => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = 'only-probes';
    const read = registry.document('d').read();
    expect(await passing(read)).toBeLessThan(sessionMs / 2);
    await expect(read).rejects.toMatchObject({ reason: 'REGISTRY_UNAVAILABLE' });
    expect(states).toEqual(['CONNECTED', 'SUSPENDED']);
  });
});

describe.each(['half-packet', 'garbage'] as const)('a server that sends %s', (mode) => {
  it('is disconnected at once, and used again when its answers are valid', async () => {
    const fake = await fakeServer('good');
    const { registry } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = mode;
    fake.cut();
    expect(await passes(() => fake.handshakes >= 3)).toBeLessThan(sessionMs * 2);
    fake.mode = 'good';
    expect(await passes(() => registry.state === 'CONNECTED')).toBeLessThan(sessionMs);
    expect(await registry.document('d').read()).toBeNull();
  });
});

describe('an error code that the library does not know', () => {
  it.each([-119, -122, -125, -127])('%i fails only the operation', async (code) => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = 'code';
    fake.code = code;
    await expect(registry.document('d').read()).rejects.toMatchObject({
      reason: 'REGISTRY_UNAVAILABLE',
      message: expect.stringContaining(String(code)),
    });
    await expect(registry.electionNodes('lead')).rejects.toMatchObject({
      message: expect.stringContaining(String(code)),
    });
    expect(states).toEqual(['CONNECTED']);
    expect(fake.handshakes).toBe(1);
  });

  it.each([-119, -122])('%i inside a transaction fails only that transaction', async (code) => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = 'code';
    fake.code = code;
    await expect(registry.document('d').write(Buffer.from('x'), 'create')).rejects.toMatchObject({
      reason: 'REGISTRY_UNAVAILABLE',
      message: expect.stringContaining(String(code)),
    });
    expect(states).toEqual(['CONNECTED']);
    expect(fake.handshakes).toBe(1);
  });

  it('-118, the session has moved, makes the node reconnect', async () => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = 'code';
    fake.code = -118;
    await expect(registry.document('d').read()).rejects.toMatchObject({ reason: 'REGISTRY_UNAVAILABLE' });
    fake.mode = 'good';
    await passes(() => fake.handshakes === 2 && registry.state === 'CONNECTED');
    expect(states).toEqual(['CONNECTED', 'SUSPENDED', 'CONNECTED']);
  });
});

describe('a session that has expired', () => {
  it('is LOST, and replaced as soon as a server grants a new session', async () => {
    const fake = await fakeServer('good');
    const { registry, states } = registryOn(fake.connect);
    await passing(registry.start());
    fake.mode = 'expired';
    fake.cut();
    expect(await passes(() => states.at(-1) === 'LOST')).toBeLessThan(sessionMs);
    const handshakes = fake.handshakes;
    await passing(clock.sleep(300));
    // Repeated refusals make it slow down.
    expect(fake.handshakes - handshakes).toBeLessThan(20);
    fake.mode = 'good';
    expect(await passes(() => registry.state === 'CONNECTED')).toBeLessThan(sessionMs);
    expect(states).toEqual(['CONNECTED', 'SUSPENDED', 'LOST', 'CONNECTED']);
  });
});

it('keeps its session with a server that refuses the probes', async () => {
  const fake = await fakeServer('good');
  fake.probeCode = -102;
  const { registry } = registryOn(fake.connect);
  await passing(registry.start());
  const from = clock.monotonic();
  await passes(() => clock.monotonic() - from > 2 * sessionMs && registry.state !== 'SUSPENDED');
  expect(registry.state).toBe('CONNECTED');
});

it('advises --zookeeper-tls only before its first session', async () => {
  const fake = await fakeServer('mute');
  const { registry } = registryOn(fake.connect);
  const failure = (): Promise<string> => registry.document('d').read().then(String, String);
  const cutNext = async (): Promise<void> => {
    await passes(() => fake.open > 0);
    fake.cut();
    await eventually(async () => /closed the connection|ECONNRESET/.test(await failure()));
  };
  registry.start().catch(() => undefined);
  // A connection that is cut before its handshake is read ends with another cause.
  await eventually(async () => cutNext().then(async () => (await failure()).includes('set --zookeeper-tls')));
  fake.mode = 'good';
  await passes(() => registry.state === 'CONNECTED');
  fake.cut();
  await eventually(() => registry.state !== 'CONNECTED');
  expect(await failure()).not.toContain('--zookeeper-tls');
});
