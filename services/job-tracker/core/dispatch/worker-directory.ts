import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { GroupMaster } from '../../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { Hello__Output } from '../../../../shared/grpc/generated/lts/v1/Hello.ts';
import type { HeldAttempt__Output } from '../../../../shared/grpc/generated/lts/v1/HeldAttempt.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { GroupMasters } from './group-masters.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { ExecutingRow, WorkerIdentity } from '../../store/queue-rows.ts';
import type { DirectoryEvents, DirectorySettings } from './directory-ports.ts';
import { GroupWorkers } from './group-workers.ts';
import { lostBy, takeHeld } from './inventory.ts';
import { Worker } from './worker.ts';
import { WorkerClocks } from './worker-clocks.ts';
import type { WorkerSession } from './worker-session.ts';

/** Interval between inventory requests to a working worker, in milliseconds. */
const inventoryIntervalMs = 60_000;

/** Longest wait for a worker that has said goodbye. The grace time of a test scheduler never ends. */
const maxReturnMs = 10 * 60_000;

/**
 * The workers of the owned groups, and the protocol of their sessions.
 *
 * States of a worker: joining (the tracker waits for its Inventory once the partition is loaded) → online (gets tasks)
 * → lost (no session, the grace time runs) → gone. The same incarnation may return from lost with its attempts.
 *
 * The store knows which attempts a worker has (`executions`); the Inventory says which of them the worker knows. No
 * attempt is declared lost before that answer or the end of the grace time. An attempt that its own incarnation does
 * not list has certainly not started and is sent again under its number, unless the store has gone back in time
 * since. Predecessors (ended incarnations of the same node,
 * or of a dead neighbour) lose what the new incarnation does not list as finished.
 *
 * When a stream fails, its credits are void and the grace time starts. After a takeover or reload, all workers are
 * asked again under the new epoch. Connected workers are asked again every minute: frames keep their order, so anything
 * sent before the question and missing from the answer was lost.
 *
 * Workers that poll have leases in place of inventories and the grace time: see `polling-workers.ts`.
 */
export class WorkerDirectory {
  readonly #groups: OwnedGroups;
  readonly #events: DirectoryEvents;
  readonly #settings: DirectorySettings;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #byIncarnation = new Map<string, Worker>();
  readonly #byGroup = new Map<string, GroupWorkers>();
  readonly #touched = new Set<WorkerSession>();
  /** The master of each group. */
  readonly masters: GroupMasters<Worker>;
  readonly clocks: WorkerClocks;

  constructor(groups: OwnedGroups, events: DirectoryEvents, settings: DirectorySettings, clock: Clock, log: Logger) {
    this.#groups = groups;
    this.#events = events;
    this.#settings = settings;
    this.#clock = clock;
    this.#log = log;
    this.clocks = new WorkerClocks(clock, log);
    const port = {
      nameOf: ({ identity }: Worker) => identity.nodeId,
      newestTime: ({ session }: Worker) => session?.workerTime ?? 0,
      notify: ({ session }: Worker, master: GroupMaster) => session?.master(master),
    };
    this.masters = new GroupMasters(groups, port, settings.graceMs, clock);
  }

  ofGroup(group: string): GroupWorkers {
    return this.#byGroup.getOrInsertComputed(group, () => new GroupWorkers(this.#clock));
  }

  all(): Iterable<Worker> {
    return this.#byIncarnation.values();
  }

  find(identity: WorkerIdentity): Worker | undefined {
    return this.#byIncarnation.get(identity.incarnation);
  }

  findOrAdd(identity: WorkerIdentity, group: string): Worker {
    return this.find(identity) ?? this.#add(identity, group);
  }

  /** Forgets a worker that has stopped polling and has no attempts. One that was not silent has said goodbye. */
  removePoller(worker: Worker, wasSilent: boolean): void {
    if (!wasSilent) this.#awaitReturn(worker);
    this.#remove(worker);
    // Jobs that wait for this node may now run elsewhere.
    this.#events.slotsChanged(worker.group);
  }

  /** Marks a session that has frames to write. `flush` writes them. */
  touched(session: WorkerSession): void {
    this.#touched.add(session);
  }

