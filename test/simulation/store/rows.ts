import { timeOfId } from '../../../shared/ids.ts';
import type { MessageRow } from '../../../services/job-tracker/store/journal-store.ts';
import type { JournalChunk } from '../../../shared/workflow/journal-chunks.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import type { RequestRow } from '../../../services/job-tracker/store/request-store.ts';
import type { AttemptOutcome, FinalState } from '../../../services/job-tracker/store/instance-state.ts';
import type { GroupLimits } from '../../../services/job-tracker/store/group-limits.ts';
import type { KeyHold, KeyLimits } from '../../../services/job-tracker/store/key-store.ts';
import type { FeedbackRow, StoredLogRow } from '../../../services/job-tracker/store/log-and-feedback-rows.ts';
import type {
  NewlyReady,
  ReadyKey,
  ReadyRow,
  RunPolicy,
  WorkerIdentity,
} from '../../../services/job-tracker/store/queue-rows.ts';
import type { HeldEpoch, StoredOwner } from '../../../services/job-tracker/store/queue-store.ts';
import {
  heldUntil,
  type LeftRuns,
  type PastDefinition,
  type PastPeriods,
  type ScheduleRow,
} from '../../../services/job-tracker/store/schedule-store.ts';
import type { AttemptRow, Dismissal } from '../../../services/job-tracker/store/status-store.ts';
import type { TaskKey } from '../../../services/job-tracker/store/task-key.ts';

/** State of a row. BLOCKED waits behind a run of its task. IGNORED is the id of a duplicate and no instance. */
export type RowState = 'WAITING' | 'BLOCKED' | 'READY' | 'EXECUTING' | 'CANCELLING' | FinalState | 'IGNORED';

/** The first answer to an id. */
export interface Answered {
  first: 'accepted' | 'replaced' | 'duplicate';
  existingId: string;
  job: Buffer;
}

/** One instance with all its stored data. */
export interface Row extends Answered {
  readonly seq: number;
  readonly id: string;
  readonly partition: number;
  readonly nodeGroup: string;
  readonly taskId: string;
  readonly key: TaskKey;
  readonly scheduledAt: number;
  readonly type: string;
  priority: number;
  readonly createdAt: number;
  readonly policy: RunPolicy;
  readonly job: Buffer;
  /** The JobClient group that wants its result. */
  readonly owes: string | undefined;
  state: RowState;
  /** Whether its schedule was suspended or deleted, so that it gets no further attempt. */
  last: boolean;
  dueAt: number;
  endedAt: number;
  attempts: number;
  retryTimes: number;
  lostTimes: number;
  fence: number;
  worker: WorkerIdentity;
  assignedAt: number;
  isAhead?: true | undefined;
  /** The log lines that are stored with its end. */
  lines?: string | undefined;
  /** Ended attempts, oldest first. */
  readonly records: AttemptRow[];
  message: string;
  endCause?: EndCause | undefined;
  outcome: AttemptOutcome | undefined;
  kept?: KeptState | undefined;
  dismissal?: Dismissal | undefined;
  skipsHandlers?: true;
}

export interface KeptState {
  checkpoint?: string | undefined;
  signals?: Record<string, string>;
  chunks?: Record<number, JournalChunk>;
  /** By name and id. Null once received. */
  messages?: Record<string, MessageRow | null>;
  lastSave?: number;
  hasUnseen?: boolean;
  unseen?: string[];
  signalTimes?: Record<string, number>;
  isAsleep?: boolean;
  isHandedOver?: boolean;
  dueBy?: number;
}

/** A live schedule with all its stored data. */
export type StoredSchedule = ScheduleRow & Answered & { readonly partition: number; movedAt?: number };

/** A schedule that has ended. */
export type EndedSchedule = StoredSchedule & { readonly endedAt: number };

/** The live instances of one task key. */
export interface TaskRows {
  current: Row;
  /** The blocked instances, oldest first. */
  line: Row[];
}

/** A key that has own limits, spent starts, or a turn to come. */
export interface StoredKey {
  readonly partition: number;
  readonly nodeGroup: string;
  readonly key: string;
  limits: KeyLimits;
  fullAt?: number | undefined;
  restsUntil?: number | undefined;
  wakeAt?: number | undefined;
}

