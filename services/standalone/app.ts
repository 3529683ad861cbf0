import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { serverName } from '../../shared/access/access.ts';
import { accessFiles } from '../../shared/access/access-folder.ts';
import { parseAddress } from '../../shared/config/address.ts';
import { LtsError, messageOf, toLtsError } from '../../shared/errors/lts-error.ts';
import type { Logger } from '../../shared/log/logger.ts';
import { type RunningConsole, startConsole } from '../console/app.ts';
import { consoleSettings } from '../console/config.ts';
import { type RunningJobClient, startJobClient } from '../job-client/app.ts';
import { jobClientSettings } from '../job-client/config.ts';
import { openRelay, type RunningRelay } from '../job-client/relay/app.ts';
import { type JobTrackerDeps, type RunningJobTracker, startJobTracker } from '../job-tracker/app.ts';
import { jobTrackerSettings } from '../job-tracker/config.ts';
import { startAgent, startTaskTracker } from '../task-tracker/app.ts';
import { agentSettings, taskTrackerSettings } from '../task-tracker/config.ts';
import { settingsFor, type StandaloneConfig } from './config.ts';
import { sampleRunners } from './sample-runners.ts';
import { joinMetrics } from '../../shared/metrics/scrape.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { Started } from '../../shared/started.ts';
import { inNamespace } from '../../shared/namespace/names.ts';
import { shellWord } from '../../shared/text/shell-word.ts';

/** The whole suite, running in this process. */
export interface RunningStandalone {
  /** host:port of the gateway. */
  address: string;
  /** host:port of the JobTracker. */
  trackerAddress: string;
  /** Address of the console for browsers. Undefined if it does not run. */
  consoleUrl: string | undefined;
  /** Startup message for the user: addresses, and commands to try. */
  lines: readonly string[];
  /** Returns the metrics of all services in the text format of Prometheus. */
  metrics(): string;
  /** Rejects when the tracker or the worker fails permanently. */
  closed: Promise<void>;
  /** Handles promises that runners left unhandled: see RunningTaskTracker. */
  onStray: (error: unknown) => void;
  /** Stops the worker, then the gateway, then the tracker, so that nothing in flight is lost. */
  drain(): Promise<void>;
}

/** The options of a tracker that runs in an application. */
export type Embedding = Pick<JobTrackerDeps, 'draining' | 'replica'>;

/** Returns the access folder of a service. Each has its own, as in a cluster. */
function accessOf({ access }: StandaloneConfig, service: string): { access?: string } {
  return access === undefined ? {} : { access: join(access, service) };
}

/**
 * Starts the tracker. An existing store keeps its number of partitions, because earlier releases created it with the
 * default whatever was set.
 */
async function startTracker(
  config: StandaloneConfig,
  log: Logger,
  defaultConsoleUrl: () => string,
  embedding: Embedding,
): Promise<RunningJobTracker> {
  const own = { listen: config.trackerListen, advertise: config.trackerAdvertise, ...accessOf(config, 'tracker') };
  const settings = settingsFor(jobTrackerSettings, config, own);
  const deps = { log: log.child({ part: 'job-tracker' }), defaultConsoleUrl, ...embedding };
  try {
    return await startJobTracker(settings, deps);
  } catch (error) {
    if (settings.partitions === undefined || toLtsError(error).reason !== 'CONFIG_INVALID') throw error;
    const tracker = await startJobTracker({ ...settings, partitions: undefined }, deps).catch(() => {
      throw error;
    });
    log.warn('settings.ignored', { variables: ['LTS_PARTITIONS'], why: messageOf(error) });
    return tracker;
  }
}

/** Reason why the console does not run. Undefined if it was not requested. */
type NoConsoleReason = string | undefined;

/** Starts the console. A failure, such as a port in use, does not affect the other services. */
async function openConsole(
  config: StandaloneConfig,
  gateway: string,
  log: Logger,
  isAlone: boolean,
): Promise<RunningConsole | NoConsoleReason> {
  if (config.consoleListen === 'none') return undefined;
  const own = { listen: config.consoleListen, target: parseAddress(gateway) ?? config.listen };
  const settings = settingsFor(consoleSettings, config, { ...own, ...accessOf(config, 'gateway') });
  try {
    return await startConsole(settings, { log: log.child({ part: 'console' }), isAlone });
  } catch (error) {
    log.warn('console.skipped', { why: messageOf(error) });
    return messageOf(error);
  }
}

/** The servers of the suite. */
export interface RunningServers {
  tracker: RunningJobTracker;
  gateway: RunningJobClient;
  pages: RunningConsole | NoConsoleReason;
}

/**
 * Starts a JobTracker of its own (local registry; an SQLite store unless another is set), a gateway and the console.
 *
 * @param started gets each service that runs, also if a later one throws
 */
export async function startServers(
  config: StandaloneConfig,
  log: Logger,
  started: Started,
  embedding: Embedding = {},
): Promise<RunningServers> {
  let linkedUrl = '';
  const tracker = started.add(await startTracker(config, log, () => linkedUrl, embedding));
  const own = { trackers: [parseAddress(tracker.address) ?? config.trackerListen], ...accessOf(config, 'gateway') };
  const { isAlone } = tracker;
  const gateway = started.add(
    await startJobClient(settingsFor(jobClientSettings, config, own), {
      log: log.child({ part: 'job-client' }),
      isAlone,
    }),
  );
  const pages = await openConsole(config, gateway.address, log, isAlone);
  if (typeof pages === 'object')
    // No browser can open a wildcard address.
    linkedUrl = started
      .add(pages)
      .url.replace(/(?<=:\/\/)(?:0\.0\.0\.0|\[::\])/, config.allowedHosts[0] ?? 'localhost');
  return { tracker, gateway, pages };
}

