import type { Limit, LimitOutcome } from './group-limits.ts';
import type { PassMessages, PassMessagesOutcome, SendMessage } from './journal-store.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import type { AttemptOutcome, FinalState } from './instance-state.ts';
import type { FreeKey, HeldRun, Hurry, HurryOutcome, LimitKey, Rest } from './key-store.ts';
import type { EndedQueued, NewlyReady, RunPolicy, WorkerIdentity } from './queue-rows.ts';
import type { RequestKey } from './request-store.ts';
import type { MessageOutcome, RunState, Save, SaveOutcome, See, Signal, SignalOutcome } from './run-state-store.ts';
import type {
  Alter,
  AlterOutcome,
  Bounded,
  EndRuns,
  EndRunsOutcome,
  Enroll,
  EnrollOutcome,
  Fire,
  FireOutcome,
  Release,
  ReleaseOutcome,
} from './schedule-store.ts';

/** A change of the queues. */
export type Transition =
  | Admit
  | Start
  | Finish
  | Reassign
  | Cancel
  | Promote
  | Late
  | Limit
  | Enroll
  | Fire
  | Alter
  | EndRuns
  | Release
  | LimitKey
  | Hurry
  | Rest
  | FreeKey
  | Save
  | Signal
  | SendMessage
  | PassMessages
  | See;

/** Step 1: accepts a job. */
export interface Admit {
  kind: 'admit';
  id: string;
  /** Whether the client made the id, so that it can repeat it. */
  clientId: boolean;
  partition: number;
  nodeGroup: string;
  taskId: string;
  type: string;
  priority: number;
  dueAt: number;
  createdAt: number;
  needFeedback: boolean;
  submitNodeGroup: string;
  replaceOnExist: boolean;
  /** Whether it is a duplicate even while the instance of its task runs. */
  ignoreOnExist?: true | undefined;
  /**
   * Whether it waits behind all live instances of its task, instead of being a duplicate. They then run in the order of
   * their arrival, and the last one counts as the task's next instance.
   */
  waitsInLine?: true | undefined;
  /** Whether it is refused if it would replace a job of another type, or be its duplicate. */
  sameTypeOnly?: true | undefined;
  /** Whether the job comes from a FailStore. Then it replaces a waiting instance only if its own id is younger. */
  fromFailStore?: boolean;
  policy: RunPolicy;
  job: Buffer;
  request?: RequestKey | undefined;
  /** The state with which the run begins. Never with `start`. */
  runState?: RunState | undefined;
  /**
   * Starts the job in the same commit if it is due and not blocked. A slot is reserved for it. With a key, the store decides
   * whether it starts; see key-store.ts.
   */
  start?: { worker: WorkerIdentity; fence: number; isAhead?: true | undefined } | undefined;
}

/**
 * Step 3: records an attempt before its task is sent. Takes effect only on a ready instance with attempt - 1 attempts.
 */
export interface Start {
  kind: 'start';
  partition: number;
  seq: number;
  attempt: number;
  fence: number;
  worker: WorkerIdentity;
  /** Whether the task is sent ahead, without a free slot. */
  isAhead?: true | undefined;
  at: number;
  /** Whether the outcome must contain the job's bytes. */
  wantJob: boolean;
  /** Replaces the policy of a run at its first start. Only the rules from its type may differ. */
  policy?: RunPolicy | undefined;
}

/** Step 5: ends an attempt. Takes effect only while that attempt is the current one. */
export interface Finish {
  kind: 'finish';
  partition: number;
  seq: number;
  attempt: number;
  end: AttemptEnd;
  /**
   * Ends the instance (an outcome LOST counts as one more loss), or lets it run again at `dueAt`: at once if that is
   * now or earlier, or if it sleeps and has an unseen signal. An instance that is being cancelled does not run again. Then nothing is applied.
   */
  next: { state: FinalState } | NextAttempt;
  at: number;
}

