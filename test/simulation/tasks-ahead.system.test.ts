import { describe, expect, it, onTestFinished } from 'vitest';
import { toQueue } from '../../services/job-tracker/core/reads/instance-views.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { firstSeedWithShortJobs, type Settings } from './settings.ts';
import type { SimWorker } from './sim-worker.ts';
import { simulate } from './simulate.ts';
import type { Row } from './store/rows.ts';

let cluster: AlertFixture;
/** The virtual time at which each run last began. */
let beganAt: Map<string, number>;

async function start(settings: Partial<Settings> = {}): Promise<void> {
  cluster = await AlertFixture.start({ partitions: 1, groups: 1, workThreads: 2, ...settings });
  cluster.plans.set('short', { durationMs: 5 });
  const { history, scheduler, db } = cluster.world;
  const began = history.began.bind(history);
  beganAt = new Map();
  history.began = (id, ...more) => {
    beganAt.set(id, scheduler.now);
    began(id, ...more);
  };
  onTestFinished(() => {
    history.check(db.tables, false);
    expect(history.violations).toEqual([]);
  });
}

const short = (count: number, job: Job = {}): Job[] => Array.from({ length: count }, () => ({ type: 'short', ...job }));
const rowOf = (id: string): Row => cluster.world.db.tables.byId.get(id) as Row;
const now = (): number => cluster.world.scheduler.now;

/** The runs that are with a worker, and have not begun. */
const held = (): Row[] =>
  cluster.world.db.tables.in('EXECUTING').filter(({ id, isAhead }) => isAhead && !beganAt.has(id));

async function passUntil(condition: () => boolean, stepMs = 1): Promise<void> {
  for (const until = now() + 2 * minute; !condition() && now() < until;) await cluster.pass(stepMs);
  expect(condition()).toBe(true);
}

const allEnded = (): Promise<void> => passUntil(() => cluster.world.db.tables.live.size === 0, 10);

/** Submits a backlog, and waits until its first worker holds some of it. */
async function busy(count = 400): Promise<string[]> {
  const ids = await cluster.submit(...short(count));
  await passUntil(() => beganAt.size > 80 && held().length >= 6);
  return ids;
}

describe('a backlog of short jobs', () => {
  it('keeps the slots busy, with one attempt for each job', async () => {
    await start();
    const ids = await cluster.submit(...short(600));
    await allEnded();
    const times = [...beganAt.values()];
    // With two slots, every other start is on the same one. The simulated network stalls often, so the median counts.
    const turns = times.slice(2).map((at, index) => at - (times[index] ?? 0));
    expect(turns.toSorted((a, b) => a - b)[turns.length / 2]).toBeCloseTo(5);
    expect(new Set(ids.map((id) => `${rowOf(id).state} ${rowOf(id).records.length}`))).toEqual(
      new Set(['SUCCEEDED 1']),
    );
  });

  it('counts as ready while it waits on a worker', async () => {
    await start();
    await busy();
    const { groups, directory } = cluster.ownerOf(0).parts;
    const { executing, ready = 0 } = toQueue('group-1', groups, directory, undefined);
    expect(executing).toBe(2);
    expect(ready).toBeGreaterThan(groups.groups.get('group-1')?.readyCount ?? Infinity);
  });

  it.each<[string, Job]>([
    ['at-most-once', { on_worker_loss: 'ON_WORKER_LOSS_FAIL' }],
    ['keyed', { limit_key: 'ann' }],
    ['placed', { placement: { nodes: ['worker-1-1'] } }],
    ['due within a time', { start_within: 10 * minute }],
    ['long', { type: 'long' }],
  ])('is not sent ahead if its jobs are %s', async (_, job) => {
    await start({ workThreads: 8 });
    cluster.plans.set('long', { durationMs: 40 });
    await cluster.submit(...short(150, job));
    await allEnded();
    expect([beganAt.size, cluster.world.history.ahead.counts.sent]).toEqual([150, 0]);
  });

  it('is not sent ahead under a limit', async () => {
    await start();
    await cluster.answer(cluster.ownerOf(0).parts.limits.set('group-1', { maxRunning: 100 }));
    await cluster.submit(...short(150));
    await allEnded();
    expect([beganAt.size, cluster.world.history.ahead.counts.sent]).toEqual([150, 0]);
  });

  it.each<[string, Job]>([
    ['a short job', { type: 'short' }],
    ['one that needs a free slot', { type: 'other', on_worker_loss: 'ON_WORKER_LOSS_FAIL' }],
  ])('delays an urgent job, which is %s, by at most 50 ms', async (_, job) => {
    await start();
    await busy();
    const [id = ''] = await cluster.submit({ ...job, priority: 1 });
    await allEnded();
    const { createdAt, records } = rowOf(id);
    // Without tasks ahead it would wait for the end of one job.
    expect((records[0]?.startedAt ?? Infinity) - createdAt).toBeLessThanOrEqual(5 + 50);
  });

  it('spreads over the workers although some jobs of its type take 10 s', async () => {
    await start({ workersPerGroup: 3, workThreads: 4 });
    cluster.plans.set('short', { durationMs: 1 });
    // They come in a row, so that one worker gets most of them ahead.
    const slow = short(11).map((job, at) => ({ ...job, task_id: `slow-${at}` }));
    for (const { task_id: taskId } of slow) cluster.plans.set(taskId, { durationMs: 10_000 });
    const submittedAt = now();
    const ids = await cluster.submit(...short(600), ...slow, ...short(200));
    await allEnded();
    expect(now() - submittedAt).toBeLessThan(12_000);
    expect(cluster.world.history.ahead.counts.returned).toBeGreaterThan(0);
    expect(ids.filter((id) => rowOf(id).attempts !== 1)).toEqual([]);
  });
});

