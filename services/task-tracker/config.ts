import {
  accessSetting,
  checkZookeeper,
  zookeeperLoginSetting,
  zookeeperTlsSetting,
} from '../../shared/access/access-setting.ts';
import { logLinesLimits } from '../../shared/log/run-log-limit.ts';
import {
  address,
  bool,
  duration,
  int,
  list,
  name,
  negatable,
  orNone,
  path,
  size,
  text,
} from '../../shared/config/kinds.ts';
import { allowSettings } from './built-in/allow-settings.ts';
import { defineSettings, type SettingsOf } from '../../shared/config/settings.ts';
import { checkOffer, resourceList } from '../../shared/job/resources-setting.ts';
import { namespaceSetting } from '../../shared/namespace/setting.ts';

/** Settings of the TaskTracker. It serves no calls: it calls the trackers. */
export const taskTrackerSettings = defineSettings(
  {
    group: { schema: name(64, '._:-'), required: true, description: 'Group whose jobs the worker runs.' },
    namespace: namespaceSetting,
    runners: {
      schema: path('file'),
      required: true,
      description: 'Module that exports the runners, one function per job type, as `runners` or as its default export.',
    },
    watch: {
      schema: bool(),
      default: false,
      description:
        'For development: restarts when a file that the runners import changes. The default of --shutdown-grace is then 1s.',
    },
    trackers: {
      schema: list(address()),
      default: ['127.0.0.1:7401'],
      emptyWith: 'zookeeper',
      description:
        'JobTrackers to ask for the owner of the group, or gateways that relay to it. One that answers is enough. With --zookeeper the default is none.',
    },
    zookeeper: {
      schema: text({ word: 'servers' }),
      description: 'ZooKeeper servers that list the trackers, as host:port,host:port.',
    },
    zookeeperTls: zookeeperTlsSetting,
    zookeeperLogin: zookeeperLoginSetting,
    cluster: { schema: name(64, '._-'), default: 'default', description: 'Name of the cluster in ZooKeeper.' },
    nodeId: {
      schema: name(128, '._:-'),
      description:
        'Name of this node, unique in its group and the same after a restart. Default: a name for this host and data folder that no other process has.',
    },
    workThreads: {
      schema: int({ min: 1, max: 10_000 }),
      default: 64,
      description: 'Maximum number of tasks that run at the same time.',
    },
    tags: {
      schema: list(text({ max: 128, word: 'tag' })),
      default: [],
      description: 'Tags of the worker, such as gpu or zone=eu. Jobs can ask for them.',
    },
    resources: {
      schema: resourceList,
      default: [],
      description:
        'Amounts that the worker offers to jobs with --needs, such as cpu=8,memory=32GiB,gpu=1. At most 8 names.',
    },
    release: {
      schema: text({ max: 128, word: 'name' }),
      description:
        'Release of the code that the worker runs, such as 2.3.1. The console shows which release failures began with.',
    },
    ...allowSettings,
    archiveCacheSize: {
      schema: size({ min: 1024 * 1024, max: 1024 ** 4 }),
      default: '1GiB',
      description:
        'Maximum size of the cached archives and their copies for running scripts. One archive with its files may take half of it.',
    },
    enforceMemory: {
      schema: bool(),
      default: false,
      description: 'Stops a script that uses more memory than it has booked with --needs memory=…. Only on Linux.',
    },
    enforceCpu: {
      schema: bool(),
      default: false,
      description: 'Holds a script to the cores that it has booked with --needs cpu=…, rounded up. Only on Linux.',
    },
    logLines: {
      schema: int({ min: logLinesLimits.min, max: logLinesLimits.max }),
      default: logLinesLimits.default,
      description: 'Number of the first lines, and of the newest lines, that the log of an attempt keeps.',
    },
    connections: {
      schema: path('file'),
      description:
        'YAML file that gives targets of calls their own certificate authority, client certificate or outgoing proxy.',
    },
    secrets: {
      schema: path('file'),
      description:
        'YAML file that names the secrets of the worker, each with its file or variable, and with the targets and programs that may get it.',
    },
    access: accessSetting,
    insecure: {
      schema: bool(),
      default: false,
      description: 'Serve metrics to other machines without a token. Use it only in a network that you trust.',
    },
    dataDir: {
      schema: path('folder'),
      default: './data',
      description: 'Folder for results and log lines that could not be delivered yet. Must be on a local disk.',
    },
    disk: {
      schema: negatable(),
      default: true,
      description:
        'Keeps undelivered results in --data-dir. With --no-disk nothing is written: their jobs run again if the worker ends while no tracker is reachable.',
    },
    failStoreSize: {
      schema: size({ min: 1024 * 1024 }),
      default: '64MiB',
      description: 'Maximum size of these stored results and log lines.',
    },
    shutdownGrace: {
      schema: duration({ min: 0 }),
      default: '10s',
      description: 'Maximum time that runs may continue at shutdown before they are aborted.',
    },
    stopWait: {
      schema: duration({ min: 0 }),
      description:
        'Maximum time to wait for the end of a run that was asked to stop, by its time limit or a cancel. After that, its attempt ends although its code still runs, and the next run of the task may start. A durable step gets the same after its timeout, and then fails its run. Default: the same as its time limit, at least 1m.',
    },
    maxBlocked: {
      schema: duration({ min: 1_000 }),
      description:
        'Time for which code may block the thread of the runners before the liveness check (lts node check --self) fails. Default: no limit.',
    },
  },
  checkZookeeper,
  checkOffer,
);

/** Parsed settings of a worker. */
export type TaskTrackerConfig = SettingsOf<typeof taskTrackerSettings>;

const { runners: _runners, watch: _watch, ...withoutRunners } = taskTrackerSettings.fields;

/** Settings of an agent: a worker without runners of the user. */
export const agentSettings = defineSettings(
  {
    ...withoutRunners,
    group: {
      schema: withoutRunners.group.schema,
      description: 'Group whose jobs the agent runs. Required without --coordinate.',
    },
    coordinate: {
      schema: orNone(
        list(text({ pattern: /^(?:[\w.:-]{1,64}\*?|\*)$/, form: 'a group, or its start and *', word: 'pattern' })),
      ),
      default: 'none',
      description:
        'Groups, such as py-* or *, whose workflows, waits and shards are coordinated here if none of their workers can. They get no scripts, calls or secrets by this.',
    },
    maxCoordinated: {
      schema: int({ min: 1, max: 1_000_000 }),
      default: 10_000,
      description: 'Maximum number of runs of one group that --coordinate holds at a time. Further ones stay READY.',
    },
    crossGroupSteps: {
      schema: bool(),
      default: false,
      description:
        'With --access, lets the workflows of --coordinate have steps in other groups. The token needs the role submit for those.',
    },
    cut: {
      schema: list(text({ max: 128, word: 'type' })),
      default: [],
      description:
        'Job types whose jobs the agent cuts into shards, for other workers. It runs no shard, and no `before` or `after`.',
    },
    workThreads: { ...withoutRunners.workThreads, default: 16 },
  },
  checkZookeeper,
  checkOffer,
);

/** Parsed settings of an agent. */
export type AgentConfig = SettingsOf<typeof agentSettings>;
