import type * as Library from '../../services/job-client/index.ts';
import type * as TypedLibrary from '../../services/task-tracker/job-type.ts';
import { eventually } from '../kit/eventually.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { runOf, untilState } from './scenario-batches.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { effects, libraryUrl, startRecordingWorker } from './scenario-state.ts';
import type { Printed, Services } from './services.ts';

const dayMs = 86_400_000;
const atMostOnce = { on_worker_loss: 'FAIL' } as const;
/** Only the worker that is stopped has this tag, so these runs stay READY. */
const onBillingWorker = { placement: { tags: ['billing'] } };

/** At-most-once runs whose runners have returned, and which only wait for their parts. */
export const onlyWaiting: (Library.JobInput & { task_id: string })[] = [
  { ...runOf('waits-executing'), ...atMostOnce, type: 'returns' },
  { ...runOf('waits-ready'), ...atMostOnce, ...onBillingWorker, type: 'returns' },
  { ...runOf('waits-with-chunks'), ...atMostOnce, ...onBillingWorker, type: 'returns-with-chunks' },
  {
    ...runOf('waits-last'),
    ...atMostOnce,
    ...onBillingWorker,
    type: 'returns',
    repeat_interval: dayMs,
    repeat_count: -1,
  },
];

/** The options of each worker. */
const workers = {
  billing: '--group work --work-threads 32 --tags billing',
  plain: '--group work --work-threads 32',
  parts: '--group work --work-threads 32 --tags parts',
  shop: '--group shop --shutdown-grace 0s',
  'bank-old': '--group bank',
  'bank-new': '--group bank --work-threads 1 --stop-wait 1h',
};

export async function startMarkWorker(services: Services, name: keyof typeof workers): Promise<ServiceProcess> {
  const worker = startRecordingWorker(services, 'mark-runners.js', `--node-id ${name} ${workers[name]}`);
  await worker.says(' works as ');
  return worker;
}

/** Makes a job and a schedule whose task ids are hashed, with the `jobType` of a release. */
export function hashedJobs(jobType: typeof TypedLibrary.jobType): Record<'job' | 'schedule', Library.NewJob> {
  const type = jobType<string>({ type: 'slow', node_group: 'work', task_id: (company) => company });
  return {
    job: type.job('北京科技'),
    schedule: type.job('上海科技', { cron_expression: '@yearly', start_time: Date.UTC(2090, 0, 1) }),
  };
}

async function untilEffects(services: Services, prefix: string, count = 1): Promise<void> {
  await eventually(() => effects(services, prefix).length === count, { what: prefix });
}

/** Stops the worker that has called the runners. Another one takes the run that demands no tag. */
async function leaveOnlyWaiting(services: Services, client: Library.JobClient): Promise<void> {
  const worker = await startMarkWorker(services, 'billing');
  for (const job of onlyWaiting) await client.submit(job);
  for (const { task_id } of onlyWaiting) await untilEffects(services, `${task_id} runner`);
  await client.schedules.delete(runOf('waits-last'));
  await worker.stop();
  await startMarkWorker(services, 'plain');
  await untilState(client, runOf('waits-executing'), 'EXECUTING');
  await startMarkWorker(services, 'parts');
  for (const { task_id } of onlyWaiting) await untilEffects(services, `${task_id} part`);
}

/** Submits a run that has the only place of its key, and a job that waits behind it. */
async function fillKey(
  client: Library.JobClient,
  key: Record<'node_group' | 'limit_key', string>,
  job: Partial<Library.JobInput>,
): Promise<Library.RunName> {
  await client.limits.setKey({ ...key, max_running: 1 });
  const { instance_id } = await client.submit({ ...key, task_id: key.limit_key, ...job });
  await client.submit({ ...key, task_id: `behind-${key.limit_key}`, type: 'record', payload: `${key.limit_key} next` });
  return { instance_id };
}

/** Cancels a workflow between two workers, so that it ends while its step is still stopping. */
async function leaveCancelledHold(services: Services, client: Library.JobClient): Promise<void> {
  const worker = await startMarkWorker(services, 'shop');
  const placement = { nodes: ['bank-new'], only_nodes: true };
  const steps = [{ name: 'pay', job: { node_group: 'bank', type: 'slow', payload: 'cancelled step', placement } }];
  const run = await fillKey(client, { node_group: 'shop', limit_key: 'cancelled' }, { workflow: { steps } });
  await untilEffects(services, 'cancelled step');
  await worker.stop();
  await client.cancel(run);
  await untilState(client, run, 'CANCELLED');
  await eventually(
    async () => (await client.list({ node_group: 'bank', states: ['CANCELLING'] })).instances.length === 1,
  );
}

