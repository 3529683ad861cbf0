// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { type Instance, JobClient, type JobFailed } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

const runners = `export const runners = {
  list: ({ job }) => Array.from({ length: Number(job.text()) }, (_, at) => at),
  square: ({ job }) => job.json() ** 2,
  fail: () => { throw new Error('x'.repeat(70_000)); },
  count: ({ inputs }) => Object.keys(inputs).length,
};`;

let cluster: Cluster | undefined;
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  await cluster?.stop();
});

async function start(store: 'sqlite' | 'postgres'): Promise<{ system: Cluster; jobs: JobClient; module: string }> {
  cluster = await Cluster.start({ store, graceMs: 1_000 });
  const module = join(cluster.folder, 'runners.mjs');
  writeFileSync(module, runners);
  await cluster.startWorker('w1', { runners: module });
  client = new JobClient({ trackers: cluster.addresses, submitTimeout: 60_000 });
  return { system: cluster, jobs: client, module };
}

/** The largest number of these runs that existed at once without having ended, by the tracker's clock. */
function mostAtOnce(runs: readonly Instance[]): number {
  return Math.max(
    ...runs.map(({ created_at: at }) => runs.filter((run) => run.created_at <= at && at < run.ended_at).length),
  );
}

it.each(storesFor('sqlite'))(
  'runs 1,000 items and 1,000 shards within their limits across kills, on %s',
  async (store) => {
    const { system, jobs, module } = await start(store);
    const steps = [
      { name: 'list', job: { type: 'list', payload: '1000' } },
      { name: 'each', job: { type: 'square' }, after: 'list', for_each: { step: 'list', max_parallel: 5 } },
    ];
    const [items, shards] = ['items', 'shards'].map((task) => ({ task_id: task, node_group: group })) as [
      { task_id: string; node_group: string },
      { task_id: string; node_group: string },
    ];
    const ended = Promise.all([
      jobs.run({ ...items, workflow: { steps } }),
      jobs.run({ ...shards, type: 'square', payload: '2', sharding: { count: 1_000, max_parallel: 5 } }),
    ]);
    const itemRun = await eventually(async () => (await jobs.workflows.steps(items).catch(() => []))[1]?.instance_id);
    const partsOf = async (parent: string): Promise<Instance[]> =>
      (await jobs.list({ parent, page_size: 1_000 })).instances;
    await eventually(async () => (await partsOf(itemRun)).length > 50);
    system.workers[0]?.kill();
    await system.startWorker('w2', { runners: module });
    await eventually(async () => (await partsOf(itemRun)).length > 300);
    const owner = await system.owner();
    await owner.kill();
    await owner.start();

    const [workflow, sharded] = await ended;
    expect(JSON.parse(workflow.message)).toEqual(Array.from({ length: 1_000 }, (_, at) => at ** 2));
    expect(sharded.message).toBe('1000 of 1000 shards succeeded');
    expect(sharded.attempt).toBeGreaterThan(1);
    for (const parent of [itemRun, sharded.instance_id]) {
      const parts = await partsOf(parent);
      expect([parts.length, mostAtOnce(parts)]).toEqual([1_000, 5]);
    }
  },
);

it('runs the step for any failure although the errors exceed the inputs of a step', async () => {
  const { jobs } = await start('sqlite');
  const failing = Array.from({ length: 40 }, (_, at) => ({ name: `s${at}`, job: { type: 'fail' } }));
  const steps = [...failing, { name: 'alarm', job: { type: 'count' }, on_any_failure: true }];
  const name = { task_id: 'many', node_group: group };
  const failed = (await jobs.run({ ...name, workflow: { steps } }).catch((error: unknown) => error)) as JobFailed;
  expect(failed.instance.message).toMatch(/^40 of 41 steps failed/);
  expect((await jobs.workflows.steps(name)).at(-1)).toMatchObject({ name: 'alarm', state: 'SUCCEEDED', message: '40' });
});
