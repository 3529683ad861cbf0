import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { logWarnings } from '../../shared/access/access-warnings.js';
import { serverAccess } from '../../shared/access/server-access.js';
import { tlsOf } from '../../shared/access/access-setting.js';
import { formatAddress } from '../../shared/config/address.js';
import { LtsError } from '../../shared/errors/lts-error.js';
import type { Health } from '../../shared/grpc/health.js';
import { newId } from '../../shared/ids.js';
import type { Logger } from '../../shared/log/logger.js';
import { version } from '../../shared/version.js';
import { tzdataVersion } from '../../shared/schedule/tzdata.js';
import { OneTimeEvent } from '../../shared/registry/one-time-event.js';
import { LocalRegistry } from '../../shared/registry/registries/local.js';
import { ZooKeeperRegistry } from '../../shared/registry/registries/zookeeper/zookeeper-registry.js';
import type { Member, Registry } from '../../shared/registry/registry.js';
import { openHealthSocket } from '../../shared/health-socket/health-socket.js';
import { type Clock, systemClock } from '../../shared/time/clock.js';
import { withDeadline } from '../../shared/time/deadline.js';
import { noticeSender } from './channels/send-notice.js';
import { type JobTrackerConfig, registryOf } from './config.js';
import { adoptAbove, adoptStore, refuseOlderTrackers, refuseTrackers, registeredTrackers } from './lead/adopt-store.js';
import { loadSharedTimelines } from './lead/shared-timelines.js';
import { refuseSecondStore } from './lead/store-identity.js';
import { lockAlone, makeFolder } from './store/store-folder.js';
import { admitRegistry } from './store/named-registry.js';
import type { QueueStore } from './store/queue-store.js';
import { type Copied, copyStore } from './store/copy/copy-store.js';
import { serverName } from './store/postgres/connections/connection.js';
import { postgresUrlOf } from './store/postgres/connections/password-file.js';
import { forgetTimelines, loadTimelines, timelinesOf } from './store/postgres/connections/timelines.js';
import { migrations, presentVersions } from './store/postgres/migrate.js';
import { onConnection } from './store/postgres/open.js';
import { createPostgresStore } from './store/postgres/postgres-store.js';
import { PostgresTools } from './store/postgres/postgres-tools.js';
import { PostgresRegistry } from './store/postgres/registry/postgres-registry.js';
import { readRegistryFile, writeRegistryFile } from './store/sqlite/registry-file.js';
import { createSqliteStore } from './store/sqlite/sqlite-store.js';
import { SqliteTools } from './store/sqlite/sqlite-tools.js';
import type { AdoptedStore, StoreTools } from './store/store-tools.js';
import { inlineThreads } from './store/sqlite/threads/inline-threads.js';
import type { StartThread } from './store/sqlite/threads/store-thread.js';
import { type Endpoint, inProcessEndpoint, portEndpoint } from './rpc/endpoint.js';
import { serve } from './rpc/serve.js';
import type { TrackerPorts } from './tracker-ports.js';
import { Tracker } from './tracker.js';

export interface JobTrackerDeps {
  log: Logger;
  clock?: Clock;
  /** Returns the address of the console if the settings have none, or the empty text. */
  defaultConsoleUrl?: () => string;
  /** Whether it serves only this thread, and opens no port. */
  inProcess?: boolean;
  /** Whether it locks a PostgreSQL store, so that a second such tracker is refused and does not take over. */
  exclusive?: boolean;
  /** Makes an SQLite store work on this thread, and is called with the name of each call of it. */
  onInlineStoreCall?: (name: string) => void;
}

