import type { GroupChoice } from './group-choice.ts';
import type { EndedQueued, NewlyReady, RunPolicy, WorkerIdentity } from './queue-rows.ts';
import type { Admit, Placement, QueuedPlacement } from './transitions.ts';
import type { RanRecord } from './ran-record.ts';
import type { TaskKey } from './task-key.ts';
import type { RunState } from './run-state-store.ts';

/*
 * Schedules in the store. One row for each task_id of a group that has a live schedule; its next fire time is a column.
 * A fire is one transition: it moves the next fire time and makes the instances, so that a time becomes a run once or
 * not at all. Runs are instances like any other; their task key (`task-key.ts`) names their schedule.
 */

/** Due time of a run that waits for the end of another one. Such a run is released, never promoted. */
export const heldUntil = 8_640_000_000_000_000;

/** Age after which the periods of an ended schedule may be deleted: 400 days. Each later end in its group deletes two. */
export const pastPeriodsMs: number = 400 * 86_400_000;

/** A live schedule. */
export interface ScheduleRow {
  /** Number of the schedule, given by the store. It stays when the schedule is replaced. */
  sched: number;
  /** Version, which grows with each enroll, suspend, resume and `next`, but not with a fire. */
  version: number;
  /** Id of the submission that defines the schedule now. */
  id: string;
  nodeGroup: string;
  taskId: string;
  type: string;
  priority: number;
  needFeedback: boolean;
  submitNodeGroup: string;
  policy: RunPolicy;
  /** The serialized plan: when and how the schedule fires. The store does not interpret it. */
  plan: string;
  state: 'ACTIVE' | 'SUSPENDED';
  /** The next scheduled time. Undefined if there is none. */
  nextAt: number | undefined;
  /** Number of runs that count, since the schedule was enrolled or replaced. */
  fires: number;
  /** The last scheduled time that became a run. */
  lastAt: number | undefined;
  /** Number of its manual runs, which outlasts a replacement, and the time at which the last one was made. */
  manualRuns?: number | undefined;
  lastManualAt?: number | undefined;
  /** The scheduled times that have run, unless that is simply all up to `lastAt`. See ran-record.ts. */
  ran?: string | undefined;
  /** The ledger of its periods. The store does not interpret it, only fires change it, and it outlasts a replacement. */
  periods?: string | undefined;
  createdAt: number;
  /** Time of the last enroll, suspend, resume or `next`. Fires do not change it. */
  updatedAt: number;
  /** The job's bytes. Reads of the owner contain only small ones (4 KiB), lists none. */
  job: Buffer | undefined;
}

/** A live run of a schedule that limits its simultaneous runs (its key is guarded), or has such a limit by now. */
export interface GuardedRun {
  seq: number;
  id: string;
  nodeGroup: string;
  taskKey: TaskKey;
  /**
   * held: waits for the end of another run (`heldUntil`). waiting: waits for its retry until dueAt. asleep: sleeps
   * until dueAt. active: held by its key, ready or on a worker.
   */
  phase: 'held' | 'waiting' | 'asleep' | 'active';
  dueAt: number;
}

/**
 * Accepts a schedule.
 *
 * Its id is deduplicated like that of an admit, over instances, live schedules and past ones. If a live one-shot
 * instance has the task_id, the submission is a duplicate. If a live schedule has it, the submission is a duplicate
 * too, or replaces that schedule with replaceOnExist (unless it comes from a FailStore with an id older than the
 * schedule's).
 *
 * A replaced schedule keeps its row: `sched` and the times that have run (`newSeries`) stay, everything else is new
 * (version + 1, ACTIVE, fires 0), and its existing runs do not change. If the old schedule has due times that it has
 * not answered by createdAt, nothing changes (owes), because only its own plan says what becomes of them. A new
 * schedule goes on with the versions of a deleted one. Else it has version 1, or 2 if runs of the task live whose key is
 * not guarded.
 *
 * Replaced and ignored submissions are remembered by id (past), so that a repeated id gets its first answer; ignored
 * ones only if the client made the id. An admit with such an id gets the same answer. An admit whose task_id belongs to
 * a live schedule is a duplicate of it, even with replaceOnExist.
 */
