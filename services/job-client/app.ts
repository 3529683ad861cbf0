import { logWarnings } from '../../shared/access/access-warnings.ts';
import { type ServerAccess, serverAccess } from '../../shared/access/server-access.ts';
import { requireOwnRole } from '../../shared/access/own-role.ts';
import { gatewayAgent } from '../../shared/access/passed-caller.ts';
import { tlsOf } from '../../shared/access/access-setting.ts';
import { resolve } from 'node:path';
import { formatAddress } from '../../shared/config/address.ts';
import { ClusterWatcher } from '../../shared/discovery/cluster-watcher.ts';
import { endpointsOf } from '../../shared/failstore/folder-identity.ts';
import { accessFor } from '../../shared/grpc/in-process.ts';
import { newId } from '../../shared/ids.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { version } from '../../shared/version.ts';
import type { Member, Registry } from '../../shared/registry/registry.ts';
import { openHealthSocket, type ProcessState } from '../../shared/health-socket/health-socket.ts';
import { type Clock, systemClock } from '../../shared/time/clock.ts';
import { withDeadline } from '../../shared/time/deadline.ts';
import type { JobClientConfig } from './config.ts';
import { type ClientDeps, wireClient } from './wire-client.ts';
import { GatewayReports } from './gateway-reports.ts';
import { clientMetrics } from './metrics.ts';
import { watchReadiness } from './readiness.ts';
import { Ports } from './rpc/ports.ts';
import { serve } from './rpc/serve.ts';

export interface JobClientDeps {
  log: Logger;
  /**
   * Registry of the cluster. Default: ZooKeeper if it is configured, otherwise none. One that is passed in is not
   * closed.
   */
  registry?: Registry;
  clock?: Clock;
  /** Whether the only JobTracker runs in this process. */
  isAlone?: boolean;
}

/** A running gateway. */
export interface RunningJobClient {
  /** Listen address, as host:port. */
  readonly address: string;
  /** URL of the JSON API. Undefined if it is off. */
  readonly httpUrl: string | undefined;
  /** Startup message for the user. */
  readonly lines: readonly string[];
  /** Returns its metrics in the text format of Prometheus. */
  metrics(): string;
  /** Shuts down gracefully: refuses new calls, answers the open ones, sends what is stored, and closes. Never rejects. */
  drain(): Promise<void>;
}

const callsTimeoutMs = 1_000;
/** Time for sending at shutdown. With the other steps it stays within the grace time of the deploy files. */
const sendingTimeoutMs = 10_000;

/**
 * Starts the gateway, even if no tracker is reachable. Rejects with CONFIG_INVALID, or an error from opening the
 * FailStore.
 */
export async function startJobClient(
  config: JobClientConfig,
  { log, registry: given, clock = systemClock, isAlone }: JobClientDeps,
): Promise<RunningJobClient> {
  const own = given === undefined ? await openRegistry(config, log, clock) : undefined;
  const registry = given ?? own;
  const access = openAccess(config);
  const deps = openDeps(config, registry, log, clock);
  const ports = new Ports(log, clock, isAlone ? config.listen.port : undefined);
  const reports = new GatewayReports(deps);
  const serving = serve(ports, { ...deps, reports }, config, log, access?.tokens);
  const port = await ports.open(config, access).catch(async (error: unknown) => {
    await deps.close();
    await own?.close();
    throw error;
  });
  const address = formatAddress({ host: config.listen.host, port });
  const nodeId = config.nodeId ?? `job-client-${port}`;
  const member = memberOf(config, nodeId, address, clock);
  const registration = registry?.register(member);
  reports.start(member);
  own?.start().catch((error: unknown) => log.warn('registry.failed', { operation: 'start', error }));
  let leaving = false;
  const state = (): ProcessState => ({
    nodeId,
    address,
    leaving,
    unready: serving.health.unready,
    access: config.access && resolve(config.access),
  });
  const self = openHealthSocket({ dataDir: config.dataDir, service: 'job-client', state, log });
  const watch = watchReadiness(deps, config.failStoreSize, serving);
  const warnings = access && logWarnings(access.warnings, log, clock);
  return {
    address,
    httpUrl: ports.httpUrl,
    lines: ports.httpUrl === undefined ? [] : [`  JSON API                ${ports.httpUrl}`],
    metrics: () => clientMetrics(deps),
    drain: async () => {
      leaving = true;
      watch.cancel();
      warnings?.cancel();
      serving.health.setServing(false);
      // The end of the session removes a registration that could not be closed.
      const unregistered = withDeadline(Promise.resolve(registration?.close()), callsTimeoutMs, 'leaving', clock);
      await Promise.allSettled([serving.stopTaking(), unregistered, deps.finishSending(sendingTimeoutMs)]);
      await Promise.all([ports.close(callsTimeoutMs), reports.close()]);
      await deps.close();
      await own?.close();
      self.close();
    },
  };
}

function memberOf(config: JobClientConfig, nodeId: string, address: string, clock: Clock): Member {
  return {
    kind: 'job-client',
    nodeId,
    incarnation: newId(),
    nodeGroup: '',
    address: config.advertise === undefined ? address : formatAddress(config.advertise),
    version,
    startedAt: clock.now(),
    tls: tlsOf(config),
  };
}

function openAccess({ access: folder, requireCertificate }: JobClientConfig): ServerAccess | undefined {
  if (folder === undefined) return undefined;
  const access = serverAccess(folder, requireCertificate);
  requireOwnRole(folder, 'a gateway', 'administer');
  return access;
}

function openDeps(config: JobClientConfig, registry: Registry | undefined, log: Logger, clock: Clock): ClientDeps {
  const trackers = config.trackers.map(formatAddress);
  const access = config.access ?? accessFor(trackers);
  return wireClient({
    router: new ClusterWatcher({ trackers, log, clock, access, ...(registry === undefined ? {} : { registry }) }),
    access,
    agent: `${gatewayAgent}/${version}`,
    log,
    clock,
    submitTimeoutMs: config.submitTimeout,
    dataDir: config.dataDir,
    nodeId: config.nodeId ?? `job-client-${config.listen.port}`,
    scope: { cluster: config.cluster, nodeGroup: '', endpoints: endpointsOf(trackers, config.zookeeper) },
    failStoreBytes: config.failStoreSize,
  });
}

/** Connects to ZooKeeper, if the settings name one. Its library is loaded only then. */
async function openRegistry(config: JobClientConfig, log: Logger, clock: Clock): Promise<Registry | undefined> {
  const { zookeeper: connect, zookeeperTls: tls, zookeeperLogin: login, cluster } = config;
  if (connect === undefined) return undefined;
  const { ZooKeeperRegistry } = await import('../../shared/registry/registries/zookeeper/zookeeper-registry.ts');
  return new ZooKeeperRegistry({ connect, tls, login, cluster, keepTrying: true, log, clock });
}