async function leaveRetryingHold(services: Services, client: Library.JobClient): Promise<void> {
  const job = { type: 'retrying', max_retry_times: 1, retry_policy: { delay: 365.5 * dayMs, jitter: 0 } };
  const run = await fillKey(client, { node_group: 'work', limit_key: 'retrying' }, job);
  await untilEffects(services, 'retrying part');
  await untilState(client, run, 'WAITING');
}

/** The old worker cannot read the payload, and the step of the cancelled run has the only slot of the new one. */
async function leaveUnreadPayload(client: Library.JobClient): Promise<void> {
  const run = await client.submit({ node_group: 'bank', task_id: 'unread', type: 'order', payload_json: 'A-17' });
  await eventually(async () => (await client.get(run)).attempt === 1);
  await untilState(client, run, 'READY');
}

async function leaveParts(services: Services, client: Library.JobClient): Promise<void> {
  await client.submit({ ...runOf('unnamed-live'), type: 'unnamed', payload: 'slow' });
  await client.submit({ ...runOf('unnamed-failed'), type: 'unnamed', payload: 'failing' });
  await client.submit({ ...runOf('wait-live'), type: 'stored-wait', payload: 'wait' });
  await client.submit({ ...runOf('wait-failed'), type: 'stored-wait' });
  for (const task of ['unnamed-failed', 'wait-failed']) await untilState(client, runOf(task), 'FAILED');
  await untilEffects(services, 'wait-live part', 2);
  await untilState(client, runOf('wait-live'), 'WAITING');
  await untilEffects(services, 'unnamed-live last');
  const { instance_id: parent } = await client.get(runOf('unnamed-live'));
  await eventually(
    async () => (await client.list({ node_group: 'work', parent, states: ['SUCCEEDED'] })).instances.length === 2,
  );
}

/** Leaves a retry that has failed too. Only the parts of a retry are marked as having no names. */
async function leaveFailedRetry(client: Library.JobClient): Promise<void> {
  const first = await client.submit({ ...runOf('unnamed-retried'), type: 'unnamed', payload: 'failing' });
  const { instance_id } = await untilState(client, first, 'FAILED');
  await client.retry({ instance_id, only_failed: true });
  await untilState(client, runOf('unnamed-retried'), 'FAILED');
}

/** Leaves a job and a run of a schedule on workers, both under hashed task ids. */
async function leaveHashedRuns(services: Services, client: Library.JobClient): Promise<void> {
  const { jobType } = (await import(libraryUrl(services, 'task-tracker', 'job-type.js'))) as typeof TypedLibrary;
  for (const job of Object.values(hashedJobs(jobType))) await client.submit(job);
  await client.schedules.trigger(runOf('上海科技'));
  for (const company of ['"北京科技"', '"上海科技"']) await untilEffects(services, company);
}

/**
 * Leaves runs with each mark in their placement rules, holds on keys, parts without names, journals with a wait for
 * parts, and runs with hashed task ids. Returns the final output of each command.
 */
export async function playMarks(services: Services): Promise<Printed> {
  const { JobClient } = (await import(libraryUrl(services, 'job-client'))) as typeof Library;
  await startDurableTracker(services);
  const client = new JobClient({ trackers: [services.options.address] });
  try {
    await leaveOnlyWaiting(services, client);
    for (const name of ['bank-old', 'bank-new'] as const) await startMarkWorker(services, name);
    await leaveCancelledHold(services, client);
    await leaveRetryingHold(services, client);
    await leaveUnreadPayload(client);
    await leaveParts(services, client);
    await leaveFailedRetry(client);
    await leaveHashedRuns(services, client);
    await client.submit({ ...runOf('chunks'), type: 'chunks' });
    await untilEffects(services, 'chunks count');
  } finally {
    await client.close();
  }
  const printed = await services.printAll(['job list --limit 1000', 'schedule list']);
  return { ...printed, writtenAt: Date.now() };
}
