// System parts: postgres.
import { expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { endOfOutage, startLoggedCluster, watchWarnings } from './logged-cluster.ts';

it('a planned stop logs no warning, and an outage of the store logs its start and its end', async () => {
  const { cluster, worker, gateway, load, runJob } = await startLoggedCluster(
    { trackers: 2, store: 'postgres', registry: 'postgres', partitions: 4 },
    ...['--submit-timeout', '2s', '--fail-store-size', '1MiB'],
  );
  const leaving = await cluster.owner();
  const tracker = cluster.tracker(leaving.name === 'a' ? 'b' : 'a').process;
  const atStop = [leaving.process, tracker, worker, gateway].map(watchWarnings);
  expect(await leaving.process.stop()).toBe(0);
  await runJob();
  // A busy machine can cause other warnings, such as for a session that is renewed late.
  expect.soft(atStop.flatMap((warnings) => warnings()).filter(({ event }) => event === 'stream.lost')).toEqual([]);
  expect(gateway.logged('failstore.full')).toEqual([]);
  await eventually(() => gateway.logged('failstore.stored').length === gateway.logged('failstore.drained').length);

  const [ofTracker, ofGateway] = [watchWarnings(tracker), watchWarnings(gateway)];
  const drainedBefore = gateway.logged('failstore.drained').length;
  await cluster.postgres?.kill('SIGQUIT');
  const submitLarge = (): Promise<unknown> => load.submit({ payload: 'x'.repeat(400_000) });
  expect([await submitLarge(), await submitLarge()]).toMatchObject([
    { outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' },
    { outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' },
  ]);
  expect(gateway.logged('failstore.full')).toEqual([]);
  expect([await submitLarge(), await submitLarge(), await submitLarge()]).toEqual([undefined, undefined, undefined]);
  await tracker.says('store.failed');
  await cluster.postgres?.restart();
  await eventually(() => gateway.logged('failstore.drained').length > drainedBefore);

  expect
    .soft(ofTracker().filter(({ event }) => event === 'store.failed'))
    .toMatchObject([
      { reason: 'STORE_FAILED', why: expect.stringContaining(`store 127.0.0.1:${cluster.postgres?.port}`) },
    ]);
  expect.soft(ofGateway().filter(({ event }) => String(event).startsWith('failstore.'))).toMatchObject([
    { event: 'failstore.stored', reason: expect.any(String), why: expect.any(String) },
    { event: 'failstore.full', why: expect.stringContaining('1048576 bytes') },
  ]);
  expect(gateway.logged('failstore.drained').at(-1)).toMatchObject({ sent: 2, stored: 2, refused: 3, dead: 0 });
  expect((await endOfOutage(tracker, 'store.recovered'))['failures']).toBeGreaterThan(0);
  expect((await endOfOutage(tracker, 'registry.connected'))['failures']).toBeGreaterThan(0);
});