export interface RunningJobTracker {
  /** Address on which it listens, as host:port. */
  readonly address: string;
  /** Rejects when the store has failed permanently. End the process then, so that another tracker takes over. */
  readonly closed: Promise<void>;
  /** Returns its metrics in the text format of Prometheus. */
  metrics(): string;
  /** Starts the handlers of the runs that have failed, without waiting for the next round. Never rejects. */
  handleFailures(): Promise<unknown>;
  /** Stores the counts of runs, without waiting for the next round. Never rejects. */
  saveCounts(): Promise<void>;
  /** Returns the first time up to `until` at which a run is due or a schedule fires. Undefined if there is none. */
  nextDue(until: number): Promise<number | undefined>;
  /**
   * Shuts down gracefully: stops admitting, flushes, releases its partitions and notifies workers and clients. Never
   * rejects.
   */
  drain(): Promise<void>;
}

const flushTimeoutMs = 1_000;
const closeTimeoutMs = 5_000;
const registryTimeoutMs = 15_000;
/** Time for which a command waits for a ZooKeeper that it can do without. */
const optionalRegistryTimeoutMs = 3_000;

/** Starts a JobTracker. Rejects with CONFIG_INVALID, or with the STORE_ reason, when it cannot. */
export async function startJobTracker(
  config: JobTrackerConfig,
  { log, clock = systemClock, defaultConsoleUrl, inProcess, exclusive = false, onInlineStoreCall }: JobTrackerDeps,
): Promise<RunningJobTracker> {
  const closed = new OneTimeEvent();
  const incarnation = newId();
  const endpoint = inProcess ? inProcessEndpoint(clock) : portEndpoint(config, log, clock);
  const startThread = onInlineStoreCall && (await inlineThreads(clock, onInlineStoreCall));
  const opened = await open(config, endpoint, startThread, exclusive, {
    log,
    clock,
    incarnation,
    onFailed: (error) => closed.reject(error),
    sendNotice: noticeSender(config, { clock, log }),
    consoleUrl: () => config.consoleUrl ?? defaultConsoleUrl?.() ?? '',
  });
  const { tracker, health, registry, address } = opened;
  registry.start().catch((error: unknown) => log.warn('registry.failed', { operation: 'start', error }));
  const nodeId = config.nodeId ?? `job-tracker-${hostname()}-${address.split(':').at(-1)}`.slice(0, 128);
  tracker.start({
    kind: 'job-tracker',
    nodeId,
    incarnation,
    nodeGroup: '',
    address: config.advertise === undefined ? address : formatAddress(config.advertise),
    version,
    startedAt: clock.now(),
    tzdata: tzdataVersion,
    tls: tlsOf(config),
  });
  let leaving = false;
  tracker.onServing((serving) =>
    health.setServing(serving && !leaving, (serving || tracker.deps.drained.has(nodeId)) && !leaving),
  );
  const access = config.access && resolve(config.access);
  const state = () => ({ nodeId, address, leaving, unready: health.unready, access });
  const self = inProcess
    ? undefined
    : openHealthSocket({ dataDir: config.dataDir, service: 'job-tracker', state, log });
  return {
    address,
    closed: closed.promise,
    metrics: () => tracker.deps.metrics.text(),
    handleFailures: () => tracker.deps.failureHandlers.pass(),
    saveCounts: () => tracker.deps.counter.save(),
    nextDue: (until) => tracker.nextDue(until),
    drain: async () => {
      leaving = true;
      await leave(opened, log, clock);
      self?.close();
    },
  };
}

/** A tracker that serves calls but has not joined the election yet. */
interface OpenTracker {
  tracker: Tracker;
  registry: Registry;
  endpoint: Endpoint;
  health: Health;
  address: string;
  /** Closes the registry and the store. */
  close: () => Promise<void>;
}

