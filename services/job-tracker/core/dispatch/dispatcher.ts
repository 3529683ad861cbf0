import type { Clock } from '../../../../shared/time/clock.ts';
import type { CommitPipeline } from '../queue/commit-pipeline.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import { riskOf } from '../queue/loss-risk.ts';
import { loadPlaces } from '../queue/part-pages.ts';
import type { StartGate } from '../queue/start-gate.ts';
import { withTypeRules } from '../../store/common/open-rules.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { busyOf, type Execution, type GroupQueue, type OwnedGroups } from '../queue/owned-groups.ts';
import { type ReadyRow, type RunPolicy, smallJobBytes } from '../../store/queue-rows.ts';
import { compareReady } from '../../store/ready-key.ts';
import type { RunState } from '../../store/run-state-store.ts';
import { isLimited, nextForSlot, workerAhead } from './ahead/choose-ahead.ts';
import { shiftClaiming } from './claiming-rows.ts';
import type { GroupWorkers, Taken } from './group-workers.ts';
import { type LateRunDeps, LateRuns } from './late-runs.ts';
import { hasPlacement, ReadyReads, type ReadyStore } from './ready-reads.ts';
import { Reservation, type StartingRun } from './reservation.ts';
import { TaskSender, type TaskSenderDeps } from './task-sender.ts';
import type { WorkerDirectory } from './worker-directory.ts';
import { ruleFor } from '../../store/run-marks.ts';
import { demandOf, readDemand } from '../../store/demand.ts';

export interface DispatcherDeps extends TaskSenderDeps {
  follow: FollowCommits;
  store: TaskSenderDeps['store'] & ReadyStore & LateRunDeps['store'] & WithStatus<'listByIds'>;
  runParts: TaskSenderDeps['runParts'] & {
    /** Returns a promise if the run of a part must be read before the part may start. */
    check(place: Pick<Execution, 'partition' | 'nodeGroup'>, policy: RunPolicy): Promise<void> | undefined;
  };
  /** Gets the slots that the ready runs of a group have left, for its held admits. */
  onSlotsLeft: (group: GroupQueue) => void;
}

/** Pause of a group after the store refused a start. */
const pauseMs = 500;

/** Interval at which rows aside are tried again, because attempts give way with time. */
const asideRetryMs = 5_000;

/** Size from which a group is dispatched once for all frames of a turn, because each dispatch looks at every worker. */
const manyWorkers = 16;

/** Minimum pause of a group that has reached its rate, so that starts are committed together. */
const minRateWaitMs = 10;

/**
 * Step 3: gives ready jobs to workers with free slots. Each attempt is stored before its task is sent. Its slot is
 * reserved before that, so a worker gets no more tasks than it has slots, apart from short ones ahead (`ahead/`).
 */
export class Dispatcher {
  readonly lateRuns: LateRuns;
  readonly #groups: OwnedGroups;
  readonly #workers: WorkerDirectory;
  readonly #pipeline: CommitPipeline;
  readonly #follow: FollowCommits;
  readonly #store: DispatcherDeps['store'];
  readonly #reads: ReadyReads;
  readonly #sender: TaskSender;
  readonly #clock: Clock;
  readonly #runParts: DispatcherDeps['runParts'];
  readonly #onSlotsLeft: DispatcherDeps['onSlotsLeft'];
  readonly #pausedGroups = new Set<string>();
  /** Large groups whose slots have changed in this turn of the event loop. */
  readonly #changed = new Set<GroupQueue>();
  /** Groups with a timer for their rows aside. */
  readonly #retrying = new Set<GroupQueue>();
  #stopped = false;

  constructor(deps: DispatcherDeps) {
    this.#groups = deps.groups;
    this.#workers = deps.directory;
    this.#pipeline = deps.pipeline;
    this.#follow = deps.follow;
    this.#store = deps.store;
    this.#clock = deps.clock;
    this.#runParts = deps.runParts;
    this.#onSlotsLeft = deps.onSlotsLeft;
    this.#reads = new ReadyReads(deps.groups, deps.store, deps.clock, (group) => this.dispatch(group));
    this.#sender = new TaskSender(deps);
    this.lateRuns = new LateRuns(deps);
  }

