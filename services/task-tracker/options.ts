import type { LogOption } from '../../shared/log/logger.ts';
import type { OpenTelemetryApi } from '../../shared/trace/open-telemetry.ts';
import type { Allowed } from './built-in/allowed.ts';
import type { Runners } from './run/runner.ts';

/** Options of a worker. */
export interface TaskTrackerOptions {
  /** host:port of one or more JobTrackers, which name the owner of the group, or of gateways, which relay to it. */
  trackers?: readonly string[];
  /** Connection string of ZooKeeper, `host:port,host:port/path`, to discover trackers that start later. */
  zookeeper?: string;
  /**
   * Folder with the certificates for ZooKeeper: ca.crt, and tls.crt and tls.key if it requires a client certificate.
   * Default: plain text.
   */
  zookeeperTls?: string;
  /** File with `user:password` for the digest login of ZooKeeper. Default: no login. */
  zookeeperLogin?: string;
  /** Name of the cluster in ZooKeeper. Default "default". */
  cluster?: string;
  /** Folder with the certificates and the token of this worker, made by `lts access init`. Default: plain text. */
  access?: string;
  /** Group whose jobs the worker runs. 1 to 64 of A-Z a-z 0-9 . _ : - */
  nodeGroup: string;
  /** Namespace, such as "test". It is put before the group, so that `shop` means `test:shop`. Default: none. */
  namespace?: string | undefined;
  /** Functions by job type, one function for all types, or the path or URL of a module that exports them. */
  runners: Runners | string | URL;
  /**
   * Allowlists for jobs without runners: the programs, folders, file extensions and users of scripts, and the servers
   * that may be called. Default: nothing is allowed.
   */
  allow?: Partial<Allowed>;
  /** Maximum size of the cached archives of scripts. Default 1 GiB. */
  archiveCacheBytes?: number;
  /** Stops a script that uses more than the resource `memory` that it has booked. Only on Linux. Default false. */
  enforceMemory?: boolean;
  /** Holds a script to as many cores as the resource `cpu` that it has booked, rounded up. Only on Linux. Default false. */
  enforceCpu?: boolean;
  /** Number of the first lines, and of the newest lines, that the log of an attempt keeps. 100 to 100,000. Default 10,000. */
  logLines?: number;
  /** Path of a YAML file that gives targets of calls their own authority, client certificate or proxy: see docs/guides/calls.md. */
  connections?: string;
  /** Path of a YAML file with the secrets to which scripts and calls may refer: see docs/guides/calls.md. */
  secrets?: string;
  /** Maximum number of concurrent attempts, 1 to 10,000. Default 64. */
  workThreads?: number;
  /** Tags that jobs can require in `placement.tags`, such as "gpu" or "zone=eu". */
  tags?: readonly string[];
  /** Job types without a runner here, whose jobs this worker cuts into shards for other workers. Default: none. */
  cutTypes?: readonly string[];
  /** Set by `lts agent --coordinate`: see SharedCoordinator in the contract. */
  coordinator?: { max_runs: number; other_groups: boolean };
  /** Amounts that jobs can ask for in `placement.resources`, such as `{ cpu: 8, memory: '32GiB' }`. Default: none. */
  resources?: Readonly<Record<string, number | string>>;
  /** Release of your code, such as "2.3.1". The console shows which release introduced a failure. */
  release?: string;
  /**
   * Folder of the FailStore, for results that could not be delivered. Default "./data". With false they stay in memory,
   * and their jobs run again if the process ends before a tracker is reachable.
   */
  dataDir?: string | false;
  /**
   * Whether the connection to the tracker has a thread of its own. Default true. A bundle needs false. A runner that
   * then blocks for three ping intervals (6 s) cuts the worker off, and time limits wait for blocking code.
   */
  streamThread?: boolean;
  /** Maximum size of the FailStore in bytes. Default 64 MiB. */
  failStoreBytes?: number;
  /**
   * Stable name of this node, unique in its group. Default: a name for this host and data folder that no other process
   * uses.
   */
  nodeId?: string;
  /** Grace period for running attempts after drain(), in milliseconds. They are then aborted. Default 10,000. */
  graceMs?: number;
  /**
   * Maximum wait for an attempt to stop after its timeout or a cancel, in milliseconds. The attempt then ends although
   * its code continues, and the next run of the task may start. A durable step gets the same after its timeout, and then
   * fails its run. Default: that timeout, at least 60,000.
   */
  stopWaitMs?: number;
  /**
   * Time for which code may block the thread of the runners before `lts node check --self` fails, in milliseconds, at
   * least 1,000. Needs `dataDir`. Default: no limit.
   */
  maxBlockedMs?: number;
  /** Maximum wait at shutdown for results to be acknowledged, in milliseconds. Default 10,000. */
  deliverMs?: number;
  /** Logger from `createLogger` or pino, `console`, or false for silence. Default: a process warning for each lasting trouble. */
  log?: LogOption;
  /**
   * Your `@opentelemetry/api` module. Each attempt then has a span, which is active in its runner. Default: the export
   * `tracing` of the runners' module, or no spans.
   */
  tracing?: OpenTelemetryApi;
}
