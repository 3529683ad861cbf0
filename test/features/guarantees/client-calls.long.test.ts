import { getEventListeners } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { afterAll, afterEach, expect, it } from 'vitest';
import { JobClient, JobFailed, newId } from '../../../services/job-client/index.ts';
import { DoNotRetry, TaskTracker } from '../../../services/task-tracker/index.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { RetryJobsRequest } from '../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import type { RetryJobsResponse__Output } from '../../../shared/grpc/generated/lts/v1/RetryJobsResponse.ts';
import { storesFor } from '../../kit/sized.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-retry-'));
let server: Postgres | undefined;
let tracker: ServiceProcess | undefined;
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
  tracker?.kill();
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const midnight = Date.parse('2026-01-01T00:00:00Z');

it.each(storesFor('postgres'))(
  'retries, changes and waits of clients survive a killed tracker, on %s',
  async (store) => {
    if (store === 'postgres') server = await startPostgres();
    const address = `127.0.0.1:${await lastingPort()}`;
    const stored =
      server === undefined ? ['--data-dir', join(folder, store)] : ['--store', store, '--postgres-url', server.url];
    const start = async (): Promise<void> => {
      tracker = new ServiceProcess(['job-tracker', '--listen', address, ...stored]);
      await tracker.address();
    };
    await start();
    const gateway = new ServiceProcess(['job-client', '--listen', '127.0.0.1:0', '--trackers', address]);
    closing.push(() => gateway.kill());
    const target = await gateway.address();
    const client = new JobClient({ trackers: [address], submitTimeout: 60_000 });
    closing.push(() => client.close());

    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    const times = new Map<string, number[]>();
    const runs = new Map<string, string[]>();
    const run = async ({ job, scheduledTime }: { job: { taskId: string; text(): string }; scheduledTime: Date }) => {
      const text = job.text();
      times.set(job.taskId, [...(times.get(job.taskId) ?? []), scheduledTime.getTime()]);
      const time = scheduledTime.getTime() === midnight ? ' for midnight' : '';
      runs.set(job.taskId, [...(runs.get(job.taskId) ?? []), `${text}${time}`]);
      if (text === 'bad') throw new DoNotRetry('it was bad');
      if (text === 'slow') await released;
      return `did ${text}`;
    };
    const worker = new TaskTracker({ trackers: [address], nodeGroup: 'g', runners: { default: run }, workThreads: 50 });
    closing.push(() => worker.drain());
    await worker.start();
    const command = async (...words: string[]) => {
      const { code, out, err } = await lts([...words, '--timeout', '60s'], { env: { LTS_TARGET: target } });
      return { code, out, err };
    };
    const listed = async (...words: string[]): Promise<Instance__Output[]> =>
      JSON.parse((await command('job', 'list', '--limit', '1000', ...words, '-o', 'json')).out) as Instance__Output[];

    // This job is too large for the tracker's memory.
    const name = { task_id: 'paused', node_group: 'g' };
    const given = { payload: 'x'.repeat(10_000), type: 'mail', max_retry_times: 3 };
    await client.submit({ ...name, ...given, time_zone: 'Europe/Berlin', cron_expression: '0 0 1 1 *' });
    await client.schedules.suspend(name);
    const failing = Array.from({ length: 300 }, (_, i) => ({ task_id: `t${i}`, node_group: 'g', payload: 'bad' }));
    await client.submitMany(failing.map((job, i) => (i === 0 ? { ...job, trigger_time: midnight } : job)));
    await eventually(async () => (await listed('--state', 'FAILED')).length === 300);

    const step = (request: RetryJobsRequest): Promise<RetryJobsResponse__Output> =>
      new Promise((resolve, reject) => {
        const service = new contract.JobService(target, credentials.createInsecure());
        const options = { deadline: Date.now() + 180_000 };
        const failed = { node_group: 'g', states: ['INSTANCE_STATE_FAILED' as const], payload: Buffer.from('good') };
        service.retryJobs({ ...failed, ...request }, options, (error, answer) => {
          service.close();
          if (error === null && answer !== undefined) resolve(answer);
          else reject(error ?? new Error('no answer'));
        });
      });
    // A step that takes long ends before its page is full, so only an empty token says that all jobs are done.
    const stepsFrom = async (start: string, take: typeof step): Promise<void> => {
      let token = start;
      do token = (await take({ page_token: token })).next_page_token;
      while (token !== '');
    };
    // Two users retry at the same time, and each job runs again once.
    const [first, second] = await Promise.all([step({ page_size: 100 }), step({ page_size: 100 })]);
    const retried = [first, second].flatMap(({ jobs }) => jobs);
    expect(new Set(retried.map(({ outcome }) => outcome))).toEqual(new Set(['RETRY_OUTCOME_ACCEPTED']));
    expect(retried.map(({ instance }) => instance?.job?.task_id)).toContain('t0');
    const waited = client.run({ task_id: 'slow', node_group: 'g', payload: 'slow' });
    await eventually(() => runs.has('slow'));
    const cut = stepsFrom(first.next_page_token, step).catch(() => undefined);
    await eventually(() => runs.get('t150')?.length === 2);
    const changes = [{ cron_expression: '30 7 * * *' }, { execution_timeout: 9_000 }, { time_zone: null }].map(
      (change) => ({ ...name, instance_id: newId(), ...change }),
    );
    const changing = changes.map((change) => client.schedules.update(change).catch(() => undefined));
    tracker?.kill();
    await tracker?.exited();
    await start();
    await Promise.all([cut, ...changing]);
    release();
    expect(await waited).toMatchObject({
      state: 'INSTANCE_STATE_SUCCEEDED',
      message: 'did slow',
      job: { task_id: 'slow' },
    });
    await Promise.all(changes.map((change) => eventually(() => client.schedules.update(change))));
    const { payload, ...kept } = given;
    expect(await client.schedules.get(name)).toMatchObject({
      state: 'SCHEDULE_STATE_SUSPENDED',
      job: { ...kept, payload: Buffer.from(payload), cron_expression: '30 7 * * *', time_zone: '' },
    });
    // The progress of the retry is unknown, so all of it is repeated.
    await stepsFrom('', (request) => eventually(() => step(request)));
    await eventually(async () => (await listed('--state', 'SUCCEEDED')).length === 301);
    const attempts = failing.map(({ task_id }) => [...new Set(runs.get(task_id))]);
    expect(attempts).toEqual(failing.map(() => ['bad', 'good']));
    // The retry of a job with a trigger time has the same time.
    expect([new Set(times.get('t0')).size, new Set(times.get('t1')).size]).toEqual([1, 2]);

    expect(await command('job', 'retry', '--group', 'g', '--all')).toMatchObject({
      code: 0,
      err: '0 jobs run again\n300 were skipped: their work has run since\n',
    });
    const [ended] = await listed('--task-id', 't7', '--state', 'FAILED');
    const id = ended?.instance_id ?? '';
    const [again] = await listed('--task-id', 't7', '--state', 'SUCCEEDED');
    expect(await command('job', 'retry', id)).toMatchObject({
      code: 0,
      err: `nothing was started, because it was already run again; to run it once more: lts job retry ${again?.instance_id}\n`,
    });
    expect((await command('job', 'get', id)).out).toContain(`run again as  ${again?.instance_id}`);

    // A retry waits behind a live run of its task, which itself is not run again.
    await client.submit({ task_id: 't8', node_group: 'g', trigger_time: Date.now() + 3_600_000 });
    const [eighth] = await listed('--task-id', 't8', '--state', 'SUCCEEDED');
    const [waiting] = await listed('--task-id', 't8', '--state', 'WAITING');
    const beside = await command('job', 'retry', eighth?.instance_id ?? '');
    expect([beside.code, beside.out]).toEqual([0, expect.stringContaining(`starts after run ${waiting?.instance_id}`)]);
    const live = await command('job', 'retry', waiting?.instance_id ?? '');
    expect([live.code, live.err]).toEqual([4, expect.stringContaining('is WAITING; only ended jobs can run again')]);
    expect((await command('job', 'retry', newId(), '--group', 'g')).code).toBe(3);

    // The jobs in a printed list can be submitted elsewhere, since large ones are complete, too.
    const base64 = (text: string) => Buffer.from(text).toString('base64');
    const schedules = JSON.parse((await command('schedule', 'list', '-o', 'json')).out) as { job: object }[];
    expect(schedules).toMatchObject([{ job: { ...kept, payload: base64(payload), cron_expression: '30 7 * * *' } }]);
    const large = 'y'.repeat(1_048_576);
    const heavy = [1, 2, 3].map((i) => ({ task_id: `heavy-${i}`, node_group: 'nobody', payload: large, priority: i }));
    await client.submitMany(heavy);
    const shown = (await listed('--group', 'nobody')).map(({ job }) => [
      job?.priority,
      String(job?.payload) === base64(large),
    ]);
    expect(new Set(shown.map(String))).toEqual(new Set(['1,true', '2,true', '3,true']));

    const paused = ['--task-id', 'paused', '--group', 'g'];
    expect((await command('schedule', 'update', ...paused, '--misfire', 'skip', '--clear', 'payload')).code).toBe(0);
    expect((await command('schedule', 'update', ...paused)).err).toContain('say what changes');
    expect((await command('schedule', 'update', ...paused, '--clear', 'task-id')).err).toContain(
      'is not possible; use type, payload',
    );
    expect(await client.schedules.get(name)).toMatchObject({
      state: 'SCHEDULE_STATE_SUSPENDED',
      job: {
        ...kept,
        payload: Buffer.alloc(0),
        misfire_policy: { action: 'MISFIRE_ACTION_SKIP' },
        execution_timeout: 9_000,
      },
    });

    // The retry of a scheduled run has the same scheduled time, even after the schedule was deleted.
    const schedule = ['--task-id', 'yearly', '--group', 'g'];
    await command('job', 'submit', ...schedule, '--cron', '0 0 1 1 *', '--payload', 'bad');
    const byHand = async (): Promise<string> => {
      const { out } = await command('schedule', 'trigger', ...schedule, '--at', String(midnight), '-o', 'json');
      const { instance_id: run } = JSON.parse(out) as { instance_id: string };
      await eventually(async () => (await listed('--state', 'FAILED')).some(({ instance_id }) => instance_id === run));
      return run;
    };
    const [one, two] = [await byHand(), await byHand()];
    expect((await command('job', 'retry', one, '--payload', 'good', '--wait')).out).toContain('SUCCEEDED');
    await command('schedule', 'delete', ...schedule);
    expect((await command('job', 'retry', two, '--payload', 'better', '--wait')).out).toContain('SUCCEEDED');
    expect(runs.get('yearly')).toEqual(['bad', 'bad', 'good', 'better'].map((text) => `${text} for midnight`));

    // The library, through the gateway.
    const other = new JobClient({ gateway: target });
    closing.push(() => other.close());
    const job = (payload: string) => ({ task_id: `run-${payload}`, node_group: 'g', payload });
    const failure: unknown = await other.run(job('bad')).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(JobFailed);
    expect(failure).toMatchObject({ instance: { state: 'INSTANCE_STATE_FAILED', message: 'it was bad' } });
    const { instance } = failure as JobFailed;
    expect((await other.list({ states: ['FAILED'], task_id: 'run-bad' })).instances).toHaveLength(1);
    const { jobs } = await other.retry({ node_group: 'g', instance_id: instance.instance_id, payload: 'good' });
    const rerun = { instance_id: jobs[0]?.new_instance_id ?? '', node_group: 'g' };
    await eventually(async () => (await other.get(rerun)).message === 'did good');
    expect((await other.get({ task_id: 'run-bad', node_group: 'g' })).instance_id).toBe(rerun.instance_id);

    const later = { ...job('later'), trigger_time: Date.now() + 3_600_000 };
    const abort = new AbortController();
    const waits = other.run(later, { signal: abort.signal }).catch((error: unknown) => error);
    await eventually(() => other.get({ task_id: later.task_id, node_group: 'g' }));
    abort.abort(new Error('enough'));
    expect([await waits, getEventListeners(abort.signal, 'abort')]).toEqual([new Error('enough'), []]);
    await expect(other.run(later)).rejects.toMatchObject({ reason: 'DUPLICATE_IGNORED' });
    await expect(other.run({ ...later, task_id: 'never' }, { timeout: 1 })).rejects.toMatchObject({
      reason: 'DEADLINE_PASSED',
    });
  },
);
