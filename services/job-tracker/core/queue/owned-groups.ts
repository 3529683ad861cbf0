import { fencesPerEpoch, partitionOf } from '../../../../shared/partition.ts';
import { type Clock, systemClock } from '../../../../shared/time/clock.ts';
import type { FurtherSizes } from './further-rows.ts';
import type { GroupLimits } from '../../store/group-limits.ts';
import type { KeyLimits } from '../../store/key-store.ts';
import type { ExecutingRow, ReadyKey } from '../../store/queue-rows.ts';
import type { HeldEpoch, LoadedPartition } from '../../store/queue-store.ts';
import { type RewindRecord, rewindRecordOf } from '../../store/rewinds.ts';
import { BatchPlaces } from './batch-places.ts';
import { QueuedKeys } from './queued-keys.ts';
import { ReadySet } from './ready-set.ts';
import { RunningParts } from './running-parts.ts';
import { StartGate } from './start-gate.ts';
import { TypeGates } from './type-gates.ts';

/** The queues of one node group, as its owner keeps them in memory. */
export interface GroupQueue {
  readonly name: string;
  readonly partition: number;
  readonly ready: ReadySet;
  /** Limits of the group, and the starts that they allow. */
  readonly gate: StartGate;
  readonly types: TypeGates;
  readonly places: BatchPlaces;
  /** Number of stored rows that wait for their time, their retry, their key or another run of their task. */
  waiting: number;
  /** Grows whenever the group may have got a run of the type lts.wait, also when it is loaded. */
  waitArrivals: number;
  /** Number of waiting rows that are held by their keys. */
  heldByKey: number;
  readonly queuedKeys: QueuedKeys;
  /** Limits for each key of the group. Undefined until the group uses keys. */
  keyLimits: KeyLimits | undefined;
  /** Number of stored rows that are ready, in memory or not. */
  readyCount: number;
  /** The oldest ready row at the last look into the store. Read it through `oldestReadyAt`. */
  oldestStored: ReadyKey | undefined;
  executing: number;
  /** Number of executing rows that only wait for their parts. They need no slot, and limits do not count them. */
  waitingForParts: number;
  /** Number of jobs that are being committed without a start. */
  admitting: number;
  /** Number of admits that wait a moment for a slot. */
  held: number;
  /** Number of attempts that were started or loaded so far. */
  started: number;
  /** Whether ready rows are being read. */
  refilling: boolean;
  /** Estimated size of jobs that are too large for memory. */
  largeJobBytes: number;
}

/** Returns the number of attempts that count for the limits of the group. */
export function busyOf({ executing, waitingForParts }: GroupQueue): number {
  return executing - waitingForParts;
}

/** A partition that this tracker owns and has loaded. */
export interface OwnedPartition extends HeldEpoch {
  /** Number of fences that were given out under this epoch. */
  fences: number;
  nextDueAt: number | undefined;
  /**
   * Whether the partition will be released: nothing new is admitted or started, and pending transitions are still
   * committed.
   */
  leaving: boolean;
  /**
   * Time at which the store last confirmed this epoch, in monotonic milliseconds. Until then nobody else owned the
   * partition.
   */
  confirmedAt: number;
}

/** An attempt on a worker. */
export interface Execution extends Omit<ExecutingRow, 'taskId'> {
  partition: number;
  /** Whether the end of the attempt is being committed. */
  finishing: boolean;
  /** Set while a success that passes messages on is being settled. New messages wait for it. It never rejects. */
  passingMessages?: Promise<void> | undefined;
  /** Whether the attempt is being sent again, so that nobody else may send it. */
  resending: boolean;
  /** False if neither its run nor one around it has a signal. Undefined if that is not known. */
  hasSignals: boolean | undefined;
  /** Beginning of its message if it ends CANCELLED. It names the run for which it was cancelled. */
  cancelReason: string;
  /** Whether the worker has the attempt, as far as is known: it was sent or listed, and was in all later lists. */
  onWorker: boolean;
  /** Monotonic time of the first sweep of this owner that saw the attempt. Setting a clock must not change its age. */
  knownSince?: number | undefined;
  progress: number;
  progressText: string;
  /** Whether it has saved a checkpoint, or fetched for a stream, since the last search for standstills. */
  hasProgressed?: boolean;
  /** Monotonic time at which its last log line arrived. */
  loggedAt?: number;
  /** In a rerun: the last wait of the earlier runs from which it has added a part, as far as this owner has seen. */
  reachedWait?: number;
  /** Whether it has a batch with `max_parallel`, so that it must hear of the end of each part. */
  givesPartsInTurns?: boolean;
  /** The `max_parallel` of a batch of which it still has parts to give, otherwise 0. */
  partsWanted?: number;
  /** Whether its progress or its text has changed since then. */
  hasReported?: boolean;
  /** Whether its last checkpoint may have a durable step that is tried again. */
  retriesStep?: boolean;
  /**
   * The wait for a run that was asked to stop and whose code has not ended: its start and deadline, in monotonic
   * milliseconds.
   */
  stopping: { since: number; until: number } | undefined;
  /** Whether the attempt only waits for the end of its parts. */
  waitsForParts: boolean;
  /** For a failure handler: whether its task had `has_next_reader`. Undefined if an earlier owner has sent it. */
  toldOfNextReader?: boolean;
  /** Reason for which the worker's result was refused. */
  refused: string;
  /** The task of its job, if its result may go to a receiver straight from memory. */
  resultTask: string | undefined;
}