async function open(
  config: JobTrackerConfig,
  endpoint: Endpoint,
  startThread: StartThread | undefined,
  exclusive: boolean,
  life: Pick<TrackerPorts, 'log' | 'clock' | 'incarnation' | 'onFailed' | 'sendNotice' | 'consoleUrl'>,
): Promise<OpenTracker> {
  const { log, clock } = life;
  const alone = registryOf(config) === 'none';
  if (config.store === 'sqlite') makeFolder(config.dataDir, log);
  const lock = alone && config.store === 'sqlite' ? lockAlone(config.dataDir) : undefined;
  const registry = createRegistry(config, log, clock);
  let refusal: LtsError | undefined;
  // A database that is away at the start refuses later.
  const onRefused = (error: LtsError): void => life.onFailed((refusal = error));
  const store = createStore(config, clock, startThread, exclusive && alone ? onRefused : undefined);
  const access = config.access === undefined ? undefined : serverAccess(config.access, config.requireCertificate);
  const partitions = partitionsOf(config);
  const spread = config.store === 'postgres';
  const tracker = new Tracker({
    config: { ...config, partitions },
    store,
    registry,
    spread,
    alone,
    newId: clock.test?.newId ?? newId,
    access,
    ...life,
  });
  const warnings = access && logWarnings(access.warnings, log, clock);
  const close = async (): Promise<void> => {
    warnings?.cancel();
    const left = withDeadline(registry.close(), closeTimeoutMs, 'closing the registry', clock).catch(() => undefined);
    await Promise.all([left, store.close()]);
    lock?.release();
  };
  try {
    // The port is checked first, so that a refused start leaves nothing in the store.
    await endpoint.requireFree();
    if (registry.kind === 'zookeeper') await refuseSecondStore(registry, () => isStoreMissing(config, clock), clock);
    // No token can be checked without the revocations in the store.
    await openStore(config, store, () => tracker.deps.ownership.open({ isRequired: access !== undefined }));
    if (refusal) throw refusal;
    // Opens the connections of the store now, so that no takeover waits for them.
    void Promise.allSettled([store.load([]), store.release([])]);
    if (access !== undefined) {
      await tracker.deps.revoked.follow(access.tokens.revocations);
      await tracker.deps.users.loginKeys.follow(access.tokens);
    }
    const health = serve(endpoint.server, tracker.deps, config, log, access?.tokens);
    return { tracker, registry, endpoint, health, address: await endpoint.listen(access?.credentials), close };
  } catch (error) {
    await endpoint.close();
    await close();
    throw error;
  }
}

/** Opens the store, unless it names another registry. PostgreSQL checks that itself, because it may open only later. */
async function openStore(config: JobTrackerConfig, store: QueueStore, openIt: () => Promise<void>): Promise<void> {
  if (config.store !== 'sqlite') return openIt();
  const [file, own] = [sqliteFileOf(config), registryOf(config)];
  const named = readRegistryFile(file);
  const holders = async (): Promise<string[]> =>
    (await store.owners().catch(() => [])).flatMap(({ nodeId }) => nodeId || []);
  if (named === undefined) await openIt();
  if (await admitRegistry(file, named, own, holders)) writeRegistryFile(file, own);
  if (named !== undefined) await openIt();
}

function sqliteFileOf({ dataDir }: JobTrackerConfig): string {
  return join(dataDir, 'queue.db');
}

/** Shuts down gracefully: other trackers take over while this one still serves calls. */
async function leave({ tracker, endpoint, health, close }: OpenTracker, log: Logger, clock: Clock): Promise<void> {
  health.setServing(false);
  await tracker.handOver();
  tracker.stopTaking();
  await withDeadline(tracker.flushed(), flushTimeoutMs, 'flushing what was admitted', clock).catch((error: unknown) =>
    log.warn('store.failed', { operation: 'flush', error }),
  );
  await tracker.leave();
  await endpoint.close();
  await close();
}

/** A store that several hosts share has more partitions, so that they can share the work. */
function partitionsOf({ partitions, store }: JobTrackerConfig): number {
  return partitions ?? (store === 'postgres' ? 64 : 1);
}

