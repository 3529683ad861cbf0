// System parts: none.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { jobType } from '../../services/task-tracker/job-type.js';
import { lastingPort } from '../kit/ports.js';
import { storesFor } from '../kit/sized.js';
import { releasesWith, unpack } from './fixtures.js';
import { Release } from './release.js';
import { postponeDeadlines, restored } from './restore.js';
import { runOf, untilState } from './scenario-batches.js';
import { startDurableTracker } from './scenario-durable.js';
import { hashedJobs, onlyWaiting, startMarkWorker } from './scenario-marks.js';
import { effects } from './scenario-state.js';
import { type ListedJob, type Printed, Services } from './services.js';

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
  const { job, schedule } = hashedJobs(jobType);
  expect(await client.get(runOf('北京科技'))).toMatchObject({
    state: 'INSTANCE_STATE_EXECUTING',
    job: { task_id: job.task_id },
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

async function finishOtherRuns(client: JobClient): Promise<void> {
  const failed = ['unnamed-failed', 'unnamed-retried', 'wait-failed'];
  for (const task of failed) {
    const { instance_id } = await client.get(runOf(task));
    await client.retry({ instance_id, only_failed: true });
  }
  await client.signal(runOf('wait-live'), 'go');
  for (const task of [...failed, 'unnamed-live', 'wait-live', 'chunks', '北京科技', '上海科技'])
    await untilState(client, runOf(task), 'SUCCEEDED');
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
  'unnamed-live last',
  'unnamed-failed last',
  'unnamed-retried last',
  'wait-live close a+b',
  'wait-failed close a+b',
  '"北京科技"',
  '"上海科技"',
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

    await Promise.all((['plain', 'billing', 'shop'] as const).map((name) => startMarkWorker(services, name)));
    await expectKeysHeld(services, client);
    await Promise.all((['parts', 'bank-new'] as const).map((name) => startMarkWorker(services, name)));
    await expectKeysFreed(client);
    await expectKeptOutcomes(client);
    await finishOtherRuns(client);

    expect(effects(services, '').filter(Boolean).slice(before.length).toSorted()).toEqual(
      effectsAfterUpgrade.toSorted(),
    );
    expect(effects(services, 'retrying').slice(2)).toEqual(['retrying part', 'retrying next', 'retrying attempt 2']);
    expect(await lts.lts('store', 'check', '--data-dir', folder, ...store)).toMatchObject({ code: 0 });
  });
});
