// System parts: postgres.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { jobType } from '../../services/task-tracker/job-type.ts';
import { lastingPort } from '../kit/ports.ts';
import { sized } from '../kit/sized.ts';
import { releasesWith, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';
import {
  cartItems,
  failedRuns,
  liveRuns,
  requested,
  runOf,
  type RunWithParts,
  typedJobs,
  unservedJobs,
  untilState,
} from './scenario-batches.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { effects, startRecordingWorker } from './scenario-state.ts';
import { type ListedJob, type Printed, Services } from './services.ts';

const lts = new Release();
const allJobs = 'job list --group work --limit 1000';

/** A store of a former release, which the present code has opened. */
interface Upgraded {
  services: Services;
  client: JobClient;
  /** The runs that the former release has listed. */
  stored: ListedJob[];
  /** Returns the effects with this prefix that runners have had since the upgrade. */
  newEffects: (prefix: string) => string[];
}

/** Leaves out what only the worker knows, and the state of a wait, which ends when the fixture is 366 days old. */
function storedFields(job: ListedJob): object {
  const passing = job.state === 'INSTANCE_STATE_WAITING' ? ['state'] : ['progress', 'progress_text'];
  return Object.fromEntries(Object.entries(job).filter(([name]) => !passing.includes(name)));
}

async function expectWhole({ services, stored }: Upgraded, printed: Printed): Promise<void> {
  expect(await services.printAll(Object.keys(printed))).toMatchObject({
    ...printed,
    [allJobs]: stored.map(storedFields),
  });
}

async function expectUnservedListed({ client }: Upgraded): Promise<void> {
  const { instances } = await client.list({ node_group: 'unserved', states: ['READY'], with_jobs: true });
  expect(Object.fromEntries(instances.map(({ job }) => [job?.task_id, job?.title]))).toEqual({
    'half-emoji': expect.stringMatching(/^Vielen Dank für alles /),
    healthy: unservedJobs[1]?.title,
  });
}

async function expectUnservedPolled({ services }: Upgraded): Promise<void> {
  const http = `127.0.0.1:${await lastingPort()}`;
  const options = `--listen 127.0.0.1:0 --http-listen ${http} --trackers ${services.options.address}`;
  await services.start(`job-client ${options}`).says(http);
  const reply = await fetch(`http://${http}/lts.v1.TaskService/TakeTasks`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ node_group: 'unserved', node_id: 'python', types: ['mail'], max_tasks: 10, wait: '20s' }),
  });
  expect(await reply.json()).toMatchObject({
    tasks: unservedJobs.map(({ task_id, title }) => ({ job: { task_id, title: title?.toWellFormed() } })),
  });
}

async function expectOnlyUnfinishedParts({ client, newEffects }: Upgraded, run: RunWithParts): Promise<void> {
  const { task_id, unfinished } = run;
  await untilState(client, runOf(task_id), 'SUCCEEDED');
  expect(newEffects(task_id).toSorted()).toEqual([
    `${task_id} close 0012=invoice-0012 007=invoice-007 13=invoice-13`,
    ...unfinished.map((name) => `${task_id} part ${name}`),
  ]);
}

async function retryFailedWork(client: JobClient, task: string): Promise<void> {
  const { instance_id } = await client.get(runOf(task));
  await client.retry({ instance_id, only_failed: true });
}

async function expectParts(upgraded: Upgraded, partIds: readonly string[][]): Promise<void> {
  for (const run of liveRuns) await expectOnlyUnfinishedParts(upgraded, run);
  expect(await livePartIds(upgraded.client)).toEqual(partIds);
  for (const { task_id } of failedRuns) await retryFailedWork(upgraded.client, task_id);
  for (const run of failedRuns) await expectOnlyUnfinishedParts(upgraded, run);
}

function livePartIds(client: JobClient): Promise<string[][]> {
  const idsOf = async ({ task_id }: RunWithParts): Promise<string[]> => {
    const { instance_id: parent } = await client.get(runOf(task_id));
    const { instances } = await client.list({ node_group: 'work', parent });
    expect(instances).toHaveLength(3);
    return instances.map(({ job, instance_id }) => `${job?.task_id} ${instance_id}`).toSorted();
  };
  return Promise.all(liveRuns.map(idsOf));
}

async function expectJournals({ services, client, newEffects }: Upgraded): Promise<void> {
  await client.signal(runOf('journal-waits'), 'go');
  await retryFailedWork(client, 'journal-failed');
  for (const task of ['journal-waits', 'journal-failed']) {
    await untilState(client, runOf(task), 'SUCCEEDED');
    const [hashLine = ''] = effects(services, `${task} hash`);
    expect(newEffects(task)).toEqual([hashLine.replace(' hash ', ' close ')]);
  }
}

