import type { Logger, PinoLogger } from '../../shared/log/logger.js';
import type { Allowed } from './built-in/allowed.js';
import type { Runners } from './run/runner.js';

/** Settings of a worker. */
export interface TaskTrackerOptions {
  /** host:port of one or more JobTrackers. They name the owner of the group. */
  trackers?: readonly string[];
  /** Connection string of ZooKeeper, `host:port,host:port/path`: finds trackers that come later. */
  zookeeper?: string;
  /**
   * Folder with the certificates for ZooKeeper: ca.crt, and tls.crt and tls.key if it wants a certificate. Default: plain
   * text.
   */
  zookeeperTls?: string;
  /** Name of the cluster in ZooKeeper. Default "default". */
  cluster?: string;
  /** Folder with the certificates and the token of this worker, made by `lts access init`. Default: plain text. */
  access?: string;
  /** The group whose jobs it runs. 1 to 64 of A-Z a-z 0-9 . _ : - */
  nodeGroup: string;
  /** Functions by job type, one function for all types, or the path or URL of a module that exports them. */
  runners: Runners | string | URL;
  /**
   * What jobs may do here without runners: the programs, folders, file endings and users of scripts, and the servers
   * that may be called. Default: nothing.
   */
  allow?: Partial<Allowed>;
  /** Path of a YAML file that gives targets of calls their own authority, client certificate or proxy: see docs/guides/calls.md. */
  connections?: string;
  /** Path of a YAML file with the secrets to which scripts and calls may refer: see docs/guides/secrets.md. */
  secrets?: string;
  /** How many tasks run at once, 1 to 10,000. Default 64. */
  workThreads?: number;
  /** What jobs can ask of a worker besides its type, such as "gpu" or "zone=eu": see `placement.tags` of a job. */
  tags?: readonly string[];
  /** Release of your code, such as "2.3.1". The console shows which release failures began with. */
  release?: string;
  /** Folder for what could not be delivered. Default "./data". */
  dataDir?: string;
  /** How much of it, in bytes. Default 64 MiB. */
  failStoreBytes?: number;
  /**
   * Stable name of this node, unique in its group. Default: one of this host and data folder that no other process has.
   */
  nodeId?: string;
  /** How long runs may continue after drain() before they are aborted, in milliseconds. Default 10,000. */
  graceMs?: number;
  /**
   * Maximum wait for a run that was asked to stop, by its time limit or a cancel, in milliseconds. Then its attempt
   * ends although its code continues, and the next run of the task may start. Default: its time limit again, at least
   * 60,000.
   */
  stopWaitMs?: number;
  /** Longest wait for acks at the end, in milliseconds. Default 5,000. */
  deliverMs?: number;
  /** A logger of `createLogger`, or of pino. Default: no log. */
  log?: Logger | PinoLogger;
}
