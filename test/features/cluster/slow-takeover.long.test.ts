// System parts: java, zookeeper.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

const runners = `import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
export const runners = {
  hold: async ({ attempt, signal }) => {
    appendFileSync('effects', 'start ' + attempt + '\\n');
    while (!existsSync('gate')) await setTimeout(20, undefined, { signal });
    appendFileSync('effects', 'end ' + attempt + '\\n');
  },
};`;

it('keeps a job running through a takeover that takes longer than 15 s', async (test) => {
  const zookeeper = await ZooKeeperServer.start({ tickMs: 2_000 });
  test.onTestFinished(() => zookeeper.stop());
  const { folder, start } = ownServices(test);
  writeFileSync(join(folder, 'runners.mjs'), runners);
  const line = `job-tracker --listen 127.0.0.1:0 --zookeeper ${zookeeper.connect} --session-timeout 30s`;
  const owner = start(`${line} --node-id a`);
  const first = await owner.address();
  const direct = new JobClient({ trackers: [first], submitTimeout: 60_000 });
  test.onTestFinished(() => direct.close());
  const job = await direct.submit({ task_id: 'long', node_group: 'shop', type: 'hold', on_worker_loss: 'FAIL' });
  const second = await start(`${line} --node-id b`).address();
  start(`task-tracker --trackers ${first},${second} --group shop --runners runners.mjs`);
  await eventually(() => existsSync(join(folder, 'effects')));

  owner.kill();
  const client = new JobClient({ trackers: [second], submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  const hasty = start(`${line} --node-id c --lost-after 15s`);
  await eventually(() => client.submit({ task_id: 'probe', node_group: 'other' }));
  writeFileSync(join(folder, 'gate'), '');
  await client.wait({ node_group: 'shop', instance_id: job.instance_id });
  expect(readFileSync(join(folder, 'effects'), 'utf8')).toBe('start 1\nend 1\n');
  expect(owner.logged('settings.risky')).toEqual([]);
  expect(hasty.logged('settings.risky')).toHaveLength(1);
});
