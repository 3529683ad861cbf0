import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../services/job-client/index.ts';
import type * as TypedLibrary from '../../services/task-tracker/job-type.ts';
import { eventually } from '../kit/eventually.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { effects, startRecordingWorker } from './scenario-state.ts';
import type { Printed, Services } from './services.ts';

const farFuture = Date.UTC(2090, 0, 1);

/** A run with the parts 0012, 007 and 13. */
export interface RunWithParts {
  task_id: string;
  type: string;
  /** Names of the parts that have not succeeded before the upgrade. */
  unfinished: string[];
}

const runsWithParts = (prefix: string): RunWithParts[] => [
  { task_id: `${prefix}-batch`, type: 'batch', unfinished: ['007'] },
  { task_id: `${prefix}-durable`, type: 'durable-batch', unfinished: ['0012', '13'] },
  { task_id: `${prefix}-added`, type: 'added-parts', unfinished: ['007'] },
];

/** Runs that wait for parts, of which the unfinished ones were cut off. */
export const liveRuns: RunWithParts[] = runsWithParts('live');
/** Runs that have failed, because their unfinished parts have. */
export const failedRuns: RunWithParts[] = runsWithParts('failed');

/** Values of the messages to the run `cart`, by their ids. It has received the first two. */
export const cartItems: Record<string, string> = { a: 'tea', b: '茶', c: 'milk', d: 'Käse' };

/** Jobs with a request id, by the state in which the scenario leaves them. */
export const requested = {
  succeeded: {
    node_group: 'work',
    task_id: 'welcome',
    type: 'mail',
    payload: 'welcome',
    request_id: 'Bestellung № 17',
  },
  waiting: {
    node_group: 'work',
    task_id: 'reminder',
    type: 'mail',
    payload: 'reminder',
    request_id: 'event-18',
    trigger_time: farFuture,
  },
  erased: {
    node_group: 'work',
    task_id: 'erased',
    type: 'journal',
    payload: 'anna@example.com',
    request_id: 'event-19',
  },
} satisfies Record<string, Library.JobInput>;

/** Waiting jobs of a group without a worker. The title of the first ends in half an emoji. */
export const unservedJobs: Library.JobInput[] = [
  { node_group: 'unserved', task_id: 'half-emoji', type: 'mail', title: 'Vielen Dank für alles 👍'.slice(0, 23) },
  { node_group: 'unserved', task_id: 'healthy', type: 'mail', title: 'Vielen Dank für alles 👍' },
];

/** Typed jobs and schedules whose computed task ids and keys are hashed. */
export interface TypedJobs {
  /** Jobs that wait, without and with `scope_ids`. */
  waiting: Library.NewJob[];
  /** A job with a request id, which has succeeded. */
  requested: Library.NewJob;
  /** Declared schedules, without and with `scope_ids`. */
  declared: { owner: string; revision: number; jobs: Library.NewJob[] };
}

/** Makes the typed jobs with the `jobType` of a release. */
export function typedJobs(jobType: typeof TypedLibrary.jobType): TypedJobs {
  const typeOf = (type: string, scope_ids: boolean): TypedLibrary.JobType<string> =>
    jobType<string>({
      type,
      node_group: 'work',
      scope_ids,
      task_id: (company) => (type === 'report' ? `report ${company}` : company),
      limit_key: (company) => company.repeat(40),
    });
  const yearly = { cron_expression: '@yearly', start_time: farFuture };
  return {
    waiting: [false, true].map((isScoped) => typeOf('invoice', isScoped).job('北京科技', { trigger_time: farFuture })),
    requested: typeOf('invoice', false).job('上海科技', { request_id: 'event-20' }),
    declared: {
      owner: 'billing',
      revision: 7,
      jobs: [false, true].map((isScoped) => typeOf('report', isScoped).job('北京科技', yearly)),
    },
  };
}

/** Names the newest run of a task in the group `work`. */
export const runOf = (task_id: string): { node_group: string; task_id: string } => ({ node_group: 'work', task_id });

/** Waits until a run has a state, and returns it. */
export function untilState(client: Library.JobClient, run: Library.RunName, state: string): Promise<Library.Instance> {
  const check = async (): Promise<Library.Instance> => {
    const found = await client.get(run);
    if (found.state === `INSTANCE_STATE_${state}`) return found;
    throw new Error(`it is ${found.state}: ${found.message}`);
  };
  return eventually(check, { everyMs: 100, what: `${JSON.stringify(run)} is ${state}` });
}

async function leaveParts(services: Services, client: Library.JobClient): Promise<void> {
  for (const { task_id, type, unfinished } of [...liveRuns, ...failedRuns])
    await client.submit({ ...runOf(task_id), type, payload_json: unfinished });
  for (const { task_id } of failedRuns) await untilState(client, runOf(task_id), 'FAILED');
  for (const { task_id, unfinished } of liveRuns) {
    const { instance_id: parent } = await client.get(runOf(task_id));
    await eventually(() => effects(services, `${task_id} part`).length === 3, {
      what: `all parts of ${task_id} begin`,
    });
    await eventually(async () => {
      const { instances } = await client.list({ node_group: 'work', parent, states: ['SUCCEEDED'] });
      return instances.length === 3 - unfinished.length;
    });
  }
}

async function leaveJournals(services: Services, client: Library.JobClient): Promise<void> {
  await client.submit({ ...runOf('journal-waits'), type: 'journal', payload: 'wait' });
  await client.submit({ ...runOf('journal-failed'), type: 'journal' });
  await client.submit({ ...runOf('cart'), type: 'cart' });
  for (const [id, value] of Object.entries(cartItems)) await client.messages.send(runOf('cart'), 'item', value, { id });
  await eventually(() => effects(services, 'cart reserve').length === 2);
  await eventually(() => effects(services, 'journal-waits hash').length === 1);
  for (const task of ['journal-waits', 'cart']) await untilState(client, runOf(task), 'WAITING');
  await untilState(client, runOf('journal-failed'), 'FAILED');
}

/**
 * Leaves runs with parts, journals with chunks, messages, request ids, an erased run, typed jobs with hashed names, and
 * a title with half an emoji. Returns the final output of each command.
 */
export async function playBatches(services: Services): Promise<Printed> {
  const urlOf = (file: string): string => pathToFileURL(join(services.options.release.root, 'dist', file)).href;
  const { JobClient } = (await import(urlOf('services/job-client/index.js'))) as typeof Library;
  const { jobType } = (await import(urlOf('services/task-tracker/job-type.js'))) as typeof TypedLibrary;
  await startDurableTracker(services);
  startRecordingWorker(services, 'batch-runners.js');
  const client = new JobClient({ trackers: [services.options.address] });
  const typed = typedJobs(jobType);
  try {
    await leaveParts(services, client);
    await leaveJournals(services, client);
    for (const job of [requested.succeeded, typed.requested]) await client.run(job);
    for (const job of [requested.waiting, ...typed.waiting, ...unservedJobs]) await client.submit(job);
    await client.apply(typed.declared);
    const { instance_id } = await untilState(client, await client.submit(requested.erased), 'FAILED');
    await client.erase({ instance_id });
  } finally {
    await client.close();
  }
  return services.printAll([
    'job list --group work --limit 1000',
    'schedule list',
    ...['journal-failed', 'erased', 'failed-durable'].map((task) => `job get --group work --task-id ${task}`),
  ]);
}
