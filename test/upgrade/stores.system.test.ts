// System parts: none.
import { rmSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient, type JobResult } from '../../services/job-client/index.ts';
import { eventually } from '../kit/eventually.ts';
import type { Ended } from '../kit/lts.ts';
import { sized } from '../kit/sized.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { type Left, releases, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';
import { type ListedJob, runnersFile } from './services.ts';

type Fields = Record<string, unknown>;
type Job = ListedJob & Fields;
type Schedule = Fields & { job: { task_id: string }; next_fire_time: number };
/** Returns the output of `lts … -o json` from the tracker. */
type Print = <T>(command: string) => Promise<T>;

const lts = new Release().withEnv({ LTS_TIMEOUT: '3m' });
const allJobs = 'job list --limit 100000';

function start(folder: string, command: string, ...more: string[]): ServiceProcess {
  const process = lts.start(...command.split(' '), ...more, '--data-dir', folder);
  onTestFinished(async () => {
    process.kill();
    await process.exited();
  });
  return process;
}

function without(record: Fields, ...names: string[]): Fields {
  return Object.fromEntries(Object.entries(record).filter(([name]) => !names.includes(name)));
}

/** Removes empty fields, since a list printed omitted fields of a job as empty. */
function told(record: Fields): Fields {
  const isTold = ([, value]: [string, unknown]): boolean =>
    Boolean(value) && !String(value).endsWith('_UNSPECIFIED') && JSON.stringify(value) !== '{}';
  return { ...record, job: Object.fromEntries(Object.entries(record['job'] as Fields).filter(isTold)) };
}

/**
 * Returns the stored fields of a job. Ignores the progress, which the worker reports, and whether a due job is ready,
 * which also ends its backoff.
 */
function storedOf(job: Fields): Fields {
  const { state, due_at: due } = job;
  if (state === 'INSTANCE_STATE_WAITING' && Number(due) <= Date.now()) return without(job, 'state', 'failure_state');
  return /EXECUTING|CANCELLING/.test(String(state)) ? without(job, 'progress', 'progress_text') : job;
}

function storedOutput(output: Fields): Fields {
  return 'instance' in output ? { ...output, instance: storedOf(output['instance'] as Fields) } : output;
}

/** Whether a schedule fires as soon as a tracker runs, or soon after. */
function isDue({ next_fire_time: next }: Schedule): boolean {
  return next !== 0 && next < Date.now() + 60_000;
}

const movedByFires = ['next_fire_time', 'last_fire_time', 'fire_count', 'updated_at', 'version'];

/** Expects each earlier record by its id, with all its values. */
function expectAll(now: readonly Fields[], before: readonly Fields[], id: string): void {
  const byId = new Map(now.map((record) => [record[id], record]));
  expect(before.map((record) => byId.get(record[id]))).toMatchObject(before);
}

async function expectWhole(print: Print, printed: Left['printed']): Promise<void> {
  // The schedules come first, since an overdue one with a repeat_count soon ends.
  const schedules = (printed['schedule list'] as Schedule[]).map((schedule) =>
    told(isDue(schedule) ? without(schedule, ...movedByFires) : schedule),
  );
  expectAll(await print('schedule list'), schedules, 'schedule_id');
  const jobs = (printed['job list --limit 1000'] as Job[]).map((job) => told(storedOf(job)));
  expectAll(await print(allJobs), jobs, 'instance_id');
  const kept = (queues: unknown): Fields[] =>
    (queues as Fields[]).map(({ node_group, limits, feedback }) => ({ node_group, limits, feedback }));
  expectAll(kept(await print('queue list')), kept(printed['queue list']), 'node_group');
  const others = Object.entries(printed).filter(([command]) =>
    /^(job get|job logs|schedule get|feedback)/.test(command),
  );
  for (const [command, output] of others)
    expect({ command, output: await print(command) }).toMatchObject({
      command,
      output: storedOutput(output as Fields),
    });
}

/** The final state of a job, or its state if its time is far away. */
function lastStateOf({ state, due_at: due }: Job): string {
  if (state === 'INSTANCE_STATE_CANCELLING') return 'INSTANCE_STATE_CANCELLED';
  const isOpen = /WAITING|READY|EXECUTING/.test(state);
  return isOpen && Number(due) < Date.now() + 365 * 86_400_000 ? 'INSTANCE_STATE_SUCCEEDED' : state;
}

