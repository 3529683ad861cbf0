import { address, bool, int, listenAddress, name, orNone, path, size } from '../../shared/config/kinds.ts';
import { callerLimitSettings } from '../../shared/access/caller-limits.ts';
import {
  acceptPlainTextSetting,
  accessSetting,
  checkServerAccess,
  insecureSetting,
  requireCertificateSetting,
} from '../../shared/access/access-setting.ts';
import { requireInsecure } from '../../shared/config/require-insecure.ts';
import { checkOffer } from '../../shared/job/resources-setting.ts';
import { loadSettings } from '../../shared/config/load-settings.ts';
import {
  defineSettings,
  type SettingFields,
  type Settings,
  type SettingsOf,
  type ValuesOf,
} from '../../shared/config/settings.ts';
import { consoleSettings } from '../console/config.ts';
import { jobClientSettings } from '../job-client/config.ts';
import { builtInRelaySettings, checkDatabaseUrl } from '../job-client/relay/config.ts';
import { checkStore, jobTrackerSettings } from '../job-tracker/config.ts';
import { agentSettings, taskTrackerSettings } from '../task-tracker/config.ts';

const tracker = jobTrackerSettings.fields;

/**
 * Settings of all services in one process, under the same names. A setting applies to every service that has it.
 * Addresses of other processes are left out.
 */
