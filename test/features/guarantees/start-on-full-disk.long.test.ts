// System parts: mount.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { JobClient, type JobInput } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import type { ServiceProcess } from '../../kit/service-process.ts';
import { SmallDisk } from '../../kit/small-disk.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { type OwnServices, ownServices } from '../../harness/cluster/own-services.ts';

interface Scene extends OwnServices {
  disk: SmallDisk;
  address: string;
  through: string;
  client: JobClient;
  startTracker: () => ServiceProcess;
  startGateway: () => Promise<ServiceProcess>;
}

async function sceneOf(test: TestContext): Promise<Scene> {
  const disk = new SmallDisk(8);
  test.onTestFinished(() => disk.close());
  const { folder, start } = ownServices(test);
  const [address, through] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
  const client = new JobClient({ gateway: through, submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  const startGateway = async (): Promise<ServiceProcess> => {
    const options = `--trackers ${address} --data-dir ${disk.folder} --node-id g --submit-timeout 300ms`;
    const gateway = start(`job-client --listen ${through} ${options}`);
    await gateway.address();
    return gateway;
  };
  const startTracker = (): ServiceProcess => start(`job-tracker --listen ${address}`);
  return { disk, folder, start, address, through, client, startTracker, startGateway };
}

const job = (task_id: string): JobInput => ({ task_id, node_group: 'shop' });

it.for(['bytes', 'inodes'])('starts for the first time without free %s, and stores later', async (lack, test) => {
  const { disk, folder, start, address, client, startTracker, startGateway } = await sceneOf(test);
  const limitInodes = (count: number): void =>
    void execFileSync(systemPart('mount'), ['-o', `remount,nr_inodes=${count}`, disk.folder]);
  const { files, ffree } = statfsSync(disk.folder);
  if (lack === 'bytes') disk.fill(0);
  else limitInodes(files - ffree);
  writeFileSync(join(folder, 'runners.mjs'), "export const runners = () => 'done';");
  const line = `task-tracker --trackers ${address} --data-dir ${disk.folder} --group shop --runners runners.mjs`;
  const [tracker, gateway] = [startTracker(), await startGateway()];
  start(line);
  start(line);
  await eventually(async () => (await lts(['node', 'list', '--target', address])).out.match(/ shop /g)?.length === 2);
  await client.wait(await eventually(() => client.submit(job('passes'))));

  tracker.kill();
  await tracker.exited();
  await expect(client.submit(job('refused'))).rejects.toMatchObject({ reason: 'FAIL_STORE_FULL' });
  limitInodes(1_000);
  disk.free();
  const stored = await client.submit(job('stored'));
  gateway.kill();
  await gateway.exited();
  await Promise.all([startTracker().address(), startGateway()]);
  expect(await client.wait(stored)).toMatchObject({ message: 'done' });
});

it('a gateway that has filled the disk sends its jobs after a kill, and deletes them when there is room', async (test) => {
  const { disk, address, through, client, startTracker, startGateway } = await sceneOf(test);
  disk.fill(2 * 1024 * 1024);
  const first = await startGateway();
  // The tracker will refuse it for good.
  await client.submit({ ...job('dead'), cron_expression: '@daily', calendar: { name: 'missing' }, time_zone: 'UTC' });
  const stored: string[] = [];
  const fill = async (): Promise<void> => {
    for (;;) {
      await client.submit({ ...job(`t${stored.length}`), payload: randomBytes(20_000) });
      stored.push(`t${stored.length}`);
    }
  };
  await expect(fill()).rejects.toMatchObject({ reason: 'FAIL_STORE_FULL' });
  first.kill();
  await first.exited();
  disk.fill(0);

  const second = await startGateway();
  const tracker = startTracker();
  const ran: string[] = [];
  const runners = ({ job: { taskId } }: { job: { taskId: string } }): void => void ran.push(taskId);
  const worker = new TaskTracker({ trackers: [address], nodeGroup: 'shop', runners, dataDir: false });
  test.onTestFinished(() => worker.drain(0));
  await worker.start();
  await eventually(() => ran.length >= stored.length && second.logged('failstore.drained').length > 0);
  expect(ran.toSorted()).toEqual(stored.toSorted());

  tracker.kill();
  await tracker.exited();
  disk.free();
  await client.submit(job('later'));
  second.kill();
  await second.exited();
  const third = await startGateway();
  expect(third.logged('failstore.stored')).toMatchObject([{ entries: 2, dead: 1 }]);
  expect((await lts(['failstore', 'list', '--target', through])).out).toContain('later');
});

it('a tracker whose store would lie on a full disk says why it does not start', async (test) => {
  const { disk, start } = await sceneOf(test);
  disk.fill(0);
  const tracker = start(`job-tracker --listen 127.0.0.1:0 --data-dir ${disk.folder}`);
  expect(await tracker.exited()).toBe(70);
  expect(tracker.output).toMatch(/STORE_FAILED: .*no space/);
});
