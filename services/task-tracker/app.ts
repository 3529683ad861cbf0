import { LtsError } from '../../shared/errors/lts-error.ts';
import { requireOwnRole } from '../../shared/access/own-role.ts';
import { formatAddress } from '../../shared/config/address.ts';
import { resourcesFromList } from '../../shared/job/resources-setting.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { inNamespace } from '../../shared/namespace/names.ts';
import { allowedBy } from './built-in/allow-settings.ts';
import type { AgentConfig, TaskTrackerConfig } from './config.ts';
import type { TaskTrackerOptions } from './options.ts';
import { onlyWorkflows } from './run/runner-table.ts';
import type { RunningCoordinator } from './start-coordinator.ts';
import { TaskTracker } from './task-tracker.ts';

export { NotStarted } from './run/outcome.ts';
export { startHooks } from './run/hooks.ts';
export { type EndedAttempt, runOnce, type RunOnceOptions } from './run-once.ts';

/** A running worker service. */
export interface RunningTaskTracker {
  /** The node id, because nobody calls a worker. */
  address: string;
  /** Accepts no more tasks, lets runs finish or aborts them, delivers or stores their results, and disconnects. */
  drain(): Promise<void>;
  lines: readonly string[];
  /** Returns its metrics in the text format of Prometheus. */
  metrics(): string;
  /**
   * Rejects when the worker fails permanently (a newer process of this node, a bug in the stream thread). Resolves
   * after drain().
   */
  closed: Promise<void>;
  /**
   * Handles promises that user code left unhandled: they are logged and the worker continues, because they leave no
   * broken state behind. An uncaught exception may, so it ends the process.
   */
  onStray: (error: unknown) => void;
}

/** The settings of the service. Callers in code may also pass the runners themselves. */
export type WorkerConfig = Omit<TaskTrackerConfig, 'runners' | 'watch'> &
  Pick<TaskTrackerOptions, 'runners' | 'cutTypes'>;

/**
 * Starts the worker service. It works as soon as it reaches a tracker. Throws CONFIG_INVALID and the errors of the
 * FailStore.
 */
export async function startTaskTracker(config: WorkerConfig, { log }: { log: Logger }): Promise<RunningTaskTracker> {
  const { zookeeper, zookeeperTls, zookeeperLogin, nodeId, namespace = '' } = config;
  const group = inNamespace(namespace, config.group);
  if (config.access !== undefined) requireOwnRole(config.access, 'a worker', 'work', group);
  const worker = new TaskTracker({
    trackers: config.trackers.map(formatAddress),
    ...(zookeeper === undefined ? {} : { zookeeper }),
    ...(zookeeperTls === undefined ? {} : { zookeeperTls }),
    ...(zookeeperLogin === undefined ? {} : { zookeeperLogin }),
    ...(config.access === undefined ? {} : { access: config.access }),
    cluster: config.cluster,
    nodeGroup: group,
    namespace,
    runners: config.runners,
    allow: allowedBy(config),
    archiveCacheBytes: config.archiveCacheSize,
    enforceMemory: config.enforceMemory,
    enforceCpu: config.enforceCpu,
    logLines: config.logLines,
    ...(config.connections === undefined ? {} : { connections: config.connections }),
    ...(config.secrets === undefined ? {} : { secrets: config.secrets }),
    workThreads: config.workThreads,
    tags: config.tags,
    cutTypes: config.cutTypes ?? [],
    resources: resourcesFromList(config.resources, 'resources'),
    ...(config.release === undefined ? {} : { release: config.release }),
    dataDir: config.disk && config.dataDir,
    failStoreBytes: config.failStoreSize,
    ...(nodeId === undefined ? {} : { nodeId }),
    graceMs: config.shutdownGrace,
    ...(config.stopWait === undefined ? {} : { stopWaitMs: config.stopWait }),
    ...(config.maxBlocked === undefined ? {} : { maxBlockedMs: config.maxBlocked }),
    log,
  });
  await worker.start();
  return {
    address: worker.nodeId,
    drain: () => worker.drain(),
    lines: [`group ${group}, ${config.workThreads} tasks at once`],
    closed: worker.closed,
    metrics: () => worker.metrics(),
    onStray: (error) => log.error('runner.failed', { error }),
  };
}

/**
 * Starts a worker without runners for its group, and the coordinator of further groups. Throws like startTaskTracker.
 */
export async function startAgent(
  config: AgentConfig,
  deps: { log: Logger },
): Promise<RunningTaskTracker | RunningCoordinator> {
  if (config.group === undefined && config.coordinate === 'none')
    throw new LtsError('CONFIG_INVALID', 'the agent has no group; give --group (LTS_GROUP), --coordinate or both');
  const { group, cut: cutTypes } = config;
  const own = group && (await startTaskTracker({ ...config, group, runners: onlyWorkflows, cutTypes }, deps));
  if (own && config.coordinate === 'none') return own;
  const shared = await (await import('./start-coordinator.ts')).startCoordinator(config, deps.log);
  if (!own) return shared;
  const drain = async (): Promise<void> => {
    await Promise.all([own.drain(), shared.drain()]);
  };
  return { ...own, lines: [...own.lines, ...shared.lines], drain };
}