/** The next attempt of an instance. */
export interface NextAttempt {
  dueAt: number;
  retryTimes: number;
  lostTimes: number;
  /**
   * The run only changes its worker, and is due at once. Until its next start it is ready, but counts as running for its
   * key, for duplicates and for a suspension. That start spends nothing of the key's rate.
   */
  isHandOver?: true | undefined;
  /** With `isHandOver`: applies even if the schedule of the run is deleted. The store then forgets that it is. */
  outlivesSchedule?: true | undefined;
  /** The attempt was sent ahead and has not begun. It leaves no record, and the next one gets its number. Never a hand-over. */
  isReturned?: true | undefined;
  /** Replaces the policy of the run. Only its marks, `unbegunAttempts` and `wasLostAhead` may differ. */
  policy?: RunPolicy | undefined;
}

/** The record of a finished attempt. */
export interface AttemptEnd {
  outcome: AttemptOutcome;
  message: string;
  endCause?: EndCause | undefined;
  truncated: boolean;
  /** Start of the run by the worker's clock. 0 means unknown. An attempt that was sent ahead counts as assigned then. */
  startedAt: number;
  /** The text of `end-lines.ts`. It is stored only if the instance ends. */
  lines?: string | undefined;
}

/** Gives the current attempt to another worker under the same number, because it certainly has not started. */
export interface Reassign {
  kind: 'reassign';
  partition: number;
  seq: number;
  attempt: number;
  worker: WorkerIdentity;
  at: number;
}

/**
 * Cancels an instance or a task. Waiting runs end CANCELLED, and running ones become CANCELLING. The cancel of a task
 * also ends its live schedule and all live runs of the task, in the order of arrival after a one-shot instance. The id
 * of a schedule names no instance. The bound applies to these runs.
 */
export interface Cancel extends Bounded {
  kind: 'cancel';
  partition: number;
  nodeGroup: string;
  id?: string | undefined;
  taskId?: string | undefined;
  at: number;
  /** Ends a waiting or ready instance in this way, and leaves a running one alone. Only for a cancel by id. */
  as?: { state: 'FAILED' | 'DISCARDED' | 'CANCELLED'; message: string; endCause?: EndCause | undefined } | undefined;
  /** Sets `InstanceRow.skipsHandlers` of the live runs that it finds. Never with `as`. */
  skipsHandlers?: true | undefined;
}

/** Makes waiting rows ready that are due, then gives a turn to the keys that are noted or due. */
export interface Promote {
  kind: 'promote';
  partition: number;
  now: number;
  limit: number;
  /** Due time of the runs that their keys release. Default: `now`. */
  releaseAt?: number | undefined;
  /** Number of runs that can start at once. If only one key gets a turn, it may have that many ready. */
  room?: number | undefined;
  /** Slots in which released runs start at once, as by a `Start` at `now`. */
  slots?: readonly TurnSlot[] | undefined;
}

/** A reserved slot for the first attempt of a run that has exactly this group, type and policy, and so this key. */
export interface TurnSlot extends Pick<Start, 'worker' | 'fence'> {
  nodeGroup: string;
  type: string;
  /** In the form of `policyText`. */
  policy: string;
}

/**
 * Records a result that arrived after its attempt was over, and changes nothing else. A repeated result leaves no
 * record, and neither does one of another group than that of the worker.
 */
export interface Late {
  kind: 'late';
  partition: number;
  nodeGroup: string;
  id: string;
  attempt: number;
  outcome: AttemptOutcome;
  message: string;
}

/** The outcome of each kind of transition. */
export interface Outcomes {
  admit: AdmitOutcome;
  start: StartOutcome;
  finish: FinishOutcome;
  reassign: ReassignOutcome;
  cancel: CancelOutcome;
  promote: PromoteOutcome;
  late: LateOutcome;
  limit: LimitOutcome;
  enroll: EnrollOutcome;
  fire: FireOutcome;
  alter: AlterOutcome;
  endRuns: EndRunsOutcome;
  release: ReleaseOutcome;
  limitKey: { kind: 'limitKey' };
  hurry: HurryOutcome;
  rest: { kind: 'rest' };
  freeKey: { kind: 'freeKey' };
  save: SaveOutcome;
  signal: SignalOutcome;
  message: MessageOutcome;
  passMessages: PassMessagesOutcome;
  see: { kind: 'see' };
}