/** The owner of this partition runs the chores of the whole store. */
const choresPartition = 0;

/** Maximum epochs by which a later owner is ahead, even after an adoption. A fence beyond that is bad input. */
const maxEpochLead = 100_000;

/** Minimum number of ready rows of a group in memory. */
const minRowsInMemory = 64;

/** Assumed size of a large job before the first one was seen. */
const unknownJobBytes = 256 * 1024;

/** Very small sizes for tests, so that most ready rows are only in the store. */
export interface TestSizes {
  ready: number;
  further: FurtherSizes;
}

/** The owner's memory of its partitions and their groups. */
export class OwnedGroups {
  readonly partitions = new Map<number, OwnedPartition>();
  readonly groups = new Map<string, GroupQueue>();
  /** Attempts on workers, by instance id. */
  readonly executions = new Map<string, Execution>();
  readonly runningParts = new RunningParts();
  /** Number of partitions of the store. Known once it is open. */
  total = 1;
  /** The last rewind of the store. Known before a partition is adopted. */
  rewind: RewindRecord = rewindRecordOf(undefined);
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #readyInMemory: number;
  readonly #few: TestSizes | undefined;
  /** Halted tasks with their numbers of halts, by group. Loading the partition does not change them. */
  readonly #halts = new Map<string, Map<string, number>>();

  /**
   * @param readyInMemory maximum number of ready rows in memory over all groups
   * @param few sizes for tests
   */
  constructor(readyInMemory: number, few?: TestSizes, clock: Pick<Clock, 'monotonic'> = systemClock) {
    this.#clock = clock;
    this.#readyInMemory = readyInMemory;
    this.#few = few;
  }

  /** Replaces everything about a partition by what was loaded. */
  adopt(held: HeldEpoch, loaded: LoadedPartition): void {
    this.drop(held.partition);
    this.partitions.set(held.partition, {
      ...held,
      fences: 0,
      nextDueAt: loaded.nextDueAt,
      leaving: false,
      confirmedAt: Number.NEGATIVE_INFINITY,
    });
    for (const { nodeGroup, waiting, ready, limits, keys } of loaded.groups) {
      const group = this.#make(nodeGroup, held.partition, ready === 0, this.#clock.monotonic());
      group.waiting = waiting;
      group.waitArrivals = waiting;
      group.readyCount = ready;
      group.heldByKey = keys?.held ?? 0;
      group.keyLimits = keys?.limits;
      if (limits !== undefined) this.limit(group, limits);
    }
    for (const row of loaded.executing) this.execute(row, held.partition);
  }

  /** Records that the store had these epochs at a time (monotonic milliseconds). */
  confirm(held: readonly HeldEpoch[], at: number): void {
    for (const { partition, epoch } of held) {
      const owned = this.partitions.get(partition);
      if (owned?.epoch === epoch) owned.confirmedAt = at;
    }
  }

  /** Adds an attempt that is in the store. */
  execute(row: Omit<ExecutingRow, 'taskId'>, partition: number): Execution {
    // Each member is copied by name, because copying a row of any shape takes four microseconds a job.
    const execution: Execution = {
      seq: row.seq,
      id: row.id,
      nodeGroup: row.nodeGroup,
      type: row.type,
      priority: row.priority,
      dueAt: row.dueAt,
      scheduledAt: row.scheduledAt,
      attempt: row.attempt,
      fence: row.fence,
      worker: row.worker,
      assignedAt: row.assignedAt,
      isAhead: row.isAhead,
      cancelling: row.cancelling,
      retryTimes: row.retryTimes,
      lostTimes: row.lostTimes,
      policy: row.policy,
      partition,
      finishing: false,
      resending: false,
      hasSignals: undefined,
      cancelReason: '',
      onWorker: false,
      knownSince: undefined,
      progress: 0,
      progressText: '',
      stopping: undefined,
      waitsForParts: false,
      refused: '',
      resultTask: undefined,
    };
    if (!this.executions.has(row.id)) this.runningParts.add(row.policy.parent, row.policy.origin);
    this.executions.set(row.id, execution);
    const group = this.group(row.nodeGroup, partition);
    group.executing++;
    group.types.count(row.type, 1);
    group.started++;
    return execution;
  }

  /** Removes an attempt that is over or that the store does not have. */
  end({ id, nodeGroup, partition, type, waitsForParts, policy }: Execution): void {
    if (!this.executions.delete(id)) return;
    this.runningParts.remove(policy.parent, policy.origin);
    const group = this.group(nodeGroup, partition);
    group.executing--;
    if (waitsForParts) group.waitingForParts--;
    else group.types.count(type, -1);
  }

