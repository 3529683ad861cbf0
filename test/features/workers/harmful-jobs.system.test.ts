import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

let cluster: Cluster;
let load: Load;

beforeEach(async () => {
  cluster = await Cluster.start();
  load = new Load(cluster);
  load.receive();
});

afterEach(async () => {
  await load.close();
  await cluster.stop();
});

it('only the job that kills its worker ends LOST', async () => {
  const ids: string[] = [];
  for (const type of ['bystander', 'crash', 'bystander', 'bystander'])
    ids.push(await load.submitted({ type, payload: '200' }));
  for (let crashes = 0; crashes < 3; crashes++) await (await cluster.startWorker('w1')).exited();
  await cluster.startWorker('w1');

  expect(await conclude(cluster, load)).toEqual([]);
  const finished = new Set(cluster.witness.ends().map(({ id }) => id));
  expect(ids.map((id) => finished.has(id))).toEqual([true, false, true, true]);
  const lost = (await cluster.tracker('a').admin.instances()).filter(({ state }) => state === 'INSTANCE_STATE_LOST');
  expect(lost).toMatchObject([{ instance_id: ids[1], attempt: 3 }]);
});

it('a blocked worker returns the jobs that have not begun, gets no more, logs that and fails its liveness check', async () => {
  const { admin } = cluster.tracker('a');
  const gate = cluster.gate();
  const submit = (count: number): Promise<string[]> =>
    Promise.all(Array.from({ length: count }, () => load.submitted({ on_worker_loss: 'FAIL' })));
  const check = (): ReturnType<typeof lts> =>
    lts(['node', 'check', '--self', '--timeout', '60s', '--data-dir', join(cluster.folder, 'workers')]);
  await load.submitted({ type: 'freeze', payload: gate.path });
  const held = await submit(3);
  const blocked = await cluster.startWorker('w1', { workThreads: 16, env: { LTS_MAX_BLOCKED: '2s' } });
  await blocked.says('tasks that had not begun were returned');
  await eventually(async () => (await admin.explain(held[0] ?? '')).includes('WAIT_REASON_WORKERS_BLOCKED'));
  expect(await check()).toMatchObject({ code: 1, out: expect.stringContaining('--max-blocked') });

  const later = await submit(5);
  const healthy = await cluster.startWorker('w2');
  await eventually(() => load.results.size === 8);
  for (const id of later)
    expect(await admin.attempts(id)).not.toContainEqual(expect.objectContaining({ task_tracker: 'w1' }));

  gate.open();
  await healthy.stop();
  const afterwards = await submit(20);
  expect(await conclude(cluster, load)).toEqual([]);
  const pidsOf = (id: string): number[] =>
    cluster.witness.starts().flatMap((start) => (start.id === id ? start.pid : []));
  for (const id of [...held, ...later]) expect(pidsOf(id)).toEqual([healthy.pid]);
  for (const id of afterwards) expect(pidsOf(id)).toEqual([blocked.pid]);
  await eventually(async () => (await check()).code === 0);
});
