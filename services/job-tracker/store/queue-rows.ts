import type { GroupLimits } from './group-limits.ts';
import type { RetryLaw } from '../../../shared/job/ends/retry-delay.ts';
import type { JobRules, TypeHandlers } from '../../../shared/job/rules/type-rules.ts';
import type { KeyLimits } from './key-store.ts';
import type { PlacementRule } from './placement-rule.ts';
import type { Marks } from './run-marks.ts';

/** Maximum size of a job that is read together with its ready row. */
export const smallJobBytes = 4_096;

/** The order of ready rows within a group. Smaller keys come first, compared member by member. */
export interface ReadyKey {
  priority: number;
  dueAt: number;
  /** Number of the arrival, given by the store. */
  seq: number;
}

/** Limits a read to ready rows with one of these demands, up to a key. See demand.ts. */
export interface ReadyChoice {
  demands: readonly string[];
  upTo: ReadyKey;
}

/** The demands of a segment of ready rows. */
export interface ReadyDemands {
  /** The demands, each once. */
  demands: string[];
  /** Key of the last row of the segment. Undefined if the segment is empty. */
  last: ReadyKey | undefined;
  /** Whether more rows may follow. */
  more: boolean;
}

/** Settings of an instance that decide what happens after an attempt. Fixed at its first start, except for `marks`. */
export interface RunPolicy {
  maxRetryTimes: number;
  /** Timeout of an attempt in milliseconds. 0 means no limit. */
  timeoutMs: number;
  maxLost: number;
  failOnLoss: boolean;
  /** Delays of retries. Undefined means a fixed delay of 30 s. */
  retry?: RetryLaw | undefined;
  /** The rules that its type may give, as bits of `openRules`. Undefined if it was stored before types had rules. */
  open?: number | undefined;
  /** Number of its first attempts that have certainly not called a runner. The next one gets the rules of its worker. */
  unbegunAttempts?: number | undefined;
  /** Whether it has lost an attempt that was sent ahead, which `lostTimes` does not count. */
  wasLostAhead?: true | undefined;
  /** The rules that it has from its type. The members above include them. */
  fromType?: JobRules | undefined;
  /** The handlers that a worker has announced for its type. Of parts, only those that are jobs have any. */
  handlers?: TypeHandlers | undefined;
  /** Whether it is at-most-once only because the run that has added it is. */
  inheritsAtMostOnce?: true | undefined;
  /** The placement rule of its job. Choose a worker by `ruleFor`, which adds what the marks demand. */
  placement?: PlacementRule | undefined;
  /** Undefined if the run has none. Change them with `withMarks`. */
  marks?: Marks | undefined;
  /** Id of the run of which this is a part. */
  parent?: string | undefined;
  /** Whether the part is a step of a workflow. Parts that it adds are then its own. */
  step?: true | undefined;
  /** For a part without a name in a rerun: its number among the parts of its adder that have its content. */
  occurrence?: number | undefined;
  /** For a part: the number of the first wait of its run that covers it, if that is known. */
  waitNumber?: number | undefined;
  /** For a part: `Parent.origin`. */
  origin?: string | undefined;
  /** For a part of a batch: `Parent.max_parallel`. */
  maxParallel?: number | undefined;
  /** For a step with steps of its own: the priority of the workflow around it that is no step, or has a priority. */
  basePriority?: number | undefined;
  /** Whether its steps are the items of a `for_each`. */
  hasItems?: true | undefined;
  /** Scheduled time of its outermost run, which its worker gets in place of its own. */
  rootTime?: number | undefined;
  /** Tasks of schedules in the group that begin when the run has succeeded. */
  followers?: readonly string[] | undefined;
  /** Whether the job has a title, a description or an original task id, so that lists read only the jobs that have one. */
  titled?: true | undefined;
  /** The key whose limits and turns apply. See key-store.ts. */
  limitKey?: string | undefined;
  /** Time after `scheduledAt` within which the run must begin, in milliseconds. Negative if it came too late. */
  startWithinMs?: number | undefined;
  /** If it replaces runs that have not begun: the maximum time from the arrival of the first one to its due time. */
  maxDebounceMs?: number | undefined;
  /** Set if the run is a rerun whose earlier runs have failed parts or a withheld checkpoint. */
  inherited?: Inherited | undefined;
  /** Set if a success passes unread messages on: `successor` if the run was started by those of another. */
  passesMessages?: 'first' | 'successor' | undefined;
  /** Whether the run has ended, and its content was erased. */
  erased?: true | undefined;
}

/** Summary of the runs that a rerun repeats, which the retention may delete before it ends. */
export interface Inherited {
  /** Their failed parts that have saved work. */
  halfDone: readonly PartKey[];
  /** Whether there may be more of those. */
  isPartial?: true;
  /** Whether they have a checkpoint that only a worker can take over, together with their parts. */
  withheldCheckpoint?: true;
}

/** Identifies the work of a part in all runs of a chain: its name, if that is no position. The run's own key is empty. */
export type PartKey = string | readonly [adder: PartKey, position: number, content: string, canMove: boolean];

/** An instance that is due and waits for a worker. */
export interface ReadyRow extends ReadyKey {
  id: string;
  /** The user's task id. Missing in rows that a transition made ready. */
  taskId?: string | undefined;
  type: string;
  /** First due time. For a run of a schedule, its scheduled time. */
  scheduledAt: number;
  /** Number of attempts that were started so far. */
  attempts: number;
  retryTimes: number;
  lostTimes: number;
  policy: RunPolicy;
  /** The job's bytes if they are small (4 KiB). Otherwise `start` returns them. */
  job?: Buffer | undefined;
}

/** A ready row with its group, as it enters the ready set. */
export type NewlyReady = ReadyRow & { nodeGroup: string };

/** An attempt on a worker, as the store has it. */
export interface ExecutingRow {
  seq: number;
  id: string;
  nodeGroup: string;
  /** The user's task id. */
  taskId: string;
  type: string;
  priority: number;
  dueAt: number;
  /** Scheduled time, as in ReadyRow. */
  scheduledAt: number;
  attempt: number;
  fence: number;
  worker: WorkerIdentity;
  assignedAt: number;
  /** Whether its task was sent ahead, so that it may still wait for a slot. */
  isAhead: boolean;
  cancelling: boolean;
  retryTimes: number;
  lostTimes: number;
  policy: RunPolicy;
}

/** One process of a TaskTracker. */
export interface WorkerIdentity {
  nodeId: string;
  incarnation: string;
}

/** An instance that has ended in a queue, where it had this place. */
export interface EndedQueued<P> {
  id: string;
  seq: number;
  placement: P;
  /** Attempts that it had. Missing if it had none. */
  attempts?: number | undefined;
  owedTo?: string | undefined;
}

/** A node group as its new owner loads it. */
export interface LoadedGroup {
  nodeGroup: string;
  waiting: number;
  ready: number;
  /** Limits of the group. Undefined means that it has none of its own. */
  limits?: GroupLimits | undefined;
  /** Missing if the group has neither keyed runs nor limits of keys. */
  keys?: { held: number; limits: KeyLimits } | undefined;
}

/** Number of rows of a group. Undefined means that there are more than were counted. */
export interface GroupCounts {
  /** Instances that wait for their time, their retry, their key or another run of the task. */
  waiting: number | undefined;
  ready: number | undefined;
}