export interface Enroll extends Omit<Admit, 'kind' | 'dueAt' | 'start'> {
  kind: 'enroll';
  plan: string;
  nextAt: number | undefined;
  /**
   * Stores the schedule as SUSPENDED; `nextAt` must be undefined. Unlike a suspend it ends no run, and unlike another
   * enroll it does not give back the retries that a suspend has taken.
   */
  suspended?: boolean | undefined;
}

export type EnrollOutcome =
  | { kind: 'enroll'; result: 'accepted'; sched: number; version: number }
  | {
      kind: 'enroll';
      result: 'replaced';
      sched: number;
      version: number;
      existingId: string;
      lastAt: number | undefined;
      ran?: string | undefined;
    }
  | { kind: 'enroll'; result: 'owes' }
  | { kind: 'enroll'; result: 'duplicate'; existingId: string }
  /**
   * The same id was sent before with the same content, and gets its first answer. existingId is empty if that was
   * accepted.
   */
  | { kind: 'enroll'; result: 'again'; first: 'accepted' | 'replaced' | 'duplicate'; existingId: string }
  | { kind: 'enroll'; result: 'conflict' }
  | { kind: 'enroll'; result: 'forgotten' }
  | { kind: 'enroll'; result: 'refused'; message: string };

/**
 * Makes runs of a schedule, and rows of times that do not run, and moves it on. Takes effect only on a live schedule of
 * this `sched` and `version`, and with `from` only while it is ACTIVE and its next fire time is `from`. At most 1,001
 * runs and passed times in all.
 */
export interface Fire {
  kind: 'fire';
  partition: number;
  nodeGroup: string;
  sched: number;
  version: number;
  /** The next fire time that this fire answers. Undefined for a manual run, which does not advance the schedule. */
  from: number | undefined;
  nextAt: number | undefined;
  /** The schedule has no further fire and becomes past. Its live runs continue, with their retries. */
  over: boolean;
  at: number;
  runs: FireRun[];
  passed: PassedTime[];
  /** Replaces the record that the store would derive from `lastAt` and the counting runs. */
  record?: RanRecord | undefined;
  /** Replaces the schedule's `periods`, also with a manual run. The fire takes effect only if they are still `from`. */
  periods?: { from: string | undefined; to: string } | undefined;
}

/** A run to be made: an instance with the schedule's job, type, priority, feedback and policy, created at `at`. */
export interface FireRun {
  id: string;
  taskKey: TaskKey;
  /** The scheduled time: the due time of the instance. */
  scheduledAt: number;
  /** Whether the run waits for another run until it is released (`heldUntil`). Otherwise it is ready at once. */
  held: boolean;
  /** Whether it adds to `fires` and is recorded as the last run. False for a manual run. */
  counts: boolean;
  /** Starts the run in the same commit, unless it is held. Never with a key. */
  start?: { worker: WorkerIdentity; fence: number } | undefined;
  /** The state with which the run begins. Never with `start`. */
  runState?: RunState | undefined;
  /** Replaces the schedule's job for this run. */
  job?: Buffer | undefined;
  /** Replaces the schedule's policy for this run. It has the same key. */
  policy?: RunPolicy | undefined;
}

/**
 * A scheduled time that does not run. It is stored as an instance that has ended from the beginning, and
 * nobody gets its result.
 */
export interface PassedTime {
  id: string;
  taskKey: TaskKey;
  scheduledAt: number;
  state: 'MISSED' | 'DISCARDED';
  message: string;
  /** The job with which it would have run. Default: none. */
  job?: Buffer | undefined;
}

export interface FireOutcome {
  kind: 'fire';
  /** False if the schedule was changed, does not fire, or has already advanced. */
  applied: boolean;
  /** The id of a manual run was used before. Nothing was changed, and `applied` is false. */
  again: boolean;
  /** The id of a manual run is older than the oldest kept instance. Nothing was changed, and `applied` is false. */
  forgotten?: true | undefined;
  /** One entry per run, in order. */
  runs: { seq: number; placement: Exclude<Placement, 'blocked'> }[];
}

