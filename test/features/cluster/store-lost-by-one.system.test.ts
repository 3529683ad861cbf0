import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { sized } from '../../kit/sized.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { Cluster, type ClusterOptions, type Tracker } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

const groups = ['g1', 'g2', 'g3', 'g4', 'g5', 'g6'];

type Links = Record<'a' | 'b', TcpProxy>;

/** Starts two trackers under load, which reach the store through the returned proxies. Tracker a leads. */
async function start(options: ClusterOptions): Promise<{ cluster: Cluster; load: Load; links: Links }> {
  const links = {} as Links;
  const storeUrl: ClusterOptions['storeUrl'] = async ({ url, port }, name) =>
    url.replace(`:${port}`, `:${(links[name as keyof Links] = await TcpProxy.start(port)).port}`);
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', partitions: 4, storeUrl, ...options });
  const load = new Load(cluster);
  onTestFinished(async () => {
    await load.close();
    for (const link of Object.values(links)) await link.stop();
    await cluster.stop();
  });
  await cluster.startHost('h1', groups);
  let sent = 0;
  load.receive();
  load.start(10, () => ({ node_group: groups[sent++ % groups.length] ?? '' }));
  await allGroupsWork(load, 'first');
  return { cluster, load, links };
}

async function allGroupsWork(load: Load, task: string): Promise<void> {
  const ids = await Promise.all(groups.map((group) => load.submitted({ node_group: group, task_id: task })));
  await eventually(() => ids.every((id) => load.results.has(id)), { what: `all groups run ${task}` });
}

async function isReady({ address }: Tracker): Promise<boolean> {
  return (await lts(['node', 'check', '--ready', '--target', address])).code === 0;
}

describe.each<[string, ClusterOptions]>([
  ['ZooKeeper', {}],
  ...sized<[string, ClusterOptions][]>([], [['the registry in the store', { registry: 'postgres' }]]),
])('one tracker loses the store, with %s', (_name, options) => {
  it('hands over its partitions and the lead, comes back with the store, and stops without it', async () => {
    const { cluster, load, links } = await start(options);
    const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
    // A tracker is missed only if a round of the problems has seen it.
    for (const { address } of [a, b]) await lts(['problem', 'list', '--target', address]);
    links.a.refuse();
    const hasAll = async (): Promise<boolean> => {
      const { owned, map } = await b.admin.cluster();
      return owned.length === 4 && map?.trackers.find(({ leader }) => leader)?.node_id === 'b';
    };
    await eventually(hasAll, { everyMs: 100, what: 'b leads and owns all partitions' });
    await allGroupsWork(load, 'without-a');
    await eventually(async () => !(await isReady(a)), { everyMs: 200, what: 'a is not ready' });
    const shown = async ({ address }: Tracker, ...words: string[]): Promise<string> =>
      (await lts([...words, '--target', address])).out;
    expect(await shown(a, 'node', 'check', '--ready')).toContain('it cannot use the store: ');
    const isListed = async (): Promise<boolean> =>
      /tracker a cannot use the store: /.test(await shown(b, 'problem', 'list'));
    await eventually(isListed, { everyMs: 500, what: 'b lists the problem of a' });
    expect(await shown(b, 'node', 'list')).toMatch(/JOB_TRACKER +a +CUT_OFF/);
    expect(await shown(b, 'problem', 'list')).not.toContain('TRACKER_GONE');
    // A registry in the store no longer has the tracker in its map.
    if (options.registry === undefined)
      expect(await shown(b, 'cluster')).toMatch(/DEGRADED[^]*TRACKER_WITHOUT_STORE[^]*\ba .* NO STORE/);

    links.a.heal();
    await cluster.evenly();
    await eventually(() => isReady(a), { everyMs: 200, what: 'a is ready again' });

    // Calls of the store have 30 s, which is the whole grace time of the deploy files.
    links.a.blackhole();
    expect(await a.process.stop()).toBe(0);
    expect(a.process.output).toContain('a write of the shutdown');
    await allGroupsWork(load, 'after-the-stop');
    expect(await conclude(cluster, load)).toEqual([]);
  });
});

it('a tracker with a slow store takes over from one that has none', async () => {
  const { cluster, load, links } = await start({});
  // Its checks of the store then take several seconds each, as behind the reads of an overloaded tracker.
  links.b.delay(400);
  await allGroupsWork(load, 'slowly');
  links.a.refuse();
  const { process } = cluster.tracker('a');
  await eventually(() => process.output.includes('lead.withdrawn'), { everyMs: 100, what: 'a gives up the lead' });
  links.b.heal();
  await allGroupsWork(load, 'without-a');
  links.a.heal();
  await cluster.evenly();
  expect(await conclude(cluster, load)).toEqual([]);
});
