import { parseAddress } from '../../shared/config/address.ts';
import { unknownOptions } from '../../shared/config/unknown-options.ts';
import { LtsError, messageOf } from '../../shared/errors/lts-error.ts';
import { resourcesCheck } from '../../shared/job/resources.ts';
import { logLinesLimits } from '../../shared/log/run-log-limit.ts';
import { tracingProblems } from '../../shared/trace/open-telemetry.ts';
import { inNamespace, namespaceProblems } from '../../shared/namespace/names.ts';
import { maxTags } from './announced-tags.ts';
import type { Allowed } from './built-in/allowed.ts';
import type { TaskTrackerOptions } from './options.ts';

type Defaulted =
  | 'trackers'
  | 'cluster'
  | 'workThreads'
  | 'tags'
  | 'cutTypes'
  | 'release'
  | 'dataDir'
  | 'streamThread'
  | 'failStoreBytes'
  | 'graceMs'
  | 'archiveCacheBytes'
  | 'enforceMemory'
  | 'enforceCpu'
  | 'logLines'
  | 'deliverMs';

/** Options that are complete and within their bounds. */
export type CheckedOptions = Required<Pick<TaskTrackerOptions, Defaulted | 'nodeGroup' | 'runners'>> & {
  namespace: string;
  allow: Allowed;
  resources: Record<string, string>;
  connections: string | undefined;
  secrets: string | undefined;
  zookeeper: string | undefined;
  zookeeperTls: string | undefined;
  zookeeperLogin: string | undefined;
  access: string | undefined;
  nodeId: string | undefined;
  stopWaitMs: number | undefined;
  maxBlockedMs: number | undefined;
  coordinator: TaskTrackerOptions['coordinator'] | undefined;
  log: TaskTrackerOptions['log'] | undefined;
  tracing: TaskTrackerOptions['tracing'] | undefined;
};

const mebibyte = 1024 * 1024;

/** Fills in the defaults. Errors: CONFIG_INVALID, with every problem at once. */
export function checkOptions(options: TaskTrackerOptions): CheckedOptions {
  const { namespace = '' } = options;
  const checked: CheckedOptions = {
    trackers: options.trackers ?? [],
    zookeeper: options.zookeeper,
    zookeeperTls: options.zookeeperTls,
    zookeeperLogin: options.zookeeperLogin,
    access: options.access,
    cluster: options.cluster ?? 'default',
    nodeGroup: inNamespace(namespace, options.nodeGroup),
    namespace,
    runners: options.runners,
    allow: { programs: [], folders: [], endings: [], users: [], targets: [], ...options.allow },
    archiveCacheBytes: options.archiveCacheBytes ?? 1024 * mebibyte,
    enforceMemory: options.enforceMemory ?? false,
    enforceCpu: options.enforceCpu ?? false,
    logLines: options.logLines ?? logLinesLimits.default,
    connections: options.connections,
    secrets: options.secrets,
    workThreads: options.workThreads ?? 64,
    tags: options.tags ?? [],
    cutTypes: options.cutTypes ?? [],
    coordinator: options.coordinator,
    resources: {},
    release: options.release ?? '',
    dataDir: options.dataDir ?? './data',
    streamThread: options.streamThread ?? true,
    failStoreBytes: options.failStoreBytes ?? 64 * mebibyte,
    nodeId: options.nodeId,
    graceMs: options.graceMs ?? 10_000,
    stopWaitMs: options.stopWaitMs,
    maxBlockedMs: options.maxBlockedMs,
    // A frozen peer is noticed after three missed pings, which take 6 s. The rest is for reaching another.
    deliverMs: options.deliverMs ?? 10_000,
    log: options.log,
    tracing: options.tracing,
  };
  const problems = [...unknownOptions(options, Object.keys(checked)), ...problemsOf(checked)];
  checked.resources = checkedResources(options.resources ?? {}, problems);
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', problems.join('\n'));
  return checked;
}

