import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { AttemptRef } from '../../../../shared/grpc/generated/lts/v1/AttemptRef.ts';
import type { EndedStep } from '../../../../shared/grpc/generated/lts/v1/EndedStep.ts';
import type { GroupMaster } from '../../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { Pong__Output } from '../../../../shared/grpc/generated/lts/v1/Pong.ts';
import type { ResultsAck } from '../../../../shared/grpc/generated/lts/v1/ResultsAck.ts';
import type { Task } from '../../../../shared/grpc/generated/lts/v1/Task.ts';
import type { Tasks } from '../../../../shared/grpc/generated/lts/v1/Tasks.ts';
import type { WorkResponse } from '../../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import type { Raw } from '../../../../shared/grpc/contract.ts';
import type { StreamWriter } from '../../../../shared/grpc/stream-writer.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { Pacer } from '../../../../shared/time/pacer.ts';
import type { HeldEpoch } from '../../store/queue-store.ts';
import { ClockOffset } from './clock-offset.ts';

/** A task with its job as bytes. */
export type RawTask = Omit<Raw<Task>, 'job'> & { job: Buffer };
/** A frame to a worker, with jobs as bytes. */
export type RawWorkResponse = Omit<WorkResponse, 'tasks'> & { tasks?: Omit<Tasks, 'tasks'> & { tasks: RawTask[] } };

/** The stream under a session. */
export interface SessionStream {
  readonly writer: Pick<StreamWriter<RawWorkResponse>, 'ready' | 'write' | 'onDrain' | 'close'>;
  /** Ends the stream. The peer gets the error as the reason. */
  end(error?: LtsError): void;
  /** Called when enough was written that tasks can be started for the session again. */
  room(): void;
  /** Pauses or resumes reading from the worker. */
  read(on: boolean): void;
  /** Called when the commit of a start has ended, with or without a task. */
  unreserved?(): void;
}

/** Size at which a frame of tasks ends. The last task may exceed it. */
const frameBytes = 256 * 1024;
/** Maximum bytes of tasks on their way to one stream. Beyond it no more tasks are started for the session. */
const maxHeldBytes = 16 * 1024 * 1024;
/** Maximum unsettled results and unwritten replies of a worker. Beyond it the tracker stops reading from the worker. */
const maxOwedReplies = 20_000;
/** Approximate size of a task without its job. */
const taskBytes = 128;
/** Under load, acks wait this long for a frame of tasks that takes them along, unless they settle many results. */
const [ackGatherMs, manyResults] = [20, 200];

/**
 * One Work stream of a worker, with its credits and the frames that wait to be written. Credits are void when the
 * stream ends. The queues are bounded: tasks by credits and bytes, acks and cancels by not reading from a worker that
 * does not read.
 */
export class WorkerSession {
  /** Total of all credits that the worker has granted. */
  granted = 0;
  /** Number of tasks ahead that the open polls of a worker want. */
  wantedAhead = 0;
  /** Number of tasks that were written or wait to be written. */
  sent = 0;
  /** Arrival time of the worker's last frame, in monotonic milliseconds. */
  heardAt: number;
  /** Time for which the thread of the worker's runners has not responded, in milliseconds. */
  blockedMs = 0;
  /** Runs whose code continues although their attempts have ended. */
  givenUp = 0;
  /** Load of the worker's host. 0 means unknown. */
  load = 0;
  /** Newest time of the worker's monotonic clock. 0 means the worker does not send it. */
  workerTime = 0;
  /** Time of that clock in the Hello. */
  helloTime = 0;
  /** Offset of the clock of the worker's host. */
  readonly clock = new ClockOffset();
  closed = false;
  readonly #stream: SessionStream;
  /** Starts for this session that are being committed. */
  #reserved = 0;
  /** Bytes of tasks that wait to be written or are reserved. */
  #heldBytes = 0;
  /** Whether the stream was full, and `room` must be called when it has room again. */
  #wasFull = false;
  /** Results that the worker has sent and whose ack is not written yet. */
  #unsettled = 0;
  #paused = false;
  #tasks: RawTask[] = [];
  #acks: { ack: ResultsAck; results: number }[] = [];
  #logAcks: number[] = [];
  #cancels: AttemptRef[] = [];
  #endedSteps: EndedStep[] = [];
  /** Paces acks without tasks. Undefined if the worker needs a frame for each ack. */
  #ackPacer: Pacer | undefined;

