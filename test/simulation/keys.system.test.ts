import { expect, it } from 'vitest';
import { runNow } from '../../services/job-tracker/operations/status/run-now.ts';
import { explainTarget } from '../../services/job-tracker/operations/status/explain/explain-instance.ts';
import type { LimitChange } from '../../services/job-tracker/store/group-limits.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { derivedId } from '../../shared/ids.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { Settings } from './settings.ts';
import type { Row } from './store/rows.ts';

/** Keys, `start_within` and run-now on the played clock. */

const group = 'group-1';
const times = (count: number, job: Job): Job[] => Array.from({ length: count }, () => job);
const statesOf = (rows: readonly Row[]): string[] => rows.map(({ state }) => state);
const startOf = ({ records }: Row): number => records[0]?.assignedAt ?? Number.NaN;

async function start(limits: LimitChange, settings: Partial<Settings> = {}): Promise<AlertFixture> {
  const cluster = await AlertFixture.start({ partitions: 1, groups: 1, workThreads: 8, ...settings });
  cluster.plans.set('long', { durationMs: 10 * minute }).set('second', { durationMs: 1_000 });
  await limit(cluster, limits);
  return cluster;
}

function limit(cluster: AlertFixture, limits: LimitChange): Promise<unknown> {
  return cluster.answer(cluster.ownerOf(0).parts.limits.set(group, limits));
}

/** Submits jobs, lets time pass, and fails for a broken promise. */
async function submit(cluster: AlertFixture, jobs: Job[], passMs = 1_000): Promise<Row[]> {
  const ids = await cluster.submit(...jobs);
  await cluster.pass(passMs);
  expect(cluster.world.history.violations).toEqual([]);
  return ids.map((id) => cluster.world.db.tables.byId.get(id) as Row);
}

async function explain(cluster: AlertFixture, row: Row | undefined): Promise<string[]> {
  const target = { instance_id: row?.id ?? '', task_id: '', node_group: '' };
  const { causes = [] } = await cluster.answer(explainTarget(cluster.ownerOf(0).parts, target));
  return causes.map(({ reason, message }) => `${String(reason).replace('WAIT_REASON_', '')} ${message}`);
}

it('keeps the limit of a key over all workers and across a takeover, and gives its slots to others', async () => {
  const cluster = await start({ keys: { maxRunning: 2 } }, { workersPerGroup: 2 });
  const rows = await submit(cluster, times(4, { type: 'long', limit_key: 'c-17' }));
  const owner = cluster.siteOf(0);
  cluster.kill(owner, 5 * minute);
  await cluster.pass(minute);
  expect(cluster.siteOf(0)).not.toBe(owner);
  expect(statesOf(await submit(cluster, [{ limit_key: 'other' }, {}]))).toEqual(['SUCCEEDED', 'SUCCEEDED']);
  expect(statesOf(rows)).toEqual(['EXECUTING', 'EXECUTING', 'WAITING', 'WAITING']);
  expect(await explain(cluster, rows[3])).toEqual([
    `KEY_RUNNING key c-17 has 2 of 2 running, such as run ${rows[0]?.id}; change its limit with "lts key limit group-1 c-17 --max-running N"`,
  ]);
  await limit(cluster, { keys: { maxRunning: 3 } });
  await cluster.pass(1_000);
  expect(statesOf(rows)).toEqual(['EXECUTING', 'EXECUTING', 'EXECUTING', 'WAITING']);
});

it('starts the next run of a key in the commit that ends the one before', async () => {
  const cluster = await start({ keys: { inOrder: true } });
  const rows = await submit(cluster, times(20, { type: 'second', limit_key: 'a' }), 500);
  const { db } = cluster.world;
  const { onCommit } = db;
  const commits: string[] = [];
  db.onCommit = (batch, outcomes) => {
    onCommit(batch, outcomes);
    commits.push(batch.transitions.map(({ kind }) => kind).join());
  };
  await cluster.pass(minute);
  expect(statesOf(rows)).toEqual(Array(20).fill('SUCCEEDED'));
  expect(commits.filter((kinds) => kinds.includes('start'))).toEqual(Array(19).fill('finish,promote,start'));
  expect(cluster.world.history.violations).toEqual([]);
});

it('lets keys with a backlog take turns at a single slot', async () => {
  const cluster = await start({ keys: { inOrder: true } }, { workThreads: 1, workersPerGroup: 1 });
  const jobs = ['a', 'b', 'c'].flatMap((key) => times(3, { type: 'second', limit_key: key }));
  const rows = (await submit(cluster, jobs, minute)).toSorted((a, b) => startOf(a) - startOf(b));
  expect(rows.map(({ policy }) => policy.limitKey).join('')).toBe('abcabcabc');
});

