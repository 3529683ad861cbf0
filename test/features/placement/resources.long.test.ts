import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { type RunnerContext, TaskTracker } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-resources-'));
let stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.toReversed()) await stop();
  stops = [];
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const gpu = { placement: { resources: { gpu: 1, memory: '1.5GiB' } } };

/** A tracker, and one worker with two GPUs whose runners count how many are in use. */
class Fixture {
  readonly ran: string[] = [];
  maxInUse = 0;
  /** Lets the runs of the type `hold` end. */
  release = (): void => undefined;
  readonly #released = new Promise<void>((resolve) => (this.release = resolve));
  #inUse = 0;
  #address = '';
  #storeArgs: string[] = [];
  #tracker: ServiceProcess | undefined;
  #client: JobClient | undefined;

  async start(store: string): Promise<this> {
    const dataDir = mkdtempSync(join(folder, 'data-'));
    const server: Postgres | undefined = store === 'postgres' ? await startPostgres() : undefined;
    this.#storeArgs = server ? ['--store', store, '--postgres-url', server.url] : ['--data-dir', dataDir];
    this.#address = `127.0.0.1:${await lastingPort()}`;
    stops.push(
      () => server?.stop(),
      () => this.#tracker?.kill(),
    );
    await this.restartTracker();
    const runners = {
      use: (context: RunnerContext) => this.#use(context, systemClock.sleep(30)),
      hold: (context: RunnerContext) => this.#use(context, this.#released),
      parent: ({ addParts }: RunnerContext) =>
        addParts([1, 2, 3].map((n) => ({ name: String(n), type: 'use', ...gpu }))),
    };
    const trackers = [this.#address];
    const worker = new TaskTracker({
      trackers,
      nodeGroup: 'g',
      nodeId: 'a',
      resources: { gpu: 2, memory: '4GiB' },
      dataDir,
      runners,
    });
    this.#client = new JobClient({ trackers, submitTimeout: 60_000 });
    stops.push(
      () => worker.drain(0),
      () => this.#client?.close(),
    );
    await worker.start();
    await worker.connected;
    return this;
  }

  async restartTracker(): Promise<void> {
    this.#tracker?.kill();
    this.#tracker = new ServiceProcess(['job-tracker', '--listen', this.#address, ...this.#storeArgs]);
    await this.#tracker.address();
  }

  async submit(...jobs: Omit<NewJob, 'node_group'>[]): Promise<void> {
    await this.#client?.submitMany(jobs.map((job) => ({ node_group: 'g', ...job })));
  }

  /** Runs a command whose arguments have no spaces, and returns all that it prints. */
  async lts(command: string): Promise<string> {
    const { out, err } = await lts([...command.split(' '), '--target', this.#address]);
    return out + err;
  }

  async #use({ job, attempt }: RunnerContext, work: Promise<void>): Promise<void> {
    this.maxInUse = Math.max(this.maxInUse, ++this.#inUse);
    await work;
    this.#inUse--;
    if (job.taskId === 'retried' && attempt === 1) throw new Error('the first attempt fails');
    this.ran.push(job.taskId);
  }
}

it.each(['sqlite', 'postgres'])(
  'keeps the offer over a kill, with retries, shards, steps and parts, on %s',
  async (store) => {
    const fixture = await new Fixture().start(store);
    const use = { type: 'use', ...gpu };
    await fixture.submit(
      ...['hold-1', 'hold-2'].map((name) => ({ task_id: name, type: 'hold', ...gpu })),
      { task_id: 'retried', ...use, max_retry_times: 1, retry_policy: { delay: 100, jitter: 1 } },
      { task_id: 'cut', ...use, sharding: { count: 4 } },
      { task_id: 'flow', workflow: { steps: ['x', 'y', 'z'].map((name) => ({ name, job: use })) } },
      // Its parts can start only if it gives up what it needs itself.
      { task_id: 'parent', type: 'parent', placement: { resources: { gpu: 2 } } },
    );
    await eventually(() => fixture.maxInUse === 2);
    await fixture.restartTracker();
    await eventually(async () => (await fixture.lts('node list')).includes('gpu 2/2, memory 3GiB/4GiB'));
    await eventually(async () =>
      (await fixture.lts('job explain --group g --task-id retried')).includes(
        'the job needs gpu=1,memory=1.5GiB; node a uses gpu 2 of 2, memory 3GiB of 4GiB',
      ),
    );
    fixture.release();
    await eventually(() => fixture.ran.length === 2 + 1 + 4 + 3 + 3);
    expect(fixture.maxInUse).toBe(2);
    await eventually(async () => (await fixture.lts('node list')).includes('gpu 0/2, memory 0/4GiB'));
  },
);

it('updates needs and jitter by themselves, and applies its own export unchanged', async () => {
  const fixture = await new Fixture().start('sqlite');
  const task = '--group g --task-id nightly';
  await fixture.lts(`job submit ${task} --type use --cron @yearly --not-node b --needs gpu=3 --retry-delay 5s`);
  await fixture.lts(`schedule update ${task} --needs memory=1GiB,gpu=1 --retry-jitter 0.25`);
  const jobNow = async (): Promise<unknown> => JSON.parse(await fixture.lts(`schedule list -o json`))[0].job;
  const added = { placement: { resources: { gpu: '1', memory: '1GiB' } }, retry_policy: { jitter: 0.25 } };
  expect(await jobNow()).toMatchObject({ placement: { not_nodes: ['b'] }, retry_policy: { delay: 5_000 } });
  await fixture.lts(`schedule update ${task} --node a --retry-delay 7s`);
  expect(await jobNow()).toMatchObject(added);
  expect(await jobNow()).toMatchObject({ placement: { nodes: ['a'], not_nodes: [] }, retry_policy: { delay: 7_000 } });
  expect(await fixture.lts(`schedule trigger ${task} --wait`)).toContain('SUCCEEDED');

  const file = join(folder, 'jobs.yaml');
  writeFileSync(file, await fixture.lts('export'));
  expect(await fixture.lts(`apply ${file}`)).toBe('1 entry is as the files say\n');
  await fixture.lts(`schedule update ${task} --clear needs,retry-jitter`);
  expect(await fixture.lts('export')).not.toMatch(/resources|jitter/);
  await fixture.lts(`apply ${file}`);
  expect(await jobNow()).toMatchObject(added);
});