function createStore(
  config: JobTrackerConfig,
  clock: Clock,
  startThread: StartThread | undefined,
  onRefused?: (error: LtsError) => void,
): QueueStore {
  const wanted = { cluster: config.cluster, partitions: partitionsOf(config) };
  const { postgresPooled: pooled, requireSyncReplica, acceptOff } = config;
  const url = postgresUrlOf(config);
  if (config.store === 'postgres' && url !== undefined) {
    return createPostgresStore({
      url,
      dataDir: config.dataDir,
      pooled,
      requireSyncReplica,
      acceptOff,
      who: config.nodeId ?? String(process.pid),
      registry: registryOf(config),
      lock: onRefused && { waitMs: config.lockWait, onRefused },
      keeps: { retentionMs: config.retention, maxBytes: config.retentionSize },
      clock,
      ...wanted,
    });
  }
  const file = sqliteFileOf(config);
  return createSqliteStore({ file, lockWaitMs: config.lockWait, startThread, ...(clock.test && { clock }), ...wanted });
}

/** Whether the configured store does not exist yet. False if that cannot be determined. */
async function isStoreMissing(config: JobTrackerConfig, clock: Clock): Promise<boolean> {
  const { store, dataDir, postgresPooled: pooled } = config;
  const url = postgresUrlOf(config);
  if (store !== 'postgres' || url === undefined)
    return (statSync(join(dataDir, 'queue.db'), { throwIfNoEntry: false })?.size ?? 0) === 0;
  const versions = onConnection({ url, pooled, what: 'look', who: String(process.pid) }, clock, (connection, server) =>
    presentVersions(connection, server, migrations),
  );
  return versions.then(
    (present) => present === undefined,
    () => false,
  );
}

/** Returns the tools for the configured store. They know of the promotions in ZooKeeper only if that answers. */
export async function openStoreTools(config: JobTrackerConfig, log: Logger): Promise<StoreTools> {
  if (config.store === 'postgres')
    await withZooKeeper(config, log, () => Promise.resolve(), optionalRegistryTimeoutMs).catch((error: unknown) =>
      log.warn('registry.failed', { operation: 'read promotions', error }),
    );
  return toolsOf(config);
}

/** Returns the name of the configured PostgreSQL. Undefined for SQLite. */
function serverOf(config: JobTrackerConfig): string | undefined {
  const url = postgresUrlOf(config);
  return config.store === 'postgres' && url !== undefined ? serverName(url) : undefined;
}

function toolsOf(config: JobTrackerConfig): StoreTools {
  const { cluster, partitions, postgresPooled, requireSyncReplica, acceptOff } = config;
  const url = postgresUrlOf(config);
  if (config.store === 'postgres' && url !== undefined) {
    loadTimelines(serverName(url), config.dataDir);
    return new PostgresTools(url, postgresPooled, { cluster, partitions, requireSyncReplica, acceptOff }, systemClock);
  }
  return new SqliteTools({ file: sqliteFileOf(config), cluster, partitions: partitionsOf(config) }, config.lockWait);
}

/** Connects to the cluster's ZooKeeper, loads its promotions and runs work. Returns undefined if none is configured. */
async function withZooKeeper<T>(
  config: JobTrackerConfig,
  log: Logger,
  work: (registry: Registry) => Promise<T>,
  timeoutMs = registryTimeoutMs,
): Promise<T | undefined> {
  if (config.zookeeper === undefined) return undefined;
  const server = serverOf(config);
  const registry = createRegistry(config, log, systemClock);
  try {
    const loaded = registry
      .start()
      .then(() => (server ? loadSharedTimelines(registry, timelinesOf(server)) : undefined));
    await withDeadline(loaded, timeoutMs, `reaching ZooKeeper ${config.zookeeper}`, systemClock);
    return await work(registry);
  } finally {
    await registry.close();
  }
}

function trackersInZooKeeper(config: JobTrackerConfig, log: Logger): Promise<readonly Member[] | undefined> {
  return withZooKeeper(config, log, (registry) => registeredTrackers(registry, systemClock));
}