describe('a task that waits on a worker', () => {
  const worker = (): SimWorker => cluster.world.runningWorkers[0] as SimWorker;

  it.each<[string, () => unknown]>([
    ['its group is paused', () => cluster.ownerOf(0).parts.limits.set('group-1', { isPaused: true })],
    ['its worker is drained', () => cluster.ownerOf(0).parts.drain.drain('worker-1-1')],
    ['its worker shuts down', () => void worker().leave()],
    ['its worker is blocked', () => void (worker().blockedUntil = now() + minute)],
  ])('goes back without an attempt when %s', async (_, change) => {
    await start();
    const ids = await busy();
    let isDone = false;
    void Promise.resolve(change()).then(() => (isDone = true));
    await passUntil(() => isDone);
    const waiting = held();
    await cluster.pass(500);
    const back = waiting.filter(({ state, attempts }) => state === 'READY' && attempts === 0);
    expect(back.length).toBeGreaterThanOrEqual(Math.max(1, waiting.length - 4));
    // It has kept its place in the queue.
    expect(new Set(back.map(({ dueAt }) => dueAt))).toEqual(new Set([rowOf(ids.at(-1) ?? '').dueAt]));
  });

  it('ends at a cancel, and never begins', async () => {
    await start();
    await busy();
    const { id } = held().at(-1) as Row;
    const { cancellation } = cluster.ownerOf(0).parts;
    await cluster.answer(cancellation.cancel({ instance_id: id, task_id: '', node_group: 'group-1' }));
    await cluster.pass(20);
    expect(rowOf(id).state).toBe('CANCELLED');
    await allEnded();
    expect(beganAt.has(id)).toBe(false);
  });

  it.each([false, true])('uses none of max_lost if the worker dies (with its JobTracker: %s)', async (withTracker) => {
    await start();
    await busy();
    const waiting = held();
    if (withTracker) cluster.kill(cluster.siteOf(0));
    cluster.world.crashWorker(worker().process);
    await allEnded();
    expect(new Set(waiting.map(({ state, attempts, lostTimes }) => `${state} ${attempts} ${lostTimes}`))).toEqual(
      new Set(['SUCCEEDED 2 0']),
    );
  });

  it('is still found if it kills its workers', async () => {
    await start();
    cluster.plans.set('deadly', { durationMs: 1, kills: true });
    const ids = await cluster.submit(...short(200), { type: 'short', task_id: 'deadly' }, ...short(200));
    await allEnded();
    const failed = ids.map(rowOf).filter(({ state }) => state !== 'SUCCEEDED');
    expect(failed).toMatchObject([{ taskId: 'deadly', state: 'LOST', attempts: 4, lostTimes: 3 }]);
  });
});

it('keeps every promise through faults in the middle of bursts', async () => {
  await start();
  const { violations, ahead } = await simulate(firstSeedWithShortJobs + 4);
  expect(violations).toEqual([]);
  expect(ahead.returned).toBeGreaterThan(0);
});
