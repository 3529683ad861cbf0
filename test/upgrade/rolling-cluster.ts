import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../kit/eventually.ts';
import { lastingPort } from '../kit/ports.ts';
import { type Postgres, startPostgres } from '../kit/postgres.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { ZooKeeperServer } from '../kit/zookeeper.ts';
import type { Release } from './release.ts';
import { kill, runnersFile } from './services.ts';

/** The groups of the workers. Each has two. */
export const groups = ['work', 'other'] as const;

/** A service that keeps its command line, whichever release runs it. */
export class Node {
  readonly name: string;
  /** Empty for a worker. */
  readonly address: string;
  readonly #args: readonly string[];
  #process: ServiceProcess | undefined;

  constructor(name: string, address: string, args: readonly string[]) {
    this.name = name;
    this.address = address;
    this.#args = address === '' ? args : [...args, '--listen', address];
  }

  /** Resolves when the service serves or works. */
  async start(release: Release): Promise<void> {
    const process = (this.#process = release.start(...this.#args));
    await eventually(() => process.ended !== undefined || / (serves on|works as) /.test(process.output), {
      what: `${this.name} has started`,
    });
    if (process.ended !== undefined) throw new Error(`${this.name} has ended: ${process.output}`);
  }

  /** Sends SIGTERM, and returns the exit code. */
  async stop(): Promise<number | null | undefined> {
    return this.#process?.stop();
  }

  async kill(): Promise<void> {
    if (this.#process !== undefined) await kill(this.#process);
  }
}

/** Two JobTrackers on PostgreSQL and ZooKeeper, two gateways, a console and four workers, all with access folders. */
export class RollingCluster {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'lts-rolling-'));
  readonly trackers: Node[] = [];
  readonly gateways: Node[] = [];
  readonly consoles: Node[] = [];
  readonly workers: Node[] = [];
  readonly #postgres: Postgres;
  readonly #zookeeper: ZooKeeperServer;

  private constructor(postgres: Postgres, zookeeper: ZooKeeperServer) {
    this.#postgres = postgres;
    this.#zookeeper = zookeeper;
  }

  /** Starts PostgreSQL and ZooKeeper, but no node. */
  static async prepare(): Promise<RollingCluster> {
    const cluster = new RollingCluster(await startPostgres(), await ZooKeeperServer.start({ tickMs: 2_000 }));
    await cluster.#addNodes();
    return cluster;
  }

  get nodes(): Node[] {
    return [...this.trackers, ...this.gateways, ...this.consoles, ...this.workers];
  }

  /** Options that name the store. */
  get store(): string[] {
    return ['--store', 'postgres', '--postgres-url', this.#postgres.url];
  }

  /** Returns the path of an access folder. */
  access(name = ''): string {
    return join(this.folder, 'access', name);
  }

  /** Returns the options with which the administrator's command calls a node. */
  asAdmin(node: Node | undefined): string[] {
    return ['--target', node?.address ?? '', '--access', this.access('admin')];
  }

  /** Waits until `lts node check` of this release reports the JobTracker or gateway as ready. */
  async ready(release: Release, node: Node): Promise<void> {
    await eventually(() => release.json('node', 'check', '--ready', ...this.asAdmin(node)), {
      everyMs: 500,
      what: `${node.name} is ready`,
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    await Promise.all([this.#zookeeper.stop(), this.#postgres.stop()]);
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** The first node of each kind finds the JobTrackers through ZooKeeper, the second by their addresses. */
  async #addNodes(): Promise<void> {
    const address = async (): Promise<string> => `127.0.0.1:${await lastingPort()}`;
    const node = (name: string, listen: string, access: string, ...args: string[]): Node => {
      const own = ['--node-id', name, '--data-dir', join(this.folder, name), '--access', this.access(access)];
      return new Node(name, listen, [...args, ...own]);
    };
    const zookeeper = ['--zookeeper', this.#zookeeper.connect];
    for (const name of ['tracker-1', 'tracker-2'])
      this.trackers.push(node(name, await address(), 'tracker', 'job-tracker', ...this.store, ...zookeeper));
    const trackers = ['--trackers', this.trackers.map((tracker) => tracker.address).join(',')];
    for (const [i, finder] of [zookeeper, trackers].entries()) {
      this.gateways.push(node(`gateway-${i + 1}`, await address(), 'gateway', 'job-client', ...finder));
      for (const group of groups) {
        const args = ['task-tracker', '--group', group, '--runners', runnersFile, '--work-threads', '32', ...finder];
        this.workers.push(node(`${group}-${i + 1}`, '', 'worker', ...args));
      }
    }
    const target = ['--target', this.gateways[0]?.address ?? '', '--access', this.access('gateway')];
    this.consoles.push(new Node('console', await address(), ['console', ...target]));
  }
}