  /** Writes all frames that the last commit caused. */
  flush(): void {
    for (const session of this.#touched) session.flush();
    this.#touched.clear();
  }

  /** Takes the Hello of a new stream. */
  open(hello: Hello__Output, address: string, session: WorkerSession): Worker {
    const identity = { nodeId: hello.node_id, incarnation: hello.incarnation };
    const known = this.#byIncarnation.get(identity.incarnation);
    if (known !== undefined && (known.identity.nodeId !== identity.nodeId || known.group !== hello.node_group)) {
      throw new LtsError(
        'BAD_FRAME',
        `hello.incarnation ${identity.incarnation} belongs to another node or group; create a new one at each process start`,
      );
    }
    // A gateway that was frozen may relay a Hello that the worker has given up. It would retry after CANCELLED.
    if (hello.monotonic > 0 && hello.monotonic < (known?.session?.helloTime ?? 0))
      throw new LtsError('BAD_FRAME', 'hello.monotonic is older than that of the open stream of the same process');
    const worker = known ?? this.#add(identity, hello.node_group);
    worker.session?.end(new LtsError('CANCELLED', `the same process (${hello.incarnation}) opened a newer stream`));
    worker.session = session;
    session.workerTime = session.helloTime = hello.monotonic;
    worker.introduced(hello, address);
    this.ofGroup(worker.group).changed();
    session.welcome(this.#settings.trackerId(), this.#settings.graceMs, this.#settings.pingIntervalMs);
    this.#ask(worker, false);
    this.#log.info('worker.online', {
      worker: identity.nodeId,
      incarnation: identity.incarnation,
      group: worker.group,
      address,
    });
    return worker;
  }

