import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Instance, JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { Cluster, type ClusterOptions } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { type Version, WireExecutor, type WireRun } from '../../harness/protocol/wire-executor.ts';

export const token = 'token-of-all-apps';
/** The app with a token of its own. */
export const vault = { app: 'vault', token: 'token-of-the-vault=' };

/** A process of the bridge. */
export interface Bridge {
  name: string;
  address: string;
  process: ServiceProcess;
}

/** A process of package-executor.ts or JavaExecutor.java. */
export interface PackageExecutor {
  nodeId: string;
  port: number;
  /** Returns the lines that its handlers have written. */
  events(): string[];
  signal(signal: 'SIGKILL' | 'SIGTERM'): Promise<void>;
}

export type CommandLine = readonly [string, ...string[]];

const npmExecutor: CommandLine = [process.execPath, fileURLToPath(new URL('package-executor.js', import.meta.url))];

/** Starts an executor, and resolves at its first output. The npm package has registered by then. */
export async function startPackageExecutor(
  folder: string,
  app: string,
  bridge: string,
  givenPort?: number,
  [program, ...words]: CommandLine = npmExecutor,
): Promise<PackageExecutor> {
  const port = givenPort ?? (await lastingPort());
  const cwd = join(folder, `executor-${port}`);
  mkdirSync(cwd, { recursive: true });
  const child = spawn(program, [...words, bridge, app, `${port}`, token], {
    cwd,
    env: {},
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  child.stdout.resume();
  const file = join(cwd, 'events');
  return {
    nodeId: `127.0.0.1:${port}`,
    port,
    events: () => (existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []),
    signal: async (signal) => {
      if (child.kill(signal)) await once(child, 'exit');
    },
  };
}

/** Trackers, bridges and executors of the package as real processes, and a client. */
export class XxlFixture {
  readonly cluster: Cluster;
  readonly client: JobClient;
  readonly #packageExecutors: PackageExecutor[] = [];
  readonly #wireExecutors: WireExecutor[] = [];
  readonly #registrations: NodeJS.Timeout[] = [];
  #jobs = 0;

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.client = new JobClient({ trackers: cluster.addresses, submitTimeout: 120_000 });
    writeFileSync(join(cluster.folder, 'tokens'), `${token}\n${vault.app} ${vault.token}\n`);
  }

  static async start(options: ClusterOptions = {}): Promise<XxlFixture> {
    return new XxlFixture(await Cluster.start(options));
  }

  /** Starts a bridge. The same name gives the same data folder. */
  async startBridge(name = 'bridge', more: readonly string[] = [], listen?: string): Promise<Bridge> {
    const { folder, addresses, workers, zookeeper } = this.cluster;
    const process = new ServiceProcess([
      ...['xxl-bridge', '--listen', listen ?? `127.0.0.1:${await lastingPort()}`, '--allow-targets', '127.0.0.1'],
      ...['--token-file', join(folder, 'tokens'), '--data-dir', join(folder, name)],
      ...(zookeeper ? ['--zookeeper', zookeeper.connect] : ['--trackers', addresses.join(',')]),
      ...more,
    ]);
    workers.push(process);
    return { name, process, address: await process.address() };
  }

  /** Starts an executor of the package or of `command`, and resolves when it is a worker. */
  async startPackage(
    app: string,
    { address }: Bridge,
    givenPort?: number,
    command?: CommandLine,
  ): Promise<PackageExecutor> {
    const executor = await startPackageExecutor(this.cluster.folder, app, address, givenPort, command);
    this.#packageExecutors.push(executor);
    await this.online(app, executor.nodeId);
    return executor;
  }

  /** Starts an executor that has not registered yet. */
  async listenWire(version: Version, app: string, bridges: readonly Bridge[], own = token): Promise<WireExecutor> {
    const admins = bridges.map(({ address }) => address);
    const executor = await new WireExecutor(version, app, own, admins).listen(await lastingPort());
    this.#wireExecutors.push(executor);
    return executor;
  }

  /** Starts an executor that registers again and again, and resolves when it is a worker. */
  async startWire(
    version: Version,
    app: string,
    bridges: readonly Bridge[],
    own = token,
    traits: Partial<Pick<WireExecutor, 'userAgent' | 'intercept'>> = {},
  ): Promise<WireExecutor> {
    const executor = Object.assign(await this.listenWire(version, app, bridges, own), traits);
    await executor.register();
    this.#registrations.push(setInterval(() => void executor.register(), 1_000));
    await this.online(app, executor.nodeId);
    return executor;
  }

  /** The workers of an app that take tasks, with the process id of their bridge. */
  async workers(app: string): Promise<{ nodeId: string; pid: number }[]> {
    const nodes = await (await this.cluster.ownerOf(app)).admin.nodes();
    return nodes
      .filter(({ node_group, state }) => node_group === app && state === 'NODE_STATE_ONLINE')
      .map(({ node_id: nodeId, pid }) => ({ nodeId, pid }));
  }

  async online(app: string, nodeId: string, isWanted = true): Promise<void> {
    const check = async (): Promise<boolean> =>
      (await this.workers(app)).some((worker) => worker.nodeId === nodeId) === isWanted;
    await eventually(check, { what: `${nodeId} is ${isWanted ? 'online' : 'offline'}`, everyMs: 50 });
  }

  /** Returns the id of the run. */
  async submit(app: string, job: Partial<NewJob>): Promise<string> {
    return (await this.client.submit({ task_id: `job-${++this.#jobs}`, node_group: app, ...job })).instance_id;
  }

  /** Submits a job, and waits until the executor has it. */
  async begin(app: string, executor: WireExecutor, job: Partial<NewJob> = {}): Promise<[id: string, run: WireRun]> {
    const before = executor.runs.length;
    const id = await this.submit(app, { type: 'work', ...job });
    return [id, await eventually(() => executor.runs[before])];
  }

  /** Waits for the end of a run. Its state has no prefix. */
  async ended(id: string): Promise<{ state: string; message: string; attempt: number }> {
    const check = async (): Promise<Instance | undefined> => {
      const run = await this.client.get({ instance_id: id });
      return run.ended_at > 0 ? run : undefined;
    };
    const { state, message, attempt } = await eventually(check, { what: `run ${id} has ended`, everyMs: 50 });
    return { state: state.replace('INSTANCE_STATE_', ''), message, attempt };
  }

  async outcomes(id: string): Promise<string[]> {
    const attempts = await (await this.cluster.owner()).admin.attempts(id);
    return attempts.map(({ outcome }) => outcome.replace('ATTEMPT_OUTCOME_', ''));
  }

  /** Waits until the log of a run has a line with this text, and returns all lines. */
  logWith(id: string, text: string): Promise<string[]> {
    const check = async (): Promise<string[] | undefined> => {
      const lines = (await (await this.cluster.owner()).admin.logs(id)).map((line) => line.text);
      return lines.some((line) => line.includes(text)) ? lines : undefined;
    };
    return eventually(check, { what: `"${text}" in the log`, everyMs: 50 });
  }

  /** Runs the command against the first tracker. */
  lts(...words: string[]): ReturnType<typeof lts> {
    return lts([...words, '--target', this.cluster.tracker('a').address]);
  }

  async stop(): Promise<void> {
    for (const timer of this.#registrations) clearInterval(timer);
    for (const executor of this.#wireExecutors) executor.close();
    await Promise.all(this.#packageExecutors.map((executor) => executor.signal('SIGKILL')));
    await this.client.close();
    await this.cluster.stop();
  }
}
