import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { JobClient, type NewPlacement } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { storesFor } from '../../kit/sized.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-placement-'));
let server: Postgres | undefined;
let tracker: ServiceProcess | undefined;
let client: JobClient | undefined;
let workers: TaskTracker[] = [];
afterEach(async () => {
  await Promise.all(workers.map((worker) => worker.drain(0)));
  workers = [];
  await client?.close();
  tracker?.kill();
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const slots = 50;
/** More than the tracker keeps in memory of a group. */
const count = 5_000;

it.each(storesFor('postgres'))(
  'runs each job on the node that it asks for, past thousands that wait for another, and after a kill, on %s',
  async (store) => {
    if (store === 'postgres') server = await startPostgres();
    const address = `127.0.0.1:${await lastingPort()}`;
    const stored =
      store === 'sqlite'
        ? ['--data-dir', join(folder, store)]
        : ['--store', store, '--postgres-url', server?.url ?? ''];
    const start = async (): Promise<void> => {
      tracker = new ServiceProcess(['job-tracker', '--listen', address, ...stored]);
      await tracker.address();
    };
    await start();
    const nodes = new Map<string, string>();
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    const work = async (nodeId: string, tags: string[]): Promise<void> => {
      const worker = new TaskTracker({
        trackers: [address],
        nodeGroup: 'g',
        nodeId,
        tags,
        workThreads: slots,
        dataDir: join(folder, `${store}-workers`),
        runners: async ({ job }) => {
          nodes.set(job.taskId, nodeId);
          if (job.taskId.startsWith('hold')) await released;
        },
      });
      workers.push(worker);
      await worker.start();
      await worker.connected;
    };
    await work('a', []);
    await work('b', ['gpu', 'zone=eu']);
    const submitter = new JobClient({ trackers: [address], submitTimeout: 60_000 });
    client = submitter;
    const submit = (name: string, jobs: number, placement: NewPlacement | null): Promise<unknown> =>
      submitter.submitMany(
        Array.from({ length: jobs }, (_, i) => ({ task_id: `${name}-${i}`, node_group: 'g', type: 'x', placement })),
      );
    const ranOn = (name: string): string[] =>
      [...nodes].flatMap(([task, node]) => (task.startsWith(`${name}-`) ? [node] : []));
    const explained = async (taskId: string): Promise<string> =>
      (await lts(['job', 'explain', '--target', address, '--group', 'g', '--task-id', taskId])).out;

    await submit('hold', slots, { nodes: ['a'], only_nodes: true });
    await eventually(() => ranOn('hold').length === slots);
    await submit('only-a', count, { nodes: ['a'], only_nodes: true });
    await submit('gpu', 20, { tags: ['gpu'] });
    await submit('any', 20, null);
    await eventually(() => ranOn('gpu').length + ranOn('any').length === 40);
    expect(new Set([...ranOn('gpu'), ...ranOn('any')])).toEqual(new Set(['b']));
    await submit('tpu', 1, { tags: ['tpu'] });
    expect(await explained('only-a-7')).toContain('NODE_BUSY');
    expect(await explained('tpu-0')).toContain('NO_NODE_FITS');

    tracker?.kill();
    await start();
    await submit('later', 20, { not_nodes: ['a'] });
    await eventually(() => ranOn('later').length === 20);
    expect(ranOn('only-a')).toEqual([]);
    release();
    await eventually(() => ranOn('only-a').length === count);
    expect(new Set([...ranOn('only-a'), ...ranOn('hold')])).toEqual(new Set(['a']));
    await submit('turn', 40, { order: 'TURN', key: 'k' });
    await eventually(() => ranOn('turn').length === 40);
    await submit('key', 40, { order: 'HASH', key: 'k', wait: true });
    await eventually(() => ranOn('key').length === 40);
    expect(new Set(ranOn('key')).size).toBe(1);
    expect(new Set(ranOn('turn')).size).toBe(2);
  },
);
