import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Cancels__Output } from '../../../shared/grpc/generated/lts/v1/Cancels.ts';
import type { EndedStep__Output } from '../../../shared/grpc/generated/lts/v1/EndedStep.ts';
import type { GroupMaster__Output } from '../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { Hello } from '../../../shared/grpc/generated/lts/v1/Hello.ts';
import type { Pong } from '../../../shared/grpc/generated/lts/v1/Pong.ts';
import type { LogsAck__Output } from '../../../shared/grpc/generated/lts/v1/LogsAck.ts';
import type { Owns__Output } from '../../../shared/grpc/generated/lts/v1/Owns.ts';
import type { ResultsAck__Output } from '../../../shared/grpc/generated/lts/v1/ResultsAck.ts';
import type { Welcome__Output } from '../../../shared/grpc/generated/lts/v1/Welcome.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { MasterLease } from '../../../shared/master/master-lease.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { transferList } from '../../../shared/transfer.ts';
import { BizLogs } from '../report/biz-logs.ts';
import type { LineStore } from '../report/line-store.ts';
import type { ResultStore } from '../report/result-store.ts';
import { Results } from '../report/results.ts';
import { TakenOver } from '../report/taken-over.ts';
import { type Attempt, Attempts, keyOf } from './attempts.ts';
import { BlockedRunners } from './blocked-runners.ts';
import { Epochs, staleEpoch } from './epochs.ts';
import { HeldTasks } from './held-tasks.ts';
import { inventoryFrames } from './inventory.ts';
import type { AbortReason, ToMain, ToStream } from './messages.ts';
import { OwnerLink, type OwnerMap } from './owner-link.ts';
import { RunReports } from './run-reports.ts';
import { RunnerWatchdog } from './runner-watchdog.ts';
import { idSeparator, TaskBatchWriter } from './task-batch.ts';
import { isAhead, type TaskClaims } from './task-claims.ts';
import { WaitingRuns } from './waiting-runs.ts';
import type { WorkCall } from './work-call.ts';
import type { RawTask, SessionHost, WorkSession } from './work-session.ts';

export interface WorkerNodeDeps {
  /** The identity that the Hello contains. */
  hello: Hello & { incarnation: string; node_group: string; work_threads: number };
  /** Returns the incarnations that are known to have ended. */
  predecessors: () => readonly string[];
  owners: OwnerMap;
  /** The configured addresses of trackers. None if a registry names them. */
  trackers?: readonly string[];
  results: ResultStore;
  lines: LineStore;
  claims: TaskClaims;
  open: (address: string) => WorkCall;
  /** Maximum wait for the end of a run that was asked to stop. Undefined if it depends on the run. */
  stopWaitMs?: number | undefined;
  /** Load of the host, for jobs that go to the least loaded one. */
  hostLoad?: () => number;
  /** Sends a message to the thread that runs tasks. */
  post(message: ToMain, transfer?: readonly ArrayBuffer[]): void;
  clock: Clock;
  log: Logger;
}

/*
 * The worker's end of the Work stream.
 *
 *   Hello → Welcome, Owns → raise the remembered epochs → Inventory → Results of what has finished → Slots
 *   Tasks → run (other thread) → Results → ResultsAck
 *
 * Who owns what: this thread owns the attempts from their arrival until their results are settled, the epochs, the
 * credits and the FailStore; the main thread owns the runs. A run occupies a slot until its runner has ended.
 *
 * On failure: a lost stream costs only the slots granted on it. Runs go on; the next Owns gets an Inventory that lists
 * them and all unsettled results again. After the tracker's grace time without any stream the runs are aborted as lost,
 * for they may have been given to others; what they still return is recorded as late. That time begins anew whenever the
 * only tracker refuses a connection (`shared/grpc/lone-server.ts`). A tracker whose epoch is below the
 * remembered one was displaced: its tasks are refused and its stream is closed.
 */
export class WorkerNode implements SessionHost {
  readonly #deps: WorkerNodeDeps;
  readonly #epochs = new Epochs();
  readonly attempts = new Attempts();
  readonly results: Results;
  readonly lines: BizLogs;
  readonly link: OwnerLink;
  readonly #reports: RunReports;
  readonly #blocked: BlockedRunners;
  readonly #held: HeldTasks;
  readonly waiting = new WaitingRuns();
  readonly #watchdog: RunnerWatchdog;
  readonly #master: MasterLease;
  readonly #changeListeners = new Set<() => void>();
  #graceMs = 30_000;
  #isNew = true;
  #lostTimer: Timer | undefined;
  /** Whether the worker is shutting down. New tasks are then sent back. */
  #leaving = false;
  readonly #takenOver: TakenOver;