function problemsOf(checked: CheckedOptions): string[] {
  const problems = [...tracingProblems(checked.tracing), ...namespaceProblems(checked.namespace)];
  if (!Array.isArray(checked.trackers)) problems.push('trackers: is no list; give ["host:port"]');
  else
    for (const address of checked.trackers)
      if (typeof address !== 'string' || parseAddress(address) === undefined)
        problems.push(`trackers: ${JSON.stringify(address)} is not host:port, such as 127.0.0.1:7401`);
  if (checked.trackers.length === 0 && checked.zookeeper === undefined)
    problems.push('trackers: give host:port of at least one JobTracker, or zookeeper');
  for (const name of ['zookeeperTls', 'zookeeperLogin'] as const)
    if (checked[name] !== undefined && checked.zookeeper === undefined)
      problems.push(`${name}: is given without zookeeper; name the servers too`);
  if (!/^[A-Za-z0-9._:-]{1,64}$/.test(checked.nodeGroup ?? ''))
    problems.push(`nodeGroup: ${JSON.stringify(checked.nodeGroup)} is not 1 to 64 of A-Z a-z 0-9 . _ : -`);
  if (checked.nodeId !== undefined && (checked.nodeId.length < 1 || checked.nodeId.length > 128))
    problems.push('nodeId: needs 1 to 128 characters');
  if (checked.runners === undefined || checked.runners === null)
    problems.push('runners: is missing; give functions by job type, or the path of a module that exports them');
  if (!isNames(checked.cutTypes, 1_000))
    problems.push('cutTypes: is not a list of at most 1,000 texts, each with 1 to 128 characters');
  if (!isNames(checked.tags, maxTags))
    problems.push('tags: is not a list of at most 100 texts, each with 1 to 128 characters');
  if (typeof checked.release !== 'string' || checked.release.length > 128)
    problems.push('release: is not a text of at most 128 characters');
  if (checked.dataDir !== false && typeof checked.dataDir !== 'string')
    problems.push('dataDir: is neither the path of a folder nor false');
  checkNumber('workThreads', checked.workThreads, 1, 10_000, problems);
  checkNumber('failStoreBytes', checked.failStoreBytes, mebibyte, 1024 * 1024 * mebibyte, problems);
  checkNumber('archiveCacheBytes', checked.archiveCacheBytes, mebibyte, 1024 * 1024 * mebibyte, problems);
  for (const name of ['enforceMemory', 'enforceCpu'] as const)
    if (checked[name] && process.platform !== 'linux') problems.push(`${name}: works only on Linux`);
  checkNumber('logLines', checked.logLines, logLinesLimits.min, logLinesLimits.max, problems);
  checkNumber('graceMs', checked.graceMs, 0, 7 * 86_400_000, problems);
  if (checked.stopWaitMs !== undefined) checkNumber('stopWaitMs', checked.stopWaitMs, 0, 366 * 86_400_000, problems);
  if (checked.maxBlockedMs !== undefined)
    checkNumber('maxBlockedMs', checked.maxBlockedMs, 1_000, 366 * 86_400_000, problems);
  checkNumber('deliverMs', checked.deliverMs, 0, 3_600_000, problems);
  return problems;
}

function checkedResources(resources: unknown, problems: string[]): Record<string, string> {
  try {
    return resourcesCheck(resources, 'resources');
  } catch (error) {
    problems.push(messageOf(error));
    return {};
  }
}

function isNames(names: unknown, maxCount: number): boolean {
  const isName = (name: unknown): boolean => typeof name === 'string' && name.length >= 1 && name.length <= 128;
  return Array.isArray(names) && names.length <= maxCount && names.every(isName);
}

/** Adds a problem if the number is out of bounds. */
export function checkNumber(name: string, value: number, min: number, max: number, problems: string[]): void {
  if (!Number.isInteger(value) || value < min || value > max)
    problems.push(`${name}: ${String(value)} is not a whole number from ${min} to ${max}`);
}
