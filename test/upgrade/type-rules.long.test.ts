/** The rules of types, with what 0.25.0 has stored and with its workers. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { TaskTracker } from '../../services/task-tracker/index.ts';
import { jobType } from '../../services/task-tracker/job-type.ts';
import type { Instance__Output } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import { silentLogger as log } from '../../shared/log/logger.ts';
import { buildRelease } from './build-release.ts';
import { Release } from './release.ts';

const oldRoot = buildRelease('3089d245');
const named = { node_group: 'shop', type: 'charge' };
const nightly = { ...named, task_id: 'nightly', cron_expression: '0 3 * * *' };

it('what 0.25.0 has stored gains no rules, and its workers obey the rules of new jobs', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-type-rules-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const trackerOptions = ['--listen', '127.0.0.1:0', '--data-dir', join(folder, 'tracker')];
  const oldTracker = new Release(oldRoot).start('job-tracker', ...trackerOptions);
  const library = (await import(`${oldRoot}/dist/services/job-client/index.js`)) as { JobClient: typeof JobClient };
  const oldClient = new library.JobClient({ trackers: [await oldTracker.address()] });
  const stored = await oldClient.submit({ ...named, task_id: 'stored' });
  await oldClient.apply({ owner: 'app', revision: 1, jobs: [nightly] });
  await oldClient.close();
  await oldTracker.stop();

  const tracker = new Release().start('job-tracker', ...trackerOptions);
  onTestFinished(async () => {
    await tracker.stop();
  });
  const trackers = [await tracker.address()];
  const client = new JobClient({ trackers });
  onTestFinished(() => client.close());
  const charge = jobType({ ...named, max_retry_times: 2, retry_policy: { delay: 10 }, execution_timeout: 200 });
  const runners = charge.runner(() => Promise.reject(new Error('declined')));
  const worker = new TaskTracker({ trackers, nodeGroup: 'shop', runners, dataDir: false, log });
  await worker.start();
  onTestFinished(async () => {
    await worker.drain();
  });
  const failed = async ({ instance_id }: { instance_id: string }): Promise<Instance__Output> => {
    await expect(client.wait({ instance_id })).rejects.toThrow('FAILED');
    return client.get({ instance_id });
  };
  const attemptsOf = async (run: { instance_id: string }): Promise<number> => (await failed(run)).attempt;
  const trigger = () => client.schedules.trigger({ node_group: 'shop', task_id: 'nightly' });
  expect(await attemptsOf(stored)).toBe(1);
  expect(await attemptsOf(await client.submit({ ...named, task_id: 'new' }))).toBe(3);
  await client.apply({ owner: 'app', revision: 2, jobs: [nightly] });
  expect(await attemptsOf(await trigger())).toBe(1);
  await client.apply({ owner: 'app', revision: 3, jobs: [{ ...nightly, cron_expression: '0 4 * * *' }] });
  expect(await attemptsOf(await trigger())).toBe(3);

  const file = join(folder, 'runners.mjs');
  writeFileSync(file, 'export default { charge: ({ signal }) => new Promise((_, no) => (signal.onabort = no)) };');
  const options = ['--trackers', trackers.join(), '--group', 'shop', '--runners', file, '--tags', 'old', '--no-disk'];
  const oldWorker = new Release(oldRoot).start('task-tracker', ...options);
  onTestFinished(async () => {
    await oldWorker.stop();
  });
  const hung = await failed(await client.submit({ ...named, task_id: 'hung', placement: { tags: ['old'] } }));
  expect([hung.attempt, hung.end_cause]).toEqual([3, 'END_CAUSE_TIMED_OUT']);
});
