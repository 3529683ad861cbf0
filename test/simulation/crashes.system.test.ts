import { describe, expect, it } from 'vitest';
import { callOwner } from '../../services/job-client/discover/call-owner.ts';
import { explainTarget } from '../../services/job-tracker/operations/status/explain/explain-instance.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { SimJob } from './jobs.ts';
import { firstSeedWithHarmfulJobs, type Settings } from './settings.ts';
import type { SimClient } from './sim-client.ts';
import { partCount } from './sim-parts.ts';
import { simulate } from './simulate.ts';

const fewRows = { ready: 2, further: { held: 4, segment: 3, demands: 2, segments: 6 } };

async function start(settings: Partial<Settings> = {}): Promise<AlertFixture> {
  const cluster = await AlertFixture.start({ partitions: 1, groups: 1, workThreads: 8, ...settings });
  cluster.plans.set('deadly', { durationMs: 500, kills: true });
  cluster.plans.set('slow', { durationMs: 6_000 });
  cluster.plans.set('endless', { durationMs: 1_000 * minute });
  return cluster;
}

const times = <T>(count: number, value: T): T[] => Array.from({ length: count }, () => value);

const statesOf = ({ world }: AlertFixture, ids: readonly string[]): unknown[] =>
  ids.map((id) => world.db.tables.byId.get(id)?.state);

const lostTypes = ({ world }: AlertFixture): string[] =>
  [...world.db.tables.rows.values()].filter(({ state }) => state === 'LOST').map(({ type }) => type);

/** Kills all workers, and lets them come back. */
async function crashAll(cluster: AlertFixture): Promise<void> {
  await cluster.pass(500);
  for (const { process } of cluster.world.runningWorkers) cluster.world.crashWorker(process);
  await cluster.pass(2_000);
}

describe('a job that kills its worker', () => {
  it.each<[string, Partial<Settings>, number, Job, number]>([
    ['one worker', {}, 5, {}, 3],
    ['three full workers', { workersPerGroup: 3 }, 23, {}, 3],
    ['three workers and a backlog', { workersPerGroup: 3 }, 150, {}, 3],
    ['a backlog that is only in the store', { fewRows }, 40, {}, 3],
    ['max_lost 2', {}, 40, { max_lost: 2 }, 2],
    ['neighbours that may be lost less often', {}, 5, { max_lost: 2 }, 5],
    [
      'jobs that wait for one node',
      { workersPerGroup: 2 },
      5,
      { placement: { nodes: ['worker-1-1'], only_nodes: true } },
      3,
    ],
  ])('alone ends LOST, with %s', async (_name, settings, count, job, maxLost) => {
    const cluster = await start(settings);
    const jobs = times<Job>(count, { ...job, type: 'slow' }).toSpliced(2, 0, {
      ...job,
      type: 'deadly',
      max_lost: maxLost,
    });
    const ids = await cluster.submit(...jobs);
    await cluster.pass(3 * minute);
    expect(statesOf(cluster, ids)).toEqual(times(count, 'SUCCEEDED').toSpliced(2, 0, 'LOST'));
    expect(cluster.world.db.tables.byId.get(ids[2] ?? '')?.attempts).toBe(maxLost);
  });

  it('alone ends LOST if the owner dies while the others are kept apart', async () => {
    const cluster = await start();
    cluster.plans.set('slow', { durationMs: 40_000 });
    const ids = await cluster.submit({ type: 'slow' }, { type: 'deadly' }, { type: 'slow' });
    await cluster.pass(5_000);
    cluster.kill(cluster.siteOf(0));
    await cluster.pass(2 * minute);
    expect(statesOf(cluster, ids)).toEqual(['SUCCEEDED', 'LOST', 'SUCCEEDED']);
  });

  it.each<Job>([{ max_lost: 1 }, { on_worker_loss: 'ON_WORKER_LOSS_FAIL' }])(
    'has its last attempt apart from a steady flow of jobs with %j',
    async (fragile) => {
      const cluster = await start();
      const [deadly = ''] = await cluster.submit({ type: 'deadly', max_lost: 2, priority: 200 });
      await cluster.pass(800);
      const ids: string[] = [];
      for (let second = 0; second < 30; second++) {
        ids.push(...(await cluster.submit({ ...fragile, type: 'slow' })));
        await cluster.pass(1_000);
      }
      expect(statesOf(cluster, [deadly])).toEqual(['LOST']);
      await cluster.pass(minute);
      expect(statesOf(cluster, ids)).toEqual(times(30, 'SUCCEEDED'));
    },
  );

  it('takes no at-most-once job along that comes during its second attempt', async () => {
    const cluster = await start();
    cluster.plans.set('deadly', { durationMs: 5_000, kills: true });
    await cluster.submit({ type: 'deadly' });
    await cluster.pass(8_000);
    const ids = await cluster.submit(...times<Job>(6, { type: 'slow', on_worker_loss: 'ON_WORKER_LOSS_FAIL' }));
    await cluster.pass(2 * minute);
    expect([statesOf(cluster, ids), lostTypes(cluster)]).toEqual([times(6, 'SUCCEEDED'), ['deadly']]);
  });

  it.each([1, 2, 3, 4])('goes to a worker without at-most-once jobs, which is number %i', async (spare) => {
    const cluster = await start({ workersPerGroup: 4 });
    cluster.plans.set('deadly', { durationMs: 5_000, kills: true });
    const on = (node: number): Job => ({ placement: { nodes: [`worker-1-${node}`], only_nodes: true } });
    const nodes = [1, 2, 3, 4].filter((node) => node !== spare);
    const [deadly] = await cluster.submit({ type: 'deadly' });
    await cluster.pass(1_000);
    const taken = cluster.ownerOf(0).parts.groups.executions.get(deadly ?? '')?.worker.nodeId;
    const others = nodes.filter((node) => `worker-1-${node}` !== taken).slice(0, 2);
    await cluster.submit(...others.map((node): Job => ({ ...on(node), type: 'endless', max_lost: 1 })));
    await cluster.pass(2 * minute);
    expect(lostTypes(cluster)).toEqual(['deadly']);
  });

  it('neither waits forever for an endless run, nor ends it', async () => {
    const cluster = await start();
    const ids = await cluster.submit({ type: 'endless' }, { type: 'deadly' }, { type: 'slow' });
    await cluster.pass(11 * minute);
    expect(statesOf(cluster, ids)).toEqual(['EXECUTING', 'LOST', 'SUCCEEDED']);
  });

  it('does not stall the workflows and shards beside it', async () => {
    const cluster = await start();
    await cluster.pass(20_000);
    const steps = ['a', 'b'].map((name) => ({ name, job: { type: 'slow' } }));
    const ids = await cluster.submit(
      { type: 'lts.workflow', workflow: { steps } },
      { type: 'slow', sharding: { count: 3 } },
    );
    await cluster.pass(1_000);
    await cluster.submit({ type: 'deadly' });
    await cluster.pass(2 * minute);
    expect([statesOf(cluster, ids), lostTypes(cluster)]).toEqual([['SUCCEEDED', 'SUCCEEDED'], ['deadly']]);
  });

  it('alone ends LOST on a worker that polls for each type', async () => {
    const cluster = await start({ workersPerGroup: 0 });
    const { deps } = cluster.world.clients[0] as SimClient;
    const ids = await cluster.submit({ type: 'slow' }, { type: 'deadly' }, { type: 'slow' });
    const node = { node_group: 'group-1', node_id: 'me' };
    for (let round = 0; round < 30; round++) {
      const polls = ['slow', 'deadly'].map((type) =>
        callOwner(
          deps,
          'TaskService/TakeTasks',
          { ...node, types: [type], max_tasks: 8, lease: 5_000, wait: 0 },
          minute,
        ),
      );
      const tasks = (await cluster.answer(Promise.all(polls))).flatMap((reply) => reply.tasks);
      if (tasks.some(({ job }) => job?.type === 'deadly')) await cluster.pass(10_000);
      else
        for (const { instance_id, attempt, fencing_token } of tasks) {
          const end = { ...node, instance_id, attempt, fencing_token, outcome: 'ATTEMPT_OUTCOME_SUCCESS' } as const;
          await cluster.answer(callOwner(deps, 'TaskService/EndTask', end, minute));
        }
    }
    expect(statesOf(cluster, ids)).toEqual(['SUCCEEDED', 'LOST', 'SUCCEEDED']);
  });
});