/**
 * Maximum work of one transition on the live runs of a task, because hundreds of thousands would delay all other
 * commits. With more than `most` runs, nothing changes until the owner has halted the task, so that none of them starts
 * meanwhile. Then the transition handles all runs on workers and a part of the others, and the store records the rest
 * for `endRuns`; the next owner gets that record with its load. Undefined means all at once.
 */
export interface Bounded {
  bound?: { max: number; halted: boolean } | undefined;
}

/** Ends waiting and ready runs that remain after an alter or a cancel, at most `most` of them. */
export interface EndRuns extends LeftRuns {
  kind: 'endRuns';
  partition: number;
  max: number;
  at: number;
}

export interface EndRunsOutcome {
  kind: 'endRuns';
  cancelled: AlterOutcome['cancelled'];
  /** Whether more runs remain for another `endRuns`. */
  left: boolean;
}

/** Runs of a task that existed at a change and must end, whatever becomes of the schedule afterwards. */
export interface LeftRuns {
  nodeGroup: string;
  taskId: string;
  by: 'suspend' | 'delete' | 'cancel';
}

/**
 * Changes the live schedule of this task_id.
 *
 * - suspend: ACTIVE → SUSPENDED, without a next fire time
 * - resume: SUSPENDED → ACTIVE with nextAt and a new series of times that ran; requires `version`
 * - next: sets the next fire time of an ACTIVE schedule that has none (fixed delay after its run); requires `version`
 * - delete: the schedule becomes past
 *
 * Suspend and delete also concern the live runs of the task, including those of earlier schedules; suspend leaves out
 * manual runs. Waiting and ready runs end CANCELLED with a message that says why. Runs on workers continue with their
 * last attempt: a `finish` that would let one wait again is not applied and returns `over`, unless the run is being
 * cancelled. Resume and a replacing enroll undo this for all of them; a new schedule after a delete does not. A run
 * that returns for its retry while others are still to be ended ends with them.
 *
 * With a wrong version the result is stale, before any other check.
 */
export interface Alter extends Bounded {
  kind: 'alter';
  change: 'suspend' | 'resume' | 'next' | 'delete';
  partition: number;
  nodeGroup: string;
  taskId: string;
  nextAt?: number | undefined;
  version?: number | undefined;
  at: number;
}

export interface AlterOutcome {
  kind: 'alter';
  /**
   * unknown: no live schedule has this task_id. unchanged: the schedule is already in this state. stale: its version is
   * another. many: more runs live than the bound allows.
   */
  result: 'done' | 'unchanged' | 'unknown' | 'stale' | 'many';
  sched: number;
  /** The present version. 0 if the schedule is unknown, like `sched`. */
  version: number;
  /** Both lists are in the order of arrival. */
  cancelled: EndedQueued<QueuedPlacement>[];
  running: { id: string; seq: number; attempt: number }[];
  /** Some runs remain for `endRuns`. */
  left?: true | undefined;
}

/** Makes a held run ready at its scheduled time. Takes effect only while the run is held. */
export interface Release {
  kind: 'release';
  partition: number;
  nodeGroup: string;
  seq: number;
  at: number;
}

export interface ReleaseOutcome {
  kind: 'release';
  /** The row that became ready. Undefined if the run was not held, or is held by its key now. */
  ready: NewlyReady | undefined;
  /** `heldByKeyUntil` if it is held by its key now. */
  waitingUntil?: number | undefined;
}

/** The order of schedules by their next fire time. */
export interface ScheduleKey {
  nextAt: number;
  sched: number;
}

/** Reads of schedules by the owner. They take effect in the order of `commit` and the other calls. */
export interface ScheduleReads {
  /**
   * Reads ACTIVE schedules of the partition whose next fire is at most `until`, by (nextAt, sched), after a key. It
   * sees everything that was committed before the call. Later commits may be missing, and later calls may settle first.
   */
  readSchedules(
    partition: number,
    after: ScheduleKey | undefined,
    until: number,
    limit: number,
  ): Promise<ScheduleRow[]>;
  /** Reads the live schedule of a task. */
  readSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined>;
  /** Reads the live runs of a task without a guarded key, by key. */
  readUnguardedRuns(nodeGroup: string, taskId: string, limit: number): Promise<GuardedRun[]>;
}