/** Runs all migrations, unless a registered tracker needs what they remove. Returns their names. */
export async function migrateStore(config: JobTrackerConfig, log: Logger): Promise<string[]> {
  refuseOlderTrackers((await trackersInZooKeeper(config, log)) ?? (await toolsOf(config).trackers()), version);
  // A store that is created here equals one that a tracker creates.
  const isNew = await isStoreMissing(config, systemClock);
  return toolsOf(isNew ? { ...config, partitions: partitionsOf(config) } : config).migrate();
}

/** Result of an adoption. */
export interface Adopted extends AdoptedStore {
  storeId: string;
  /** Id of the cluster's previous store. Undefined if there was none, or without ZooKeeper. */
  before: string | undefined;
}

/**
 * Makes the configured store the cluster's, and raises its epochs so that workers that remember a later state follow
 * it. Unless forced, throws TRACKERS_RUNNING, or STORE_FAILED on a former primary.
 */
export async function adoptStoreOf(
  config: JobTrackerConfig,
  { force, paused }: { force: boolean; paused: boolean },
  log: Logger,
): Promise<Adopted> {
  const tools = toolsOf(config);
  const { storeId } = (await tools.check()).identity;
  const adopt = async (registry?: Registry): Promise<Adopted> => {
    // Refuses a former primary first, so that nobody adds --force only because of the trackers.
    if (!force) refuseTrackers(await tools.trackers());
    if (registry && !force) refuseTrackers(await registeredTrackers(registry, systemClock));
    // A tracker that starts from now on takes its partitions under the raised epochs.
    const adopted = await adoptAbove(config.dataDir, (seenEpoch) =>
      tools.adopt({ seenEpoch, paused, force, now: systemClock.now() }),
    );
    const before = registry && (await adoptStore(registry, storeId));
    const server = serverOf(config);
    if (server !== undefined) forgetTimelines(server, config.dataDir);
    return { ...adopted, storeId, before };
  };
  return (await withZooKeeper(config, log, adopt)) ?? adopt();
}

/**
 * Copies the configured SQLite store into the configured PostgreSQL while no tracker runs. Throws STORE_LOCKED or
 * TRACKERS_RUNNING.
 */
export async function copyStoreOf(config: JobTrackerConfig, log: Logger): Promise<Copied> {
  const { cluster, dataDir, lockWait, postgresPooled: pooled, acceptOff } = config;
  const url = postgresUrlOf(config);
  if (url === undefined)
    throw new LtsError('CONFIG_INVALID', 'name the target of the copy with --store postgres and --postgres-url');
  refuseTrackers((await trackersInZooKeeper(config, log)) ?? []);
  loadTimelines(serverName(url), dataDir);
  const lock = lockAlone(dataDir);
  try {
    const wanted = {
      cluster,
      partitions: partitionsOf({ ...config, store: 'postgres' }),
      requireSyncReplica: config.requireSyncReplica,
      acceptOff,
      keeps: { retentionMs: config.retention, maxBytes: config.retentionSize },
    };
    const source = { file: join(dataDir, 'queue.db'), cluster, lockWaitMs: lockWait };
    return await copyStore(source, { url, pooled, wanted }, systemClock);
  } finally {
    lock.release();
  }
}

function createRegistry(config: JobTrackerConfig, log: Logger, clock: Clock): Registry {
  const { postgresPooled: pooled, sessionTimeout: sessionTimeoutMs } = config;
  const url = postgresUrlOf(config);
  if (config.registry === 'postgres' && url !== undefined)
    return new PostgresRegistry({
      url,
      pooled,
      who: config.nodeId ?? String(process.pid),
      sessionTimeoutMs,
      log,
      clock,
    });
  if (config.zookeeper === undefined) return new LocalRegistry(undefined, log);
  return new ZooKeeperRegistry({
    connect: config.zookeeper,
    tls: config.zookeeperTls,
    login: config.zookeeperLogin,
    cluster: config.cluster,
    sessionTimeoutMs,
    keepTrying: true,
    log,
    clock,
  });
}
