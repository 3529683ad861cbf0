// System parts: none.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { jobType } from '../../services/task-tracker/job-type.ts';
import { lastingPort } from '../kit/ports.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { sized, storesFor } from '../kit/sized.ts';
import { buildRelease } from './build-release.ts';
import { releasesWith, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { postponeDeadlines, restored } from './restore.ts';
import { runOf, untilState } from './scenario-batches.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { hashedJobs, onlyWaiting, startMarkWorker } from './scenario-marks.ts';
import { effects } from './scenario-state.ts';
import { type ListedJob, type Printed, Services } from './services.ts';

const lts = new Release();
const allJobs = 'job list --limit 1000';

/** Leaves out what only the worker knows, and the deadlines that the test has postponed. */
function storedFields(job: ListedJob): object {
  const passing = job.state === 'INSTANCE_STATE_WAITING' ? ['due_at'] : ['progress', 'progress_text'];
  return Object.fromEntries(Object.entries(job).filter(([name]) => !passing.includes(name)));
}

async function expectWhole(services: Services, printed: Printed): Promise<void> {
  const jobs = (printed[allJobs] as ListedJob[]).map(storedFields);
  expect(await services.printAll(Object.keys(printed))).toMatchObject({ ...printed, [allJobs]: jobs });
}

async function expectHashedFound(client: JobClient): Promise<void> {
  const { schedule } = hashedJobs(jobType);
  expect(await client.get(runOf('北京科技'))).toMatchObject({
    state: 'INSTANCE_STATE_EXECUTING',
    job: { task_id: '____-b94eb5e2962003fbf3fd9e20' },
  });
  expect(await client.submit(schedule)).toMatchObject({ outcome: 'SUBMIT_OUTCOME_DUPLICATE_IGNORED' });
}

/** The jobs behind the holds get their chance, while the workers of the step and of the part are still missing. */
async function expectKeysHeld(services: Services, client: JobClient): Promise<void> {
  for (const node_group of ['work', 'shop']) await client.run({ node_group, task_id: 'probe', type: 'probe' });
  expect([...effects(services, 'cancelled next'), ...effects(services, 'retrying next')]).toEqual([]);
}

async function expectKeysFreed(client: JobClient): Promise<void> {
  await untilState(client, { node_group: 'shop', task_id: 'behind-cancelled' }, 'SUCCEEDED');
  await untilState(client, runOf('behind-retrying'), 'SUCCEEDED');
  await client.runNow(runOf('retrying'));
  await untilState(client, runOf('retrying'), 'SUCCEEDED');
}

async function expectKeptOutcomes(client: JobClient): Promise<void> {
  for (const { task_id } of onlyWaiting)
    expect((await untilState(client, runOf(task_id), 'SUCCEEDED')).message).toBe('kept outcome');
}

/** The runs that only a worker of 0.25.0 can finish, each with the reason in its error. */
const refused = {
  'unnamed-live': /^part 1 of run \S+ has only its position/,
  'unnamed-failed': /^part 1 of run \S+ has only its position/,
  'unnamed-retried': /^part 1 of run \S+ has only its position/,
  'wait-live': /needs waitForParts/,
  'wait-failed': /needs waitForParts/,
};

async function retryFailed(client: JobClient, task: string): Promise<void> {
  const { instance_id } = await client.get(runOf(task));
  await client.retry({ instance_id, only_failed: true });
}

async function expectRefused(client: JobClient): Promise<void> {
  const { run_state: state } = await client.get(runOf('wait-live'));
  for (const task of ['unnamed-failed', 'unnamed-retried', 'wait-failed']) await retryFailed(client, task);
  await client.signal(runOf('wait-live'), 'go');
  for (const [task, reason] of Object.entries(refused)) {
    const { message } = await untilState(client, runOf(task), 'FAILED');
    expect(message).toMatch(reason);
    expect(message).toContain('--only-failed on a worker of 0.25.0');
  }
  expect(state?.checkpoint).toContain('waitForParts #1');
  expect((await client.get(runOf('wait-live'))).run_state?.checkpoint).toBe(state?.checkpoint);
}

/** Follows the advice of the errors. Returns the effects. */
async function finishOnFormerWorker(services: Services, client: JobClient): Promise<string[]> {
  const before = effects(services, '').filter(Boolean).length;
  const former = new Services({ ...services.options, release: new Release(buildRelease('3089d245')) });
  onTestFinished(() => former.killAll());
  await startMarkWorker(former, 'plain');
  for (const task of Object.keys(refused)) await retryFailed(client, task);
  for (const task of Object.keys(refused)) await untilState(client, runOf(task), 'SUCCEEDED');
  return effects(services, '').filter(Boolean).slice(before).toSorted();
}

async function finishOtherRuns(client: JobClient): Promise<void> {
  for (const task of ['chunks', '北京科技', '上海科技']) await untilState(client, runOf(task), 'SUCCEEDED');
  await untilState(client, { node_group: 'bank', task_id: 'unread' }, 'SUCCEEDED');
}

/** Only what was cut off, has failed or had not begun. No runner of an at-most-once run is among it. */
const effectsAfterUpgrade = [
  ...onlyWaiting.map(({ task_id }) => `${task_id} part`),
  'chunks count 140000',
  'unread A-17',
  'cancelled next',
  'retrying part',
  'retrying next',
  'retrying attempt 2',
  '"北京科技"',
  '"上海科技"',
];

const effectsOnFormerWorker = [
  'unnamed-failed last',
  'unnamed-live last',
  'unnamed-retried last',
  'wait-failed close a+b',
  'wait-live close a+b',
];

describe.each(releasesWith('marks'))('marked runs, holds on keys and parts without names of release %s', (release) => {
  it.each(storesFor('sqlite'))('continue on %s, and repeat no finished work', async (kind) => {
    const { folder, printed: recorded } = unpack(release, `marks-${kind}`);
    const { writtenAt, ...printed } = recorded;
    onTestFinished(() => rmSync(folder, { recursive: true }));
    // Otherwise the dump counts as a store that went back in time, which ends the at-most-once run on a worker as LOST.
    const asUnmoved = kind === 'postgres' ? 'UPDATE meta SET lineage = NULL;' : '';
    const store = await restored(kind, folder, asUnmoved + postponeDeadlines(kind, Number(writtenAt)));
    const address = `127.0.0.1:${await lastingPort()}`;
    const services = new Services({ release: lts, folder, gates: join(folder, 'gates'), store, address });
    onTestFinished(() => services.killAll());
    await startDurableTracker(services);
    const client = new JobClient({ trackers: [address] });
    onTestFinished(() => client.close());
    const before = effects(services, '').filter(Boolean);
    await expectWhole(services, printed);
    await expectHashedFound(client);

    const start = (...names: Parameters<typeof startMarkWorker>[1][]): Promise<ServiceProcess[]> =>
      Promise.all(names.map((name) => startMarkWorker(services, name)));
    const workers = await start('plain', 'billing', 'shop');
    await expectKeysHeld(services, client);
    workers.push(...(await start('parts', 'bank-new')));
    await expectKeysFreed(client);
    await expectKeptOutcomes(client);
    await finishOtherRuns(client);
    await expectRefused(client);

    expect(effects(services, '').filter(Boolean).slice(before.length).toSorted()).toEqual(
      effectsAfterUpgrade.toSorted(),
    );
    expect(effects(services, 'retrying').slice(2)).toEqual(['retrying part', 'retrying next', 'retrying attempt 2']);
    // Building the former release takes too long for CI.
    if (sized(false, true)) {
      await Promise.all(workers.map((worker) => worker.stop()));
      expect(await finishOnFormerWorker(services, client)).toEqual(effectsOnFormerWorker);
    }
    expect(await lts.lts('store', 'check', '--data-dir', folder, ...store)).toMatchObject({ code: 0 });
  });
});
