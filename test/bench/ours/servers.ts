import { connect } from 'node:net';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { eventually } from '../../kit/eventually.ts';
import { OwnServer, serverFolder } from '../../kit/own-server.ts';
import { lastingPort } from '../../kit/ports.ts';
import type { Postgres } from '../../kit/postgres.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { type Place, startDistantPostgres, startRelay } from '../frame/relay.ts';
import type { RegistryName, StoreName } from '../options.ts';

/** Our trackers as users start them, with the servers that they need. */
export interface Trackers {
  /** Addresses of the trackers. */
  addresses: string[];
  /** Addresses of their metrics. Empty unless `metrics` was asked for. */
  metrics: string[];
  /** Processes of the trackers. */
  servers: OwnServer[];
  /** Folder for the users of these trackers, which is deleted with them. */
  folder: string;
  /** Undefined on SQLite. */
  postgres: Postgres | undefined;
  /** Folder that `lts access init` has made. Undefined with plain text. */
  access: string | undefined;
  /** Stops everything and deletes the store. */
  stop: () => Promise<void>;
}

/** Trackers to start. */
export interface TrackersOptions extends Place {
  /** Delay in each direction between the trackers and PostgreSQL, in milliseconds. */
  storeDelay?: number;
  /** A built checkout of another release, whose trackers are started. */
  root?: string | undefined;
  store: StoreName;
  trackers: number;
  /** The registry of several trackers. Default: zookeeper. */
  registry?: RegistryName;
  /** Further options of each tracker. */
  args?: readonly string[];
  /** Whether all calls use TLS and tokens. */
  secured?: boolean;
  /** Whether the trackers serve metrics. */
  metrics?: boolean;
  /** Fills the empty store before the first tracker opens it. */
  fill?: (place: StorePlace) => Promise<void>;
}

/** Where a store is: an SQLite file, or the URL of a PostgreSQL database. */
export type StorePlace = { file: string } | { url: string };

/** The servers behind the trackers, and the arguments with which trackers use them. */
export interface Backing {
  args: string[];
  /** Undefined on SQLite. */
  postgres: Postgres | undefined;
  stop: () => Promise<void>;
}

/** Starts what the store needs, and a registry when there are several trackers. */
export async function startBacking({
  parent,
  store,
  trackers,
  registry,
  storeDelay = 0,
}: TrackersOptions): Promise<Backing> {
  const undo: (() => Promise<void>)[] = [];
  const args: string[] = [];
  let postgres: Postgres | undefined;
  const stop = (): Promise<void> => undoAll(undo);
  try {
    if (store === 'postgres') {
      const distant = await startDistantPostgres({ parent, delay: storeDelay });
      postgres = distant.server;
      undo.push(distant.stop);
      args.push('--store', 'postgres', '--postgres-url', distant.url);
    }
    if (registry === 'postgres') args.push('--registry', 'postgres');
    else if (trackers > 1) {
      const zookeeper = await ZooKeeperServer.start();
      undo.push(() => zookeeper.stop());
      args.push('--zookeeper', zookeeper.connect);
    }
    return { args, postgres, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Starts so many trackers on an empty store; several share its partitions through a ZooKeeper of their own. */
export async function startTrackers(options: TrackersOptions): Promise<Trackers> {
  const { parent, store, trackers } = options;
  const undo: (() => Promise<void>)[] = [];
  const stop = (): Promise<void> => undoAll(undo);
  try {
    const backing = await startBacking(options);
    undo.push(() => backing.stop());
    const folder = serverFolder('lts', parent);
    const access = options.secured === true ? makeAccess(folder) : undefined;
    const secured = access === undefined ? [] : ['--access', join(access, 'tracker')];
    const addresses: string[] = [];
    const metrics: string[] = [];
    const servers: OwnServer[] = [];
    mkdirSync(join(folder, 'tracker'));
    await options.fill?.(
      backing.postgres === undefined ? { file: join(folder, 'tracker/queue.db') } : { url: backing.postgres.url },
    );
    for (let number = 0; number < trackers; number++) {
      const port = await lastingPort();
      const own = number === 0 ? folder : serverFolder('lts', parent);
      const data = store === 'sqlite' ? ['--data-dir', join(own, 'tracker')] : [];
      const scraped = options.metrics === true ? `127.0.0.1:${await lastingPort()}` : undefined;
      if (scraped !== undefined) metrics.push(scraped);
      const relay = await startRelay(port, options.delay);
      undo.push(relay.stop);
      const args = [
        ...['--advertise', `127.0.0.1:${relay.port}`],
        ...data,
        ...backing.args,
        ...secured,
        ...(scraped === undefined ? [] : ['--metrics-listen', scraped]),
        ...(options.args ?? []),
      ];
      const tracker = serviceOf('job-tracker', port, own, args, options.root);
      undo.push(() => tracker.stop());
      servers.push(tracker);
      await tracker.ready(() => reachable(port));
      addresses.push(`127.0.0.1:${relay.port}`);
    }
    const admin = access === undefined ? {} : { access: join(access, 'admin') };
    await allOwn(addresses, admin);
    return { addresses, metrics, servers, folder, access, postgres: backing.postgres, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Starts one of our services as users do. */
export function serviceOf(
  name: string,
  port: number,
  folder: string,
  args: readonly string[],
  root: string = packageRoot,
): OwnServer {
  return new OwnServer({
    name,
    command: process.execPath,
    args: [join(root, 'dist/services/cli/main.js'), name, '--listen', `127.0.0.1:${port}`, ...args],
    folder,
    stopSignal: 'SIGTERM',
  });
}

/** Makes certificates and tokens as users do. */
function makeAccess(folder: string): string {
  const access = join(folder, 'access');
  const command = [join(packageRoot, 'dist/services/cli/main.js'), 'access', 'init', '--dir', access];
  execFileSync(process.execPath, command, { stdio: 'ignore' });
  return access;
}

async function undoAll(undo: (() => Promise<void>)[]): Promise<void> {
  for (let step = undo.pop(); step !== undefined; step = undo.pop()) await step();
}

/** Resolves when every partition has an owner and, unless one tracker owns all, every tracker has its share. */
export async function allOwn(
  addresses: readonly string[],
  { oneOwner = false, timeoutMs = 60_000, access }: { oneOwner?: boolean; timeoutMs?: number; access?: string } = {},
): Promise<void> {
  const admins = addresses.map((address) => new Admin(address, timeoutMs, access));
  const owned = async (admin: Admin): Promise<{ owned: number; partitions: number }> => {
    const cluster = await admin.cluster();
    return { owned: cluster.owned.length, partitions: cluster.map?.partitions ?? 0 };
  };
  const complete = async (): Promise<boolean> => {
    const all = await Promise.all(admins.map(owned));
    const partitions = Math.max(...all.map((each) => each.partitions));
    const shared = oneOwner || partitions < all.length || all.every((each) => each.owned > 0);
    return shared && partitions > 0 && all.reduce((sum, each) => sum + each.owned, 0) === partitions;
  };
  await eventually(() => complete().catch(() => false), {
    timeoutMs,
    everyMs: 50,
    what: 'the trackers own all partitions',
  });
  for (const admin of admins) admin.close();
}

/** Resolves if something listens on this port. */
export function reachable(port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy();
      resolve();
    });
    socket.once('error', reject);
  });
}