export type OutcomeOf<T extends Transition> = Outcomes[T['kind']];
export type Outcome = Outcomes[keyof Outcomes] | RefusedOutcome;

/**
 * The store refuses this transition because of damage and has applied the others. Admits and enrolls have their own
 * refusal.
 */
export type RefusedOutcome = { kind: 'refused'; message: string };

/** The queue or state in which an accepted job is now. */
export type Placement = 'started' | 'blocked' | QueuedPlacement;

/** The queue of the current instance of a task. One that is held by its key counts as waiting too. */
export type QueuedPlacement = 'ready' | 'waiting' | 'heldByKey';

export type AdmitOutcome =
  | { kind: 'admit'; result: 'accepted'; seq: number; placement: Placement }
  | {
      kind: 'admit';
      result: 'replaced';
      seq: number;
      placement: Placement;
      existingId: string;
      existingSeq: number;
      existingPlacement: Placement;
      /** The due time, if `RunPolicy.maxDebounceMs` has made it earlier. */
      dueAt?: number;
    }
  | { kind: 'admit'; result: 'duplicate'; existingId: string }
  /**
   * The same id was sent before with the same content, and gets its first answer. existingId is empty if that was
   * accepted.
   */
  | { kind: 'admit'; result: 'again'; first: 'accepted' | 'replaced' | 'duplicate'; existingId: string }
  /** The same id was sent before with other content. */
  | { kind: 'admit'; result: 'conflict' }
  /** The id is so old that the store may have deleted it. See `shrink`. */
  | { kind: 'admit'; result: 'forgotten' }
  /** The store refuses this row, but would accept the others. */
  | { kind: 'admit'; result: 'refused'; message: string };

export interface StartOutcome {
  kind: 'start';
  /** False if the instance is not ready any more because it was cancelled or replaced. */
  started: boolean;
  job?: Buffer | undefined;
  runState?: RunState | undefined;
}

export interface FinishOutcome {
  kind: 'finish';
  /** False if the attempt is not the current one, or if the instance was to run again and is being cancelled. */
  applied: boolean;
  /** Nothing was applied, because the instance was to run again and its schedule is deleted or suspended. */
  scheduleStopped?: true | undefined;
  /** The instance that has become ready by the end or the retry: the same one, or the next one of its task. */
  ready?: NewlyReady | undefined;
  /** Due time of an instance that waits for it after the end, or `heldByKeyUntil`. */
  waitingUntil?: number | undefined;
  /** The run waits for its next attempt, and has a `KeyHold` for its live parts. */
  holdsKey?: true | undefined;
  /** The JobClient group that must get the result. */
  owedTo?: string | undefined;
}

export interface ReassignOutcome {
  kind: 'reassign';
  applied: boolean;
  job?: Buffer | undefined;
  runState?: RunState | undefined;
}

export interface CancelOutcome {
  kind: 'cancel';
  cancelled: EndedQueued<Exclude<Placement, 'started'>>[];
  /** Running instances that their workers must stop. */
  cancelling: { id: string; seq: number; attempt: number }[];
  /** Instances that had already ended. Only for a cancel by id, because ended instances are not stored by task. */
  ended: string[];
  /** The id of the live schedule that ended. */
  schedule?: string | undefined;
  /** Nothing was changed, because more runs live than the bound allows. */
  many?: true | undefined;
  /** Some runs remain for `endRuns`. */
  left?: true | undefined;
  /** The next instance of the task, if it has become ready by the cancel. */
  ready?: NewlyReady | undefined;
  waitingUntil?: number | undefined;
}

export interface PromoteOutcome {
  kind: 'promote';
  /** Rows that became ready. Those with a key were held by it. */
  ready: NewlyReady[];
  /** Runs that their keys hold now. One that came due may be in `ready` too. */
  held?: HeldRun[] | undefined;
  /** The rows of `ready` that have started, each with the fence of its slot. */
  started?: Pick<Start, 'seq' | 'fence'>[] | undefined;
  nextDueAt: number | undefined;
}

export interface LateOutcome {
  kind: 'late';
  /** Whether the store has the attempt. */
  known: boolean;
}
