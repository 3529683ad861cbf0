import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Scheduler, type SchedulerOptions } from '../../../services/embedded/index.ts';
import { JobClient, type JobInput } from '../../../services/job-client/index.ts';
import { DoNotRetry, Postpone, type Runners, withHooks } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { played } from '../../kit/played.ts';

const free = '127.0.0.1:0';
const ports = { ports: true, settings: { listen: free, trackerListen: free, consoleListen: free } };

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-embedded-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function start(options: SchedulerOptions): Promise<Scheduler> {
  const lts = await Scheduler.start(options);
  onTestFinished(() => lts.drain());
  return lts;
}

const runners: Runners = {
  flaky: ({ attempt }) => (attempt < 3 ? new RangeError('not yet') : 'third time'),
  refuses: () => new DoNotRetry('never'),
  sleeps: async ({ checkpoint, save }) => checkpoint ?? save('rested').then(() => new Postpone(20)),
  echo: ({ job, inputs, shard }) => [job.text(), inputs, shard.index],
  splits: ({ addParts }) =>
    addParts([
      { name: '1', type: 'echo' },
      { name: '2', type: 'refuses' },
    ]),
};
const retry_policy = { delay: 10 };
const scenarios: Partial<JobInput>[] = [
  { type: 'flaky', max_retry_times: 2, retry_policy },
  { type: 'flaky', max_retry_times: 1, retry_policy },
  { type: 'refuses', max_retry_times: 2 },
  { type: 'sleeps' },
  { type: 'splits' },
  { type: 'echo', sharding: { count: 3 } },
  { type: 'echo', payload: 'tick', repeat_interval: 100, repeat_count: 2, repeat_mode: 'FIXED_DELAY' },
  {
    workflow: {
      steps: [
        { name: 'a', job: { type: 'echo', payload: 'first' } },
        { name: 'rest', after: ['a'], job: { wait: { timeout: 20 } } },
        { name: 'b', after: ['a', 'rest'], job: { type: 'echo' } },
      ],
    },
  },
];

async function submitScenarios(client: JobClient): Promise<void> {
  for (const [n, job] of scenarios.entries()) await client.submit({ ...job, task_id: `t${n}`, node_group: 'g' });
}

/** Describes all runs with their steps and parts, without ids and times. */
async function runsOf(client: JobClient): Promise<string[]> {
  const { instances } = await client.list({ node_group: 'g' });
  return instances
    .map(({ job, state, attempt, message }) => `${job?.task_id} ${state} ${attempt} ${message.split('\n')[0]}`)
    .toSorted();
}

describe('the embedded scheduler', () => {
  it('gives the same runs behind a real gateway and without a port as the test scheduler', async () => {
    const test = await played({ workers: { g: runners } });
    await submitScenarios(test.client);
    await test.advance('1h');
    const expected = await runsOf(test.client);
    expect(expected).toContain('t0 INSTANCE_STATE_SUCCEEDED 3 third time');

    const open = await start({ dataDir: temporaryFolder(), workers: { g: runners }, ...ports });
    const closed = await start({ dataDir: temporaryFolder(), workers: { g: runners } });
    const outside = new JobClient({ gateway: open.gatewayAddress });
    onTestFinished(() => outside.close());
    for (const client of [outside, closed.client]) await submitScenarios(client);
    for (const client of [outside, closed.client]) {
      const hasEnded = (runs: string[]): boolean =>
        runs.length >= expected.length && runs.every((run) => /SUCCEEDED|FAILED/.test(run));
      await eventually(async () => hasEnded(await runsOf(client)));
      expect(await runsOf(client)).toEqual(expected);
    }
    expect((await fetch(open.consoleUrl ?? '')).status).toBe(200);
    expect([closed.gatewayAddress, closed.consoleUrl]).toEqual([undefined, undefined]);
    expect(closed.metrics()).toContain('lts_');
  });

  it('locks its folder, and keeps its jobs for the next start', async () => {
    const dataDir = temporaryFolder();
    const first = await start({ dataDir });
    const { instance_id } = await first.client.submit({ task_id: 't', node_group: 'g' });
    await expect(Scheduler.start({ dataDir })).rejects.toMatchObject({ reason: 'STORE_LOCKED' });
    await first.drain();
    await first.closed;
    // A failed start must free the folder.
    await expect(Scheduler.start({ dataDir, workers: { g: {} } })).rejects.toThrow('there is no runner');
    const { client } = await start({ dataDir, workers: [{ nodeGroup: 'g', runners: () => 'later', workThreads: 1 }] });
    await eventually(async () => (await client.get({ instance_id })).message === 'later');
  });

  it.each([
    [{}, 'dataDir: is missing'],
    [{ dataDir: 'x', settings: { runners: 'a.js' } }, 'settings.runners: there is no such option'],
    [{ dataDir: 'x', settings: { retention: 'long' } }, 'retention: '],
    [{ dataDir: 'x', settings: { access: 'access' } }, 'has no tokens'],
    [{ dataDir: 'x', ports: true, settings: { listen: '0.0.0.0:0' } }, 'insecure'],
  ])('refuses %j', async (options, message) => {
    await expect(Scheduler.start(options as SchedulerOptions)).rejects.toThrow(message);
  });
});

it('gives runners no stored job while the start hook of another worker runs', async () => {
  const dataDir = temporaryFolder();
  const first = await start({ dataDir });
  await first.client.submit({ task_id: 'left', node_group: 'a' });
  await first.drain();
  const events: string[] = [];
  const hooks = { start: () => delay(300), stop: () => void events.push('stop') };
  const lts = await start({ dataDir, workers: { a: () => void events.push('job'), b: withHooks(runners, hooks) } });
  events.push('started');
  await eventually(() => events.includes('job'));
  await lts.drain();
  expect(events).toEqual(['started', 'job', 'stop']);
});