  /** Records the worker's report that an attempt only waits for its parts. */
  waitForParts(execution: Execution): void {
    if (execution.waitsForParts) return;
    execution.waitsForParts = true;
    const group = this.group(execution.nodeGroup, execution.partition);
    group.waitingForParts++;
    group.types.count(execution.type, -1);
  }

  /** Forgets a partition that is not owned any more. */
  drop(partition: number): void {
    this.partitions.delete(partition);
    for (const [name, group] of this.groups) {
      if (group.partition !== partition) continue;
      group.gate.close();
      group.types.close();
      this.groups.delete(name);
    }
    for (const [id, execution] of this.executions) {
      if (execution.partition !== partition) continue;
      this.executions.delete(id);
      this.runningParts.remove(execution.policy.parent, execution.policy.origin);
    }
  }

  /** Whether this tracker runs the chores of the whole store. */
  get hasChores(): boolean {
    return this.isOpen(choresPartition);
  }

  /** Whether the partition is owned and will stay so, as far as is known. Only then may new work begin. */
  isOpen(partition: number): boolean {
    return this.partitions.get(partition)?.leaving === false;
  }

  partitionOf(nodeGroup: string): number {
    return this.groups.get(nodeGroup)?.partition ?? partitionOf(nodeGroup, this.total);
  }

  /**
   * The queues of a group, created if it is new. Queues of a partition that was released belong to nobody, so later
   * changes to them have no effect.
   */
  group(name: string, partition: number): GroupQueue {
    return this.groups.get(name) ?? this.#make(name, partition, true, -Infinity);
  }

  /** Applies new limits. A group that may start few jobs keeps few in memory. */
  limit(group: GroupQueue, limits: GroupLimits): void {
    group.gate.set(limits);
    group.ready.resize(
      Math.max(minRowsInMemory, Math.min(limits.maxRunning ?? Infinity, limits.startsPerSecond ?? Infinity)),
    );
  }

  /** Prevents all starts of the task until `resume` was called as often. */
  halt(name: string, taskId: string): void {
    const tasks = this.#halts.get(name) ?? new Map<string, number>();
    this.#halts.set(name, tasks.set(taskId, (tasks.get(taskId) ?? 0) + 1));
    this.groups.get(name)?.ready.reset();
  }

  /** Ends a halt. Rows that were skipped meanwhile are read again. */
  resume(name: string, taskId: string): void {
    const tasks = this.#halts.get(name);
    const halts = (tasks?.get(taskId) ?? 0) - 1;
    if (halts > 0) tasks?.set(taskId, halts);
    else tasks?.delete(taskId);
    if (tasks?.size === 0) this.#halts.delete(name);
    this.groups.get(name)?.ready.reset();
  }

  /** Whether a task of the group is halted. */
  hasHalted(name: string): boolean {
    return this.#halts.size > 0 && this.#halts.has(name);
  }

  isHalted(name: string, taskId: string): boolean {
    return this.#halts.get(name)?.has(taskId) === true;
  }

  /**
   * Whether the partition is still owned under the epoch of this fence. Otherwise the partition was loaded again since.
   */
  isOf(partition: number, fence: number): boolean {
    return this.partitions.get(partition)?.epoch === Math.floor(fence / fencesPerEpoch);
  }

  /** Whether this fence is of a later epoch than the one under which the partition is owned. */
  isBehind(partition: number, fence: number): boolean {
    const lead = Math.floor(fence / fencesPerEpoch) - (this.partitions.get(partition)?.epoch ?? 0);
    return lead > 0 && lead <= maxEpochLead;
  }

  /** Whether an attempt is from before a rewind, and its worker has not confirmed it. It may have ended long ago. */
  isInDoubt({ fence, onWorker }: Pick<Execution, 'fence' | 'onWorker'>): boolean {
    return !onWorker && fence < this.rewind.doubtedBelow * fencesPerEpoch;
  }

  /** Returns the fence of the next attempt, which is greater than all earlier ones of the partition. */
  nextFence(partition: OwnedPartition): number {
    return partition.epoch * fencesPerEpoch + ++partition.fences;
  }

  #make(name: string, partition: number, complete: boolean, unusedSince: number): GroupQueue {
    const share = Math.floor(this.#readyInMemory / (this.groups.size + 1));
    const capacity = this.#few?.ready ?? Math.min(4_096, Math.max(minRowsInMemory, share));
    const group: GroupQueue = {
      name,
      partition,
      ready: new ReadySet(capacity, complete, this.#few?.further),
      gate: new StartGate(),
      types: new TypeGates(unusedSince),
      places: new BatchPlaces((id) => this.executions.get(id)?.waitsForParts === true),
      waiting: 0,
      waitArrivals: 0,
      heldByKey: 0,
      queuedKeys: new QueuedKeys(),
      keyLimits: undefined,
      readyCount: 0,
      oldestStored: undefined,
      executing: 0,
      waitingForParts: 0,
      admitting: 0,
      held: 0,
      started: 0,
      refilling: false,
      largeJobBytes: unknownJobBytes,
    };
    if (this.partitions.has(partition)) this.groups.set(name, group);
    return group;
  }
}
