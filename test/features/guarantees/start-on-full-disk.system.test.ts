// System parts: mount.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { SmallDisk } from '../../kit/small-disk.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

const runners = `import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
export const runners = async ({ job }) => {
  console.log('runs ' + job.taskId + '.');
  while (!existsSync('gate')) await setTimeout(20);
};`;

it('a gateway and a worker start on a full disk, and send what they have stored', async (test) => {
  const disk = new SmallDisk(4);
  test.onTestFinished(() => disk.close());
  const { folder, start } = ownServices(test);
  writeFileSync(join(folder, 'runners.mjs'), runners);
  const [address, through] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
  const common = `--trackers ${address} --data-dir ${disk.folder}`;
  const trackerLine = `job-tracker --listen ${address} --lost-after 1h`;
  const gatewayLine = `job-client --listen ${through} ${common} --node-id g --submit-timeout 300ms`;
  const workerLine = `task-tracker ${common} --group shop --runners runners.mjs`;
  const [tracker, gateway, worker] = [start(trackerLine), start(gatewayLine), start(workerLine)];
  await Promise.all([tracker.address(), gateway.address()]);
  const client = new JobClient({ gateway: through, submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  const job = (task_id: string): { task_id: string; node_group: string } => ({ task_id, node_group: 'shop' });
  const finished = await client.submit(job('finished'));
  await worker.says('runs finished.');
  tracker.kill();
  await tracker.exited();
  writeFileSync(join(folder, 'gate'), '');
  await eventually(() => worker.logged('failstore.stored').length > 0);
  const stored = await client.submit(job('stored'));
  // A kill leaves the log of SQLite behind, and a stop does not.
  worker.kill();
  await Promise.all([worker.exited(), gateway.stop()]);

  disk.fill(0);
  const [fullGateway, fullWorker] = [start(gatewayLine), start(workerLine)];
  await fullGateway.address();
  await expect(client.submit(job('refused'))).rejects.toMatchObject({ reason: 'FAIL_STORE_FULL' });
  await start(trackerLine).address();
  await Promise.all([client.wait(finished), client.wait(stored)]);
  await eventually(() => fullGateway.logged('failstore.drained').length > 0);
  await client.wait(await eventually(() => client.submit(job('new'))));
  await fullWorker.says('runs new.');
  expect(fullWorker.output.match(/runs \w+\./g)).toEqual(['runs stored.', 'runs new.']);
});
