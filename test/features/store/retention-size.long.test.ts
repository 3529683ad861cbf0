import Database from 'better-sqlite3';
import { join } from 'node:path';
import pg from 'pg';
import { afterEach, describe, expect, it } from 'vitest';
import { newId } from '../../../services/job-client/index.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster, group, type Tracker } from '../../harness/cluster/cluster.ts';
import { DirectClient } from '../../harness/cluster/direct-client.ts';
import { Load } from '../../harness/cluster/load.ts';

const limit = 48 * 1024 * 1024;
/** At this rate, one minute, which is always kept, takes a third of the limit. */
const perSecond = 25;
const payload = Buffer.alloc(10_000, 'x');
/** The store is full only after some minutes. */
const timeoutMs = 1_500_000;

describe('a store with a limit by size', () => {
  let cluster: Cluster;
  let load: Load;
  let direct: DirectClient | undefined;

  afterEach(async () => {
    direct?.close();
    direct = undefined;
    await load.close();
    await cluster.stop();
  });

  /** Size of its tables and indexes in bytes. */
  async function size(): Promise<number> {
    if (cluster.postgres === undefined) {
      const db = new Database(join(cluster.folder, 'store/queue.db'), { readonly: true });
      const [pages, free, bytes] = ['page_count', 'freelist_count', 'page_size'].map((name) =>
        Number(db.pragma(name, { simple: true })),
      ) as [number, number, number];
      db.close();
      return (pages - free) * bytes;
    }
    const client = new pg.Client({ connectionString: cluster.postgres.url });
    await client.connect();
    const { rows } = await client.query<{ bytes: string }>(
      "SELECT sum(pg_total_relation_size(oid)) AS bytes FROM pg_class WHERE relnamespace = 'lts'::regnamespace AND relkind = 'r'",
    );
    await client.end();
    return Number(rows[0]?.bytes);
  }

  const job = (taskId: string): Job => ({
    task_id: taskId,
    node_group: group,
    type: 'quick',
    instance_id: newId(),
    payload,
    ext_params: { history: cluster.history },
  });

  async function submit(tracker: Tracker, one: Job): Promise<unknown> {
    const client = await DirectClient.connect(tracker.address);
    const answer = await client.submit(one);
    client.close();
    return told(answer);
  }

  const told = (answer: unknown): unknown =>
    answer instanceof LtsError ? { reason: answer.reason, message: answer.message } : answer;

  const refused = {
    reason: 'INVALID_ARGUMENT',
    message: expect.stringMatching(/older than what the store had room to keep, .*Make a new one/),
  };

  /** Waits until the store has deleted a job, while others run. */
  async function forgotten({ instance_id: id = '' }: Job, { admin }: Tracker): Promise<void> {
    const isGone = (): Promise<boolean> =>
      admin.instance(id).then(
        () => false,
        (error: unknown) => /there is no instance/.test(String(error)),
      );
    await eventually(isGone, { timeoutMs, everyMs: 1_000, what: 'the first job has gone' });
  }

  /** Creates results that nobody receives for now. */
  const owed = (): Promise<string[]> =>
    Promise.all(Array.from({ length: 5 }, (_, i) => load.submitted({ task_id: `owed-${i}`, payload })));

  async function delivered(ids: readonly string[]): Promise<void> {
    load.receive();
    await eventually(() => ids.every((id) => load.results.has(id)), { what: 'the old results are delivered' });
  }

  it('stops growing, keeps owed results and refuses old ids, also after kill -9 and without the limit', async () => {
    const env: Record<string, string> = { LTS_RETENTION_SIZE: '48MiB' };
    cluster = await Cluster.start({ trackerEnv: () => env });
    const a = cluster.tracker('a');
    await cluster.startWorker('w1', { workThreads: 16 });
    load = new Load(cluster);
    const ids = await owed();
    const first = job('first');
    expect(await submit(a, first)).toMatchObject({ outcome: 'SUBMIT_OUTCOME_ACCEPTED' });
    load.start(perSecond, () => ({ payload, need_feedback: false }));
    await forgotten(first, a);
    const enough = (1.5 * limit) / payload.length;
    await eventually(() => load.acked.length > enough, {
      timeoutMs,
      everyMs: 1_000,
      what: 'more has come than it holds',
    });
    await eventually(async () => (await size()) <= limit, { everyMs: 1_000, what: 'the store is below its limit' });
    expect(await submit(a, first)).toMatchObject(refused);
    await load.stop();

    await a.kill();
    delete env['LTS_RETENTION_SIZE'];
    await a.start();
    await a.owns();
    expect(await submit(a, first)).toMatchObject(refused);
    await delivered(ids);
    expect(cluster.witness.starts('first')).toHaveLength(1);
  });

  it('refuses old ids also from a tracker that was paused while others deleted runs', async () => {
    cluster = await Cluster.start({ trackers: 2, store: 'postgres', trackerArgs: ['--retention-size', '48MiB'] });
    await cluster.startWorker('w1', { workThreads: 16 });
    load = new Load(cluster);
    const ids = await owed();
    const owner = await cluster.owner();
    const other = cluster.trackers.find((tracker) => tracker !== owner) ?? owner;
    const first = job('first');
    expect(await submit(owner, first)).toMatchObject({ outcome: 'SUBMIT_OUTCOME_ACCEPTED' });
    load.start(perSecond, () => ({ payload, need_feedback: false }));
    await eventually(async () => (await size()) > 0.7 * limit, {
      timeoutMs,
      everyMs: 1_000,
      what: 'it is nearly full',
    });

    // The repeated submit stays in the socket until the owner continues.
    direct = await DirectClient.connect(owner.address);
    owner.process.pause();
    const late = direct.submit(first, timeoutMs);
    await forgotten(first, other);
    await eventually(async () => (await size()) <= limit, { everyMs: 1_000, what: 'the store is below its limit' });
    owner.process.resume();
    // The tracker may or may not own the group again by then. LOADING asks for the same call again.
    const ways = ['INVALID_ARGUMENT', 'NOT_OWNER'];
    let { reason } = told(await late) as { reason: string };
    await eventually(async () => {
      if (reason === 'LOADING') ({ reason } = (await submit(owner, first)) as { reason: string });
      return reason !== 'LOADING';
    });
    expect(ways).toContain(reason);
    await cluster.evenly();
    for (const tracker of cluster.trackers)
      expect(ways).toContain(((await submit(tracker, first)) as { reason: string }).reason);
    expect(await submit(await cluster.owner(), first)).toMatchObject(refused);
    await load.stop();
    await delivered(ids);
    expect(cluster.witness.starts('first')).toHaveLength(1);
  });
});
