/** An at-most-once run whose runner has returned, among workers that reach their tracker through a gateway. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import type { ServiceProcess } from '../../kit/service-process.ts';
import { Release } from '../../upgrade/release.ts';
import { kill, type ListedJob } from '../../upgrade/services.ts';

const release = new Release();
const runnersFile = fileURLToPath(new URL('at-most-once-runners.js', import.meta.url));

/** Real processes with tokens. */
class Nodes {
  /** Address that commands call. */
  target = '';
  readonly #folder = mkdtempSync(join(tmpdir(), 'lts-once-'));
  readonly #witness = join(this.#folder, 'witness');
  readonly #processes: ServiceProcess[] = [];

  static async create(): Promise<Nodes> {
    const nodes = new Nodes();
    onTestFinished(async () => {
      await Promise.all(nodes.#processes.map(kill));
      rmSync(nodes.#folder, { recursive: true });
    });
    await release.json('access', 'init', '--dir', join(nodes.#folder, 'access'));
    return nodes;
  }

  start(nodeId: string, access: string, line: string, ...more: string[]): ServiceProcess {
    const own = ['--node-id', nodeId, '--data-dir', join(this.#folder, nodeId), ...this.#access(access)];
    const process = release.withEnv({ TEST_WITNESS: this.#witness }).start(...line.split(' '), ...more, ...own);
    this.#processes.push(process);
    return process;
  }

  async startWorker(nodeId: string, trackers: string, ...more: string[]): Promise<ServiceProcess> {
    const line = `task-tracker --group g --work-threads 1 --trackers ${trackers}`;
    const worker = this.start(nodeId, 'worker', line, '--runners', runnersFile, ...more);
    await eventually(async () => (await this.lts('node list')).includes(nodeId));
    return worker;
  }

  /** Returns the output of a command. Throws if it fails. */
  async lts(line: string): Promise<string> {
    const { code, out, err } = await release.lts(...line.split(' '), '--target', this.target, ...this.#access('admin'));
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

it('goes on after a deployment, without a second call of its runner', async () => {
  const nodes = await Nodes.create();
  nodes.target = await nodes.start('tracker', 'tracker', 'job-tracker --listen 127.0.0.1:0').address();
  const line = `job-client --listen 127.0.0.1:0 --trackers ${nodes.target}`;
  const gateway = await nodes.start('gateway', 'gateway', line).address();
  await nodes.submitAndStop('bill', await nodes.startWorker('first-worker', gateway));
  expect(await nodes.run('bill')).toMatchObject({ state: 'INSTANCE_STATE_READY', attempt: 1 });
  await nodes.startWorker('second-worker', gateway, '--tags', 'parts');
  await eventually(async () => (await nodes.run('bill')).state === 'INSTANCE_STATE_SUCCEEDED');
  expect(nodes.effects()).toEqual(['bill', 'part']);
});
