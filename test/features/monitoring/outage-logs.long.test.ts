import { expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { endOfOutage, startLoggedCluster, watchWarnings } from './logged-cluster.ts';

it('a restart of ZooKeeper logs its cause without advice on TLS, and its end', async () => {
  const { cluster } = await startLoggedCluster({ zookeeper: true });
  const { process } = cluster.tracker('a');
  const warnings = watchWarnings(process);
  await cluster.zookeeper?.kill();
  await process.says('registry.lost');
  const connected = process.logged('registry.connected').length;
  await cluster.zookeeper?.restart();
  await eventually(() => process.logged('registry.connected').length > connected);
  expect(warnings().slice(0, 2)).toMatchObject([{ event: 'registry.suspended' }, { event: 'registry.lost' }]);
  expect(process.output).not.toContain('--zookeeper-tls');
  expect((await endOfOutage(process, 'registry.connected'))['failures']).toBeGreaterThan(1);
});

it('a long outage of all trackers logs each warning once, and its end for each stream', async () => {
  const { cluster, worker, gateway, runJob } = await startLoggedCluster({}, '--log-level', 'debug');
  const [ofWorker, ofGateway] = [watchWarnings(worker), watchWarnings(gateway)];
  await cluster.tracker('a').kill();
  // The second line comes after 33 s, at the level debug.
  await eventually(() => gateway.logged('tracker.missing').length > 1, { everyMs: 200 });
  await cluster.tracker('a').start();
  await runJob();
  expect.soft(ofWorker()).toMatchObject([{ event: 'stream.lost', stream: 'Work' }, { event: 'tracker.missing' }]);
  expect(ofGateway()).toMatchObject([
    { event: 'stream.lost', stream: 'WatchFeedback' },
    { event: 'tracker.missing', tried: [expect.stringContaining(cluster.tracker('a').address)] },
  ]);
  for (const [process, stream] of [
    [worker, 'Work'],
    [worker, 'WatchCluster'],
    [gateway, 'WatchFeedback'],
  ] as const) {
    const { outageMs, failures } = await endOfOutage(process, 'stream.connected', stream);
    expect(outageMs).toBeGreaterThan(20_000);
    expect(failures).toBeGreaterThan(1);
  }
});

it.each([1, 2])('the planned stop of the owner among %i trackers on SQLite warns of no stream', async (trackers) => {
  const { cluster, worker, gateway, runJob } = await startLoggedCluster({ trackers });
  const watched = [...cluster.trackers.map(({ process }) => process), worker, gateway].map(watchWarnings);
  await cluster.tracker('a').restart([]);
  await runJob();
  // On a busy machine, a tracker may take more than 3 s to start, and ZooKeeper may answer late.
  const mayBeSlow = /^(tracker\.missing|registry\.)/;
  expect(watched.flatMap((warnings) => warnings()).filter(({ event }) => !mayBeSlow.test(String(event)))).toEqual([]);
});
