import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { Outcome, TaskTracker } from '../../../services/task-tracker/index.ts';
import { storesFor } from '../../kit/sized.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-search-'));
let server: Postgres | undefined;
let tracker: ServiceProcess | undefined;
let client: JobClient | undefined;
let worker: TaskTracker | undefined;
afterEach(async () => {
  await worker?.drain(0);
  await client?.close();
  tracker?.kill();
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** More than a block: see blocks.ts. */
const count = 5_000;

it.each(storesFor('postgres'))(
  'a search finds jobs among very many, also after the tracker was killed, on %s',
  async (store) => {
    if (store === 'postgres') server = await startPostgres();
    const address = `127.0.0.1:${await lastingPort()}`;
    const stored =
      server === undefined ? ['--data-dir', join(folder, store)] : ['--store', store, '--postgres-url', server.url];
    const start = async (): Promise<void> => {
      tracker = new ServiceProcess(['job-tracker', '--listen', address, ...stored]);
      await tracker.address();
    };
    await start();
    client = new JobClient({ trackers: [address], submitTimeout: 60_000 });
    const later = Date.now() + 3_600_000;
    await client.submitMany(
      Array.from({ length: count }, (_, i) => ({
        task_id: `t${i}`,
        node_group: 'g',
        payload: `{"order":${i}}`,
        type: i % 500 === 3 ? 'invoice' : 'mail',
        ...(i === 4_444 ? { trigger_time: later } : {}),
      })),
    );
    worker = new TaskTracker({
      trackers: [address],
      nodeGroup: 'g',
      nodeId: 'worker-a',
      workThreads: 100,
      dataDir: join(folder, `${store}-worker`),
      runners: {
        mail: () => undefined,
        invoice: ({ job }) => (job.taskId === 't3' ? Outcome.failed('no address') : undefined),
      },
    });
    await worker.start();
    const list = async (...words: string[]): Promise<string[]> => {
      const { out, code } = await lts(['job', 'list', '--target', address, '-o', 'json', ...words]);
      expect(code).toBe(0);
      return (JSON.parse(out) as { job: { task_id: string } }[]).map(({ job }) => job.task_id).toSorted();
    };
    const invoices = Array.from({ length: 10 }, (_, i) => `t${3 + i * 500}`).toSorted();
    await eventually(async () => (await list('--state', 'READY,EXECUTING')).length === 0);
    const check = async (): Promise<void> => {
      expect(await list('--type', 'invoice')).toEqual(invoices);
      expect(await list('--type', 'invoice', '--worker', 'worker-a', '--state', 'SUCCEEDED')).toEqual(
        invoices.filter((id) => id !== 't3'),
      );
      expect(await list('--state', 'FAILED', '--from', '-1h')).toEqual(['t3']);
      expect(await list('--state', 'FAILED', '--before', '-1h')).toEqual([]);
      expect(await list('--from', '+30m')).toEqual(['t4444']);
      expect(await list('--task-id', 't7')).toEqual(['t7']);
      expect(await list('--worker', 'worker-b')).toEqual([]);
      expect(await list('--text', 'NO ADDRESS', '--from', '-1h')).toEqual(['t3']);
      expect(await list('--text', 'no address', '--before', '-1h')).toEqual([]);
      expect(await list('--text', 'voice')).toEqual(invoices);
      expect(await list('--text', '"order":12}')).toEqual([]);
      expect(await list('--text', '"order":12}', '--payloads')).toEqual(['t12']);
    };
    await check();
    tracker?.kill();
    await start();
    await eventually(async () => (await list('--limit', '1')).length === 1);
    await check();
  },
);