export const standaloneSettings = defineSettings(
  {
    listen: {
      schema: listenAddress(),
      default: '127.0.0.1:7400',
      description: 'Address on which the gateway serves gRPC, for applications.',
    },
    httpListen: jobClientSettings.fields.httpListen,
    trackerListen: {
      schema: listenAddress(),
      default: '127.0.0.1:7401',
      description: 'Address on which the JobTracker serves gRPC, for workers.',
    },
    trackerAdvertise: {
      schema: address(),
      description:
        'Address at which workers on other machines reach the JobTracker, if it differs from the listen address.',
    },
    consoleListen: {
      schema: orNone(listenAddress()),
      default: '127.0.0.1:7480',
      description:
        'Address on which the console serves its pages. If it is taken, the rest starts without the console.',
    },
    basePath: consoleSettings.fields.basePath,
    allowedHosts: consoleSettings.fields.allowedHosts,
    trustedProxies: consoleSettings.fields.trustedProxies,
    nodeId: {
      schema: tracker.nodeId.schema,
      description:
        'Name of the JobTracker, the gateway and the worker, the same after a restart. Default: a separate name for each.',
    },
    dataDir: {
      schema: path('folder'),
      default: './data',
      description: 'Folder of the store and of the FailStores. Must be on a local disk.',
    },
    sample: {
      schema: bool(),
      default: false,
      description:
        'Run a made-up shop with two days of history, to look at in the console. Its store is the folder `sample` in the data folder, so your own jobs stay apart.',
    },
    store: tracker.store,
    postgresUrl: tracker.postgresUrl,
    postgresPasswordFile: tracker.postgresPasswordFile,
    postgresPooled: tracker.postgresPooled,
    postgresFixedSchema: tracker.postgresFixedSchema,
    requireSyncReplica: tracker.requireSyncReplica,
    acceptOff: tracker.acceptOff,
    partitions: tracker.partitions,
    retention: tracker.retention,
    retentionSize: tracker.retentionSize,
    backlogLimit: tracker.backlogLimit,
    stallAfter: tracker.stallAfter,
    maxParts: tracker.maxParts,
    readyInMemory: tracker.readyInMemory,
    diskReserve: tracker.diskReserve,
    lockWait: tracker.lockWait,
    pingInterval: tracker.pingInterval,
    lostAfter: {
      ...tracker.lostAfter,
      description: 'How long the attempts of a worker are kept after its stream is lost. Default: 15s.',
    },
    shutdownGrace: taskTrackerSettings.fields.shutdownGrace,
    stopWait: taskTrackerSettings.fields.stopWait,
    maxBlocked: taskTrackerSettings.fields.maxBlocked,
    submitTimeout: jobClientSettings.fields.submitTimeout,
    failStoreSize: {
      schema: size({ min: 1024 * 1024 }),
      description:
        'Maximum size of what the gateway (default: 256MiB) and the worker (default: 64MiB) each store because it cannot be delivered yet.',
    },
    ...builtInRelaySettings,
    group: { schema: name(64, '._:-'), default: 'demo', description: 'Group of the worker in this process.' },
    namespace: {
      ...taskTrackerSettings.fields.namespace,
      description: 'Namespace of the worker in this process, such as test. It is put before its group.',
    },
    runners: {
      schema: path('file'),
      description: 'Module with the runners of that worker. Default: samples such as echo, sleep and fail.',
    },
    watch: taskTrackerSettings.fields.watch,
    workThreads: {
      schema: int({ min: 1, max: 10_000 }),
      default: 8,
      description: 'Maximum number of tasks that this worker runs at the same time.',
    },
    tags: taskTrackerSettings.fields.tags,
    resources: taskTrackerSettings.fields.resources,
    release: taskTrackerSettings.fields.release,
    allowPrograms: taskTrackerSettings.fields.allowPrograms,
    allowFolders: taskTrackerSettings.fields.allowFolders,
    allowEndings: taskTrackerSettings.fields.allowEndings,
    allowUsers: taskTrackerSettings.fields.allowUsers,
    allowTargets: taskTrackerSettings.fields.allowTargets,
    allowArchives: taskTrackerSettings.fields.allowArchives,
    archiveCacheSize: taskTrackerSettings.fields.archiveCacheSize,
    enforceMemory: taskTrackerSettings.fields.enforceMemory,
    enforceCpu: taskTrackerSettings.fields.enforceCpu,
    logLines: taskTrackerSettings.fields.logLines,
    connections: taskTrackerSettings.fields.connections,
    secrets: {
      ...taskTrackerSettings.fields.secrets,
      description:
        'YAML file that names the secrets of the worker and of channels, each with its file or variable, and with the targets and programs that may get it.',
    },
    coordinate: { ...agentSettings.fields.coordinate, default: '*' },
    maxCoordinated: agentSettings.fields.maxCoordinated,
    crossGroupSteps: agentSettings.fields.crossGroupSteps,
    consoleUrl: {
      ...tracker.consoleUrl,
      description:
        'Address at which people reach the console, for the links in notices. Default: that of the console in this process.',
    },
    channelTargets: tracker.channelTargets,
    channelConnections: tracker.channelConnections,
    access: {
      ...accessSetting,
      description:
        'Folder that `lts access init` has made, with the certificates and tokens of all nodes. With it, all calls use TLS and need a token.',
    },
    ...callerLimitSettings,
    auditRetention: tracker.auditRetention,
    acceptPlainText: acceptPlainTextSetting,
    requireCertificate: requireCertificateSetting,
    reflection: tracker.reflection,
    insecure: insecureSetting,
  },
  checkServerAccess,
  ({ listen, insecure, access }) => requireInsecure(listen, insecure, access),
  ({ httpListen, insecure, access }) => {
    if (httpListen !== 'none') requireInsecure(httpListen, insecure, access);
  },
  ({ trackerListen, insecure, access }) => requireInsecure(trackerListen, insecure, access),
  ({ consoleListen, insecure, access }) => {
    if (consoleListen !== 'none') requireInsecure(consoleListen, insecure, access);
  },
  checkStore,
  checkOffer,
  ({ outbox }) => checkDatabaseUrl(outbox),
);

/** Parsed settings of the suite. */
export type StandaloneConfig = SettingsOf<typeof standaloneSettings>;

/**
 * Builds the settings of one service from its defaults, the suite's settings of the same names, and values that only
 * the suite knows.
 */
export function settingsFor<F extends SettingFields>(
  { fields }: Settings<F>,
  config: StandaloneConfig,
  own: Partial<ValuesOf<F>>,
): ValuesOf<F> {
  const { values } = loadSettings({ fields, checks: [] }, { env: {}, allowMissing: true });
  const given = Object.entries(config).filter(([key, value]) => value !== undefined && Object.hasOwn(fields, key));
  return { ...values, ...Object.fromEntries(given), ...own };
}
