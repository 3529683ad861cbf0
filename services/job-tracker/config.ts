import { formatAddress } from '../../shared/config/address.ts';
import {
  address,
  bool,
  choice,
  duration,
  int,
  list,
  listenAddress,
  name,
  path,
  secret,
  size,
  target,
  text,
} from '../../shared/config/kinds.ts';
import { callerLimitSettings } from '../../shared/access/caller-limits.ts';
import {
  acceptPlainTextSetting,
  accessSetting,
  checkServerAccess,
  checkZookeeper,
  insecureSetting,
  requireCertificateSetting,
  zookeeperLoginSetting,
  zookeeperTlsSetting,
} from '../../shared/access/access-setting.ts';
import { requireInsecure } from '../../shared/config/require-insecure.ts';
import { defineSettings, type SettingsOf } from '../../shared/config/settings.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { type RegistryKind, registryKinds } from '../../shared/registry/registry.ts';
import { durabilitySettings } from './store/durability-settings.ts';

/** Wildcard hosts, 0.0.0.0 or ::, which other hosts cannot call. */
const wildcard = /^[0.:]+$/;

/** Settings of the JobTracker. */
export const jobTrackerSettings = defineSettings(
  {
    listen: {
      schema: listenAddress(),
      default: '127.0.0.1:7401',
      description: 'Address on which the tracker serves gRPC. With port 0, the system chooses the port.',
    },
    advertise: {
      schema: address(),
      description:
        'Address at which others reach the tracker, if it differs from the listen address. Required with a registry when the tracker listens on 0.0.0.0 or [::].',
    },
    nodeId: {
      schema: name(128, '._:-'),
      description:
        'Name of this node, unique among the trackers and the same after a restart. If two trackers have the same name, only the one that started later gets partitions. Default: job-tracker-, the host name and the port.',
    },
    cluster: {
      schema: name(64, '._-'),
      default: 'default',
      description:
        'Name of the cluster. All its data in ZooKeeper is stored under this name, and the store remembers it.',
    },
    registry: {
      schema: choice(registryKinds),
      description:
        'Where the trackers find each other. With postgres, they use the database of the store and need no ZooKeeper. With none, this tracker works alone. The store remembers it. Default: zookeeper with --zookeeper, else none.',
    },
    zookeeper: {
      schema: text({ word: 'servers' }),
      description: 'ZooKeeper servers, as host:port,host:port.',
    },
    zookeeperTls: zookeeperTlsSetting,
    zookeeperLogin: zookeeperLoginSetting,
    sessionTimeout: {
      schema: duration({ min: 1_000 }),
      default: '10s',
      description: 'Time after which other trackers take over from a dead one. ZooKeeper allows 2 to 20 of its ticks.',
    },
    store: {
      schema: choice(['sqlite', 'postgres']),
      default: 'sqlite',
      description:
        'Kind of store for the jobs: an SQLite file on this host, or PostgreSQL for trackers on several hosts.',
    },
    dataDir: {
      schema: path('folder'),
      default: './data',
      description:
        'Folder of the SQLite store, on a local disk. Stand-by trackers on this host use the same folder. With postgres, keep it too: it holds the files that guard against a former primary and against repeated fencing tokens.',
    },
    postgresUrl: {
      schema: secret({
        pattern: /^postgres(ql)?:\/\/\S+$/,
        form: 'postgres://user:password@host:port/database?sslmode=…',
        word: 'url',
      }),
      description:
        'Address of the PostgreSQL store. It uses TLS if the server offers it. ?sslmode=verify-full requires TLS and checks the certificate of the server; add &sslrootcert=file for a CA of your own.',
    },
    postgresPasswordFile: {
      schema: path('file'),
      description:
        'File with the password of PostgreSQL, which replaces that of the address. Each new connection reads it, so it can change without a restart.',
    },
    postgresPooled: {
      schema: bool(),
      default: false,
      description:
        'Treat the address as that of a pooler in transaction mode (pgbouncer), which is otherwise recognized. The time limits of the PostgreSQL server are then not set.',
    },
    postgresFixedSchema: {
      schema: bool(),
      default: false,
      description:
        'Run no DDL, as logical replication and roles without that right need. Only `lts store migrate` then changes the schema, and old runs are deleted row by row.',
    },
    requireSyncReplica: {
      schema: bool(),
      default: false,
      description: 'Refuse a PostgreSQL server that confirms commits before a stand-by has them.',
    },
    acceptOff: {
      schema: list(choice(durabilitySettings)),
      default: [],
      description:
        'PostgreSQL settings that may be off because the storage makes up for them, such as full_page_writes on ZFS. You are responsible for what a crash loses.',
    },
    partitions: {
      schema: int({ min: 1, max: 4_096 }),
      description:
        'Number of partitions, fixed when the store is created and the same for every tracker of the cluster. Default: 1 with sqlite, 64 with postgres.',
    },
    lostAfter: {
      schema: duration({ min: 100 }),
      description:
        'How long the attempts of a worker are kept after its stream is lost. Workers abort them after this time without a tracker, so it must cover a takeover. Default: 15s; with a registry, at least 1.5 times --session-timeout.',
    },
    pingInterval: {
      schema: duration({ min: 50 }),
      default: '2s',
      description: 'Interval between pings to workers. A worker that is silent for three intervals is disconnected.',
    },
    backlogLimit: {
      schema: int({ min: 1 }),
      default: 5_000_000,
      description: 'Maximum number of waiting and ready jobs per group. Further jobs are refused with BACKLOG_FULL.',
    },
    stallAfter: {
      schema: duration({ min: 1_000 }),
      default: '10m',
      description:
        'Time without progress after which a run, a blocked task, a blocked key or failing retries are a problem.',
    },
    maxParts: {
      schema: int({ min: 1 }),
      default: 1_000_000,
      description: 'Maximum number of parts that a run may add. Further ones are refused with TOO_MANY_PARTS.',
    },
    readyInMemory: {
      schema: int({ min: 64 }),
      default: 200_000,
      description: 'Maximum number of ready jobs in memory, over all groups. The others stay in the store.',
    },
    retention: {
      schema: duration({ min: 60_000 }),
      default: '7d',
      description: 'Retention: how long ended jobs can be looked up and their ids are recognised.',
    },
    retentionSize: {
      schema: size({ min: 16 * 1024 * 1024 }),
      description:
        'Maximum size of the store. When it is nearly reached, the oldest ended jobs are deleted before `--retention` is over, except those whose results are not delivered yet. Default: no limit.',
    },
    auditRetention: {
      schema: duration({ min: 60_000 }),
      default: '400d',
      description: 'How long `lts audit list` shows who changed what. At most the latest million changes are kept.',
    },
    diskReserve: {
      schema: size(),
      default: '128MiB',
      description: 'Minimum free disk space. With less, submits are refused with DISK_LOW.',
    },
    lockWait: {
      schema: duration({ min: 10 }),
      default: '5s',
      description: 'Maximum time that a commit or a takeover waits for a store that another process holds.',
    },
    consoleUrl: {
      schema: text({
        pattern: /^https?:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?$/,
        form: 'an address such as https://lts.example.com/console',
        word: 'url',
        max: 500,
      }),
      description: 'Address at which people reach the console, for the links in notices. Default: no links.',
    },
    secrets: {
      schema: path('file'),
      description:
        'YAML file that names the secrets to which channels refer, in the form that workers have. It is read for each notice that needs a secret.',
    },
    // Not allowTargets and connections: the values that workers have in a shared environment would block the channels.
    channelTargets: {
      schema: list(target()),
      default: [],
      description:
        'Servers to which channels may send notices, in the form of --allow-targets of workers. Default: all servers.',
    },
    channelConnections: {
      schema: path('file'),
      description:
        'YAML file that gives servers of channels their own certificate authority, client certificate or outgoing proxy, in the form of --connections of workers.',
    },
    access: accessSetting,
    ...callerLimitSettings,
    acceptPlainText: acceptPlainTextSetting,
    requireCertificate: requireCertificateSetting,
    reflection: { schema: bool(), description: 'Serve gRPC reflection. Default: only on loopback.' },
    insecure: insecureSetting,
  },
  checkServerAccess,
  ({ listen, insecure, access }) => requireInsecure(listen, insecure, access),
  checkZookeeper,
  ({ listen, advertise, ...settings }) => {
    if (registryOf(settings) === 'none' || advertise !== undefined || !wildcard.test(listen.host)) return;
    throw new LtsError(
      'CONFIG_INVALID',
      `listen: ${formatAddress(listen)} is a wildcard address; give --advertise host:port where others reach it`,
    );
  },
  checkStore,
  checkRegistry,
);