it('a run that waits for its parts outlives a part that kills its worker, and does not hold it up', async () => {
  const cluster = await start();
  const { jobs, db, newId } = cluster.world;
  let id = newId();
  while (partCount(id) === 0) id = newId();
  await cluster.submit({ instance_id: id, trigger_time: Math.round(cluster.world.storeWall.now()) + 2_000 });
  const plan = { durationMs: 500, outcome: 'SUCCESS', retryInMs: 0, stubborn: false };
  const isFirstPart = (run: string): boolean =>
    [...db.tables.rows.values()].find(({ policy }) => policy.parent === id)?.id === run;
  jobs.get = (run): SimJob => ({ plans: times(5, { ...plan, kills: isFirstPart(run) }) }) as unknown as SimJob;
  await cluster.pass(minute);
  expect([statesOf(cluster, [id]), lostTypes(cluster).length]).toEqual([['SUCCEEDED'], 1]);
});

describe('the jobs of a full worker', () => {
  it('all start again at once after one loss', async () => {
    const cluster = await start();
    const ids = await cluster.submit(...times(8, { type: 'endless' }));
    await crashAll(cluster);
    expect(cluster.world.runningWorkers[0]?.runner.running).toBe(ids.length);
  });

  it('let the queue pass while they are kept apart, say why they wait, and can be cancelled', async () => {
    const cluster = await start({ fewRows });
    const { deps } = cluster.world.clients[0] as SimClient;
    const ids = await cluster.submit(...times(8, { type: 'endless' }));
    await crashAll(cluster);
    await crashAll(cluster);
    const fresh = await cluster.submit(...times(30, {}));
    await cluster.pass(5_000);
    expect(statesOf(cluster, fresh)).toEqual(times(30, 'SUCCEEDED'));
    expect(statesOf(cluster, ids)).toEqual(['EXECUTING', ...times(7, 'READY')]);
    const [first, second] = ids.map((id) => ({ instance_id: id, node_group: 'group-1' }));
    const target = { instance_id: ids[1] ?? '', task_id: '', node_group: '' };
    const { causes } = await cluster.answer(explainTarget(cluster.ownerOf(0).parts, target));
    expect(causes?.[0]).toMatchObject({
      reason: 'WAIT_REASON_KEPT_APART',
      message: expect.stringContaining(`node worker-1-1 has run ${ids[0]}`),
    });
    for (const run of [second, first])
      await cluster.answer(callOwner(deps, 'JobService/CancelJob', { ...run }, minute));
    await cluster.pass(2_000);
    expect(statesOf(cluster, ids)).toEqual(['CANCELLED', 'CANCELLED', 'EXECUTING', ...times(5, 'READY')]);
  });
});

it('keeps every promise while jobs block and kill their workers', async () => {
  for (let seed = firstSeedWithHarmfulJobs; seed < firstSeedWithHarmfulJobs + 3; seed++)
    expect((await simulate(seed)).violations, `npm run simulate -- --seed ${seed} --verbose`).toEqual([]);
});