/** All stored data. */
export class Tables {
  readonly owners: (StoredOwner & { takenAt: number })[];
  readonly groups = new Map<string, { partition: number; limits: GroupLimits | undefined }>();
  readonly rows = new Map<number, Row>();
  readonly byId = new Map<string, Row>();
  /** Rows that have not ended. */
  readonly live = new Map<number, Row>();
  readonly tasks = new Map<string, TaskRows>();
  /** Live schedules by group and task. */
  readonly schedules = new Map<string, StoredSchedule>();
  /** Texts about the last runs, by the number of the schedule. */
  readonly lastRuns = new Map<number, string>();
  /** Periods of ended schedules, by task. */
  readonly pastPeriods = new Map<string, PastPeriods & { endedAt: number; mayHaveRuns: boolean }>();
  /** Earlier definitions of live and deleted schedules, newest first. */
  readonly definitions = new Map<string, PastDefinition[]>();
  /** Ended schedules and submissions that never became one, by id. */
  readonly past = new Map<string, Answered | EndedSchedule>();
  /** Runs that remain to be ended, by group, task and reason. */
  readonly left = new Map<string, LeftRuns & { partition: number; lastSeq: number; nextKey: TaskKey }>();
  readonly keys = new Map<string, StoredKey>();
  /** Holds of keys, by the id of their run. */
  readonly keyHolds = new Map<string, KeyHold>();
  /** Keys that need a turn, in this commit. */
  readonly notedKeys = new Map<string, Pick<StoredKey, 'partition' | 'nodeGroup' | 'key'>>();
  readonly requests = new Map<string, RequestRow & { createdAt: number }>();
  readonly feedback = new Map<string, FeedbackRow>();
  readonly logs = new Map<string, StoredLogRow[]>();
  lastSeq = 0;
  lastSched = 0;
  lastOwed = 0;
  /** Ids that were made before this time and are not stored are refused. */
  knownSince = 0;
  /** Number of the last write of each connection, and the time of the newest. */
  readonly marks = new Map<number, number>();
  lastCommitAt = 0;
  /** Whether the data is on another server, and no tracker has accepted that. */
  hasMoved = false;

  constructor(partitions: number) {
    this.owners = Array.from({ length: partitions }, (_, partition) => ({
      partition,
      epoch: 0,
      nodeId: '',
      incarnation: '',
      takenAt: 0,
    }));
  }

  /** Returns the row if it belongs to this partition. */
  of(partition: number, seq: number): Row | undefined {
    const row = this.rows.get(seq);
    return row?.partition === partition ? row : undefined;
  }

  /** Whether the id may have been stored and then deleted to free space. */
  isForgotten(id: string): boolean {
    return timeOfId(id) < this.knownSince && this.answered(id) === undefined;
  }

  /** Returns the first answer to this id. */
  answered(id: string): Answered | undefined {
    return (
      this.byId.get(id) ?? [...this.schedules.values()].find((schedule) => schedule.id === id) ?? this.past.get(id)
    );
  }

  holds({ partition, epoch }: HeldEpoch): boolean {
    return this.owners[partition]?.epoch === epoch;
  }

  /** Returns the live rows in one of these states. */
  in(...states: RowState[]): Row[] {
    return [...this.live.values()].filter(({ state }) => states.includes(state));
  }

  /** Returns the rows of the partition that wait for their time, earliest first. Held rows wait for none. */
  waiting(partition: number): Row[] {
    return this.in('WAITING')
      .filter((row) => row.partition === partition && row.dueAt < heldUntil)
      .sort((a, b) => a.dueAt - b.dueAt || a.seq - b.seq);
  }

  /** Returns the keys of the partition that wait for a time, earliest first. */
  waking(partition: number): StoredKey[] {
    return [...this.keys.values()]
      .filter((key) => key.partition === partition && (key.wakeAt ?? heldUntil) < heldUntil)
      .sort((a, b) => (a.wakeAt ?? 0) - (b.wakeAt ?? 0));
  }

  /** Returns when the next row or key of the partition is due. */
  nextDue(partition: number): number | undefined {
    const times = [this.waiting(partition)[0]?.dueAt, this.waking(partition)[0]?.wakeAt];
    return times.filter((time) => time !== undefined).sort((a, b) => a - b)[0];
  }
}

/** Maximum size of a job that is read together with its ready row. */
const smallJobBytes = 4_096;

export function taskKey({ nodeGroup, taskId }: { nodeGroup: string; taskId: string }): string {
  return `${nodeGroup}\n${taskId}`;
}

export function readyRow({
  seq,
  id,
  type,
  priority,
  dueAt,
  scheduledAt,
  attempts,
  retryTimes,
  lostTimes,
  policy,
  job,
}: Row): ReadyRow {
  return { seq, id, type, priority, dueAt, scheduledAt, attempts, retryTimes, lostTimes, policy, job: small(job) };
}

/** Returns the job if it is small, because the owner reads no large ones. */
export function small(job: Buffer): Buffer | undefined {
  return job.length <= smallJobBytes ? job : undefined;
}

export function newlyReady(row: Row): NewlyReady {
  return { ...readyRow(row), nodeGroup: row.nodeGroup };
}

export function isBefore(a: ReadyKey, b: ReadyKey): boolean {
  return (a.priority - b.priority || a.dueAt - b.dueAt || a.seq - b.seq) < 0;
}

/** Returns the running attempt, or the end of the last one. */
export function attemptOf({ attempts, worker, assignedAt, fence }: Row): AttemptRow {
  return {
    attempt: attempts,
    worker: worker.nodeId,
    incarnation: worker.incarnation,
    assignedAt,
    startedAt: 0,
    endedAt: 0,
    outcome: undefined,
    message: '',
    truncated: false,
    lateOutcome: undefined,
    lateMessage: '',
    fence,
  };
}
