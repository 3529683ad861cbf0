import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { partitionOf } from '../../../shared/partition.ts';
import { Program } from '../../chaos/program.ts';
import { record } from '../../checker/history.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { Admin } from './admin.ts';
import { Witness } from './witness.ts';

/** Parts of a cluster. */
export interface ClusterOptions {
  /** Number of trackers, named a, b, c. On SQLite, a owns everything at first. Default 1. */
  trackers?: number;
  /** Kind of the store. On PostgreSQL the trackers share the partitions. Default sqlite. */
  store?: 'sqlite' | 'postgres';
  /** Default: that of the store. */
  partitions?: number;
  /** Default: only when there is more than one tracker. */
  zookeeper?: boolean;
  /** Makes the store the registry, in place of a ZooKeeper. */
  registry?: 'postgres';
  /** How long attempts of a lost worker are kept, in milliseconds. Default 15,000. */
  graceMs?: number;
  /** Folder of the store. Default: one in the folder of the cluster. */
  dataDir?: string;
  /** Whether each tracker has its own proxy to ZooKeeper: see Cluster.proxies. Default false. */
  proxies?: boolean;
  /** More arguments of each tracker. */
  trackerArgs?: readonly string[];
  /** More environment of each tracker, such as a wall clock of its own. */
  trackerEnv?: (name: string) => Record<string, string>;
  /** More environment of PostgreSQL. */
  postgresEnv?: Record<string, string>;
  /** Returns the address at which a tracker finds PostgreSQL, such as that of a proxy. Default: the server's. */
  storeUrl?: (postgres: Postgres, name: string) => Promise<string>;
}

/** Session time of the trackers in the registry, in milliseconds. */
export const sessionMs = 3_000;
/** The group that runs the jobs. */
export const group = 'work';

/** One tracker of the cluster. It keeps its address and its data when its process is restarted. */
export class Tracker {
  readonly name: string;
  readonly address: string;
  admin: Admin;
  readonly #args: readonly string[];
  readonly #env: Record<string, string>;
  /** All processes that it has had, the present one last. */
  readonly processes: ServiceProcess[] = [];

  constructor(name: string, address: string, args: readonly string[], env: Record<string, string>) {
    this.name = name;
    this.address = address;
    this.admin = new Admin(address);
    this.#env = env;
    this.#args = ['job-tracker', '--node-id', name, '--listen', address, ...args];
  }

  get process(): ServiceProcess {
    const last = this.processes.at(-1);
    if (last === undefined) throw new Error(`tracker ${this.name} was not started`);
    return last;
  }

  get alive(): boolean {
    return this.processes.length > 0 && this.process.ended === undefined;
  }

