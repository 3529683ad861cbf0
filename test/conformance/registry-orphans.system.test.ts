import { createClient, CreateMode, type ZooKeeperClient } from 'node-zookeeper-client';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { type Clock, systemClock } from '../../shared/time/clock.ts';
import { eventually } from '../kit/eventually.ts';
import { ZooKeeperServer } from '../kit/zookeeper.ts';
import { memberNamed } from './registry.ts';
import { type ProxiedRegistry, proxiedRegistry } from './registry-on-zookeeper.ts';

let server: ZooKeeperServer;
let client: ZooKeeperClient;
const open: { close(): Promise<void> }[] = [];

/** Session time that survives a busy machine, since orphans end with their session. */
const sessionTimeoutMs = 40_000;

beforeAll(async () => {
  server = await ZooKeeperServer.start({ tickMs: sessionTimeoutMs / 20 });
  client = createClient(server.connect, { sessionTimeout: sessionTimeoutMs, spinDelay: 100, retries: 0 });
  await new Promise<void>((resolve) => {
    client.on('connected', resolve);
    client.connect();
  });
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});
afterAll(async () => {
  client.close();
  await server.stop();
});

/** Sweeps every 200 ms instead of every minute. */
const hasty: Clock = Object.assign(Object.create(systemClock) as Clock, {
  after: (delayMs: number, callback: () => void, options?: { unref?: boolean }) =>
    systemClock.after(delayMs === 60_000 ? 200 : delayMs, callback, options),
});

function children(folder: string): Promise<string[]> {
  return new Promise((resolve, reject) =>
    client.getChildren(folder, undefined, (error, names) => (error ? reject(error) : resolve(names ?? []))),
  );
}

function put(path: string, mode: number): Promise<void> {
  return new Promise((resolve, reject) =>
    client.create(path, Buffer.alloc(0), mode, (error) => (error ? reject(error) : resolve())),
  );
}

/**
 * Creates an orphan and waits until it is found and deleted. That takes the session from the registry for a moment; if
 * the registry takes it back before the orphan exists, this tries again.
 */
async function foundAndGone(one: ProxiedRegistry, path: string, found: readonly string[]): Promise<void> {
  const folder = path.slice(0, path.lastIndexOf('/'));
  const check = async (): Promise<boolean> => {
    // Taking the session again would interrupt the sweep.
    if ((await children(folder)).includes(path.slice(folder.length + 1))) return false;
    if (found.includes(path)) return true;
    await one.createOrphan(path);
    return false;
  };
  await eventually(check, { everyMs: 500, what: `${path} is found` });
}

it('the registry deletes unused nodes of its own session, and logs each', async () => {
  const one = await proxiedRegistry(server.port, 'orphans', { clock: hasty, sessionTimeoutMs });
  open.push(one);
  const found: string[] = [];
  one.registry.onOrphan((path) => found.push(path));
  const registration = one.registry.register(memberNamed('a'));
  const election = one.registry.elect('lead', 'a');
  await registration.ready();
  await eventually(() => election.leading);
  const [members, elections] = ['/lts/orphans/members/job-tracker', '/lts/orphans/elections/lead'];
  const before = [await children(members), await children(elections)];

  // Permanent nodes of others stay, whatever their names are.
  await put(`${elections}/n-00000000-0000-4000-8000-000000000000-9999999998`, CreateMode.EPHEMERAL);
  await put(`${members}/kept`, CreateMode.PERSISTENT);
  const orphans = [`${elections}/n-11111111-0000-4000-8000-000000000000-0000000000`, `${members}/gone-0000`];
  for (const path of orphans) await foundAndGone(one, path, found);
  expect([...new Set(found)].toSorted()).toEqual(orphans.toSorted());
  await eventually(() => election.leading && one.registry.state === 'CONNECTED');
  expect((await children(members)).toSorted()).toEqual([...(before[0] ?? []), 'kept'].toSorted());
  expect((await children(elections)).toSorted()).toEqual(
    [...(before[1] ?? []), 'n-00000000-0000-4000-8000-000000000000-9999999998'].toSorted(),
  );
  expect(registration.registered).toBe(true);
});

it('the registry finds unused nodes among many others, a hundred at a time', async () => {
  const one = await proxiedRegistry(server.port, 'many', { clock: hasty, sessionTimeoutMs });
  open.push(one);
  const found: string[] = [];
  one.registry.onOrphan((path) => found.push(path));
  const registration = one.registry.register(memberNamed('a'));
  await registration.ready();
  const folder = '/lts/many/members/job-tracker';
  await Promise.all(
    Array.from({ length: 250 }, (_, i) => put(`${folder}/m-${String(i).padStart(3, '0')}`, CreateMode.EPHEMERAL)),
  );
  await foundAndGone(one, `${folder}/m-249-orphan`, found);
  expect(await children(folder)).toHaveLength(251);
});