/** Starts the relay if the settings name an outbox. `workerGroups` are the default of its groups. */
export function startBuiltInRelay(
  config: StandaloneConfig,
  trackerAddress: string,
  workerGroups: readonly string[],
  log: Logger,
): RunningRelay | undefined {
  const { outbox: url, outboxPasswordFile: passwordFile, outboxGroups: groups = workerGroups } = config;
  if (url === undefined) return undefined;
  if (groups.length === 0)
    throw new LtsError('CONFIG_INVALID', 'outboxGroups: is empty; name the groups to which the outbox may submit jobs');
  const options = { url, passwordFile, groups, trackers: [trackerAddress], ...accessOf(config, 'gateway') };
  return openRelay(options, log.child({ part: 'relay' }));
}

/** Starts the servers and a worker. Throws the errors of these services, after stopping those that had started. */
export async function startStandalone(config: StandaloneConfig, { log }: { log: Logger }): Promise<RunningStandalone> {
  const started = new Started();
  try {
    const { tracker, gateway, pages } = await startServers(config, log, started);
    const trackers = [parseAddress(tracker.address) ?? config.trackerListen];
    const settings = settingsFor(taskTrackerSettings, config, { trackers, ...accessOf(config, 'worker') });
    const worker = started.add(
      await startTaskTracker(
        { ...settings, runners: config.runners ?? sampleRunners },
        { log: log.child({ part: 'task-tracker' }) },
      ),
    );
    if (config.coordinate !== 'none') {
      const own = { trackers, group: undefined, namespace: undefined, disk: false, ...accessOf(config, 'worker') };
      started.add(await startAgent(settingsFor(agentSettings, config, own), { log: log.child({ part: 'agent' }) }));
    }
    const relay = startBuiltInRelay(config, tracker.address, [inNamespace(config.namespace ?? '', config.group)], log);
    if (relay !== undefined) started.add(relay);
    return {
      address: gateway.address,
      trackerAddress: tracker.address,
      consoleUrl: typeof pages === 'object' ? pages.url : undefined,
      lines: describe(config, tracker.address, gateway, pages, relay),
      closed: Promise.race([worker.closed, tracker.closed]),
      onStray: worker.onStray,
      metrics: () => joinMetrics(tracker.metrics(), gateway.metrics(), worker.metrics(), relay?.metrics() ?? ''),
      drain: () => started.drain(),
    };
  } catch (error) {
    await started.drain();
    throw error;
  }
}

function describe(
  {
    dataDir,
    group: given,
    namespace = '',
    runners,
    workThreads,
    access,
    requireCertificate,
    outboxGroups,
  }: StandaloneConfig,
  tracker: string,
  { address: gateway, lines: gatewayLines }: RunningJobClient,
  pages: RunningConsole | NoConsoleReason,
  relay: RunningRelay | undefined,
): string[] {
  const group = inNamespace(namespace, given);
  const types = runners === undefined ? Object.keys(sampleRunners).join(', ') : `those of ${runners}`;
  const admin = access === undefined ? undefined : join(access, 'admin');
  const target = `${gateway === '127.0.0.1:7400' ? '' : ` --target ${gateway}`}${admin === undefined ? '' : ` --access ${shellWord(admin)}`}`;
  const job = { task_id: 'hello-2', node_group: group, type: 'echo', payload_text: 'world' };
  const relayed = `for the groups ${outboxGroups?.join(', ') ?? group} (--outbox-groups)`;
  // The archive of the server has its own Node.js beside the package, and no npx.
  const lts = dirname(process.execPath) === dirname(packageRoot) ? 'lts' : 'npx lts';
  const shown = typeof pages === 'object' ? pages.url : `not started: ${pages}`;
  return [
    ...(pages === undefined ? [] : [`  console (browsers)      ${shown}`]),
    `  gateway (applications)  ${gateway}`,
    ...gatewayLines,
    `  job tracker (workers)   ${tracker}`,
    `  worker                  group ${group}, ${workThreads} tasks at once, types ${types}`,
    ...(relay === undefined ? [] : [`  outbox                  ${relay.address}, ${relayed}`]),
    `  data                    ${join(dataDir)}`,
    '',
    'Try in another terminal:',
    `  ${lts} job submit --task-id hello --group ${group} --type echo --payload world --wait${target}`,
    `  ${submitByGrpc(job, gateway, admin, requireCertificate)}`,
    `  ${lts} job list${target}`,
    '',
    'Ctrl+C shuts it down.',
  ];
}

/** Returns a command that submits a job with a general gRPC tool, and with this access folder. */
function submitByGrpc(job: object, gateway: string, folder: string | undefined, withCertificate: boolean): string {
  const file = (name: string): string => shellWord(join(folder ?? '', name));
  const secure = [
    `--cacert ${file(accessFiles.authorities)} --servername ${serverName}`,
    ...(withCertificate ? [`--cert ${file(accessFiles.certificate)} --key ${file(accessFiles.key)}`] : []),
    `-H "authorization: Bearer $(cat ${file(accessFiles.token)})"`,
  ].join(' ');
  const data = `-d '${JSON.stringify({ job })}'`;
  const method = 'lts.v1.JobService/SubmitJob';
  // Outside a folder with buf installed, npx would find another package of that name.
  if (!existsSync('node_modules/@bufbuild/buf'))
    return `grpcurl ${folder === undefined ? '-plaintext' : secure} ${data} ${gateway} ${method}`;
  const call = folder === undefined ? `${data} http` : `${secure} ${data} https`;
  return `npx buf curl --protocol grpc ${call}://${gateway}/${method}`;
}