  /** Starts the process, and resolves when it serves. */
  async start(timeoutMs = 180_000): Promise<void> {
    this.processes.push(new ServiceProcess(this.#args, this.#env));
    await this.process.address(timeoutMs);
  }

  /** Lets it leave, and starts it again with these words besides. From then on it is asked with this access folder. */
  async restart(more: readonly string[], access?: string): Promise<void> {
    await this.process.stop();
    this.processes.push(new ServiceProcess([...this.#args, ...more], this.#env));
    await this.process.address();
    this.admin.close();
    this.admin = new Admin(this.address, undefined, access);
  }

  /** SIGKILL; resolves when the process is gone. */
  async kill(): Promise<void> {
    this.process.kill();
    await this.process.exited();
  }

  /** Returns the epoch of its partitions, or undefined when it owns none. Rejects when it does not answer. */
  async epoch(): Promise<number | undefined> {
    return (await this.admin.cluster()).owned[0]?.epoch;
  }

  /** Waits until it owns the partitions, and returns the epoch. */
  owns(timeoutMs = 180_000): Promise<number> {
    return eventually(() => this.epoch(), { timeoutMs, everyMs: 50, what: `${this.name} owns the partition` });
  }
}

/** Trackers on one store and workers, all of them real processes on this host, and the history of their events. */
export class Cluster {
  readonly folder: string;
  /** Folder of the history. */
  readonly history: string;
  readonly witness: Witness;
  readonly zookeeper: ZooKeeperServer | undefined;
  readonly trackers: Tracker[] = [];
  /** Proxies to ZooKeeper, by the name of the tracker. */
  readonly proxies = new Map<string, TcpProxy>();
  readonly workers: ServiceProcess[] = [];
  /** Processes with a worker for each of several groups. */
  readonly hosts: Program[] = [];
  readonly postgres: Postgres | undefined;
  readonly #options: ClusterOptions;

  private constructor(
    folder: string,
    options: ClusterOptions,
    zookeeper: ZooKeeperServer | undefined,
    postgres: Postgres | undefined,
  ) {
    this.folder = folder;
    this.#options = options;
    this.zookeeper = zookeeper;
    this.postgres = postgres;
    this.history = join(folder, 'history');
    mkdirSync(this.history);
    this.witness = new Witness(this.history);
  }

  /** Starts the trackers. Resolves when all partitions have owners and all trackers know each other. */
  static async start(options: ClusterOptions = {}): Promise<Cluster> {
    const {
      trackers = 1,
      registry,
      zookeeper = trackers > 1 && registry === undefined,
      store = 'sqlite',
      postgresEnv = {},
    } = options;
    const servers = [
      zookeeper ? ZooKeeperServer.start({ tickMs: 500 }) : undefined,
      store === 'postgres' ? startPostgres({ env: postgresEnv }) : undefined,
    ] as const;
    const cluster = new Cluster(
      mkdtempSync(join(tmpdir(), 'lts-cluster-')),
      options,
      await servers[0],
      await servers[1],
    );
    try {
      for (const name of ['a', 'b', 'c'].slice(0, trackers)) {
        await cluster.join(name);
        if (name === 'a') await cluster.tracker(name).owns();
      }
      await cluster.allKnown();
      if (store === 'postgres') await cluster.evenly();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** Starts one more tracker. */
  async join(name: string): Promise<Tracker> {
    const tracker = await this.prepare(name);
    this.trackers.push(tracker);
    await tracker.start();
    return tracker;
  }

  /** Returns a tracker of this cluster that is not started or listed yet. `more` returns further arguments for its port. */
  async prepare(name: string, more?: (port: number) => Promise<string[]>): Promise<Tracker> {
    const { graceMs = 15_000, trackerArgs = [], partitions, proxies = false, trackerEnv } = this.#options;
    const args = [
      '--data-dir',
      this.#options.dataDir ?? join(this.folder, 'store'),
      '--lost-after',
      `${graceMs}ms`,
      '--ping-interval',
      '200ms',
      ...trackerArgs,
    ];
    if (partitions !== undefined) args.push('--partitions', `${partitions}`);
    if (this.postgres !== undefined)
      args.push(
        '--store',
        'postgres',
        '--postgres-url',
        (await this.#options.storeUrl?.(this.postgres, name)) ?? this.postgres.url,
      );
    const port = await lastingPort();
    return new Tracker(
      name,
      `127.0.0.1:${port}`,
      [...args, ...(await this.#registryArgs(name, proxies)), ...((await more?.(port)) ?? [])],
      trackerEnv?.(name) ?? {},
    );
  }

  async #registryArgs(name: string, proxied: boolean): Promise<string[]> {
    if (this.#options.registry === 'postgres') return ['--registry', 'postgres', '--session-timeout', `${sessionMs}ms`];
    if (this.zookeeper === undefined) return [];
    if (proxied) this.proxies.set(name, await TcpProxy.start(this.zookeeper.port));
    return [
      '--zookeeper',
      this.proxies.get(name)?.connect ?? this.zookeeper.connect,
      '--session-timeout',
      `${sessionMs}ms`,
    ];
  }

  tracker(name: string): Tracker {
    const found = this.trackers.find((tracker) => tracker.name === name);
    if (found === undefined) throw new Error(`there is no tracker ${name}`);
    return found;
  }

  /** Address of the registry, if there is one. */
  get registry(): string | undefined {
    return this.#options.registry === 'postgres' ? this.postgres?.url : this.zookeeper?.connect;
  }

  get addresses(): string[] {
    return this.trackers.map(({ address }) => address);
  }

  get liveTrackers(): Tracker[] {
    return this.trackers.filter((tracker) => tracker.alive);
  }

  /** Waits until the map of every live tracker has all live trackers. */
  async allKnown(): Promise<void> {
    const live = this.liveTrackers;
    const knows = async (tracker: Tracker): Promise<boolean> =>
      (await tracker.admin.cluster()).map?.trackers.length === live.length;
    await eventually(async () => (await Promise.all(live.map(knows))).every(Boolean), {
      everyMs: 50,
      what: 'all trackers know each other',
    });
  }

  /** Waits until all partitions are owned and loaded by these trackers alone, in equal numbers. */
  async evenly(names = this.liveTrackers.map(({ name }) => name), timeoutMs = 180_000): Promise<void> {
    let seen = '';
    const check = async (): Promise<boolean> => {
      const all = await Promise.all(
        this.liveTrackers.map(async ({ name, admin }) => ({ name, ...(await admin.cluster()) })),
      );
      seen = JSON.stringify(all.map(({ name, owned }) => [name, owned.length]));
      const counts = names.map((name) => all.find((tracker) => tracker.name === name)?.owned.length ?? 0);
      const total = all[0]?.map?.partitions ?? 0;
      return (
        counts.reduce((sum, count) => sum + count, 0) === total &&
        Math.max(...counts) - Math.min(...counts) <= 1 &&
        all.every(({ name, owned }) => names.includes(name) || owned.length === 0)
      );
    };
    await eventually(check, { timeoutMs, everyMs: 50 }).catch((error: unknown) => {
      throw new Error(`the partitions are not with ${names.join(', ')}: ${seen}`, { cause: error });
    });
  }

  /** Returns the tracker that reports that it owns the partition of a group. */
  async ownerOf(nodeGroup: string): Promise<Tracker> {
    for (const tracker of this.liveTrackers) {
      const { owned, map } = await tracker.admin.cluster();
      if (owned.some(({ partition }) => partition === partitionOf(nodeGroup, map?.partitions ?? 1))) return tracker;
    }
    throw new Error(`nobody owns the partition of ${nodeGroup}`);
  }

  /** Starts a process with a worker for each group; resolves when all of them are connected. */
  async startHost(name: string, groups: readonly string[], workThreads = 4): Promise<Program> {
    const args = {
      name,
      groups: groups.join(','),
      trackers: this.addresses.join(','),
      data: join(this.folder, 'workers', name),
      history: this.history,
      slots: `${workThreads}`,
    };
    const program = new Program({
      name,
      command: ['test/chaos/worker.js', ...Object.entries(args).flatMap(([key, value]) => [`--${key}`, value])],
      folder: this.folder,
      readyWhen: /connected/,
      onDied: () => undefined,
    });
    this.hosts.push(program);
    await program.start();
    return program;
  }

  /** Waits for the owner of the group that runs the jobs. On SQLite it owns everything. */
  owner(timeoutMs = 180_000): Promise<Tracker> {
    return eventually(() => this.ownerOf(group), { timeoutMs, everyMs: 50, what: `a tracker owns ${group}` });
  }

  /** Starts a worker, and resolves when it works. The same name gives the same node with the same FailStore. */
  async startWorker(
    name: string,
    {
      workThreads = 4,
      env = {},
      trackers = this.addresses,
      timeoutMs = 180_000,
      runners = join(packageRoot, 'dist/test/harness/cluster/witness-runners.js'),
    }: {
      workThreads?: number;
      env?: Record<string, string>;
      timeoutMs?: number;
      runners?: string;
      trackers?: string[];
    } = {},
  ): Promise<ServiceProcess> {
    const process = new ServiceProcess(
      [
        ...[
          'task-tracker',
          '--group',
          group,
          '--runners',
          runners,
          '--node-id',
          name,
          '--data-dir',
          join(this.folder, 'workers'),
        ],
        ...['--work-threads', `${workThreads}`, '--trackers', trackers.join(','), '--shutdown-grace', '5s'],
      ],
      env,
    );
    this.workers.push(process);
    record(this.history, 'workers', { kind: 'worker', pid: process.pid, workThreads });
    await process.says('works as', timeoutMs);
    return process;
  }

  /** Waits until the owner sees so many workers connected. */
  async workersConnected(count: number): Promise<void> {
    const owner = await this.owner();
    const online = async (): Promise<boolean> =>
      (await owner.admin.nodes()).filter(
        (node) => node.kind === 'NODE_KIND_TASK_TRACKER' && node.state !== 'NODE_STATE_LOST',
      ).length === count;
    await eventually(online, { everyMs: 50, what: `${count} workers are connected` });
  }

  /** Makes a file for which `hold` runs wait. `open` lets them end. */
  gate(name = 'gate'): { path: string; open(): void } {
    const path = join(this.folder, name);
    return { path, open: () => writeFileSync(path, '') };
  }

  /** Stops everything and deletes the files. */
  async stop(): Promise<void> {
    const processes = [
      ...this.workers,
      ...this.trackers.filter((tracker) => tracker.alive).map((tracker) => tracker.process),
    ];
    for (const process of processes) process.kill();
    for (const process of processes) await process.exited();
    for (const program of this.hosts) await program.kill();
    for (const tracker of this.trackers) tracker.admin.close();
    for (const proxy of this.proxies.values()) await proxy.stop();
    await this.zookeeper?.stop();
    await this.postgres?.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
