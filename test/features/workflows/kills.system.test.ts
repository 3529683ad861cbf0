// System parts: none.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { partitionOf } from '../../../shared/partition.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { storesFor } from '../../kit/sized.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { runners, step } from './workflow-runners.ts';

let cluster: Cluster | undefined;
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  await cluster?.stop();
});

it.each(storesFor('sqlite'))(
  'runs each step once, in the order of the workflow, although its worker and a tracker are killed, on %s',
  async (store) => {
    cluster = await Cluster.start({ store, graceMs: 1_000, trackers: store === 'postgres' ? 2 : 1 });
    const { folder, addresses } = cluster;
    const [notes, go, module] = ['notes', 'go', 'runners.mjs'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ];
    writeFileSync(module, runners);
    const env = { NOTES: notes, GO: go };
    const started = (): string[] => (existsSync(notes) ? readFileSync(notes, 'utf8').split('\n').slice(0, -1) : []);
    for (const name of ['w1', 'w2']) await cluster.startWorker(name, { workThreads: 2, runners: module, env });
    // Another tracker owns this group, if there are two.
    const { map } = await (await cluster.owner()).admin.cluster();
    const [here, count] = [partitionOf(group, map?.partitions ?? 1), map?.partitions ?? 1];
    const ownerOf = (name: string): string | undefined =>
      map?.owners.find(({ partition }) => partition === partitionOf(name, count))?.node_id;
    const mine = map?.owners.find(({ partition }) => partition === here)?.node_id;
    const names = Array.from({ length: 100 }, (_, i) => `far-${i}`);
    const far = names.find((name) => ownerOf(name) !== mine) ?? 'far-0';
    const words = [
      'task-tracker',
      '--group',
      far,
      '--runners',
      module,
      '--node-id',
      'f',
      '--trackers',
      addresses.join(),
    ];
    const elsewhere = new ServiceProcess([...words, '--data-dir', join(folder, 'f')], env);
    cluster.workers.push(elsewhere);
    await elsewhere.says('works as');

    client = new JobClient({ trackers: addresses, submitTimeout: 60_000 });
    const result = client.run({
      task_id: 'nightly',
      node_group: group,
      payload: 'Monday',
      workflow: {
        steps: [
          step('sum', ['cut', 'map', 'far']),
          step('load'),
          { name: 'cut', job: { type: 'cut', sharding: { count: 2 } }, after: ['load'] },
          step('map', ['load']),
          { name: 'far', job: { type: 'far', node_group: far }, after: ['load'], input: 'load' },
          step('never', [{ step: 'load', conditions: [{ path: 'rows', above: 3 }] }]),
        ],
      },
    } as Parameters<JobClient['run']>[0]);
    await eventually(() => ['cut 1 3', 'map', 'far'].every((line) => started().includes(line)));
    const owner = await cluster.owner();
    const listed = await lts([
      'job',
      'get',
      '--task-id',
      'nightly',
      '--group',
      group,
      '--target',
      owner.address,
      '-o',
      'json',
    ]);
    const { instance } = JSON.parse(listed.out) as { instance: { instance_id: string; task_tracker: string } };
    // The worker of the workflow is lost, and so is the tracker.
    const coordinator = cluster.workers[instance.task_tracker === 'w1' ? 0 : 1];
    coordinator?.kill();
    await owner.kill();
    await owner.start();
    writeFileSync(go, '');

    const { message } = await result;
    expect(message).toBe('cut=2 of 2 shards succeeded,far={"rows":3,"day":"Monday"} of load,map=5');
    // Only what ran on the lost worker may have run twice.
    const once = ['load', 'far', 'sum'];
    expect(
      started()
        .filter((line) => once.includes(line))
        .toSorted(),
    ).toEqual(once.toSorted());
    expect(
      started()
        .filter((line) => line === 'sum' || line.startsWith('cut'))
        .at(-1),
    ).toBe('sum');
    expect(started()).not.toContain('never');
  },
);