interface RegistrySettings {
  registry: RegistryKind | undefined;
  zookeeper: string | undefined;
}

/** Returns the registry that the settings choose. */
export function registryOf({ registry, zookeeper }: RegistrySettings): RegistryKind {
  return registry ?? (zookeeper === undefined ? 'none' : 'zookeeper');
}

function checkRegistry({ registry, zookeeper, store }: RegistrySettings & { store: string }): void {
  const refuse = (why: string): never => {
    throw new LtsError('CONFIG_INVALID', `registry: ${registry} ${why}`);
  };
  if (registry === 'postgres' && store !== 'postgres')
    refuse('needs --store postgres; trackers share an SQLite store only with --zookeeper');
  if (registry === 'zookeeper' && zookeeper === undefined) refuse('needs the servers; give --zookeeper');
  if (registry !== undefined && registry !== 'zookeeper' && zookeeper !== undefined)
    refuse('is given with --zookeeper or LTS_ZOOKEEPER; remove one of them');
}

interface StoreSettings {
  store: string;
  postgresUrl: string | undefined;
  postgresFixedSchema: boolean;
  retentionSize: number | undefined;
}

/** Requires the store and its address together. With only one of them, jobs would go to an unexpected store. */
export function checkStore({ store, postgresUrl, postgresFixedSchema, retentionSize }: StoreSettings): void {
  if (postgresFixedSchema && retentionSize !== undefined)
    throw new LtsError(
      'CONFIG_INVALID',
      'retentionSize: drops tables, which postgresFixedSchema forbids; remove one of them',
    );
  if (store === 'postgres' && postgresUrl === undefined)
    throw new LtsError(
      'CONFIG_INVALID',
      'postgresUrl: --store postgres needs it; give --postgres-url or LTS_POSTGRES_URL',
    );
  if (store !== 'postgres' && postgresUrl !== undefined)
    throw new LtsError('CONFIG_INVALID', `postgresUrl is given but store is ${store}; add --store postgres`);
}

export type JobTrackerConfig = SettingsOf<typeof jobTrackerSettings>;
