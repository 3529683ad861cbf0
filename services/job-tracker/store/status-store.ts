import type { HookMark } from '../../../shared/shards/hook-mark.ts';
import type { BackoffCount } from './common/backoff.ts';
import type { JournalQueries } from './journal-store.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import type { GroupChoice } from './group-choice.ts';
import type { AttemptOutcome, InstanceState } from './instance-state.ts';
import type { KeyQueries } from './key-store.ts';
import type { FeedbackRow, FeedRow, StoredLogRow } from './log-and-feedback-rows.ts';
import type { ReadyKey } from './queue-rows.ts';
import type { Inherited, RunPolicy } from './queue-rows.ts';
import type { RequestRow } from './request-store.ts';
import type { RunState } from './run-state-store.ts';
import type { ScheduleQueries } from './schedule-store.ts';
import type { QueuePlace } from '../../../shared/grpc/pages.ts';
import type { WaitsFor } from './waits-for.ts';
import type { Marks } from './run-marks.ts';

/**
 * Reads for status calls. They run beside the commits on their own snapshot and never delay them. Only `findInstance` and
 * `findInstances` return a large result whole; lists have its preview.
 */
export interface StatusStore extends JournalQueries, ScheduleQueries, KeyQueries {
  /** Finds an instance by id, or the newest one of a task with its runs. Live instances come before ended ones. */
  findInstance(target: InstanceTarget): Promise<InstanceRow | undefined>;
  /**
   * Lists instances, newest first. A page may be short although there is a next one, because a filter scans a bounded
   * number of rows.
   */
  listInstances(filter: InstanceFilter): Promise<{ rows: InstanceRow[]; nextBefore: number | undefined }>;
  /** Lists the instances of a range of ids, the highest first. A page may be short, as with `listInstances`. */
  listByIds(filter: Omit<InstanceFilter, 'before'>, range: IdRange): Promise<IdPage>;
  /**
   * Lists a page of the parts of a run before an id, the highest first. The last page is empty. This is far quicker than
   * `listByIds` with `findJobs`. Other runs of the same millisecond may have rows in it.
   */
  listPartOutlines(runId: string, beforeId?: string): Promise<PartOutline[]>;
  /** Counts the stored parts of a run. */
  countParts(runId: string): Promise<PartCount>;
  /**
   * Returns these instances in their order, undefined where there is none. Only ended ones need to have their job, and
   * none its run state. The list ends with the row that brings it to `pageBytes`.
   */
  findInstances(ids: readonly string[]): Promise<(InstanceRow | undefined)[]>;
  /** Returns the submit with this id, if it was ignored as a duplicate. */
  findIgnored(id: string): Promise<IgnoredSubmit | undefined>;
  /** Lists the ignored duplicates of a group among a page of the arrivals after a sequence number. */
  listDuplicates(nodeGroup: string, afterSeq: number, until: number): Promise<DuplicatePage>;
  /** Returns those of these instances whose result is not delivered, dead or not. */
  findOwed(ids: readonly string[]): Promise<string[]>;
  /** Returns the first submissions of these request keys, without those that are not stored. */
  findRequests(keys: readonly string[]): Promise<RequestRow[]>;
  /** Returns those of these task ids that a schedule or a live single job of the group has. */
  findLiveTasks(nodeGroup: string, taskIds: readonly string[]): Promise<string[]>;
  /** Returns the states of these instances, without those that do not exist. */
  findStates(ids: readonly string[]): Promise<KnownState[]>;
  /**
   * Returns the jobs of these instances in their order, an empty one where there is none. The list ends with the job that
   * brings it to `pageBytes`.
   */
  findJobs(ids: readonly string[]): Promise<Buffer[]>;
  /** Lists live instances of a group without their jobs, task by task, between two keys, for a number of tasks. */
  listLive(nodeGroup: string, afterKey: string, limit: number, beforeKey?: string): Promise<LivePage>;
  /** Returns when the oldest kept instance arrived. */
  oldestArrival(): Promise<number | undefined>;
  /** Returns the time before which the size limit may have removed instances, or 0. */
  knownSince(): Promise<number>;
  /** Returns the size of the tables and indexes in bytes, without freed space that is used again. */
  size(): Promise<number>;
  /** Lists ended attempts and the running one, oldest first. */
  listAttempts(id: string): Promise<AttemptRow[]>;
  /** Lists log lines after a line number and up to another one, oldest first. Attempt 0 means all attempts. */
  listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine?: number,
  ): Promise<{ rows: StoredLogRow[]; nextAfter: number | undefined }>;
  /** Returns the number of the last log line of an attempt (0: of any) up to `lastLine`, after skipping so many; or 0. */
  lastLogLine(id: string, attempt: number, skipped: number, lastLine?: number): Promise<number>;
  /** Lists the rows of a feed that have values after this one, by attempt and number. `full` means that there may be more. */
  listFeed(id: string, attempt: number, number: number, limit: number): Promise<{ rows: FeedRow[]; full: boolean }>;
  /** Returns the log lines that are stored with the end of a run: see `end-lines.ts`. */
  readEndLines(id: string): Promise<string | undefined>;
  /** Lists owed results, dead ones first, then oldest first. */
  listFeedback(
    submitNodeGroup: GroupChoice,
    deadOnly: boolean,
    limit: number,
    after?: QueuePlace,
  ): Promise<FeedbackRow[]>;
  /** Counts the owed results of each JobClient group, and the dead ones among them. */
  countFeedback(): Promise<{ submitNodeGroup: string; owed: number; dead: number }[]>;
  /** Counts the runs in a backoff, for each group that has some. */
  countBackoffs(): Promise<BackoffCount[]>;
  /** Counts the ready instances of the group before this key, up to `most`. */
  countBefore(nodeGroup: string, key: { priority: number; dueAt: number; seq: number }, max: number): Promise<number>;
  /**
   * Returns the key of the ready instance of the group that has been due the longest. Compares the first instance of each
   * priority, from the highest number down, for at most `maxPriorities`.
   */
  oldestReady(nodeGroup: string, maxPriorities: number): Promise<ReadyKey | undefined>;
}