async function expectMessages({ client, newEffects }: Upgraded): Promise<void> {
  const cart = runOf('cart');
  expect((await client.messages.unread(cart)).map(({ value }) => value)).toEqual(['milk', 'Käse']);
  // The run ignores the ids that it has, whether it has received them or not.
  for (const [id, value] of Object.entries({ ...cartItems, e: 'rice' }))
    await client.messages.send(cart, 'item', value, { id });
  await client.messages.send(cart, 'checkout');
  await client.signal(cart, 'go');
  await untilState(client, cart, 'SUCCEEDED');
  expect(newEffects('cart')).toEqual([
    'cart reserve c milk',
    'cart reserve d Käse',
    'cart reserve e rice',
    'cart close tea 茶 milk Käse rice',
  ]);
}

async function expectRequestIds({ client, stored, newEffects }: Upgraded): Promise<void> {
  for (const job of [...Object.values(requested), typedJobs(jobType).requested]) {
    const { instance_id } = await client.get({ node_group: 'work', request_id: job.request_id ?? '' });
    expect(stored.map((run) => run.instance_id)).toContain(instance_id);
    // A warning would say that the content differs from the stored one.
    expect(await client.submit(job)).toMatchObject({ instance_id, outcome: 'SUBMIT_OUTCOME_ACCEPTED', message: '' });
  }
  const waiting = { node_group: 'work', request_id: requested.waiting.request_id };
  await client.runNow(waiting);
  await untilState(client, waiting, 'SUCCEEDED');
  expect(newEffects('mail')).toEqual(['mail reminder']);
}

async function expectErased({ client, newEffects }: Upgraded): Promise<void> {
  const run = await client.get(runOf('erased'));
  expect(run).toMatchObject({ erased: true, state: 'INSTANCE_STATE_FAILED', message: '' });
  expect(run.job?.payload).toHaveLength(0);
  await expect(client.retry({ instance_id: run.instance_id })).rejects.toMatchObject({ reason: 'RUN_ERASED' });
  expect(newEffects('erased')).toEqual([]);
}

async function expectTypedJobs({ client, stored, newEffects }: Upgraded): Promise<void> {
  for (const job of typedJobs(jobType).waiting) {
    const { outcome, existing_instance_id: instance_id } = await client.submit(job);
    expect(outcome).toBe('SUBMIT_OUTCOME_DUPLICATE_IGNORED');
    expect(stored.map((run) => run.instance_id)).toContain(instance_id);
    await client.runNow({ instance_id });
    expect((await untilState(client, { instance_id }, 'SUCCEEDED')).job?.limit_key).toBe(job.limit_key);
  }
  expect(newEffects('invoice')).toEqual(['invoice "北京科技"', 'invoice "北京科技"']);
}

async function expectTypedSchedules({ client }: Upgraded): Promise<void> {
  const { declared } = typedJobs(jobType);
  const { changes } = await client.apply({ ...declared, revision: declared.revision + 1 });
  expect(changes.map(({ outcome }) => outcome)).toEqual(declared.jobs.map(() => 'DEFINITION_OUTCOME_UNCHANGED'));
}

// CI takes the oldest, whose stores pass the most migrations.
const releases = releasesWith('batches').slice(0, sized(1, Infinity));

describe.each(releases)('batches, chunks, messages and request ids of release %s', (release) => {
  it.each(['sqlite', 'postgres'] as const)('continue on %s, and repeat no finished work', async (kind) => {
    const { folder, printed } = unpack(release, `batches-${kind}`);
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [store, address] = [await restored(kind, folder), `127.0.0.1:${await lastingPort()}`];
    const services = new Services({ release: lts, folder, gates: join(folder, 'gates'), store, address });
    onTestFinished(() => services.killAll());
    await startDurableTracker(services);
    const client = new JobClient({ trackers: [address] });
    onTestFinished(() => client.close());
    const before = effects(services, '').filter(Boolean);
    const newEffects = (prefix: string): string[] =>
      effects(services, prefix).slice(before.filter((line) => line.startsWith(prefix)).length);
    const upgraded: Upgraded = { services, client, stored: printed[allJobs] as ListedJob[], newEffects };
    await expectWhole(upgraded, printed);
    await expectUnservedListed(upgraded);
    await expectUnservedPolled(upgraded);
    const partIds = await livePartIds(client);

    startRecordingWorker(services, 'batch-runners.js');
    await expectParts(upgraded, partIds);
    await expectJournals(upgraded);
    await expectMessages(upgraded);
    await expectRequestIds(upgraded);
    await expectErased(upgraded);
    await expectTypedJobs(upgraded);
    await expectTypedSchedules(upgraded);
    expect(await lts.lts('store', 'check', '--data-dir', folder, ...store)).toMatchObject({ code: 0 });
  });
});
