import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { logWarnings } from '../../shared/access/access-warnings.ts';
import type { ServerAccess } from '../../shared/access/server-access.ts';
import { tlsOf } from '../../shared/access/access-setting.ts';
import { formatAddress } from '../../shared/config/address.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import type { Health } from '../../shared/grpc/health.ts';
import { newId } from '../../shared/ids.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { version } from '../../shared/version.ts';
import { tzdataVersion } from '../../shared/schedule/tzdata.ts';
import { oneTimeEvent } from '../../shared/one-time-event.ts';
import { LocalRegistry } from '../../shared/registry/registries/local.ts';
import type { Member, Registry } from '../../shared/registry/registry.ts';
import { openHealthSocket } from '../../shared/health-socket/health-socket.ts';
import { type Clock, systemClock } from '../../shared/time/clock.ts';
import { withDeadline } from '../../shared/time/deadline.ts';
import type { SendNotice } from './operations/alerts/channels/notice.ts';
import { type JobTrackerConfig, registryOf } from './config.ts';
import {
  adoptAbove,
  adoptStore,
  guardMigration,
  refuseOlderTrackers,
  refuseTrackers,
  registeredTrackers,
} from './cluster/adopt-store.ts';
import { loadSharedTimelines } from './cluster/shared-timelines.ts';
import { refuseSecondStore } from './cluster/store-identity.ts';
import { lostAfterOf } from './lost-after.ts';
import { outsideWork } from './core/reads/watches/outside-work.ts';
import { lockAfterDrain, lockAlone, makeFolder } from './store/store-folder.ts';
import { admitRegistry } from './store/named-registry.ts';
import type { QueueStore } from './store/queue-store.ts';
import type { Copied } from './store/copy/copy-store.ts';
import type { ConfiguredPostgres } from './store/postgres/configured-postgres.ts';
import { readRegistryFile, writeRegistryFile } from './store/sqlite/registry-file.ts';
import type { AdoptedStore, StoreTools } from './store/store-tools.ts';
import { type Endpoint, inProcessEndpoint, portEndpoint } from './rpc/endpoint.ts';
import { serve } from './rpc/serve.ts';
import type { TrackerPorts } from './tracker-ports.ts';
import { Tracker } from './tracker.ts';

export interface JobTrackerDeps {
  log: Logger;
  clock?: Clock;
  /** Returns the address of the console if the settings have none, or the empty text. */
  defaultConsoleUrl?: () => string;
  /** Whether it serves only this thread, and opens no port. */
  inProcess?: boolean;
  /**
   * Set in an application, and aborted when that begins to drain. Without a registry, a second such tracker waits for
   * the drain or is refused, and does not take over.
   */
  draining?: AbortSignal;
  /** The address of a replica of an application, in place of `listen`. Default host: the one that reaches the store. */
  replica?: { host: string | undefined; port: number } | undefined;
  /** Makes an SQLite store work on this thread, and is called with the name of each call of it. */
  onInlineStoreCall?: (name: string) => void;
}

export interface RunningJobTracker {
  /** Address on which it listens, as host:port. */
  readonly address: string;
  /** Whether it has no registry, so that no other tracker can take over. */
  readonly isAlone: boolean;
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
  /** Names the work that workers and receivers in other processes still have. */
  outsideWork(): Promise<string[]>;
  /**
   * Shuts down gracefully: stops admitting, flushes, releases its partitions and notifies workers and clients. Never
   * rejects.
   */
  drain(): Promise<void>;
}

const reopenPauseMs = 500;
const flushTimeoutMs = 1_000;
const closeTimeoutMs = 5_000;
const registryTimeoutMs = 15_000;
/** Time for which a command waits for a ZooKeeper that it can do without. */
const optionalRegistryTimeoutMs = 3_000;

