import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Instance, JobClient, type JobResult, type NewJob } from '../../../services/job-client/index.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { TaskTracker, type TaskTrackerOptions } from '../../../services/task-tracker/index.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { Witness } from './witness.ts';

/** The group of the jobs, with the workers w1 and w2, and that of steps elsewhere. */
export const group = 'near';
export const otherGroup = 'far';

/** A job without what all jobs of the suite have. */
export type Work = Partial<NewJob>;

/** JobTracker, gateway and workers in this process, on a real store, with a witness of all work. */
export class Suite {
  readonly folder = mkdtempSync(join(tmpdir(), 'lts-kinds-'));
  readonly witness = new Witness();
  /** The results that were delivered. */
  readonly results: JobResult[] = [];
  readonly #workers = new Map<string, TaskTracker>();
  #postgres: Postgres | undefined;
  #services!: RunningStandalone;
  client!: JobClient;

  async start(store: 'sqlite' | 'postgres', { hasConsole = false, settings = {} } = {}): Promise<void> {
    await this.witness.start();
    this.#postgres = store === 'postgres' ? await startPostgres() : undefined;
    const free = '127.0.0.1:0';
    const places = {
      listen: free,
      trackerListen: free,
      consoleListen: hasConsole ? free : 'none',
      dataDir: join(this.folder, 'data'),
    };
    const flags = { ...places, ...settings, store, ...(this.#postgres && { postgresUrl: this.#postgres.url }) };
    const { values } = loadSettings(standaloneSettings, { flags, env: {} });
    this.#services = await startStandalone(values, { log: silentLogger });
    this.client = new JobClient({ gateway: this.#services.address, nodeGroup: 'tests', submitTimeout: 120_000 });
    this.client.onResult((result) => this.results.push(result));
    await Promise.all([
      this.startWorker('w1'),
      this.startWorker('w2'),
      this.startWorker('f1', { nodeGroup: otherGroup }),
    ]);
  }

  get address(): string {
    return this.#services.address;
  }

  get consoleUrl(): string {
    return this.#services.consoleUrl ?? '';
  }

  get trackerAddress(): string {
    return this.#services.trackerAddress;
  }

  async stop(): Promise<void> {
    await this.stopWorkers(...this.#workers.keys());
    await this.client.close();
    await this.#services.drain();
    await this.#postgres?.stop();
    this.witness.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Resolves when the tracker lists the worker. */
  async startWorker(nodeId: string, options: Partial<TaskTrackerOptions> = {}): Promise<void> {
    const worker = new TaskTracker({
      trackers: [this.#services.trackerAddress],
      nodeGroup: group,
      nodeId,
      runners: new URL('runners.js', import.meta.url),
      allow: { programs: [process.execPath], targets: ['127.0.0.1'] },
      dataDir: join(this.folder, nodeId),
      ...options,
    });
    this.#workers.set(nodeId, worker);
    await worker.start();
    await worker.connected;
  }

  /** Stops workers in the orderly way, without time for their runs. */
  async stopWorkers(...nodeIds: string[]): Promise<void> {
    await Promise.all(nodeIds.map(async (nodeId) => this.#workers.get(nodeId)?.drain(0)));
  }

  jobOf(task: string, work: Work): NewJob {
    const takesParams = !work.web_call && !work.grpc_call && !work.wait;
    const params = takesParams && { ext_params: { witness: this.witness.url } };
    return { task_id: task, node_group: group, ...params, ...work };
  }

  /** Returns the id of the run or schedule. */
  async submit(task: string, work: Work): Promise<string> {
    return (await this.client.submit(this.jobOf(task, work))).instance_id;
  }

  ended(id: string): Promise<Instance> {
    const check = async (): Promise<Instance | undefined> => {
      const run = await this.client.get({ instance_id: id });
      return run.ended_at > 0 ? run : undefined;
    };
    return eventually(check, { what: `run ${id} has ended`, everyMs: 50 });
  }

  async run(task: string, work: Work): Promise<Instance> {
    return this.ended(await this.submit(task, work));
  }

  /** Runs what failed in a run again, and returns the id of the new run. */
  async startRetry({ instance_id, job }: Instance, fromSteps?: string[], force = false): Promise<string> {
    const { jobs } = await this.client.retry({
      instance_id,
      node_group: job?.node_group ?? '',
      only_failed: true,
      from_steps: fromSteps ?? [],
      force,
    });
    return jobs[0]?.new_instance_id ?? '';
  }

  async forceRetry(run: Instance): Promise<Instance> {
    return this.ended(await this.startRetry(run, [], true));
  }

  async retryFailed(run: Instance, fromSteps?: string[]): Promise<Instance> {
    return this.ended(await this.startRetry(run, fromSteps));
  }

  /** Runs the command, and returns all that it prints. */
  async lts(...words: string[]): Promise<string> {
    const optionsEnd = words.includes('--') ? words.indexOf('--') : words.length;
    const { out, err } = await lts(words.toSpliced(optionsEnd, 0, '--target', this.#services.address));
    return out + err;
  }

  /** Returns the file that `lts export` prints, without its warnings. */
  async exported(): Promise<string> {
    return (await lts(['export', '--target', this.#services.address])).out;
  }
}

export function stateOf({ state }: Instance): string {
  return state.replace('INSTANCE_STATE_', '');
}
