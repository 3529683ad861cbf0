// System parts: none.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const runners = `export const runners = {
  hang: ({ attempt }) => {
    console.log('attempt', attempt);
    return attempt < 3 ? new Promise(() => {}) : 'done';
  },
};`;

it('a run that hangs goes to the next worker after --lost-after, and after --shutdown-grace', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-grace-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'runners.mjs'), runners);
  const start = (name: string, words: string): ServiceProcess => {
    const service = new ServiceProcess([...words.split(' '), '--data-dir', join(folder, name)]);
    onTestFinished(() => service.kill());
    return service;
  };
  const address = await start('tracker', 'job-tracker --listen 127.0.0.1:0 --lost-after 1s').address();
  const options = `--trackers ${address} --group shop --runners ${join(folder, 'runners.mjs')} --shutdown-grace 0s`;
  const startWorker = (name: string): ServiceProcess => start(name, `task-tracker ${options} --node-id ${name}`);
  const client = new JobClient({ trackers: [address], dataDir: join(folder, 'client') });
  onTestFinished(() => client.close());
  const { instance_id } = await client.submit({ task_id: 'a', node_group: 'shop', type: 'hang' });

  const killed = startWorker('killed');
  await killed.says('attempt 1');
  killed.kill();
  const stopped = startWorker('stopped');
  await stopped.says('attempt 2');
  await stopped.stop();
  expect(stopped.ended).toEqual({ code: 0, signal: null });
  await startWorker('last').says('attempt 3');
  expect(await client.wait({ node_group: 'shop', instance_id })).toMatchObject({ message: 'done' });
});