/** Starts a JobTracker. Rejects with CONFIG_INVALID, or with the STORE_ reason, when it cannot. */
export async function startJobTracker(config: JobTrackerConfig, deps: JobTrackerDeps): Promise<RunningJobTracker> {
  const { log, clock = systemClock, defaultConsoleUrl, inProcess, replica } = deps;
  const closed = oneTimeEvent();
  const incarnation = newId();
  const opened = await open(replica ? { ...config, registry: 'postgres' } : config, deps, {
    log,
    clock,
    incarnation,
    onFailed: (error) => closed.reject(error),
    sendNotice: await senderOf(config, clock, log),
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
    address: replica || config.advertise === undefined ? address : formatAddress(config.advertise),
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
  const self =
    inProcess || replica
      ? undefined
      : openHealthSocket({ dataDir: config.dataDir, service: 'job-tracker', state, log });
  return {
    address,
    closed: closed.promise,
    metrics: () => tracker.deps.metrics.text(),
    handleFailures: () => tracker.deps.failureHandlers.pass(),
    saveCounts: () => tracker.deps.counter.save(),
    isAlone: registryOf(config) === 'none',
    nextDue: (until) => tracker.nextDue(until),
    outsideWork: () => outsideWork(tracker.deps),
    drain: async () => {
      leaving = true;
      await leave(opened, log, clock);
      self?.close();
    },
  };
}

/** Loads the sender with the first notice, unless it has settings to check. Throws CONFIG_INVALID. */
async function senderOf(config: JobTrackerConfig, clock: Clock, log: Logger): Promise<SendNotice> {
  const load = async (): Promise<SendNotice> =>
    (await import('./operations/alerts/channels/send-notice.ts')).noticeSender(config, { clock, log });
  if (config.channelTargets.length > 0 || config.channelConnections !== undefined) return load();
  let sender: Promise<SendNotice> | undefined;
  return async (channel, notice) => (await (sender ??= load()))(channel, notice);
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
  deps: JobTrackerDeps,
  life: Pick<TrackerPorts, 'log' | 'clock' | 'incarnation' | 'onFailed' | 'sendNotice' | 'consoleUrl'>,
): Promise<OpenTracker> {
  const { log, clock } = life;
  const alone = registryOf(config) === 'none';
  if (config.store === 'sqlite') makeFolder(config.dataDir, log);
  const lock =
    alone && config.store === 'sqlite'
      ? await (deps.draining ? lockAfterDrain(config.dataDir, deps.draining, clock) : lockAlone(config.dataDir))
      : undefined;
  const registry = await createRegistry(config, log, clock);
  let refusal: LtsError | undefined;
  // A database that is away at the start refuses later.
  const onRefused = (error: LtsError): void => life.onFailed((refusal = error));
  const store = await createStore(config, deps, onRefused);
  const access = await accessOf(config);
  const tracker = new Tracker({
    config: { ...config, partitions: partitionsOf(config), grace: lostAfterOf(config, log) },
    store,
    beforeOpen: registry.kind === 'zookeeper' ? () => guardOutdatedStore(config, registry, clock) : undefined,
    registry,
    spread: config.store === 'postgres',
    alone,
    probeAddress: await probeOf(config),
    newId: clock.test?.newId ?? newId,
    access,
    ...life,
  });
  const endpoint = await endpointOf(config, deps, tracker);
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
    // Tokens need the revocations in the store, and a replica needs its authority.
    await openStore(config, tracker, access !== undefined || deps.replica !== undefined);
    if (refusal) throw refusal;
    // Opens the connections of the store now, so that no takeover waits for them.
    void Promise.allSettled([store.load([]), store.release([])]);
    if (access !== undefined) {
      await tracker.deps.revoked.follow(access.tokens.revocations);
      await tracker.deps.users.loginKeys.follow(access.tokens);
    }
    const health = serve(endpoint.server, tracker.deps, config, log, access?.tokens);
    health.explainWith(() => tracker.unready, { hidesDetail: access !== undefined });
    return { tracker, registry, endpoint, health, address: await endpoint.listen(health, access?.credentials), close };
  } catch (error) {
    await endpoint.close();
    await close();
    throw error;
  }
}

/** A tracker that is alone and advertises the address on which it listens has no address to check. */
async function probeOf(config: JobTrackerConfig): Promise<TrackerPorts['probeAddress']> {
  if (registryOf(config) === 'none' && config.advertise === undefined) return undefined;
  return (await import('./cluster/membership/probe-address.ts')).probeAddress;
}

async function accessOf({ access, requireCertificate }: JobTrackerConfig): Promise<ServerAccess | undefined> {
  if (access === undefined) return undefined;
  return (await import('../../shared/access/server-access.ts')).serverAccess(access, requireCertificate);
}

async function endpointOf(config: JobTrackerConfig, deps: JobTrackerDeps, tracker: Tracker): Promise<Endpoint> {
  const { log, clock = systemClock, inProcess, replica } = deps;
  if (replica === undefined)
    return inProcess ? inProcessEndpoint(clock) : portEndpoint(config, log, clock, registryOf(config) === 'none');
  const findHost = async (): Promise<string> => replica.host ?? (await postgresOf(config)).localHost();
  return (await import('./rpc/replica-endpoint.ts')).replicaEndpoint(findHost, replica.port, tracker.deps, log);
}

/**
 * Opens the store, unless it names another registry. PostgreSQL checks that itself, because it may open only later. If it
 * is required now, this waits for it.
 */
async function openStore(config: JobTrackerConfig, { deps }: Tracker, isRequired: boolean): Promise<void> {
  const { store, ownership, clock } = deps;
  if (config.store !== 'sqlite') {
    while ((await ownership.identify()) === '' && isRequired) await clock.sleep(reopenPauseMs);
    return;
  }
  const [file, own] = [sqliteFileOf(config), registryOf(config)];
  const named = readRegistryFile(file);
  const holders = async (): Promise<string[]> =>
    (await store.owners().catch(() => [])).flatMap(({ nodeId }) => nodeId || []);
  if (named === undefined) await ownership.open({ isRequired });
  if (await admitRegistry(file, named, own, holders)) writeRegistryFile(file, own);
  if (named !== undefined) await ownership.open({ isRequired });
}

function sqliteFileOf({ dataDir }: JobTrackerConfig): string {
  return join(dataDir, 'queue.db');
}

/** Shuts down gracefully: other trackers take over while this one still serves calls. */
async function leave({ tracker, endpoint, health, close }: OpenTracker, log: Logger, clock: Clock): Promise<void> {
  health.explainWith(() => ({ reason: 'it is shutting down' }));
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

async function postgresOf(config: JobTrackerConfig, clock: Clock = systemClock): Promise<ConfiguredPostgres> {
  return (await import('./store/postgres/configured-postgres.ts')).configuredPostgres(config, clock);
}

async function createStore(
  config: JobTrackerConfig,
  { clock = systemClock, draining, onInlineStoreCall }: JobTrackerDeps,
  onRefused: (error: LtsError) => void,
): Promise<QueueStore> {
  const [partitions, registry] = [partitionsOf(config), registryOf(config)];
  if (config.store === 'postgres') {
    const lock = draining && registry === 'none' ? { waitMs: config.lockWait, draining, onRefused } : undefined;
    return (await postgresOf(config, clock)).store(partitions, registry, lock);
  }
  const startThread =
    onInlineStoreCall &&
    (await (await import('./store/sqlite/threads/inline-threads.ts')).inlineThreads(clock, onInlineStoreCall));
  const { createSqliteStore } = await import('./store/sqlite/sqlite-store.ts');
  const wanted = { file: sqliteFileOf(config), cluster: config.cluster, partitions };
  return createSqliteStore({ ...wanted, lockWaitMs: config.lockWait, startThread, ...(clock.test && { clock }) });
}

/** Whether the configured store does not exist yet. False if that cannot be determined. */
async function isStoreMissing(config: JobTrackerConfig, clock: Clock): Promise<boolean> {
  if (config.store === 'postgres') return (await postgresOf(config, clock)).isMissing();
  return (statSync(sqliteFileOf(config), { throwIfNoEntry: false })?.size ?? 0) === 0;
}

async function isStoreOutdated(config: JobTrackerConfig, clock: Clock): Promise<boolean> {
  if (config.store === 'postgres') return (await postgresOf(config, clock)).isOutdated();
  return (await import('./store/sqlite/stored-schema.ts')).isOutdated(sqliteFileOf(config));
}

/** Asks ZooKeeper for old trackers if opening the store would migrate it. The stores check for all other trackers. */
async function guardOutdatedStore(config: JobTrackerConfig, zookeeper: Registry, clock: Clock): Promise<void> {
  if (await isStoreOutdated(config, clock)) await guardMigration(zookeeper, clock);
}

/** Returns the tools for a command that changes the store, and so migrates it first. */
export async function openToolsForChange(config: JobTrackerConfig, log: Logger): Promise<StoreTools> {
  const tools = await openStoreTools(config, log);
  if (config.zookeeper !== undefined && (await isStoreOutdated(config, systemClock)))
    await withZooKeeper(config, log, (registry) => guardMigration(registry, systemClock));
  return tools;
}

/** Returns the tools for the configured store. They know of the promotions in ZooKeeper only if that answers. */
export async function openStoreTools(config: JobTrackerConfig, log: Logger): Promise<StoreTools> {
  if (config.store === 'postgres')
    await withZooKeeper(config, log, () => Promise.resolve(), optionalRegistryTimeoutMs).catch((error: unknown) =>
      log.warn('registry.failed', { operation: 'read promotions', error }),
    );
  return toolsOf(config);
}

async function toolsOf(config: JobTrackerConfig): Promise<StoreTools> {
  const { cluster, partitions } = config;
  if (config.store === 'postgres') return (await postgresOf(config)).tools(partitions);
  const { SqliteTools } = await import('./store/sqlite/sqlite-tools.ts');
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
  const timelines = config.store === 'postgres' ? (await postgresOf(config)).timelines : undefined;
  const registry = await createRegistry(config, log, systemClock);
  try {
    const loaded = registry.start().then(() => timelines && loadSharedTimelines(registry, timelines));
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
  refuseOlderTrackers((await trackersInZooKeeper(config, log)) ?? (await (await toolsOf(config)).trackers()), version);
  // A store that is created here equals one that a tracker creates.
  const isNew = await isStoreMissing(config, systemClock);
  return (await toolsOf(isNew ? { ...config, partitions: partitionsOf(config) } : config)).migrate();
}

/** Result of an adoption. */
export interface Adopted extends AdoptedStore {
  storeId: string;
  /** Id of the cluster's previous store. Undefined if there was none, or without ZooKeeper. */
  before: string | undefined;
}

/**
 * Makes the configured store the cluster's, and raises its epochs so that workers that remember a later state follow
 * it. Unless forced, throws TRACKERS_RUNNING, or STORE_FAILED on a server that is marked as a former primary.
 */
export async function adoptStoreOf(
  config: JobTrackerConfig,
  { force, paused }: { force: boolean; paused: boolean },
  log: Logger,
): Promise<Adopted> {
  const tools = await toolsOf(config);
  const { storeId } = (await tools.check()).identity;
  const adopt = async (registry?: Registry): Promise<Adopted> => {
    // Records of promotions cannot tell a copy from a former primary.
    if (config.store === 'postgres') (await postgresOf(config)).forgetTimelines();
    // Refuses a marked server first, so that nobody adds --force only because of the trackers.
    if (!force) refuseTrackers(await tools.trackers());
    if (registry && !force) refuseTrackers(await registeredTrackers(registry, systemClock));
    // A server that is marked as a former primary does not tell its schema.
    if (registry && (await isStoreOutdated(config, systemClock).catch(() => true)))
      await guardMigration(registry, systemClock);
    // A tracker that starts from now on takes its partitions under the raised epochs.
    const now = systemClock.now();
    const adopted = await adoptAbove(config.dataDir, (seenEpoch) => tools.adopt({ seenEpoch, paused, force, now }));
    const before = registry && (await adoptStore(registry, storeId, now));
    return { ...adopted, storeId, before };
  };
  return (await withZooKeeper(config, log, adopt)) ?? adopt();
}

/**
 * Copies the configured SQLite store into the configured PostgreSQL while no tracker runs. Throws STORE_LOCKED or
 * TRACKERS_RUNNING.
 */
export async function copyStoreOf(config: JobTrackerConfig, log: Logger): Promise<Copied> {
  if (config.postgresUrl === undefined)
    throw new LtsError('CONFIG_INVALID', 'name the target of the copy with --store postgres and --postgres-url');
  refuseTrackers((await trackersInZooKeeper(config, log)) ?? []);
  const lock = lockAlone(config.dataDir);
  try {
    return await (await postgresOf(config)).copyFrom(sqliteFileOf(config), config.lockWait, partitionsOf(config));
  } finally {
    lock.release();
  }
}

async function createRegistry(config: JobTrackerConfig, log: Logger, clock: Clock): Promise<Registry> {
  const { sessionTimeout: sessionTimeoutMs } = config;
  if (config.registry === 'postgres') return (await postgresOf(config, clock)).registry(sessionTimeoutMs, log);
  if (config.zookeeper === undefined) return new LocalRegistry(undefined, log);
  const { ZooKeeperRegistry } = await import('../../shared/registry/registries/zookeeper/zookeeper-registry.ts');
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