/** The schedules of a partition, as its new owner loads them. */
export interface LoadedSchedules {
  /** Live runs whose key is guarded. */
  guarded: GuardedRun[];
  /** ACTIVE schedules without a next fire time. */
  resting: ScheduleRow[];
  /** Runs that remain for `endRuns`. */
  left: LeftRuns[];
}

/** The stored facts about a schedule that has ended. */
export interface PastSchedule {
  id: string;
  nodeGroup: string;
  taskId: string;
  endedAt: number;
  job: Buffer;
  /** The newest scheduled time of the task that became a run. */
  lastAt: number | undefined;
  /** Time at which the newest scheduled time of the task became a run, or was recorded as missed or discarded. */
  answeredAt: number | undefined;
}

/** The ledger of the schedule of a task that ended last with one. It outlasts the retention. */
export interface PastPeriods {
  nodeGroup: string;
  taskId: string;
  periods: string;
  /** At first, the schedule's text of `keepLastRuns`. */
  lastRuns: string | undefined;
}

/** A change of `PastPeriods`. It takes effect only if their `periods` are still `from`. Omitted fields stay. */
export interface PastPeriodsChange extends Pick<PastPeriods, 'nodeGroup' | 'taskId'> {
  from: string;
  periods?: string;
  lastRuns?: string;
  /** Whether `listPastPeriods` has them, as it does when their schedule ends. */
  mayHaveRuns: boolean;
}

/** A deleted schedule that can be restored. */
export type DeletedSchedule = Omit<PastSchedule, 'lastAt' | 'answeredAt'>;

/** Names a schedule. */
export type ScheduleTask = Pick<ScheduleRow, 'nodeGroup' | 'taskId'>;

/** An earlier definition of a schedule, or of a deleted one of its task. */
export interface PastDefinition {
  /** The last version of the schedule that had it. */
  version: number;
  /** Id of the submission or update that brought it, and when. */
  id: string;
  createdAt: number;
  job: Buffer;
  /** Time at which the schedule was deleted with this definition. 0 if it was not. */
  deletedAt: number;
}

/** Status reads of schedules. They run beside the commits. */
export interface ScheduleQueries {
  /** Lists by (group, task_id), after such a pair. */
  listSchedules(filter: {
    nodeGroup: GroupChoice;
    state: ScheduleRow['state'] | undefined;
    after: { nodeGroup: string; taskId: string } | undefined;
    limit: number;
  }): Promise<ScheduleRow[]>;
  /** Lists schedules by (nextAt, sched), after such a key. Those of other groups may be among them. */
  listNextSchedules(nodeGroup: GroupChoice, after: ScheduleKey, limit: number): Promise<ScheduleRow[]>;
  /** Lists deleted schedules whose task has no other, by (group, task_id), after such a pair, until they are purged. */
  listDeletedSchedules(
    nodeGroup: GroupChoice,
    after: ScheduleTask | undefined,
    limit: number,
  ): Promise<DeletedSchedule[]>;
  /** Returns for each task when a schedule of it was last deleted, as far as its versions tell. 0 means never. */
  findDeletions(tasks: readonly ScheduleTask[]): Promise<number[]>;
  /** Lists earlier definitions of a task's schedules, newest first, as far as they are kept. */
  listDefinitions(nodeGroup: string, taskId: string): Promise<PastDefinition[]>;
  /** Returns the text of `keepLastRuns`. */
  findLastRuns(sched: number): Promise<string | undefined>;
  findPastPeriods(nodeGroup: string, taskId: string): Promise<PastPeriods | undefined>;
  /** Lists the periods of ended schedules that may have stored runs, in a fixed order, after one of them. */
  listPastPeriods(after: Pick<PastPeriods, 'nodeGroup' | 'taskId'> | undefined, limit: number): Promise<PastPeriods[]>;
  /** Returns the schedule with its job. */
  findSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined>;
  /**
   * Finds the schedule of a task that ended last, until it is purged. Scans a bounded number of rows, the newest ones.
   */
  findPastSchedule(nodeGroup: string, taskId: string): Promise<PastSchedule | undefined>;
}
