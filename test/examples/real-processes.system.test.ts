// System parts: none.
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../harness/cluster/cluster.ts';
import { conclude } from '../harness/cluster/conclude.ts';
import { Load } from '../harness/cluster/load.ts';

it('an accepted job runs once, although its tracker is killed', async () => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  const load = new Load(cluster);
  onTestFinished(() => load.close());
  load.receive();
  await load.submitted({ task_id: 'invoice' });

  await cluster.tracker('a').kill();
  await cluster.tracker('a').start();
  await cluster.startWorker('w1');

  expect(await conclude(cluster, load)).toEqual([]);
  expect(cluster.witness.starts('invoice')).toHaveLength(1);
});