  /** Gives the attempts of a loaded partition to their workers, and asks connected workers for their inventories. */
  adopted(partition: number): void {
    this.masters.adopted(partition);
    const known = [...this.#byIncarnation.values()].filter((worker) => this.#partitionOf(worker) === partition);
    for (const worker of known) worker.forget();
    // Absent workers get a whole new grace time after a takeover.
    for (const worker of known) if (worker.session === undefined) this.#remove(worker);
    for (const execution of this.#groups.executions.values())
      if (execution.partition === partition) this.#take(execution);
    for (const worker of known) if (worker.session !== undefined) this.#ask(worker, false);
  }

  /** Sends the workers of these partitions to the next owner. */
  dropped(partitions: readonly number[], notOwner: (group: string) => LtsError): void {
    for (const worker of this.#byIncarnation.values()) {
      if (!partitions.includes(this.#partitionOf(worker))) continue;
      const { session } = worker;
      // No grace time starts: the attempts belong to the next owner, which may be this tracker again.
      worker.session = undefined;
      worker.forget();
      this.#remove(worker);
      session?.end(notOwner(worker.group));
    }
    this.masters.dropped();
  }

  /** Applies a change of the drained nodes to the workers. */
  drainedChanged(): void {
    for (const worker of this.#byIncarnation.values()) {
      const before = worker.drained;
      worker.drained = this.#settings.isDrained(worker.identity.nodeId, worker.group);
      if (worker.drained && !before) worker.recall();
      // Jobs that wait for a drained node may now run elsewhere.
      if (before !== worker.drained) this.#events.slotsChanged(worker.group);
    }
  }

  /** Takes a part of a worker's inventory. After the last part the worker is online. */
  inventory(worker: Worker, held: readonly HeldAttempt__Output[], end: boolean, question = 0, masterToken = 0): void {
    // Attempts that are missing in the answer to an earlier request may have been sent since.
    const isOld = question !== 0 && question !== worker.question;
    for (const each of held) takeHeld(this.#groups, worker, each, isOld);
    if (worker.session === undefined) return;
    if (!end || isOld) return worker.session.flush();
    const { inventory: listed, questioned } = worker;
    worker.inventory = new Map();
    worker.repeatsQuestion = question !== 0;
    worker.questioned = undefined;
    if (worker.confirmed && questioned !== undefined) this.#resendLost(worker, questioned, listed);
    else this.#confirm(worker, listed, masterToken);
    worker.session.flush();
    this.#events.slotsChanged(worker.group);
  }

  /**
   * Requests the inventories of some connected workers whose last request is a minute old. Call this about every
   * second.
   */
  askAgain(): void {
    const before = this.#clock.monotonic() - inventoryIntervalMs;
    let left = Math.ceil((this.#byIncarnation.size * 2_000) / inventoryIntervalMs);
    for (const worker of this.#byIncarnation.values()) {
      const { session, confirmed } = worker;
      if (
        session === undefined ||
        worker.askedAt > before ||
        session.hasTasks ||
        (confirmed && !worker.repeatsQuestion)
      )
        continue;
      if (left-- === 0) return;
      if (!this.#ask(worker, confirmed)) continue;
      if (!confirmed) this.#events.repaired('WORKER_ASKED', { worker: worker.identity.nodeId });
    }
  }

  /** Adds an attempt that the store has and memory did not. */
  adopt(row: Omit<ExecutingRow, 'taskId'>, partition: number): void {
    const worker = this.#take(this.#groups.execute(row, partition));
    if (worker.session !== undefined) this.#ask(worker, false);
  }

  #confirm(worker: Worker, listed: Worker['inventory'], masterToken: number): void {
    worker.confirmed = true;
    worker.endGrace();
    worker.resend = [];
    for (const execution of worker.executions) {
      execution.onWorker = listed.get(execution.id)?.attempt === execution.attempt;
      if (this.#groups.isInDoubt(execution) && !execution.finishing) this.giveUp(execution);
      else if (!execution.onWorker && !execution.finishing) {
        this.#sendAgain(worker, execution);
        this.#log.info('run.resent', {
          instanceId: execution.id,
          attempt: execution.attempt,
          worker: worker.identity.nodeId,
        });
      } else if (execution.cancelling) this.cancel(execution);
    }
    this.#losePredecessors(worker, listed);
    if (worker.coordinator) return;
    this.#events.joined?.();
    this.masters.joined(worker.group, worker, masterToken);
    this.masters.claims(worker.group, worker, masterToken);
  }

  #resendLost(worker: Worker, questioned: ReadonlySet<Execution>, listed: Worker['inventory']): void {
    for (const execution of lostBy(worker, questioned, listed)) {
      execution.onWorker = false;
      this.#sendAgain(worker, execution);
      this.#events.repaired('ATTEMPT_RESENT', {
        instanceId: execution.id,
        attempt: execution.attempt,
        worker: worker.identity.nodeId,
      });
    }
  }

  /**
   * Records ended processes whose results the worker delivers, because it holds their FailStore. Only known ones are
   * kept.
   */
  recordEnded(worker: Worker, incarnations: readonly string[]): void {
    for (const each of incarnations) if (this.#byIncarnation.get(each)?.polls === false) worker.delivers.add(each);
  }

  /**
   * Whether the worker may report results for the process that has the attempt. 'later' means that this process is
   * still connected, as far as is known.
   */
  speaksFor(worker: Worker, execution: Execution): 'yes' | 'later' | 'no' {
    if (execution.nodeGroup !== worker.group || !worker.speaksFor(execution.worker)) return 'no';
    return execution.worker.incarnation === worker.identity.incarnation ||
      this.find(execution.worker)?.session === undefined
      ? 'yes'
      : 'later';
  }

  slots(worker: Worker, granted: number, leaving = false): void {
    if (worker.session === undefined) return;
    worker.leaving = leaving;
    worker.session.granted = Math.max(worker.session.granted, granted);
    this.#events.slotsChanged(worker.group);
  }

  /** Resumes a worker whose stream has room again. */
  room(worker: Worker): void {
    this.#events.slotsChanged(worker.group);
  }

  /** Asks the worker to stop an attempt. If the worker does not have it, the attempt ends at once. */
  cancel(execution: Execution): void {
    const { session, resend = [] } = this.find(execution.worker) ?? {};
    const at = resend.indexOf(execution);
    if (execution.cancelling && !execution.finishing && at >= 0) {
      resend.splice(at, 1);
      return this.#events.unstarted(execution);
    }
    session?.cancel({ instance_id: execution.id, attempt: execution.attempt });
    session?.flush();
  }

  /**
   * Takes an attempt that was stored but whose task could not be written. It is sent again when the worker is back, or
   * given up if the worker is not expected any more.
   */
  notSent(worker: Worker, execution: Execution): void {
    execution.onWorker = false;
    if (worker.confirmed) {
      this.#sendAgain(worker, execution);
      this.#events.slotsChanged(worker.group);
    } else if (
      this.#byIncarnation.get(worker.identity.incarnation) !== worker ||
      (worker.session === undefined && worker.grace === undefined)
    )
      this.#events.unstarted(execution);
  }

  /** Ends an attempt that its worker does not have, instead of sending it again. */
  giveUp(execution: Execution): void {
    this.#events.unstarted(execution);
  }

  /** Sends an attempt again. One that is cancelled, or of a worker that polls, ends as not begun instead. */
  #sendAgain(worker: Worker, execution: Execution): void {
    if (execution.cancelling || worker.polls) this.#events.unstarted(execution);
    else this.ofGroup(worker.group).sendAgain(worker, execution);
  }

  /** Removes an ended attempt from its worker. */
  ended(execution: Execution): void {
    const worker = this.find(execution.worker);
    if (worker === undefined) return;
    worker.executions.delete(execution);
    if (worker.executions.size === 0 && worker.session === undefined && worker.grace === undefined)
      this.#remove(worker);
  }

  /** Handles the close of a session's stream, with a Goodbye (`graceful`) or without. */
  closed(worker: Worker, session: WorkerSession, graceful: boolean): void {
    session.closed = true;
    if (worker.session !== session) return;
    worker.session = undefined;
    worker.confirmed = false;
    this.#events.left?.(worker, graceful);
    // Jobs that wait for this node may now run elsewhere.
    this.#events.slotsChanged(worker.group);
    const fields = {
      worker: worker.identity.nodeId,
      incarnation: worker.identity.incarnation,
      group: worker.group,
      running: worker.executions.size,
    };
    if (!graceful) {
      this.#log.warn('worker.offline', { ...fields, graceMs: this.#settings.graceMs });
      this.masters.lost(worker.group, worker);
      return this.#startGrace(worker);
    }
    this.#log.info('worker.gone', fields);
    this.masters.left(worker.group, worker);
    const left = [...worker.executions];
    this.#awaitReturn(worker);
    this.#remove(worker);
    for (const execution of left) if (!execution.finishing) this.#events.unstarted(execution);
    // The limits that it has declared end with it.
    if (worker.declared.size > 0) this.#events.slotsChanged(worker.group);
  }

  #losePredecessors(worker: Worker, listed: Map<string, { attempt: number; finished: boolean }>): void {
    for (const incarnation of worker.predecessors) {
      const earlier = this.#byIncarnation.get(incarnation);
      if (earlier === undefined || earlier === worker || earlier.polls || earlier.group !== worker.group) continue;
      // A connected neighbour has not ended, even if another node says so.
      if (earlier.identity.nodeId !== worker.identity.nodeId && earlier.session !== undefined) continue;
      earlier.session?.end(
        new LtsError('INCARNATION_SUPERSEDED', `${worker.identity.incarnation} says that ${incarnation} has ended`),
      );
      earlier.session = undefined;
      earlier.confirmed = false;
      this.masters.left(earlier.group, earlier);
      if (earlier.grace === undefined) this.#startGrace(earlier);
      for (const execution of earlier.executions) {
        if (!execution.finishing && listed.get(execution.id)?.attempt !== execution.attempt)
          this.#events.lost(execution);
      }
    }
  }

  /** @param working whether the worker gets tasks before it has answered */
  #ask(worker: Worker, working: boolean): boolean {
    if (worker.polls) {
      worker.confirmed = true;
      return false;
    }
    const partition = this.#groups.partitions.get(this.#partitionOf(worker));
    worker.confirmed &&= working;
    worker.inventory = new Map();
    worker.askedAt = this.#clock.monotonic();
    worker.questioned = working ? new Set([...worker.executions].filter(({ onWorker }) => onWorker)) : undefined;
    return (
      partition !== undefined &&
      worker.session?.owns(this.#settings.storeId(), [partition], ++worker.question, this.#groups.rewind.noticedAt) ===
        true
    );
  }

  /** Assigns the attempt to its worker. If that has no stream, its grace time begins. */
  #take(execution: Execution): Worker {
    const worker = this.findOrAdd(execution.worker, execution.nodeGroup);
    worker.executions.add(execution);
    if (worker.session === undefined && worker.grace === undefined && !worker.polls) this.#startGrace(worker);
    return worker;
  }

  #startGrace(worker: Worker): void {
    worker.grace?.cancel();
    worker.grace = this.#clock.after(this.#settings.graceMs, () => this.#graceOver(worker), { unref: true });
  }

