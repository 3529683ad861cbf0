import type { TypeRules } from '../../../shared/grpc/generated/lts/v1/TypeRules.ts';
import type { EndedStep__Output } from '../../../shared/grpc/generated/lts/v1/EndedStep.ts';
import type { LogLevel__Output } from '../../../shared/grpc/generated/lts/v1/LogLevel.ts';
import type { LogEvent } from '../../../shared/log/events.ts';
import type { LoggerSettings } from '../../../shared/log/logger.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import type { Mastership } from '../../../shared/master/master-lease.ts';
import type { EndedBatch } from '../report/ended-batch.ts';
import type { TaskBatch } from './task-batch.ts';

/*
 * What the two threads of a worker say to each other: one message per frame or tick, tasks and results packed. A handle is
 * the number of an attempt of one worker; it is given by the stream thread and never used twice.
 */

/** Reason why an attempt is asked to stop. */
export type AbortReason = 'cancelled' | 'timeout' | 'lost' | 'shutdown';

/** Start of a run with a time limit. */
export interface BegunRun {
  handle: number;
  startedAt: number;
  limitMs: number;
}

/** A line that a runner wrote. */
export interface RunLine {
  handle: number;
  at: number;
  level: LogLevel__Output;
  text: string;
  truncated: boolean;
  /** The fields of the contract for a line after the first ones of a long log. */
  tail?: { tail_number: number; drop_through: number };
}

/** Progress of a run. */
export interface RunProgress {
  handle: number;
  progress: number;
  text: string;
}

/** Messages from the thread that runs tasks. */
export type ToStream =
  | { kind: 'begun'; run: BegunRun }
  /** The run is about to add its first parts. */
  | { kind: 'addsParts'; handle: number }
  /** The run only waits for its parts, and needs no slot. */
  | { kind: 'waits'; handle: number; canHandOver: boolean }
  /** The wait is over, and the runner's code goes on. It still takes no slot. */
  | { kind: 'hasWaited'; handle: number }
  /** The reports of one tick. Lines of a run come before its end. */
  | { kind: 'report'; ended: EndedBatch | undefined; lines: RunLine[] | undefined; progress: RunProgress[] | undefined }
  /** Answer to a pulse. */
  | { kind: 'alive' }
  /** Shutdown request: accept no more tasks, abort runs after graceMs, deliver results, and disconnect. */
  | { kind: 'leave'; graceMs: number };

/** Messages to the thread that runs tasks. */
export type ToMain =
  | { kind: 'ready'; nodeId: string; incarnation: string }
  | { kind: 'tasks'; tasks: TaskBatch }
  | { kind: 'abort'; handles: number[]; why: AbortReason }
  | { kind: 'pulse' }
  /** Steps of workflows that run here have ended. */
  | { kind: 'steps'; steps: EndedStep__Output[] }
  /** The stream has connected. After the first such message, work can arrive. */
  | { kind: 'connected'; tracker: string; isRelayed: boolean }
  /** No stream to the owner is left. */
  | { kind: 'disconnected' }
  | { kind: 'log'; level: 'debug' | 'info' | 'warn' | 'error'; event: LogEvent; fields: Record<string, unknown> }
  /** The group has another master. */
  | { kind: 'master'; mastership: Mastership }
  /** The worker must stop. */
  | { kind: 'fatal'; reason: Reason; message: string }
  /** Last message, with the results that were not delivered. */
  | { kind: 'left'; undelivered?: UndeliveredResult[] };

/** The result of an attempt that no JobTracker had acknowledged when its worker shut down. */
export interface UndeliveredResult {
  /** Id of the run. */
  readonly instanceId: string;
  /** Number of the attempt. */
  readonly attempt: number;
  /** Whether the result is in the data folder, from which the next worker of the group sends it. Otherwise it is gone. */
  readonly isStored: boolean;
}

/** A log on standard error. */
export interface DirectLog extends LoggerSettings {
  /** Whether the worker's own logger writes elsewhere, and needs the lines too. */
  isCopy: boolean;
}

/** Settings of a worker in the stream thread. */
export interface ThreadSettings {
  /** host:port of JobTrackers. */
  trackers: readonly string[];
  /** Connection string of ZooKeeper. Undefined if the trackers name the owners. */
  zookeeper: string | undefined;
  /** Folder with the certificates for ZooKeeper. Undefined means plain text. */
  zookeeperTls: string | undefined;
  /** File with the login for ZooKeeper. */
  zookeeperLogin: string | undefined;
  /** Folder with certificates and token. Undefined means plain text. */
  access: string | undefined;
  cluster: string;
  nodeGroup: string;
  /** Node id. If undefined, a free one of this host and data folder is taken. */
  nodeId: string | undefined;
  incarnation: string;
  types: readonly string[];
  typeRules: TypeRules[];
  cutTypes: readonly string[];
  coordinator?: { max_runs: number; other_groups: boolean } | undefined;
  workThreads: number;
  tags: readonly string[];
  resources: Record<string, string>;
  release: string;
  /** False: the worker uses no disk. */
  dataDir: string | false;
  failStoreBytes: number;
  version: string;
  /** Maximum wait for the end of a run that was asked to stop. Undefined if it depends on the run. */
  stopWaitMs: number | undefined;
  /** Maximum wait for acks at shutdown, in milliseconds. */
  deliverMs: number;
  /** Time for which the runners may be blocked before the liveness check fails. Undefined means no limit. */
  maxBlockedMs: number | undefined;
  /** The shared memory of `TaskClaims`. */
  claims: Int32Array;
  /** The log that is written while the main thread is blocked. */
  directLog: DirectLog;
}
