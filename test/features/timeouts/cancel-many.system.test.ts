// System parts: none.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { afterAll, afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { CancelJobsRequest } from '../../../shared/grpc/generated/lts/v1/CancelJobsRequest.ts';
import type { CancelJobsResponse__Output } from '../../../shared/grpc/generated/lts/v1/CancelJobsResponse.ts';
import { storesFor } from '../../kit/sized.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-cancel-'));
let server: Postgres | undefined;
let tracker: ServiceProcess | undefined;
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  tracker?.kill();
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

it.each(storesFor('sqlite'))('a cancel of many jobs continues after the tracker was killed, on %s', async (store) => {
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
  const jobs = Array.from({ length: 2_500 }, (_, i) => ({
    task_id: `t${i}`,
    node_group: 'g',
    type: i % 5 === 0 ? 'mail' : 'report',
    ...(i % 2 === 0 ? { trigger_time: later } : {}),
  }));
  await client.submitMany(jobs);

  const step = (request: CancelJobsRequest): Promise<CancelJobsResponse__Output> =>
    new Promise((resolve, reject) => {
      const service = new contract.JobService(address, credentials.createInsecure());
      const options = { deadline: Date.now() + 180_000 };
      service.cancelJobs({ node_group: 'g', type: 'report', ...request }, options, (error, answer) => {
        service.close();
        if (error === null && answer !== undefined) resolve(answer);
        else reject(error ?? new Error('no answer'));
      });
    });
  // All jobs came after this time.
  expect((await step({ created_before: later - 3_600_000 })).instances).toEqual([]);
  const first = await step({ created_before: later });
  expect(first.instances.length).toBeGreaterThan(700);
  expect(first.instances[0]).toMatchObject({ state: 'INSTANCE_STATE_CANCELLED', job: { type: 'report' } });
  const { next_page_token: token } = first;
  const lost = await step({ page_token: token, page_size: 10 });
  tracker?.kill();
  await tracker?.exited();
  await start();

  // Repeats the second step, whose answer may have been lost.
  const second = await eventually(() => step({ page_token: token }));
  const third = await step({ page_token: second.next_page_token });
  const cancelled = [first, lost, second, third].flatMap(({ instances }) => instances.map(({ job }) => job?.task_id));
  expect([new Set(cancelled).size, cancelled.length, third.next_page_token]).toEqual([2_000, 2_000, '']);

  const run = (...words: string[]) => lts(['job', ...words], { env: { LTS_TARGET: address } });
  const left = ['cancel', '--group', 'g', '--type', 'mail', '--state', 'WAITING'];
  for (const end of ['+30m', '-1h', '0'])
    expect((await run(...left, '--due-before', end, '--dry-run')).err).toBe('0 jobs match, none was changed\n');
  expect((await run(...left, '--dry-run', '--limit', '10')).err).toMatch(
    /^there are more; see --limit\n\d+ jobs match, none was changed\n$/,
  );
  const all = await run(...left, '-o', 'json');
  expect([all.code, all.err, (JSON.parse(all.out) as unknown[]).length]).toEqual([
    0,
    '250 jobs were cancelled, or their workers were asked to stop them\n',
    250,
  ]);
  const rest = await run('cancel', '--group', 'g', '--all');
  expect(rest.out.trim().split('\n')).toHaveLength(251);
  expect((await run('cancel', '--group', 'g', '--limit', '5')).err).toContain('say which jobs');
  expect(JSON.parse((await run('list', '--state', 'WAITING,READY', '-o', 'json')).out)).toEqual([]);
});
