import { afterEach, expect, it } from 'vitest';
import { systemClock } from '../../../shared/time/clock.ts';
import { startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { sized } from '../../kit/sized.ts';
import { Cluster, sessionMs } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

let cluster: Cluster;
let load: Load;

afterEach(async () => {
  await load.close();
  await cluster.stop();
});

async function start(): Promise<void> {
  cluster = await Cluster.start({ trackers: 3, store: 'postgres', registry: 'postgres' });
  await cluster.startWorker('w1', { workThreads: 16 });
  load = new Load(cluster);
  load.receive();
  load.start(20);
  await worksOn();
}

async function worksOn(): Promise<void> {
  const ended = cluster.witness.ends().length;
  await eventually(() => cluster.witness.ends().length > ended + 20, { what: 'work goes on' });
}

/** Returns the holder of each partition in the store. */
async function holders(): Promise<string[]> {
  return (await cluster.tracker('a').admin.cluster()).holders.map(({ node_id }) => node_id);
}

const assignments = (): number => cluster.trackers.flatMap(({ process }) => process.logged('lead.assigned')).length;

it.runIf(sized(false, true))(
  'a database that is away for a minute moves no partition, and each tracker tells of it',
  async () => {
    await start();
    const hook = await startNoticeReceiver('webhook', 'key');
    try {
      const target = ['--target', cluster.tracker('a').address];
      const channel = ['ops', '--format', 'webhook', '--url', hook.url, '--sign-with', 'key'];
      expect(await lts(['alert', 'setup', ...channel, ...target])).toMatchObject({ code: 0 });
      const told = (): string[] =>
        hook.accepted.slice(2).flatMap(({ json }) => {
          const { alerts } = json as { alerts: { annotations: Record<string, string> }[] };
          return alerts.map(({ annotations }) => annotations['summary'] ?? '');
        });
      // Each tracker reads the channels in its next round, within ten seconds.
      await systemClock.sleep(20_000);
      const [before, assigned] = [await holders(), assignments()];

      await cluster.postgres?.kill('SIGQUIT');
      await systemClock.sleep(65_000);
      await eventually(() => told().length === 3, { everyMs: 500, what: 'all trackers tell of the outage' });
      expect(await cluster.tracker('b').admin.cluster()).toMatchObject({
        registry: 'LOST',
        registry_kind: 'postgres',
        degraded: true,
      });
      await cluster.postgres?.restart();
      await worksOn();
      await systemClock.sleep(3 * sessionMs);
      await cluster.evenly();
      expect([await holders(), assignments()]).toEqual([before, assigned]);

      await eventually(() => told().length > 3, { everyMs: 500, what: 'the end of the outage is told' });
      await eventually(async () => (await lts(['problem', 'list', ...target])).code === 0, { everyMs: 500 });
      const headline = 'The store is unavailable, so no job can start or finish';
      expect(new Set(told())).toEqual(new Set([headline, `Solved: ${headline}`]));
      expect(await conclude(cluster, load)).toEqual([]);
    } finally {
      await hook.stop();
    }
  },
);

it('a tracker that has died while the database was away is replaced, and only its partitions move', async () => {
  await start();
  const before = await holders();
  await cluster.postgres?.kill('SIGQUIT');
  await cluster.tracker('c').kill();
  await systemClock.sleep(2 * sessionMs);
  await cluster.postgres?.restart();
  await cluster.evenly(['a', 'b']);
  expect((await holders()).map((holder, at) => (before[at] === 'c' ? 'c' : holder))).toEqual(before);
  await worksOn();
  expect(await conclude(cluster, load)).toEqual([]);
});

it('a paused leader is replaced and joins again, and a drain outlasts the restart of all trackers', async () => {
  await start();
  const [a, b] = [cluster.tracker('a'), cluster.tracker('b')];
  a.process.pause();
  await eventually(async () => (await b.admin.cluster()).holders.every(({ node_id }) => /^[bc]$/.test(node_id)));
  await worksOn();
  a.process.resume();
  await cluster.allKnown();
  await cluster.evenly();
  expect((await a.admin.cluster()).map?.trackers.find(({ leader }) => leader)?.node_id).toBe('b');

  await a.admin.drain('b');
  await cluster.evenly(['a', 'c']);
  for (const tracker of cluster.trackers) await tracker.kill();
  for (const tracker of cluster.trackers) await tracker.start();
  await cluster.evenly(['a', 'c']);
  await a.admin.undrain('b');
  await cluster.evenly();
  await worksOn();
  expect(await conclude(cluster, load)).toEqual([]);
});