it('lets keys take turns in a group of many workers, whose free slots are filled a moment later', async () => {
  const cluster = await start({ keys: { inOrder: true } }, { workThreads: 1, workersPerGroup: 16 });
  const keys = Array.from({ length: 32 }, (_, at) => `key-${at}`);
  const jobs = keys.flatMap((key) => times(2, { type: 'second', limit_key: key }));
  const rows = (await submit(cluster, jobs, minute)).toSorted((a, b) => a.fence - b.fence);
  expect(statesOf(rows)).toEqual(jobs.map(() => 'SUCCEEDED'));
  expect(new Set(rows.slice(0, keys.length).map(({ policy }) => policy.limitKey)).size).toBe(keys.length);
});

it('starts a key at its rate, without a second burst after a takeover', async () => {
  const cluster = await start({ keys: { startsPerSecond: 0.02 } });
  const rows = await submit(cluster, times(4, { limit_key: 'a' }));
  expect((await explain(cluster, rows[1]))[0]).toMatch(
    /^KEY_RATE key a may start 0.02 a second, and its next job in 49/,
  );
  cluster.kill(cluster.siteOf(0), 5 * minute);
  await cluster.pass(3 * minute);
  const seconds = rows.map((row) => Math.round((startOf(row) - startOf(rows[0] as Row)) / 1_000));
  expect([seconds, cluster.world.history.violations]).toEqual([[0, 50, 100, 150], []]);
});

it('runs a key in order, also through retries', async () => {
  const cluster = await start({ keys: { inOrder: true } });
  cluster.plans.set('failing', { outcome: 'EXCEPTION' });
  const failing = { type: 'failing', limit_key: 'a', max_retry_times: 2, retry_policy: { delay: 5_000 } };
  const rows = await submit(cluster, [failing, ...times(5, { type: 'second', limit_key: 'a' })]);
  expect(await explain(cluster, rows[1])).toEqual([
    `KEY_RUNNING key a runs its jobs one after the other, and run ${rows[0]?.id} waits for its retry`,
  ]);
  await cluster.pass(minute);
  expect(statesOf(rows)).toEqual(['FAILED', ...Array(5).fill('SUCCEEDED')]);
  const gapsMs = rows.slice(1).map((row, i) => startOf(row) - (rows[i]?.endedAt ?? Infinity));
  expect(Math.min(...gapsMs)).toBeGreaterThanOrEqual(0);
  // The time is virtual. Each job starts with the end of the one before it, and waits for no timer.
  expect(Math.max(...gapsMs)).toBeLessThan(100);
});

it('starts the job of a small key after at most 32 of a large one, which alone fills more slots than that', async () => {
  const cluster = await start({}, { workThreads: 50 });
  const large = await submit(cluster, times(300, { type: 'second', limit_key: 'large' }), 500);
  expect(statesOf(large).filter((state) => state === 'EXECUTING')).toHaveLength(50);
  expect((await explain(cluster, large.at(-1))).map((cause) => cause.split(' ')[0])).toEqual([
    'KEY_TURN',
    'NO_FREE_SLOT',
  ]);
  const [small] = (await submit(cluster, [{ limit_key: 'small' }], 10_000)) as [Row];
  expect(large.filter(({ fence }) => fence < small.fence)).toHaveLength(50 + 32);
});

it('fills many slots from a lone key in few turns, and still starts a small key after 32 more', async () => {
  const cluster = await start({}, { workThreads: 200 });
  const large = await submit(cluster, times(700, { type: 'second', limit_key: 'large' }), 500);
  const running = large.filter(({ state }) => state === 'EXECUTING');
  expect(running).toHaveLength(200);
  expect(new Set(running.map(({ dueAt }) => dueAt)).size).toBeLessThan(200 / 32 - 1);
  const [small] = (await submit(cluster, [{ limit_key: 'small' }], 10_000)) as [Row];
  expect(large.filter(({ fence }) => fence < small.fence)).toHaveLength(200 + 32);
});

it('lets small keys into a full backlog, up to twice its limit', async () => {
  const cluster = await start({ backlog: 150, isPaused: true });
  const accepted = async (count: number, key: string): Promise<number> => {
    const jobs = times(count, {}).map(() =>
      encodeJob({ task_id: cluster.world.newId(), node_group: group, limit_key: key }),
    );
    const results = await cluster.answer(cluster.ownerOf(0).parts.admission.submit(jobs, false));
    return results.filter(({ outcome }) => outcome === 'SUBMIT_OUTCOME_ACCEPTED').length;
  };
  const counts = [await accepted(150, 'large'), await accepted(1, 'large'), await accepted(1, '')];
  expect([...counts, await accepted(120, 'a'), await accepted(120, 'b')]).toEqual([150, 0, 0, 100, 50]);
});

it('tells of a run that its key holds for too long', async () => {
  const cluster = await start({ keys: { maxRunning: 1 } });
  await cluster.put('channel', 'ops', { format: 'webhook', url: 'http://127.0.0.1/' });
  await cluster.put('alert', 'late', { on: ['STARTS_LATE'], after: 20_000, to: ['ops'] });
  await submit(cluster, times(2, { type: 'long', limit_key: 'a' }), 90_000);
  expect(cluster.told().flat()).toEqual(['1 run of type long in group group-1 did not start within 20s']);
});