/** Waits until all jobs have reached their last states, and each of the tasks has a new run. */
async function untilDone(print: Print, before: readonly Job[], tasks: readonly string[]): Promise<void> {
  const known = new Set(before.map((job) => job.instance_id));
  const check = async (): Promise<boolean> => {
    const jobs = await print<Job[]>(allJobs);
    const states = new Map(jobs.map((job) => [job.instance_id, job.state]));
    const open = before.filter((job) => states.get(job.instance_id) !== lastStateOf(job));
    const isNewRun = (job: Job): boolean => !known.has(job.instance_id) && job.state === 'INSTANCE_STATE_SUCCEEDED';
    const ran = new Set(jobs.filter(isNewRun).map(({ job }) => job.task_id));
    const idle = tasks.filter((task) => !ran.has(task));
    if (open.length + idle.length === 0) return true;
    const waiting = open.map((job) => `${job.job.task_id} is ${states.get(job.instance_id)}`);
    throw new Error([...idle.map((task) => `${task} did not run`), ...waiting].join(', '));
  };
  await eventually(check, { timeoutMs: 180_000, everyMs: 2_000, what: 'all that waited has run' });
}

/**
 * Opens a store, compares it with the recorded output, lets it continue, and returns the exit code of `lts store
 * check`.
 */
async function goOn(release: string, store: 'sqlite' | 'postgres'): Promise<Ended> {
  const { folder, printed } = unpack(release, store);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const stored = await restored(store, folder);
  // The long grace time keeps the attempts of missing workers during the comparison.
  const options = '--listen 127.0.0.1:0 --node-id tracker-1 --retention 36500d --lost-after 10m';
  const address = await start(folder, `job-tracker ${options}`, ...stored).address();
  const print: Print = (command) => lts.json(...command.split(' '), '--target', address);
  await eventually(() => print('schedule list'), { timeoutMs: 180_000, what: 'the tracker owns its groups' });
  await expectWhole(print, printed);

  // Uses the folders and the names of the former gateway and worker.
  const gateway = start(folder, `job-client --listen 127.0.0.1:0 --node-id gateway-1 --trackers ${address}`);
  const client = new JobClient({ trackers: [address], nodeGroup: 'billing' });
  onTestFinished(() => client.close());
  const results: JobResult[] = [];
  client.onResult((result) => void results.push(result));
  await print('queue limit held --max-running none');
  for (const group of ['work', 'idle', 'held'])
    start(folder, `task-tracker --group ${group} --node-id worker-1 --trackers ${address}`, '--runners', runnersFile);
  const due = (printed['schedule list'] as Schedule[]).filter(isDue).map(({ job }) => job.task_id);
  expect(due).not.toEqual([]);
  const jobsBefore = printed['job list --limit 1000'] as Job[];
  await untilDone(print, jobsBefore, [...due, 'gateway-kept', 'gateway-kept-schedule']);

  const jobs = await print<Job[]>(allJobs);
  const attemptsOf = (task: string): number[] =>
    jobs.filter(({ job }) => job.task_id === task).map(({ attempt }) => attempt);
  expect(attemptsOf('cron-suspended')).toEqual([]);
  // The kept result counts for its run, and the kept submit ran once.
  expect([attemptsOf('result-kept'), attemptsOf('gateway-kept')]).toEqual([[1], [1]]);
  expect(await lts.json('failstore', 'list', '--target', await gateway.address())).toMatchObject({ total: 0 });
  const owed = ['failed', 'gateway-kept', 'result-kept', 'succeeded'];
  const isDelivered = (task: string): boolean => results.some((result) => result.task_id === task);
  await eventually(() => owed.every(isDelivered), { timeoutMs: 180_000, what: 'all owed results are delivered' });
  return lts.lts('store', 'check', '--data-dir', folder, ...stored);
}

const whole = { code: 0, out: expect.stringContaining('OK') };

// The oldest release passes all migrations.
describe.each(releases.slice(0, sized(1, releases.length)))('what release %s has stored', (release) => {
  it('is complete and continues on SQLite', async () => {
    expect(await goOn(release, 'sqlite')).toMatchObject(whole);
  }, 600_000);

  it.runIf(sized(0, 1))(
    'is complete and continues on PostgreSQL',
    async () => {
      expect(await goOn(release, 'postgres')).toMatchObject(whole);
    },
    600_000,
  );
});