/** A store with some calls of its status facet. */
export type WithStatus<K extends keyof StatusStore> = { readonly status: Pick<StatusStore, K> };

/** A page of live instances of a group. */
export interface LivePage {
  rows: InstanceRow[];
  /** The key after which the next page starts. Undefined on the last page. */
  nextAfter: string | undefined;
}

/** A page of `listDuplicates`. */
export interface DuplicatePage {
  rows: { id: string; existingId: string }[];
  /** The last arrival of the page that came before `until`, with which the page ends. Undefined if there is none. */
  nextAfter: number | undefined;
}

/** Ids from the first one up to before the last one. */
export interface IdRange {
  from: string;
  before: string;
}

/** A page of `listByIds`. */
export interface IdPage {
  rows: InstanceRow[];
  /** End of the next page's range. Undefined on the last page. */
  nextBefore: string | undefined;
}

/** The facts of a part that batches and the review of a rerun need. */
export interface PartOutline extends Pick<
  InstanceRow,
  'seq' | 'id' | 'taskId' | 'parent' | 'type' | 'origin' | 'maxParallel'
> {
  /** Undefined if it has not ended. */
  finalState: InstanceState | undefined;
  isAtMostOnce: boolean;
  /** Whether it has ended with a checkpoint, also if its success has erased that. */
  hadCheckpoint: boolean;
  /** Id of the part that has added it. Undefined if the run itself has. */
  addedBy: string | undefined;
}

export interface PartCount {
  stored: number;
  ended: number;
  succeeded: number;
}

/** The state of an instance. */
export interface KnownState extends Pick<InstanceRow, 'id' | 'nodeGroup' | 'createdAt' | 'state'> {}

/** Selects an instance. */
export type InstanceTarget = { id: string } | { taskId: string; nodeGroup: string };