  /** Prevents all further starts. */
  stop(): void {
    this.#stopped = true;
  }

  adopted(partition: number): void {
    for (const group of this.#groups.groups.values()) if (group.partition === partition) this.dispatch(group);
  }

  /** Dispatches a group whose workers have free slots again. */
  slotsChanged(nodeGroup: string): void {
    const group = this.#groups.groups.get(nodeGroup);
    if (group === undefined || this.#changed.has(group)) return;
    if (this.#workers.ofGroup(nodeGroup).all.size < manyWorkers) return this.dispatch(group);
    this.#changed.add(group);
    this.#clock.soon(() => {
      this.#changed.delete(group);
      this.dispatch(group);
    });
  }

  /** Returns the workers of a group, after applying the limits that they declare. */
  workersOf(group: GroupQueue): GroupWorkers {
    const workers = this.#workers.ofGroup(group.name);
    const { types } = group;
    types.update(workers.declared, group.gate.limits);
    workers.isHeld = types.limited.size > 0 ? (type) => this.#isHeld(group, type) : undefined;
    return workers;
  }

  /** Whether a type is at its limit. A refusal for its rate sets the timer itself, since a second look may find a start. */
  #isHeld(group: GroupQueue, type: string): boolean {
    const [gate, limit] = [group.types.limited.get(type), group.types.reachedLimit(type, this.#clock)];
    if (gate !== undefined && limit === 'startsPerSecond') this.#wakeAtNextStart(group, gate);
    return limit !== undefined;
  }

  /** Returns the policy of a new run with the rules that its first worker will probably give it. */
  expectedPolicy(group: GroupQueue, { type, policy }: Pick<StartingRun, 'type' | 'policy'>): RunPolicy {
    return withTypeRules(policy, this.#workers.ofGroup(group.name).declared.get(type)?.rules);
  }

  /** Starts as many jobs of the group as there are free slots. */
  dispatch(group: GroupQueue): void {
    if (this.#stopped || this.#pausedGroups.has(group.name) || !this.#groups.isOpen(group.partition)) return;
    // The partition was loaded again, and this object belongs to the old load.
    if (this.#groups.groups.get(group.name) !== group) return;
    const workers = this.workersOf(group);
    for (const worker of workers.resending) {
      this.#sender.sendAgain(worker);
      if (worker.resend.length === 0) workers.resending.delete(worker);
    }
    const refused = new Set<string>();
    while (!this.#isAtLimit(group)) {
      const row =
        this.#takeRowAside(workers, group) ??
        takeParked(workers, group) ??
        this.#takeStartableRow(workers, group, refused);
      if (row === undefined) break;
      const check = this.#runParts.check({ partition: group.partition, nodeGroup: group.name }, row.policy);
      if (check !== undefined) return this.#putBackAndPause(group, row, (wake) => void check.then(wake));
      if (this.#endIfLate(group, row) || this.#parkWithoutPlace(group, row)) continue;
      const reservation = this.#reserveSlot(group, workers, row, row.job?.length ?? group.largeJobBytes);
      if (reservation !== undefined) {
        this.#start(group, row, reservation);
        continue;
      }
      if (riskOf(row) === undefined) {
        // No slot is free for this row.
        this.putInReadySet(group, row);
        break;
      }
      // This row may share no free worker (separation.ts). It waits aside, so that the rows behind it can start.
      if (!group.ready.aside.add(row)) return this.putInReadySet(group, row);
    }
    this.#startAhead(group, workers);
    this.#reads.refill(group);
    if (group.held > 0) this.#onSlotsLeft(group);
    const mayHaveFreeSlot = workers.selective || workers.peek('') !== undefined;
    if (mayHaveFreeSlot && group.gate.reachedLimit(busyOf(group), this.#clock) === undefined)
      this.#reads.searchFurther(group, workers);
  }

  /** Sends ready rows to busy workers, once the free slots have got theirs. */
  #startAhead(group: GroupQueue, workers: GroupWorkers): void {
    for (let row = nextForSlot(group, workers); row !== undefined; row = nextForSlot(group, workers)) {
      if (this.#runParts.check({ partition: group.partition, nodeGroup: group.name }, row.policy) !== undefined) return;
      const reservation = this.#reserveAhead(group, workers, row, row.job?.length ?? group.largeJobBytes);
      if (reservation === undefined) return;
      const demand = demandOf(row);
      group.ready.shiftWhere((each) => each === demand);
      this.#start(group, row, reservation);
    }
  }

  /** Asks the workers of a group for the tasks that they hold ahead, because its limits have changed. */
  recall(group: GroupQueue): void {
    for (const worker of this.#workers.ofGroup(group.name).all) worker.recall();
  }

  /** Whether the row may have passed its `start_within`. It comes back if it has not. */
  #endIfLate(group: GroupQueue, row: ReadyRow): boolean {
    const ending = this.lateRuns.take(group, row);
    ending?.then(
      (inTime) => inTime && this.#putBackAndPause(group, inTime, (wake) => wake()),
      () => this.#putBackAndPause(group, row, (wake) => this.#clock.after(pauseMs, wake, { unref: true })),
    );
    return ending !== undefined;
  }

  /** Whether the row is a part that must wait for a place in its batch. */
  #parkWithoutPlace(group: GroupQueue, row: ReadyRow): boolean {
    if (row.attempts > 0 || group.places.allows(row.policy)) return false;
    group.ready.parked.add(row);
    const { parent = '' } = row.policy;
    if (!group.places.has(parent)) this.#loadPlaces(group, parent);
    return true;
  }

  #loadPlaces(group: GroupQueue, runId: string): void {
    if (this.#stopped || this.#groups.groups.get(group.name) !== group) return;
    loadPlaces(this.#store, group, runId).then(
      () => this.dispatch(group),
      () => this.#clock.after(pauseMs, () => this.#loadPlaces(group, runId), { unref: true }),
    );
  }

  /** Takes the first row aside that can start now. These rows go first, because their turn has already come. */
  #takeRowAside(workers: GroupWorkers, group: GroupQueue): ReadyRow | undefined {
    const { aside } = group.ready;
    if (aside.size === 0) {
      workers.separation.dropClaims();
      return undefined;
    }
    this.#retryLater(group);
    const row = workers.firstAside(aside.firstRows());
    if (row !== undefined) aside.remove(row.seq);
    return row;
  }

  #retryLater(group: GroupQueue): void {
    if (this.#retrying.has(group)) return;
    this.#retrying.add(group);
    const retry = (): void => {
      this.#retrying.delete(group);
      this.dispatch(group);
    };
    this.#clock.after(asideRetryMs, retry, { unref: true });
  }

  /**
   * Takes the first row in memory that a free worker can start.
   *
   * @param refused demands that no worker meets until slots become free
   */
  #takeStartableRow(workers: GroupWorkers, { ready }: GroupQueue, refused: Set<string>): ReadyRow | undefined {
    if (workers.peek('') === undefined) return undefined;
    const first = ready.first();
    if (!workers.selective && first !== undefined && !hasPlacement(first)) return ready.shift();
    if (workers.usage.resources.isOffered) return shiftClaiming(workers, ready);
    // Many rows have the same demand, so each demand is checked once.
    const answers = new Map<string, boolean>();
    const canStart = (demand: string): boolean => {
      if (refused.has(demand)) return false;
      const known = answers.get(demand);
      if (known !== undefined) return known;
      const job = readDemand(demand);
      const answer = workers.canStart(job);
      answers.set(demand, answer);
      // Each start moves the turn of a key, so others may be able to start afterwards.
      if (!answer && job.policy.placement?.key === undefined) refused.add(demand);
      return answer;
    };
    const row = some(ready.demands, canStart) ? ready.shiftWhere(canStart) : undefined;
    return row ?? (ready.further.size > 0 ? ready.further.take(workers.freeDemands(ready.further.known)) : undefined);
  }

  /** Reserves a slot for a new run, so that its first attempt can be stored in the same commit. */
  reserve(group: GroupQueue, job: StartingRun, bytes: number): Reservation | undefined {
    const workers = this.#workersIfNext(group, job, group.held);
    return workers && this.#reserveSlot(group, workers, job, bytes);
  }

  /**
   * Like `reserve`, but a busy worker may get the run ahead.
   *
   * @param held number of held admits that go before it
   */
  reserveOrAhead(group: GroupQueue, job: StartingRun, bytes: number, held = group.held): Reservation | undefined {
    const workers = this.#workersIfNext(group, job, held);
    return workers && (this.#reserveSlot(group, workers, job, bytes) ?? this.#reserveAhead(group, workers, job, bytes));
  }

  /** Returns the workers of the group if a new run may start without going through the queue. */
  #workersIfNext(group: GroupQueue, job: StartingRun, held: number): GroupWorkers | undefined {
    if (group.queuedKeys.has(job.policy.limitKey) || !group.places.allows(job.policy) || this.#isClosed(group))
      return undefined;
    const workers = this.workersOf(group);
    // A new job may start before the jobs ahead only if any worker can run any of them, no limit applies, and a free slot
    // remains for each.
    const jobsAhead = readyAhead(group, workers) + group.admitting + held;
    const mayPass = !workers.selective && !group.gate.isLimited && ruleFor(job.policy) === undefined;
    return jobsAhead > 0 && !(mayPass && workers.haveMoreFree(jobsAhead)) ? undefined : workers;
  }

  /** Reserves a slot for a run like this one that its key may release, if that takes none from a run before it. */
  reserveForTurn(group: GroupQueue, like: StartingRun): Reservation | undefined {
    if (this.#isClosed(group) || !this.#groups.isOpen(group.partition)) return undefined;
    const workers = this.workersOf(group);
    // A limit would count the ending run and this one together.
    if (isLimited(group, like.type)) return undefined;
    const { ready } = group;
    const jobsAhead = ready.size + ready.aside.size + ready.parked.size + group.admitting + group.held;
    if (!ready.whole || (jobsAhead > 0 && (workers.differ || !workers.haveMoreFree(jobsAhead)))) return undefined;
    return this.#reserveSlot(group, workers, like, smallJobBytes);
  }

  /** Whether no run of the group may start past the queue. */
  #isClosed(group: GroupQueue): boolean {
    return (
      this.#pausedGroups.has(group.name) ||
      this.#stopped ||
      this.#groups.hasHalted(group.name) ||
      group.gate.reachedLimit(busyOf(group), this.#clock) !== undefined
    );
  }

  /**
   * Estimates the number of ready jobs after which a new job of this type gets the next free slot. Undefined if a job that
   * cannot start may stand before those that can, so that `reserve` refuses them while slots are free.
   */
  placeInLine(group: GroupQueue, type: string): number | undefined {
    const workers = this.workersOf(group);
    if (workers.differ || group.ready.aside.size > 0 || isLimited(group, type) || this.#groups.hasHalted(group.name))
      return undefined;
    const ahead = readyAhead(group, workers);
    if (ahead === 0) return 0;
    const isPlaced = (demand: string): boolean => ruleFor(readDemand(demand).policy) !== undefined;
    if (workers.areSelective || some(group.ready.demands, isPlaced)) return undefined;
    return workers.isHeld === undefined ? ahead : ahead - group.types.lastBacklog;
  }

  #reserveSlot(group: GroupQueue, workers: GroupWorkers, job: StartingRun, bytes: number): Reservation | undefined {
    return this.#reserve(group, job, bytes, () => workers.take(job, riskOf(job)));
  }

  #reserveAhead(group: GroupQueue, workers: GroupWorkers, job: StartingRun, bytes: number): Reservation | undefined {
    const worker = workerAhead(group, workers, job);
    return worker && this.#reserve(group, job, bytes, () => ({ worker, isAhead: true }));
  }

  #reserve(group: GroupQueue, job: StartingRun, bytes: number, take: () => Taken | undefined): Reservation | undefined {
    const partition = this.#groups.partitions.get(group.partition);
    const taken = partition && take();
    if (partition === undefined || taken?.worker.session === undefined) return undefined;
    const { worker, end, isAhead } = taken;
    const session = taken.worker.session;
    return new Reservation(group, job, { worker, end, isAhead, session }, bytes, this.#groups.nextFence(partition));
  }

  /**
   * Puts a ready row into memory, unless its task is halted because very many of its runs are being ended. Ready rows
   * carry no task id, so the store is asked for it while a task of the group is halted.
   */
  putInReadySet(group: GroupQueue, row: ReadyRow): void {
    if (!this.#groups.hasHalted(group.name)) return group.ready.insert(row);
    this.#reads.placeUnlessHalted(group, row);
  }

  /**
   * Whether a limit of the group prevents further starts. The end of an attempt, or a timer for the next start, calls
   * `dispatch` again.
   */
  #isAtLimit(group: GroupQueue): boolean {
    if (group.ready.size + group.ready.further.size + group.ready.aside.size + group.ready.parked.size === 0)
      return false;
    const limit = group.gate.reachedLimit(busyOf(group), this.#clock);
    if (limit === 'startsPerSecond') this.#wakeAtNextStart(group, group.gate);
    return limit !== undefined;
  }

  #wakeAtNextStart(group: GroupQueue, gate: StartGate): void {
    gate.wake ??= this.#clock.after(
      Math.max(gate.msToNext(this.#clock), minRateWaitMs),
      () => {
        gate.wake = undefined;
        this.dispatch(group);
      },
      { unref: true, exact: true },
    );
  }

  #start(group: GroupQueue, row: ReadyRow, reservation: Reservation): void {
    const { job } = row;
    const at = this.#clock.now();
    this.#pipeline.add(
      {
        kind: 'start',
        partition: group.partition,
        seq: row.seq,
        attempt: row.attempts + 1,
        ...reservation.start,
        at,
        wantJob: job === undefined,
        policy: reservation.policy === row.policy ? undefined : reservation.policy,
      },
      (outcome, error) => {
        const started = outcome?.started === true;
        reservation.release(started);
        if (error !== undefined)
          return this.#putBackAndPause(group, row, (wake) => this.#clock.after(pauseMs, wake, { unref: true }));
        if (!started) return this.dispatch(group);
        if (outcome.job !== undefined) estimateLargeJob(group, outcome.job.length);
        this.#follow.started(group, row, at, reservation, job ?? (outcome.job as Buffer), outcome.runState);
      },
      job === undefined ? group.largeJobBytes : undefined,
      group.name,
    );
  }

  /** Sends the task of a stored attempt. */
  sendTask(execution: Execution, reservation: Reservation, job: Buffer, state?: RunState): void {
    this.#sender.sendFirst(execution, reservation, job, state);
  }

  /** Puts a row back, and starts nothing of its group until `wake` is called. */
  #putBackAndPause(group: GroupQueue, row: ReadyRow, plan: (wake: () => void) => unknown): void {
    if (this.#groups.groups.get(group.name) !== group) return;
    this.putInReadySet(group, row);
    if (this.#pausedGroups.has(group.name)) return;
    this.#pausedGroups.add(group.name);
    plan(() => {
      this.#pausedGroups.delete(group.name);
      const current = this.#groups.groups.get(group.name);
      if (current !== undefined) this.dispatch(current);
    });
  }
}

/** Counts the ready rows that a new job must not pass. It may pass them all if each waits for the limit of its type. */
function readyAhead({ ready, readyCount, refilling, types }: GroupQueue, { isHeld }: GroupWorkers): number {
  const count = readyCount - ready.parked.size;
  if (isHeld === undefined || refilling || !ready.hasOnly((demand) => isHeld(readDemand(demand).type))) return count;
  types.lastBacklog = count;
  return 0;
}

/** Takes the first part that has found a place in its batch, unless a row before it can start. */
function takeParked(workers: GroupWorkers, { ready, places }: GroupQueue): ReadyRow | undefined {
  if (ready.parked.size === 0 || workers.peek('') === undefined) return undefined;
  const part = ready.parked.first((row) => places.allows(row.policy) && workers.canStart(row));
  if (part === undefined) return undefined;
  for (const row of ready.firstRows()) {
    if (compareReady(part, row) < 0) break;
    if (workers.canStart(row)) return undefined;
  }
  ready.parked.remove(part.seq);
  return part;
}

function some(demands: Iterable<string>, accepts: (demand: string) => boolean): boolean {
  for (const demand of demands) if (accepts(demand)) return true;
  return false;
}

/** Estimates the size of large jobs, for which space is reserved. The estimate rises at once and falls slowly. */
function estimateLargeJob(group: GroupQueue, bytes: number): void {
  group.largeJobBytes = Math.max(bytes, group.largeJobBytes / 2);
}
