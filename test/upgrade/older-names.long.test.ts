/** Names beside nodes of 0.24.0, which know only basic characters and take 0012 for 12. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { Outcome, type Runners, TaskTracker } from '../../services/task-tracker/index.js';
import { eventually } from '../kit/eventually.js';
import { startPostgres } from '../kit/postgres.js';
import type { ServiceProcess } from '../kit/service-process.js';
import { buildRelease } from './build-release.js';
import { Release } from './release.js';

const [old, current] = [new Release(buildRelease('2c11fb1c')), new Release()];
const node_group = 'g';

interface Site {
  folder: string;
  /** Starts a tracker, and returns when it serves. */
  startTracker: (release: Release, nodeId: string) => Promise<ServiceProcess>;
}

async function openSite(): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-older-names-'));
  const postgres = await startPostgres();
  onTestFinished(async () => {
    await postgres.stop();
    rmSync(folder, { recursive: true });
  });
  const store = ['--store', 'postgres', '--registry', 'postgres', '--postgres-url', postgres.url, '--partitions', '1'];
  const startTracker: Site['startTracker'] = async (release, nodeId) => {
    const own = ['--listen', '127.0.0.1:0', '--node-id', nodeId, '--data-dir', join(folder, nodeId)];
    const tracker = release.start('job-tracker', ...store, ...own);
    onTestFinished(async () => {
      await tracker.stop();
    });
    await tracker.address();
    return tracker;
  };
  return { folder, startTracker };
}

/** Starts a tracker of each release, of which the new one has the partition. The old one could not open a migrated store. */
async function startBoth({ startTracker }: Site): Promise<{ first: ServiceProcess; older: ServiceProcess }> {
  const older = await startTracker(old, 'old');
  const first = await startTracker(current, 'new');
  const target = ['--target', await older.address()];
  await eventually(() => current.json('node', 'drain', 'old', ...target));
  await first.says('owner.taken');
  await current.json('node', 'undrain', 'old', ...target);
  return { first, older };
}

function connect(trackers: string[]): JobClient {
  const client = new JobClient({ trackers, log: false, submitTimeout: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

it('parts with padded names run once while their run moves between the releases', async () => {
  const site = await openSite();
  const { first, older } = await startBoth(site);
  const trackers = await Promise.all([first.address(), older.address()]);
  const client = connect(trackers);
  const ran: string[] = [];
  const runners: Runners = {
    default: ({ job }) => void ran.push(job.taskId),
    // Each signal wakes the run, which then gives its parts again.
    month: async ({ runParts, signals }) => {
      const names = signals['third'] === undefined ? ['0012', '13'] : ['0012', '13', '013'];
      await runParts(
        'accounts',
        names.map((name) => ({ name })),
      );
      return signals['third'] === undefined ? Outcome.sleep() : 'done';
    },
  };
  const worker = new TaskTracker({ trackers, nodeGroup: node_group, runners, dataDir: false, log: false });
  onTestFinished(() => worker.drain());
  await worker.start();
  await eventually(async () => (await current.lts('node', 'list', '--target', trackers[0])).out.includes('0.24.0'));
  const wide = { task_id: '订单-17', node_group: 'idle' };
  const refusal = await current.lts(
    'job',
    'submit',
    '--task-id',
    wide.task_id,
    '--group',
    'idle',
    '--target',
    trackers[0],
  );
  expect(refusal.out + refusal.err).toContain('needs all JobTrackers on version 0.25.0');

  const run = await client.submit({ task_id: 'month', node_group, type: 'month' });
  const asleep = (attempts: number): Promise<boolean> =>
    eventually(async () => {
      const { state, attempt } = await client.get(run);
      return state === 'INSTANCE_STATE_WAITING' && attempt >= attempts;
    });
  await asleep(1);
  await first.stop();
  await eventually(() => client.signal(run, 'second'));
  await asleep(2);
  await site.startTracker(current, 'newer');
  // The client and the worker learn of it only from the older tracker.
  await eventually(async () => (await current.lts('node', 'list', '--target', trackers[1])).out.includes('newer'));
  await older.stop();
  await eventually(async () => (await client.submit(wide)).outcome === 'SUBMIT_OUTCOME_ACCEPTED');
  await client.signal(run, 'third');
  await client.wait(run);
  expect(ran.toSorted()).toEqual(['0012', '013', '13']);
});

it('a workflow with steps in another script waits for an agent that knows such names', async () => {
  const { folder, startTracker } = await openSite();
  const address = await (await startTracker(current, 'new')).address();
  const client = connect([address]);
  const startAgent = (release: Release, nodeId: string): void => {
    const options = ['--trackers', address, '--group', node_group, '--node-id', nodeId, '--allow-programs', 'pwd'];
    const agent = release.start('agent', ...options, '--data-dir', join(folder, nodeId));
    onTestFinished(async () => {
      await agent.stop();
    });
  };
  const workflowOf = (name: string) => ({ steps: [{ name, job: { script: { program: 'pwd' } } }] });
  startAgent(old, 'old');
  const wide = await client.submit({ task_id: 'wide', node_group, workflow: workflowOf('下载') });
  await client.run({ task_id: '日结', node_group, workflow: workflowOf('download') });
  expect(await client.get(wide)).toMatchObject({ state: 'INSTANCE_STATE_READY', attempt: 0 });
  startAgent(current, 'current');
  expect((await client.wait(wide)).state).toBe('INSTANCE_STATE_SUCCEEDED');
});

it('a part in another group waits for the update of all trackers, and for a worker that knows its proxy', async () => {
  const site = await openSite();
  const { first, older } = await startBoth(site);
  const address = await first.address();
  const client = connect([address]);
  const options = ['--trackers', address, '--group', node_group, '--node-id', 'old', '--allow-programs', 'pwd'];
  const agent = old.start('agent', ...options, '--data-dir', join(site.folder, 'agent'));
  onTestFinished(async () => {
    await agent.stop();
  });
  const sent: string[] = [];
  const parts = ['a@x', 'b@x'].map((name) => ({ name, as_job: true, node_group: 'mail', type: 'mail' }) as const);
  const runners: Runners = {
    month: async ({ runParts }) => (await runParts('mails', parts)).failed,
    mail: ({ job }) => void sent.push(job.taskId.slice(-3)),
  };
  for (const nodeGroup of [node_group, 'mail']) {
    const worker = new TaskTracker({ trackers: [address], nodeGroup, runners, dataDir: false, log: false });
    onTestFinished(() => worker.drain());
    await worker.start();
  }
  await eventually(async () =>
    /old.*0\.24\.0[^]*old.*0\.24\.0/.test((await current.lts('node', 'list', '--target', address)).out),
  );
  const month = { task_id: 'month', node_group, type: 'month' };
  await expect(client.run(month)).rejects.toThrow('need JobTrackers and gateways of 0.25.0');
  expect(sent).toEqual([]);

  await older.stop();
  const run = await client.run({ ...month, max_retry_times: 100, retry_policy: { delay: 200 } });
  expect([run.message, sent.toSorted()]).toEqual(['0', ['a@x', 'b@x']]);
  const { instances } = await client.list({ parent: run.instance_id });
  expect(instances.map((proxy) => proxy.last_task_tracker === 'old')).toEqual([false, false]);
});
