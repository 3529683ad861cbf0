import { expect, it } from 'vitest';
import { callOwner } from '../../services/job-client/discover/call-owner.ts';
import type { Sharding } from '../../shared/grpc/generated/lts/v1/Sharding.ts';
import { AlertFixture } from './alert-fixture.ts';
import type { SimClient } from './sim-client.ts';
import type { WorkerSite } from './world.ts';

/** Starts two workers and restarts the first, so that the owner knows both of its processes for the grace time. */
async function restartOne(): Promise<AlertFixture> {
  const cluster = await AlertFixture.start({ partitions: 1, groups: 1, workersPerGroup: 2, workThreads: 4 });
  const site = cluster.world.workers[0] as WorkerSite;
  await cluster.pass(20_000);
  site.running?.crash(false);
  cluster.world.startWorker(site);
  await cluster.pass(2_000);
  expect([...cluster.ownerOf(0).parts.directory.all()]).toHaveLength(3);
  return cluster;
}

it.each<[Sharding, string[]]>([
  [{ broadcast: true }, ['1', '2']],
  [{ allocation: 'SHARD_ALLOCATION_AVERAGE' }, ['1', '2']],
  [{ count: 6, allocation: 'SHARD_ALLOCATION_BALANCED' }, ['1', '1', '1', '2', '2', '2']],
])('gives a restarted worker one share of the shards of %j', async (sharding, numbers) => {
  const cluster = await restartOne();
  const [id = ''] = await cluster.submit({ sharding });
  await cluster.pass(5_000);
  const { rows, byId } = cluster.world.db.tables;
  const attempts = [...rows.values()].filter(({ policy }) => policy.parent === id).flatMap(({ records }) => records);
  expect(attempts.map(({ worker }) => worker).toSorted()).toEqual(numbers.map((each) => `worker-1-${each}`));
  expect(byId.get(id)?.state).toBe('SUCCEEDED');
});

it('lists only the connected process of a restarted worker to those who cut shards', async () => {
  const cluster = await restartOne();
  const [id = ''] = await cluster.submit({ sharding: { broadcast: true } });
  const { deps } = cluster.world.clients[0] as SimClient;
  const { nodes } = await cluster.answer(callOwner(deps, 'AdminService/ListNodes', { may_run: id }, 30_000));
  expect(nodes.map(({ node_id: nodeId, state }) => `${nodeId} ${state}`).toSorted()).toEqual([
    'worker-1-1 NODE_STATE_ONLINE',
    'worker-1-2 NODE_STATE_ONLINE',
  ]);
});
