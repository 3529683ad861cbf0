/** Keys under keys, with real workers of 0.25.0 beside those of this release. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { eventually } from '../kit/eventually.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { buildRelease } from './build-release.ts';
import { Release } from './release.ts';

const [old, current] = [new Release(buildRelease('3089d245')), new Release()];

/** `chain` adds a part with the key k in the next group of its payload. `gate` runs until its file is deleted. */
const runnersText = `import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
const runners = {
  chain: async ({ job, runParts }) => {
    const [node_group, ...rest] = job.json();
    if (!node_group) return 'end';
    const part = { name: 'next', as_job: true, type: 'chain', limit_key: 'k', node_group, payload: JSON.stringify(rest) };
    for await (const { result } of (await runParts('all', [part])).results()) return result;
  },
  gate: async ({ job }) => {
    writeFileSync(job.text(), '');
    while (existsSync(job.text())) await setTimeout(20);
  },
}; export default runners;`;

interface Site {
  client: JobClient;
  folder: string;
  startWorker: (release: Release, group: string) => ServiceProcess;
}

async function openSite(): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-key-depths-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const start = (release: Release, service: string, ...options: string[]): ServiceProcess => {
    const started = release.start(service, '--data-dir', mkdtempSync(join(folder, service)), ...options);
    onTestFinished(async () => {
      await started.stop();
    });
    return started;
  };
  const runners = join(folder, 'runners.mjs');
  writeFileSync(runners, runnersText);
  const address = await start(current, 'job-tracker', '--listen', '127.0.0.1:0').address();
  const client = new JobClient({ trackers: [address] });
  onTestFinished(() => client.close());
  for (const node_group of ['old', 'new']) await client.limits.setGroup({ node_group, key_max_running: 1 });
  const startWorker: Site['startWorker'] = (release, group) =>
    start(release, 'task-tracker', '--trackers', address, '--group', group, '--runners', runners);
  return { client, folder, startWorker };
}

it('no chain of parts with one key deadlocks, wherever a worker of 0.25.0 passes it on', async () => {
  const { client, startWorker } = await openSite();
  startWorker(old, 'old');
  startWorker(current, 'new');
  for (const chain of ['old new new new', 'new new old new new new', 'new old old new old new']) {
    const [node_group = '', ...rest] = chain.split(' ');
    const run = await client.run({
      task_id: chain,
      node_group,
      type: 'chain',
      limit_key: 'k',
      payload: JSON.stringify(rest),
    });
    expect(run.message).toBe('end');
  }
});

it.each([
  ['0.25.0', old, current],
  ['this release', current, old],
])('a workflow with keyed steps that %s has begun goes on under the other release', async (_name, first, second) => {
  const { client, folder, startWorker } = await openSite();
  const gate = join(folder, 'gate');
  const steps = [
    { name: 'far', job: { node_group: 'new', type: 'gate', limit_key: 'k', payload: gate } },
    { name: 'near', after: 'far', job: { type: 'chain', limit_key: 'k', payload: '["old"]' } },
  ];
  startWorker(current, 'new');
  const coordinator = startWorker(first, 'old');
  const run = await client.submit({ task_id: 'flow', node_group: 'old', limit_key: 'k', workflow: { steps } });
  await eventually(() => existsSync(gate));
  await coordinator.stop();
  startWorker(second, 'old');
  await eventually(async () => (await client.get(run)).attempt === 2);
  rmSync(gate);
  expect((await client.wait(run)).state).toBe('INSTANCE_STATE_SUCCEEDED');
});
