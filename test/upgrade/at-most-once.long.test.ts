/** An at-most-once run whose runner has returned, among nodes of 0.22.0, which would call the runner again. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../kit/eventually.js';
import type { ServiceProcess } from '../kit/service-process.js';
import { buildRelease } from './build-release.js';
import { Release } from './release.js';
import { kill, type ListedJob } from './services.js';

const [old, current] = [new Release(buildRelease('f7e2bae0')), new Release()];
const runnersFile = fileURLToPath(new URL('part-runners.js', import.meta.url));

/** Real processes of both releases, with tokens. */
class MixedNodes {
  /** Address that commands call. */
  target = '';
  readonly #folder = mkdtempSync(join(tmpdir(), 'lts-once-'));
  readonly #witness = join(this.#folder, 'witness');
  readonly #processes: ServiceProcess[] = [];

  static async create(): Promise<MixedNodes> {
    const nodes = new MixedNodes();
    onTestFinished(async () => {
      await Promise.all(nodes.#processes.map(kill));
      rmSync(nodes.#folder, { recursive: true });
    });
    await old.json('access', 'init', '--dir', join(nodes.#folder, 'access'));
    return nodes;
  }

  start(release: Release, nodeId: string, access: string, line: string, ...more: string[]): ServiceProcess {
    const own = ['--node-id', nodeId, '--data-dir', join(this.#folder, nodeId), ...this.#access(access)];
    const process = release.withEnv({ UPGRADE_WITNESS: this.#witness }).start(...line.split(' '), ...more, ...own);
    this.#processes.push(process);
    return process;
  }

  async startWorker(release: Release, nodeId: string, trackers: string, ...more: string[]): Promise<ServiceProcess> {
    const line = `task-tracker --group g --work-threads 1 --trackers ${trackers}`;
    const worker = this.start(release, nodeId, 'worker', line, '--runners', runnersFile, ...more);
    await eventually(async () => (await this.lts('node list')).includes(nodeId));
    return worker;
  }

  /** Returns the output of a command. Throws if it fails. */
  async lts(line: string): Promise<string> {
    const { code, out, err } = await old.lts(...line.split(' '), '--target', this.target, ...this.#access('admin'));
    if (code !== 0) throw new Error(err);
    return out;
  }

  /** Submits a run to the only worker, and stops that when the run waits for its part. */
  async submitAndStop(task: string, worker: ServiceProcess): Promise<void> {
    await this.lts(`job submit --group g --task-id ${task} --type adds-part --on-worker-loss fail`);
    await eventually(async () => (await this.run(task)).state === 'INSTANCE_STATE_EXECUTING');
    await this.passJob();
    await worker.stop();
  }

  /** Runs a job behind those that are ready. It needs a slot, which a run frees when it waits. */
  async passJob(): Promise<void> {
    await this.lts('job submit --group g --task-id pass --type done --wait');
  }

  async run(task: string): Promise<ListedJob> {
    const [run] = JSON.parse(await this.lts(`job list --group g --task-id ${task} -o json`)) as ListedJob[];
    return run as ListedJob;
  }

  /** Returns the tasks of the runners and parts that have begun. */
  effects(): string[] {
    return readFileSync(this.#witness, 'utf8').trim().split('\n');
  }

  #access(name: string): string[] {
    return ['--access', join(this.#folder, 'access', name)];
  }
}

it('passes over a worker of 0.22.0, and goes on behind a gateway', async () => {
  const nodes = await MixedNodes.create();
  nodes.target = await nodes.start(current, 'tracker', 'tracker', 'job-tracker --listen 127.0.0.1:0').address();
  const line = `job-client --listen 127.0.0.1:0 --trackers ${nodes.target}`;
  const gateway = await nodes.start(current, 'gateway', 'gateway', line).address();
  await nodes.submitAndStop('bill', await nodes.startWorker(current, 'first-worker', gateway));
  await nodes.startWorker(old, 'old-worker', nodes.target, '--tags', 'parts');
  await nodes.passJob();
  expect(await nodes.run('bill')).toMatchObject({ state: 'INSTANCE_STATE_READY', attempt: 1 });
  await nodes.startWorker(current, 'new-worker', gateway);
  await eventually(async () => (await nodes.run('bill')).state === 'INSTANCE_STATE_SUCCEEDED');
  expect(nodes.effects()).toEqual(['bill', 'part']);
});

it('a runner with phases does not charge the charges that it has added on a worker of 0.22.0', async () => {
  const nodes = await MixedNodes.create();
  nodes.target = await nodes.start(current, 'tracker', 'tracker', 'job-tracker --listen 127.0.0.1:0').address();
  const worker = await nodes.startWorker(old, 'old-worker', nodes.target);
  await nodes.lts('job submit --group g --task-id bill --type phases');
  await eventually(() => nodes.effects().includes('added'));
  await worker.stop();
  await nodes.startWorker(current, 'new-worker', nodes.target, '--tags', 'parts');
  await eventually(async () => /FAILED|SUCCEEDED/.test((await nodes.run('bill')).state));
  expect(nodes.effects()).toEqual(['added', 'charge-a']);
  await nodes.lts(`job retry ${(await nodes.run('bill')).instance_id} --only-failed`);
  await eventually(async () => (await nodes.run('bill')).state === 'INSTANCE_STATE_SUCCEEDED');
  expect(nodes.effects()).toEqual(['added', 'charge-a', 'added']);
});
