import { expect, it } from 'vitest';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { crashAt } from './crash-at.ts';
import { settingsOf } from './settings.ts';
import { partCount } from './sim-parts.ts';
import type { SimTracker } from './sim-tracker.ts';
import { World } from './world.ts';

const nodeGroup = 'group-1';
const neverStarted = Array.from({ length: 3 }, () => ['CANCELLED', 0]);

function ownerOf({ runningTrackers, db }: World): SimTracker {
  const owner = runningTrackers.find(({ process: { host } }) => host === db.tables.owners[0]?.nodeId);
  if (owner === undefined) throw new Error('nobody owns the partition');
  return owner;
}

function submit(world: World, id: string, fields: Job): void {
  const bytes = encodeJob({ instance_id: id, task_id: 'root', node_group: nodeGroup, ...fields });
  const plans = [{ durationMs: 50, outcome: 'SUCCESS' as const, retryInMs: 0, stubborn: false }];
  world.clients[0]?.submit({ id, taskId: 'root', nodeGroup, bytes, atMostOnce: false, needFeedback: false, plans });
}

/** States and attempts of the parts. */
function partsOf({ db }: World): [string, number][] {
  return [...db.tables.rows.values()]
    .filter(({ policy }) => policy.parent !== undefined)
    .map(({ state, attempts }) => [state, attempts]);
}

/** Starts a run whose three parts are ready, in a group that starts one job in 20 s. */
async function runWithReadyParts(fields: Job = {}): Promise<{ world: World; id: string }> {
  const world = new World({ ...settingsOf(2), partitions: 1, groups: 1, workersPerGroup: 1, loadUntilMs: 0 });
  const { scheduler } = world;
  await scheduler.runUntil(3_000);
  void ownerOf(world).parts.limits.set(nodeGroup, { startsPerSecond: 0.05 });
  await scheduler.runUntil(4_000);
  let id = world.newId();
  while (partCount(id) !== neverStarted.length) id = world.newId();
  submit(world, id, fields);
  while (partsOf(world).length === 0 && scheduler.now < 60_000) await scheduler.runUntil(scheduler.now + 100);
  expect(partsOf(world)).toEqual(neverStarted.map(() => ['READY', 0]));
  return { world, id };
}

/** The first attempt times out, and the second one is far away. */
const waitsForRetry: Job = {
  execution_timeout: 2_000,
  max_retry_times: 1,
  retry_policy: { law: 'RETRY_LAW_FIXED', delay: 3_600_000 },
};

it.each([
  ['while it runs', {}],
  ['before its retry', waitsForRetry],
])('no part starts if the owner dies right after their run was cancelled %s', async (_, fields) => {
  const { world, id } = await runWithReadyParts(fields);
  await world.scheduler.runUntil(world.scheduler.now + 5_000);
  const hit = crashAt(world, 'after cancel is stored', 1, 'owner');
  void ownerOf(world).parts.cancellation.cancel({ instance_id: id, task_id: '', node_group: nodeGroup });
  await world.scheduler.runUntil(180_000);
  expect([hit(), world.db.tables.byId.get(id)?.state]).toEqual([1, 'CANCELLED']);
  expect(partsOf(world)).toEqual(neverStarted);
});

it('no part starts if the owner dies right after their run has failed', async () => {
  const { world, id } = await runWithReadyParts({ execution_timeout: 2_000 });
  const hit = crashAt(world, 'after finish is stored', 1, 'owner');
  await world.scheduler.runUntil(180_000);
  expect([hit(), world.db.tables.byId.get(id)?.state]).toEqual([1, 'FAILED']);
  expect(partsOf(world)).toEqual(neverStarted);
});

it('no part starts after their run was replaced before its retry', async () => {
  const { world, id } = await runWithReadyParts(waitsForRetry);
  await world.scheduler.runUntil(world.scheduler.now + 5_000);
  submit(world, world.newId(), { replace_on_exist: true, trigger_time: world.storeWall.now() + 3_600_000 });
  await world.scheduler.runUntil(180_000);
  expect(world.db.tables.byId.get(id)?.state).toBe('REPLACED');
  expect(partsOf(world)).toEqual(neverStarted);
});

it('parts go on under the next owner while their run waits for its retry', async () => {
  const { world } = await runWithReadyParts(waitsForRetry);
  const hit = crashAt(world, 'after finish is stored', 1, 'owner');
  await world.scheduler.runUntil(180_000);
  expect(hit()).toBe(1);
  expect(partsOf(world)).toEqual(neverStarted.map(() => ['SUCCEEDED', 1]));
});