  constructor(deps: WorkerNodeDeps) {
    this.#deps = deps;
    const { clock, log, hello } = deps;
    const onWaiting = (): void => this.pump();
    this.results = new Results({ attempts: this.attempts, store: deps.results, clock, log, onWaiting });
    this.#takenOver = new TakenOver(deps.predecessors, (incarnation) => this.results.owes(incarnation));
    this.lines = new BizLogs({ store: deps.lines, clock, onWaiting });
    this.#reports = new RunReports(this, deps);
    this.#held = new HeldTasks({ attempts: this.attempts, claims: deps.claims, clock, onReturned: onWaiting });
    this.#blocked = new BlockedRunners({
      attempts: this.attempts,
      claims: deps.claims,
      workThreads: hello.work_threads,
      busy: () => this.attempts.running - this.waiting.size,
      announce: () => this.link.owned?.sendPong(),
      giveBack: (attempts) => this.#reports.giveBack(attempts),
      clock,
      log,
    });
    this.#watchdog = new RunnerWatchdog(clock, log, () => deps.post({ kind: 'pulse' }), this.#blocked);
    this.#master = new MasterLease(clock, (mastership) => deps.post({ kind: 'master', mastership }));
    this.link = new OwnerLink(this, {
      nodeGroup: hello.node_group,
      trackers: deps.trackers ?? [],
      owners: deps.owners,
      open: deps.open,
      clock,
      log,
    });
    deps.owners.onLoneTrackerDown?.(() => this.#restartGrace());
    this.link.follow();
  }

  /** Calls the listener after anything that may have changed the unacknowledged work. */
  onChange(listener: () => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  /** Handles a message of the main thread. Call pump() after the last of several. */
  take(message: ToStream): void {
    if (message.kind === 'report') this.#reports.take(message);
    else if (message.kind === 'begun') this.#reports.begun(message.run);
    else if (message.kind === 'addsParts') this.attempts.addsParts(message.handle);
    else if (message.kind === 'waits') this.waiting.add(this.attempts.byHandle(message.handle), message.canHandOver);
    else if (message.kind === 'hasWaited') this.waiting.hasWaited(this.attempts.byHandle(message.handle));
    else if (message.kind === 'alive') this.#watchdog.answered();
  }

  pump(): void {
    for (const session of this.link.sessions) session.pump();
    for (const listener of this.#changeListeners) listener();
  }

  /** Sends the entries that other incarnations left, which were added to the FailStore after `afterSeq`. */
  takeStored(afterSeq: number): void {
    this.results.takeStored(afterSeq);
    this.lines.takeStored(afterSeq);
    this.#takenOver.checkPredecessors();
    this.pump();
  }

  /** Sends back the tasks that wait for a slot, and all further ones. */
  stopTaking(): void {
    this.#leaving = true;
    this.#held.returnAll();
  }

  /** The token with which this worker is the master of its group now, or 0 if it is not. */
  get masterToken(): number {
    return this.#master.token;
  }

  /** Time for which the thread of the runners has not answered, in milliseconds. 0 while it answers. */
  get blockedMs(): number {
    return this.#watchdog.blockedMs;
  }

  /** Gives up the mastership and ignores later ones. */
  resign(): void {
    this.#master.close();
  }

  /** Asks these runs to stop, by default all. */
  abortAll(why: AbortReason, runs: Iterable<Attempt> = this.attempts.runningAttempts): void {
    const handles = Array.from(runs, ({ handle }) => handle);
    if (handles.length > 0) this.#deps.post({ kind: 'abort', handles, why });
  }

  /** Reports runs that did not stop; they still occupy their slots. */
  giveUpRunning(message: string): void {
    for (const attempt of this.attempts.runningAttempts)
      if (attempt.result === undefined) {
        const end = this.#reports.stopping.endOf(attempt);
        const text = end ? `${end.message}; ${message}` : message;
        this.#reports.finish(attempt, end?.outcome ?? 'ATTEMPT_OUTCOME_INTERRUPTED', text);
      }
    this.pump();
  }

  close(): void {
    this.resign();
    this.link.stop();
    for (const session of this.link.sessions) session.close(new LtsError('CANCELLED', 'the worker has left'));
    this.#lostTimer?.cancel();
    this.#reports.close();
    this.#held.close();
    this.#watchdog.close();
    this.results.close();
    this.lines.close();
  }

  hello(): Hello {
    return {
      ...this.#deps.hello,
      takes_ahead: true,
      predecessors: this.#takenOver.named(),
      is_new: this.#isNew,
      known_epochs: this.#epochs.all(),
      master_token: this.masterToken,
      monotonic: this.#master.time,
    };
  }

  pong(): Record<Exclude<keyof Pong, 'nonce'>, number> {
    return {
      running: this.attempts.running,
      blocked: this.#watchdog.blockedMs,
      clock: this.#deps.clock.now(),
      monotonic: this.#master.time,
      given_up: this.#reports.stopping.givenUp,
      load: this.#deps.hostLoad?.() ?? 0,
    };
  }

  /**
   * Returns the next frame in the order of priority: the leave, results (with new slots, if the tracker allows it), returns,
   * ended predecessors, slots, log lines, and then the reports of waiting, stopping and progress. A retired session sends only
   * results and log lines.
   */
  nextFrame(session: WorkSession): WorkRequest | undefined {
    // The leave goes before the results, or the tracker would send their runs back to this worker.
    const frame = (this.#leaving ? this.#nextGrant(session) : undefined) ?? this.results.nextFrame(session);
    if (frame?.results && session.joinsGrants && !this.#leaving)
      frame.results.granted = this.#nextGrant(session)?.slots?.granted ?? 0;
    return (
      frame ??
      (session.retired ? undefined : (this.#held.nextFrame() ?? this.#takenOver.nextFrame())) ??
      this.#nextGrant(session) ??
      (this.results.awaitsFirstAck ? undefined : this.lines.nextFrame(session)) ??
      (session.retired
        ? undefined
        : (this.waiting.nextFrame() ?? this.#reports.stopping.nextFrame() ?? this.#reports.progress.nextFrame()))
    );
  }

  onWelcome(session: WorkSession, welcome: Welcome__Output): void {
    this.#graceMs = welcome.grace;
    this.#deps.log.info('stream.connected', {
      stream: 'Work',
      address: session.address,
      tracker: welcome.tracker_id,
      ...this.link.welcomed(),
    });
  }

  onOwns(session: WorkSession, owns: Owns__Output): void {
    if (session.retired) return;
    // If nothing has changed since the last Owns, frames in flight need not be sent again.
    const isRepeatedOwns =
      session.owned &&
      session.storeId === owns.store_id &&
      owns.partitions.every(({ partition, epoch }) => this.#epochs.knows(owns.store_id, partition, epoch));
    session.storeId = owns.store_id;
    session.rewoundAt = owns.rewound_at;
    for (const { partition, epoch } of owns.partitions) {
      const conflictingEpoch = this.#epochs.raise(owns.store_id, partition, epoch, owns.rewound_at);
      if (conflictingEpoch !== undefined)
        return session.close(this.#refusal(session, partition, epoch, conflictingEpoch));
    }
    this.#lostTimer?.cancel();
    this.#lostTimer = undefined;
    this.#held.dropUnsent();
    session.sendInventory(inventoryFrames(this.attempts, owns.question, this.masterToken));
    if (isRepeatedOwns) return;
    this.#reports.stopping.reportAgain();
    this.waiting.reportAgain();
    this.results.setHome(session);
    this.lines.setHome(session);
    this.link.established();
    this.#isNew = false;
    const isRelayed = this.#deps.owners.relays === true;
    this.#deps.post({ kind: 'connected', tracker: session.address, isRelayed });
  }

  onTasks(session: WorkSession, tasks: readonly RawTask[]): void {
    // Tasks from a retired session are dropped. The next Inventory does not list them, so they come again.
    if (session.retired) return;
    if (!session.owned) return session.close(new LtsError('BAD_FRAME', 'the tracker sent tasks before Owns'));
    const writer = new TaskBatchWriter();
    const error = this.#accept(session, tasks, writer);
    if (writer.lastAhead !== undefined) this.#held.arrived(writer.lastAhead.handle, writer.lastAhead.withinMs);
    if (writer.count > 0) {
      const batch = writer.finish();
      this.#deps.post({ kind: 'tasks', tasks: batch }, transferList(batch.numbers, batch.jobs));
    }
    if (error !== undefined) session.close(error);
  }

  onResultsAck(session: WorkSession, ack: ResultsAck__Output): void {
    this.results.ack(session, ack);
    this.#changed();
  }

  onLogsAck(session: WorkSession, ack: LogsAck__Output): void {
    this.lines.ack(session, ack);
    this.#changed();
  }

  onCancels(_session: WorkSession, cancels: Cancels__Output): void {
    const handles: number[] = [];
    for (const { instance_id, attempt } of cancels.attempts) {
      const known = this.attempts.byKey(keyOf(instance_id, attempt));
      // The tracker ends a cancelled run whose task comes back.
      if (known !== undefined && isAhead(known.handle)) this.#held.returnThrough(known.handle);
      if (known?.settled) continue;
      if (known === undefined)
        this.#reports.finish(
          this.attempts.addWithoutRun(instance_id, attempt),
          'ATTEMPT_OUTCOME_CANCELLED',
          'cancelled before it began',
        );
      else if (known.result === undefined) {
        handles.push(known.handle);
        this.#reports.stopping.add(known, { outcome: 'ATTEMPT_OUTCOME_CANCELLED', message: 'cancelled' });
      } else this.results.sendAgain(known);
    }
    if (handles.length > 0) this.#deps.post({ kind: 'abort', handles, why: 'cancelled' });
  }

  onRecall(): void {
    this.#held.returnAll();
  }

  onDrain(session: WorkSession, owner: string): void {
    this.#deps.log.info('stream.lost', {
      stream: 'Work',
      address: session.address,
      why: 'the tracker is draining',
      next: owner,
    });
    this.link.drained(session, owner);
  }

  onMaster(master: GroupMaster__Output): void {
    this.#master.heard(master);
  }

  onSteps(steps: EndedStep__Output[]): void {
    this.#deps.post({ kind: 'steps', steps });
  }

  onClosed(session: WorkSession, error: LtsError): void {
    this.results.closed(session);
    this.lines.closed(session);
    if (error.reason === 'INCARNATION_SUPERSEDED') {
      this.link.stop();
      this.#deps.post({ kind: 'fatal', reason: error.reason, message: error.message });
    }
    this.link.closed(session, error);
    if (this.link.owned === undefined) {
      this.#deps.post({ kind: 'disconnected' });
      if (this.#lostTimer === undefined) this.#restartGrace();
    }
    this.#changed();
  }

  /** Counts the time after which runs are aborted as lost from now. */
  #restartGrace(): void {
    if (this.link.owned !== undefined) return;
    this.#lostTimer?.cancel();
    this.#lostTimer = this.#deps.clock.after(this.#graceMs, () => this.abortAll('lost'), { unref: true });
  }

  #changed(): void {
    for (const listener of this.#changeListeners) listener();
  }

  #nextGrant(session: WorkSession): WorkRequest | undefined {
    if (session.retired) return undefined;
    const { credits } = session;
    if (this.#leaving) return credits.close() ? { slots: { granted: credits.granted, leaving: true } } : undefined;
    if (this.results.overloaded) return undefined;
    const granted = credits.grant(this.#blocked.slots, this.attempts.running - this.waiting.size);
    return granted === undefined ? undefined : { slots: { granted } };
  }

  /** Accepts the tasks in order. An error ends the stream; tasks accepted before it stay. */
  #accept(session: WorkSession, tasks: readonly RawTask[], batch: TaskBatchWriter): LtsError | undefined {
    const { credits, storeId } = session;
    const now = this.#deps.clock.now();
    for (const task of tasks) {
      const { instance_id, attempt, partition, epoch } = task;
      const conflictingEpoch = this.#epochs.raise(storeId, partition, epoch, session.rewoundAt);
      if (conflictingEpoch !== undefined) return this.#refusal(session, partition, epoch, conflictingEpoch);
      if (++credits.received > credits.granted && task.begin_within === 0)
        return new LtsError('BAD_FRAME', `the tracker sent more tasks than the ${credits.granted} that were granted`);
      if (instance_id.includes(idSeparator))
        return new LtsError('BAD_FRAME', `the tracker sent the instance id ${JSON.stringify(instance_id)}`);
      const key = keyOf(instance_id, attempt);
      const known = this.attempts.byKey(key);
      if (known !== undefined) this.results.sendAgain(known);
      else if (this.#leaving && task.begin_within > 0) this.#held.refuse(task);
      else if (this.#leaving)
        this.#reports.finish(
          this.attempts.addWithoutRun(instance_id, attempt),
          'ATTEMPT_OUTCOME_INTERRUPTED',
          'the worker is shut down; the run had not begun',
        );
      else batch.add(this.attempts.accept(key, task, now).handle, task);
    }
    return undefined;
  }

  #refusal({ address, storeId }: WorkSession, partition: number, epoch: number, remembered: number): LtsError {
    const { log } = this.#deps;
    log.error('task.refused', { address, storeId, partition, epoch, remembered });
    return staleEpoch(partition, epoch, remembered);
  }
}