  #graceOver(worker: Worker): void {
    worker.grace = undefined;
    const left = [...worker.executions];
    this.#log.warn('worker.gone', {
      worker: worker.identity.nodeId,
      incarnation: worker.identity.incarnation,
      group: worker.group,
      running: left.length,
    });
    if (worker.session === undefined && left.length === 0) this.#remove(worker);
    for (const execution of left) if (!execution.finishing) this.#events.lost(execution);
    // Jobs that only this worker might have read can end now.
    this.#events.slotsChanged(worker.group);
  }

  /** Remembers a worker that has said goodbye for the grace time, so that jobs which nobody else can read wait for it. */
  #awaitReturn(worker: Worker): void {
    const workers = this.ofGroup(worker.group);
    worker.leaving = true;
    workers.departed.add(worker);
    const forget = (): void => {
      workers.departed.delete(worker);
      this.#forgetIfEmpty(worker.group);
      if (workers.all.size > 0) this.#events.slotsChanged(worker.group);
    };
    this.#clock.after(Math.min(this.#settings.graceMs, maxReturnMs), forget, { unref: true, exact: true });
  }

  #partitionOf(worker: Worker): number {
    return this.#groups.partitionOf(worker.group);
  }

  #add(identity: WorkerIdentity, group: string): Worker {
    const worker = new Worker(identity, group, this.#clock.now());
    worker.drained = this.#settings.isDrained(identity.nodeId, group);
    this.#byIncarnation.set(identity.incarnation, worker);
    this.ofGroup(group).add(worker);
    return worker;
  }

  #remove(worker: Worker): void {
    worker.endGrace();
    this.#byIncarnation.delete(worker.identity.incarnation);
    this.ofGroup(worker.group).remove(worker);
    this.#forgetIfEmpty(worker.group);
  }

  #forgetIfEmpty(group: string): void {
    const { all, departed } = this.ofGroup(group);
    if (all.size + departed.size === 0) this.#byGroup.delete(group);
  }
}