/** Selects instances. Empty texts and an empty list select all. */
export interface InstanceFilter {
  nodeGroup: GroupChoice;
  taskId: string;
  states: readonly InstanceState[];
  type?: string;
  /** Name of the TaskTracker that runs the instance or has ended it. */
  worker?: string;
  /** Selects instances that ended, or are due if they have not ended, at this time or later and before `until`. */
  from?: number;
  until?: number;
  /** Selects only runs in a backoff. `listByIds` ignores it. */
  inBackoff?: boolean;
  /** Lists only instances that arrived before this sequence number. */
  before: number | undefined;
  limit: number;
}

/** The type of an ignored duplicate, and the run or schedule that had its task. */
export interface IgnoredSubmit {
  type: string;
  existingId: string;
}

/** An instance as stored. */
export interface InstanceRow {
  seq: number;
  id: string;
  nodeGroup: string;
  /** The user's task id, also for runs of schedules. */
  taskId: string;
  /** The run of which it is a part. Its task id is then its name within the run. */
  parent?: string | undefined;
  type: string;
  priority: number;
  state: InstanceState;
  /** Whether the instance waits for an earlier run of the same task. */
  blocked: boolean;
  /** The key of its policy. */
  limitKey?: string | undefined;
  /** The marks of its policy. */
  marks?: Marks | undefined;
  /** Whether its policy passes unread messages on. */
  passesMessages?: true | undefined;
  /** Set if a waiting instance waits for something other than a time. `dueAt` is then its first due time. */
  waitsFor?: WaitsFor | undefined;
  /** Whether it is a run of a schedule that somebody has asked for, by a trigger or a backfill. */
  manual?: true | undefined;
  /** Whether its job has a title, a description or an original task id. */
  titled?: true | undefined;
  /** Whether its policy demands a worker that knows data periods. */
  mayHavePeriod?: true;
  /** These six are those of its policy. */
  step?: true | undefined;
  erased?: true | undefined;
  origin?: string | undefined;
  waitNumber?: number | undefined;
  occurrence?: number | undefined;
  maxParallel?: number | undefined;
  inherited?: Inherited | undefined;
  fromType?: RunPolicy['fromType'];
  inheritsAtMostOnce?: true | undefined;
  handlers?: RunPolicy['handlers'];
  /** Whether a cancel has said that it gets no handler. */
  skipsHandlers?: true | undefined;
  createdAt: number;
  dueAt: number;
  /** Scheduled time of a run. 0 if it belongs to no schedule. */
  scheduledAt: number;
  endedAt: number;
  attempts: number;
  retryTimes: number;
  lostTimes: number;
  worker: string;
  /** Worker and start of the running attempt, or of the one with which it has ended. */
  lastAttempt?: { worker: string; assignedAt: number } | undefined;
  message: string;
  /** The cause of its end, or of that of its last attempt. */
  endCause?: EndCause | undefined;
  /** Whether it waits for the next attempt after a failed one; see `backoff.ts`. */
  inBackoff?: true | undefined;
  dismissal?: Dismissal | undefined;
  /** The job's bytes. Lists do not contain them. */
  job: Buffer | undefined;
  /** Checkpoint and signals. Only `findInstance` returns them. */
  runState?: RunState | undefined;
  /** The mark that follows its checkpoint. Only `findInstance` returns it. */
  hookMark?: HookMark | undefined;
  /** Whether its runner has not confirmed a replayed wait. Only `findInstance` returns it. */
  hasReplayMark?: true;
  /** Names of the signals that no runner and no wait has got. Only `findInstance` returns them. */
  unseenSignals?: string[] | undefined;
  /** Arrival times of the signals that were sent to this live run. Only `findInstance` returns them. */
  signalTimes?: Record<string, number> | undefined;
  /** Whether it has gone to sleep and not started since. Only `findInstance` returns this. */
  isAsleep?: true | undefined;
}

/** A user's decision that the failure of a run needs no repair. */
export interface Dismissal {
  at: number;
  by: string;
  note: string;
}

/** An attempt as stored. */
export interface AttemptRow {
  attempt: number;
  worker: string;
  incarnation: string;
  assignedAt: number;
  startedAt: number;
  endedAt: number;
  outcome: AttemptOutcome | undefined;
  message: string;
  endCause?: EndCause | undefined;
  truncated: boolean;
  lateOutcome: AttemptOutcome | undefined;
  lateMessage: string;
  fence: number;
}