it('runs a job now, past its time and the limit of its key but not past a pause', async () => {
  const cluster = await start({ keys: { maxRunning: 1 } });
  const later = cluster.world.storeWall.now() + 60 * minute;
  const rows = await submit(cluster, [...times(2, { type: 'long', limit_key: 'a' }), { trigger_time: later }]);
  const hurry = (row: Row | undefined): Promise<object> =>
    cluster.answer(runNow(cluster.ownerOf(0).parts, { instance_id: row?.id ?? '', node_group: group }, undefined));
  expect(await hurry(rows[1])).toEqual({ changed: true, state: 'INSTANCE_STATE_EXECUTING', causes: [] });
  await limit(cluster, { isPaused: true });
  expect(await hurry(rows[2])).toMatchObject({ changed: true, causes: [{ reason: 'WAIT_REASON_PAUSED' }] });
  expect(await hurry(rows[2])).toMatchObject({ changed: false, state: 'INSTANCE_STATE_READY' });
  await limit(cluster, { isPaused: false });
  await cluster.pass(1_000);
  expect(rows[2]).toMatchObject({ state: 'SUCCEEDED', scheduledAt: later });
  await expect(hurry(rows[2])).rejects.toThrow('has ended');
});

it('fails a run that has not begun within its time, but not the retry of one that has', async () => {
  const cluster = await start({});
  cluster.plans.set('failing', { outcome: 'EXCEPTION' });
  const retried = { type: 'failing', start_within: 5_000, max_retry_times: 1, retry_policy: { delay: 20_000 } };
  const [begun] = await submit(cluster, [retried]);
  await limit(cluster, { isPaused: true });
  const rows = await submit(
    cluster,
    [{ start_within: 5_000 }, { start_within: 5_000, limit_key: 'a' }, { start_within: 2 * minute }],
    minute,
  );
  await limit(cluster, { isPaused: false });
  await cluster.pass(1_000);
  expect([statesOf(rows), rows.map(({ attempts }) => attempts)]).toEqual([
    ['FAILED', 'FAILED', 'SUCCEEDED'],
    [0, 0, 1],
  ]);
  const deadline = new Date((rows[0]?.createdAt ?? 0) + 5_000).toISOString();
  expect([rows[0]?.message, begun?.attempts]).toEqual([`not started: its start_within ended at ${deadline}`, 2]);
});

it.each([
  ['DISCARD_LATER', 'without a worker', { paused: true }],
  ['DISCARD_LATER', 'in its key', { paused: false }],
  ['SERIAL', 'without a worker', { paused: true }],
] as const)('does not discard a time by %s for runs that became too late %s', async (strategy, _where, { paused }) => {
  const cluster = await start({ isPaused: paused });
  const pauseKey = (isPaused: boolean): Promise<unknown> =>
    cluster.answer(cluster.ownerOf(0).parts.limits.setKey(group, 'a', { isPaused }));
  await pauseKey(!paused);
  const times = { repeat_interval: minute, repeat_count: -1, start_within: 30_000 };
  await cluster.submit({
    ...times,
    task_id: 'sync',
    limit_key: 'a',
    blocking_policy: { strategy: `BLOCKING_STRATEGY_${strategy}` },
  });
  await cluster.pass(2 * minute + 10_000);
  await pauseKey(false);
  await limit(cluster, { isPaused: false });
  await cluster.pass(5_000);
  const runs = [...cluster.world.db.tables.rows.values()];
  expect(statesOf(runs)).toEqual(['FAILED', 'FAILED', 'SUCCEEDED']);
  expect(runs[0]?.message).toMatch(/^not started: its start_within ended/);
});

it('counts the time in a FailStore, and since a trigger time in the past', async () => {
  const cluster = await start({});
  const hourAgo = Math.floor(cluster.world.storeWall.now()) - 60 * minute;
  const [past] = await submit(cluster, [{ start_within: minute, trigger_time: hourAgo }]);
  const id = derivedId('stored', hourAgo);
  const stored = encodeJob({ instance_id: id, task_id: 'code', node_group: group, start_within: minute });
  await cluster.answer(cluster.ownerOf(0).parts.admission.submit([stored], true));
  await cluster.pass(1_000);
  expect([past, cluster.world.db.tables.byId.get(id)]).toMatchObject(Array(2).fill({ state: 'FAILED', attempts: 0 }));
});

it('does not send a task after an outage that came between its commit and its sending', async () => {
  const cluster = await start({});
  const { db } = cluster.world;
  const { onCommit } = db;
  db.onCommit = (batch, outcomes) => {
    onCommit(batch, outcomes);
    if (!batch.transitions.some(({ kind }) => kind === 'admit')) return;
    db.onCommit = onCommit;
    for (const site of cluster.world.trackers) cluster.kill(site, minute);
  };
  void cluster
    .ownerOf(0)
    .parts.admission.submit([encodeJob({ task_id: 'code', node_group: group, start_within: 5_000 })], false);
  await cluster.pass(3 * minute);
  expect([...db.tables.rows.values()]).toMatchObject([
    { state: 'FAILED', records: [{ outcome: 'INTERRUPTED', startedAt: 0 }] },
  ]);
});
