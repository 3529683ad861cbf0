import { checkCallerFolder } from '../../shared/access/access-folder.ts';
import { readConnections } from '../../shared/calls/connections.ts';
import { hostNetwork } from '../../shared/calls/network.ts';
import { Routes } from '../../shared/calls/routes.ts';
import { Targets } from '../../shared/calls/targets.ts';
import { formatAddress } from '../../shared/config/address.ts';
import { ClusterWatcher } from '../../shared/discovery/cluster-watcher.ts';
import { makeDataFolder } from '../../shared/disk/data-folder.ts';
import { messageOf } from '../../shared/errors/lts-error.ts';
import { openHealthSocket } from '../../shared/health-socket/health-socket.ts';
import { serveHttp } from '../../shared/http/serve-http.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { ZooKeeperRegistry } from '../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import { type Clock, systemClock, type Timer } from '../../shared/time/clock.ts';
import { every } from '../../shared/time/every.ts';
import { adminApi } from './admin-api.ts';
import { Callbacks } from './callbacks.ts';
import type { XxlBridgeConfig } from './config.ts';
import type { ExecutorDeps } from './executor.ts';
import { Executors, ServedElsewhere } from './executors.ts';
import { NodeLookup } from './node-lookup.ts';
import { OpenHandlers } from './open-handlers.ts';
import { Tokens } from './tokens.ts';

const registrationIntervalMs = 30_000;

/** A running bridge. */
export interface RunningXxlBridge {
  /** Listen address, as host:port. */
  readonly address: string;
  readonly lines: readonly string[];
  /** Returns the metrics of its workers in the text format of Prometheus. */
  metrics(): string;
  /** Lets runs finish or kills them, delivers their results, and closes the server. Never rejects. */
  drain(): Promise<void>;
}

/** Starts the bridge, even if no tracker is reachable. Rejects with CONFIG_INVALID. */
export async function startXxlBridge(
  config: XxlBridgeConfig,
  { log, clock = systemClock }: { log: Logger; clock?: Clock },
): Promise<RunningXxlBridge> {
  const { access, apps, allowGlue, answerWait: answerWaitMs, dataDir } = config;
  const tokens = Tokens.read(config.tokenFile);
  const targets = new Targets(config.allowTargets, { owner: 'bridge', flag: '--allow-targets' });
  const routes = new Routes(targets, hostNetwork, config.connections ? readConnections(config.connections) : []);
  if (access !== undefined) checkCallerFolder(access, clock.now());
  makeDataFolder(dataDir);
  const worker = workerOptions(config, log);
  const { owners, disconnect } = watchCluster(config, log);
  const callbacks = new Callbacks(clock);
  const nodes = new NodeLookup(owners, access, systemClock);
  const executors = new Executors({
    apps,
    tokens,
    routes,
    nodes,
    worker,
    allowGlue,
    answerWaitMs,
    callbacks,
    handlers: new OpenHandlers(dataDir, callbacks, clock, answerWaitMs),
    clock,
    log,
  });
  const api = adminApi({ tokens, executors, callbacks, clock, log });
  const server = await serveHttp(config.listen, undefined, api, clock).catch(async (error: unknown) => {
    await disconnect();
    throw error;
  });
  const listed = registerListed(config.executor, executors, clock, log);
  const unready = (): string => (owners.connected ? '' : `no JobTracker answers (${owners.tried.join('; ')})`);
  const state = () => ({ nodeId: server.address, address: '', leaving: executors.isDraining, unready: unready() });
  const health = openHealthSocket({ dataDir, service: 'xxl-bridge', state, log });
  return {
    address: server.address,
    lines: [`admin address for executors: ${server.origin}`],
    metrics: () => executors.metrics(),
    drain: async () => {
      listed.cancel();
      // The server stays open for the last callbacks.
      await executors.drain();
      await server.close();
      health.close();
      await disconnect();
    },
  };
}

function watchCluster(
  config: XxlBridgeConfig,
  log: Logger,
): { owners: ClusterWatcher; disconnect: () => Promise<void> } {
  const { zookeeper: connect, zookeeperTls: tls, zookeeperLogin: login, cluster, access } = config;
  const registry =
    connect === undefined ? undefined : new ZooKeeperRegistry({ connect, tls, login, cluster, log, keepTrying: true });
  registry?.start().catch((error: unknown) => log.warn('registry.failed', { error }));
  const trackers = config.trackers.map(formatAddress);
  const owners = new ClusterWatcher({ trackers, log, access, acceptsRelay: true, ...(registry && { registry }) });
  const disconnect = async (): Promise<void> => {
    owners.close();
    await registry?.close();
  };
  return { owners, disconnect };
}

/** The workers share the data folder, in which each has its own FailStore and takes over those of executors that left. */
function workerOptions(config: XxlBridgeConfig, log: Logger): ExecutorDeps['worker'] {
  const { zookeeper, zookeeperTls, zookeeperLogin, access, cluster, namespace, workThreads, tags, dataDir } = config;
  return {
    trackers: config.trackers.map(formatAddress),
    ...(zookeeper === undefined ? {} : { zookeeper }),
    ...(zookeeperTls === undefined ? {} : { zookeeperTls }),
    ...(zookeeperLogin === undefined ? {} : { zookeeperLogin }),
    ...(access === undefined ? {} : { access }),
    cluster,
    namespace,
    workThreads,
    tags,
    dataDir,
    failStoreBytes: config.failStoreSize,
    graceMs: config.shutdownGrace,
    stopWaitMs: config.stopWait,
    logLines: config.logLines,
    log,
  };
}

/** Registers the executors of --executor as often as they would do it themselves. */
function registerListed(entries: readonly string[], executors: Executors, clock: Clock, log: Logger): Timer {
  const registerAll = (): void => {
    for (const entry of entries) {
      const app = entry.slice(0, entry.indexOf('='));
      executors.register(app, entry.slice(app.length + 1)).catch((error: unknown) => {
        const level = error instanceof ServedElsewhere ? 'debug' : 'warn';
        log[level]('executor.refused', { from: `--executor ${app}`, why: messageOf(error) });
      });
    }
  };
  registerAll();
  return every(clock, registrationIntervalMs, registerAll);
}
