import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { JobClient, type JobClientOptions } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import type { LtsError } from '../../../shared/errors/lts-error.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-waits-'));
const accessOf = (name: string): string => join(folder, 'access', name);
const address = `127.0.0.1:${await lastingPort()}`;
let tracker: ServiceProcess;

async function start(): Promise<void> {
  const words = ['--listen', address, '--access', accessOf('tracker'), '--data-dir', join(folder, 'tracker')];
  tracker = new ServiceProcess(['job-tracker', ...words, '--caller-streams', '2']);
  await tracker.says('owner.taken');
}

async function stop(): Promise<void> {
  tracker.kill();
  await tracker.exited();
}

function connect(options: JobClientOptions = { trackers: [address] }): JobClient {
  const client = new JobClient({ access: accessOf('admin'), submitTimeout: 60_000, log: false, ...options });
  onTestFinished(() => client.close());
  return client;
}

const errorOf = (work: Promise<unknown>): Promise<LtsError> => work.catch((error: unknown) => error) as never;

beforeAll(async () => {
  await createAccess(join(folder, 'access'), { shop: 'submit' });
  await start();
});

afterAll(async () => {
  await stop();
  rmSync(folder, { recursive: true, force: true });
});

it.each([1, 500])('a job that is sent again as its timeout of %i ms says runs once', async (timeout) => {
  const [client, nodeGroup] = [connect(), `pay-${timeout}`];
  const job = { task_id: 'order', node_group: nodeGroup };
  const error = await errorOf(client.run(job, { timeout }));
  let charges = 0;
  const runners = (): string => `charge ${++charges}`;
  const worker = new TaskTracker({
    trackers: [address],
    access: accessOf('worker'),
    nodeGroup,
    runners,
    dataDir: false,
  });
  onTestFinished(() => worker.drain());
  await worker.start();
  await client.run({ ...job, task_id: 'next' });
  await client.run({ ...job, instance_id: (error.mayBeStored && error.instanceId) || '' });
  expect([error.reason, charges]).toEqual(['DEADLINE_PASSED', 2]);
});

it('a wait leaves the streams of its caller to the submits', async () => {
  const job = { task_id: 'first', node_group: 'limited' };
  const { instance_id } = await connect().submit(job);
  // One of its two streams follows the cluster map.
  const shop = connect({ trackers: [address], access: accessOf('shop') });
  await shop.get(instance_id);
  const ended = errorOf(shop.wait({ instance_id, node_group: 'limited' }));
  await shop.get(instance_id);
  await shop.submit({ ...job, replace_on_exist: true });
  expect((await ended).message).toContain('ended as REPLACED');
});

it('waits that begin in an outage end after it: by task, and for a stored duplicate', async () => {
  const job = { task_id: 'order', node_group: 'outage' };
  const client = connect();
  await client.submit(job);
  await client.cancel(await client.submit({ ...job, task_id: 'cancelled' }));
  await stop();
  const storing = connect({ trackers: [address], dataDir: join(folder, 'client'), submitTimeout: 2_000 });
  const byTask = errorOf(client.wait({ ...job, task_id: 'cancelled' }));
  const duplicate = errorOf(storing.run(job));
  // Longer than one call looks for a tracker.
  await systemClock.sleep(10_500);
  await start();
  expect((await byTask).message).toContain('ended as CANCELLED');
  expect(await duplicate).toMatchObject({ reason: 'DUPLICATE_IGNORED', mayBeStored: false });
});
