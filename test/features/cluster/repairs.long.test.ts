/** Bulk retries and drains, on PostgreSQL and across the restarts of a cluster. */
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { Load } from '../../harness/cluster/load.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';

it('a bulk retry runs each open failure once across a failover, and the drain of a worker outlasts all trackers', async () => {
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres' });
  onTestFinished(() => cluster.stop());
  const load = new Load(cluster);
  onTestFinished(() => load.close());
  load.receive();
  await cluster.startWorker('w1');
  const tasks = Array.from({ length: 12 }, (_, at) => `order-${at}`);
  const ids = await Promise.all(tasks.map((task_id) => load.submitted({ task_id, type: 'fail' })));
  const { admin } = cluster.tracker('a');
  await eventually(async () => (await admin.instances({ states: ['INSTANCE_STATE_FAILED'] })).length === tasks.length);
  const group = (await admin.instance(ids[0] ?? '')).job?.node_group ?? '';
  const command = async (...words: string[]): Promise<string> => {
    const { out, err } = await lts([...words, '--target', (await cluster.ownerOf(group)).address]);
    return out + err;
  };

  await command('failure', 'dismiss', '--group', group, '--all');
  for (const id of ids.slice(1)) await command('failure', 'dismiss', id, '--undo');
  await command('node', 'drain', 'w1');
  await command('job', 'retry', '--group', group, '--all');
  for (const tracker of cluster.trackers) await tracker.kill();
  for (const tracker of cluster.trackers) await tracker.start();
  await cluster.evenly();
  await cluster.workersConnected(1);
  await command('job', 'retry', '--group', group, '--all');
  expect(await command('node', 'list')).toMatch(/w1.*DRAINED/);
  expect(cluster.witness.starts()).toHaveLength(tasks.length);

  await command('node', 'undrain', 'w1');
  await eventually(async () => (await admin.instances({ states: ['INSTANCE_STATE_FAILED'] })).length === 23);
  expect(tasks.map((task) => cluster.witness.starts(task).length)).toEqual([1, ...Array<number>(11).fill(2)]);
  const retries = await command('audit', 'list', '--id', 'order-11', '--call', 'RetryJobs', '-o', 'json');
  expect(JSON.parse(retries)).toMatchObject([{ run_count: 11 }]);
  expect((await command('audit', 'list', '--group', group)).match(/(Drain|Undrain)Node/g)).toHaveLength(2);
});