  constructor(stream: SessionStream, now: number) {
    this.#stream = stream;
    this.heardAt = now;
    stream.writer.onDrain(() => this.flush());
  }

  /** Number of tasks that may still be started for this session. */
  get credits(): number {
    return this.creditsWith(0);
  }

  /** Returns the credits if the worker may have so many tasks beyond its grants. */
  creditsWith(ahead: number): number {
    const isFull = this.closed || this.#heldBytes >= maxHeldBytes;
    return isFull ? 0 : Math.max(0, this.granted + ahead - this.sent - this.#reserved);
  }

  /**
   * Reserves room for a start that is being committed.
   *
   * @param bytes size of its job, or an estimate
   */
  reserve(bytes: number): void {
    this.#reserved++;
    this.#hold(bytes + taskBytes);
  }

  /** Ends a reservation after the commit. Call it with the same `bytes`. */
  unreserve(bytes: number): void {
    this.#reserved--;
    this.#heldBytes -= bytes + taskBytes;
    this.#stream.unreserved?.();
  }

  /** Number of starts that are being committed. */
  get reserved(): number {
    return this.#reserved;
  }

  welcome(trackerId: string, graceMs: number, pingIntervalMs: number): void {
    this.#now({
      welcome: {
        tracker_id: trackerId,
        grace: graceMs,
        ping_interval: pingIntervalMs,
        grants_in_results: true,
        holds_waits: true,
      },
    });
  }

  /** Lets frames of tasks carry the acks of results. */
  putAcksInTasks(clock: Clock): void {
    this.#ackPacer = new Pacer(clock, ackGatherMs, () => this.flush());
  }

  /**
   * Sends the owned partitions with an inventory request. Returns false if the worker does not read now, so nothing was
   * sent.
   */
  owns(storeId: string, partitions: readonly HeldEpoch[], question: number, rewoundAt: number): boolean {
    return this.#now({
      owns: {
        store_id: storeId,
        partitions: partitions.map(({ partition, epoch }) => ({ partition, epoch })),
        question,
        rewound_at: rewoundAt,
      },
    });
  }

  /** Whether tasks wait to be written, so that the worker does not know them yet. */
  get hasTasks(): boolean {
    return this.#tasks.length > 0;
  }

  /** @param now monotonic */
  ping(now: number): void {
    const nonce = Math.round(now);
    this.clock.asked(nonce, now);
    this.#now({ ping: { nonce } });
  }

  /** @param now monotonic */
  pong({ nonce, blocked, clock, monotonic, given_up: givenUp, load }: Pong__Output, now: number): void {
    this.blockedMs = blocked;
    this.givenUp = givenUp;
    this.load = load;
    this.workerTime = monotonic;
    this.clock.answered(nonce, clock, now);
  }

  master(master: GroupMaster): void {
    this.#now({ master });
  }

  drain(owner: string): void {
    this.#now({ drain: { owner } });
  }

  recall(): void {
    this.#now({ recall: {} });
  }

  task(task: RawTask): void {
    this.sent++;
    this.#hold(sizeOf(task));
    this.#tasks.push(task);
  }

  /** Counts the results of a frame. */
  received(results: number): void {
    this.#unsettled += results;
  }

  /** Acknowledges a frame with this number of results. */
  ack(ack: ResultsAck, results: number): void {
    this.#acks.push({ ack, results });
  }

  ackLogs(sequence: number): void {
    this.#logAcks.push(sequence);
  }

  cancel(attempt: AttemptRef): void {
    this.#cancels.push(attempt);
  }

  stepEnded(step: EndedStep): void {
    this.#endedSteps.push(step);
  }

  /** Reports a change of the parts of a run, once for all that come in a row. */
  partsChanged(runId: string): void {
    const last = this.#endedSteps.at(-1);
    if (last?.parent !== runId || last.instance_id !== undefined) this.#endedSteps.push({ parent: runId });
  }

  /** Whether the tracker has stopped reading from the worker, so that its silence means nothing. */
  get paused(): boolean {
    return this.#paused;
  }

  /**
   * Stops reading from a worker with too many unsettled results or unwritten replies. Call this after each of its
   * frames.
   */
  throttle(): void {
    if (this.#paused || this.closed || !this.#owesTooMuch) return;
    this.#paused = true;
    this.#stream.read(false);
  }

  get #owesTooMuch(): boolean {
    return this.#unsettled + this.#acks.length + this.#cancels.length + this.#logAcks.length > maxOwedReplies;
  }

  /** Writes pending frames until the stream is full. */
  flush(): void {
    const { writer } = this.#stream;
    while (!this.closed && writer.ready) {
      const frame = this.#nextFrame();
      if (frame === undefined) break;
      writer.write(frame);
    }
    if (this.closed) return;
    if (this.#paused && !this.#owesTooMuch) {
      this.#paused = false;
      this.#stream.read(true);
    }
    if (this.#wasFull && this.#heldBytes < maxHeldBytes) {
      this.#wasFull = false;
      this.#stream.room();
    }
  }

  end(error?: LtsError): void {
    if (this.closed) return;
    // Acks that have waited spare the worker a second report.
    const count = this.#joinableAcks();
    if (count > 0) this.#now({ tasks: { tasks: [], ...this.#takeJoined(count) } });
    this.closed = true;
    this.#stream.writer.close();
    this.#stream.end(error);
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    if (this.#heldBytes >= maxHeldBytes) this.#wasFull = true;
  }

  /** Writes a frame at once, or drops it while the peer does not read. Such frames are few, small and repeated. */
  #now(frame: RawWorkResponse): boolean {
    if (this.closed || !this.#stream.writer.ready) return false;
    this.#stream.writer.write(frame);
    return true;
  }

  #nextFrame(): RawWorkResponse | undefined {
    const joinable = this.#joinableAcks();
    // The worker must settle its results before it gets any of the frames below. Tasks alone may carry the acks.
    const isLast = joinable === this.#acks.length && this.#cancels.length + this.#endedSteps.length === 0;
    if (joinable === 0 && this.#acks.length > 0) return { results_ack: this.#takeAcks(1)[0] as ResultsAck };
    if (joinable > 0 && (!isLast || this.#tasks.length > 0 || this.#mayAckAlone()))
      return { tasks: { ...this.#takeJoined(joinable), tasks: isLast ? this.#takeTasks() : [] } };
    if (this.#cancels.length > 0) return { cancels: { attempts: this.#cancels.splice(0, 1_000) } };
    if (this.#endedSteps.length > 0) return { ended_steps: { steps: this.#takeSteps() } };
    if (this.#tasks.length > 0) return { tasks: { tasks: this.#takeTasks() } };
    const sequence = this.#logAcks.shift();
    return sequence === undefined ? undefined : { logs_ack: { sequence } };
  }

  /** Returns how many of the first acks a frame of tasks can carry: consecutive ones without refusals. */
  #joinableAcks(): number {
    const first = Number(this.#acks[0]?.ack.sequence);
    if (this.#ackPacer === undefined || !(first > 0)) return 0;
    const end = this.#acks.findIndex(({ ack }, at) => ack.sequence !== first + at || (ack.refusals?.length ?? 0) > 0);
    return end === -1 ? this.#acks.length : end;
  }

  #mayAckAlone(): boolean {
    return this.#unsettled >= manyResults || this.#acks.length >= manyResults || this.#ackPacer?.allows() === true;
  }

  #takeJoined(count: number): Pick<Tasks, 'first_acked' | 'last_acked'> {
    const first = Number(this.#takeAcks(count)[0]?.sequence);
    return { first_acked: first, last_acked: first + count - 1 };
  }

  #takeAcks(count: number): ResultsAck[] {
    return this.#acks.splice(0, count).map(({ ack, results }) => {
      this.#unsettled -= results;
      return ack;
    });
  }

  #takeSteps(): EndedStep[] {
    let bytes = 0;
    let count = 0;
    while (count < this.#endedSteps.length && bytes < frameBytes)
      bytes += Buffer.byteLength(this.#endedSteps[count++]?.message ?? '') + taskBytes;
    return this.#endedSteps.splice(0, count);
  }

  #takeTasks(): RawTask[] {
    let bytes = 0;
    let count = 0;
    while (count < this.#tasks.length && bytes < frameBytes) bytes += sizeOf(this.#tasks[count++] as RawTask);
    this.#heldBytes -= bytes;
    if (count < this.#tasks.length) return this.#tasks.splice(0, count);
    const all = this.#tasks;
    this.#tasks = [];
    return all;
  }
}

/** Returns the approximate size of a task on the wire. */
export function sizeOf({ job, run_state: state, kept_ending: kept }: RawTask): number {
  return (
    job.length +
    taskBytes +
    (state ? Buffer.byteLength(JSON.stringify(state)) : 0) +
    (kept ? Buffer.byteLength(kept) : 0)
  );
}
