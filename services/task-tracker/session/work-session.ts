import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Cancels__Output } from '../../../shared/grpc/generated/lts/v1/Cancels.ts';
import type { EndedStep__Output } from '../../../shared/grpc/generated/lts/v1/EndedStep.ts';
import type { GroupMaster__Output } from '../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { Hello } from '../../../shared/grpc/generated/lts/v1/Hello.ts';
import type { LogsAck__Output } from '../../../shared/grpc/generated/lts/v1/LogsAck.ts';
import type { Owns__Output } from '../../../shared/grpc/generated/lts/v1/Owns.ts';
import type { Pong } from '../../../shared/grpc/generated/lts/v1/Pong.ts';
import type { ResultsAck__Output } from '../../../shared/grpc/generated/lts/v1/ResultsAck.ts';
import type { Task__Output } from '../../../shared/grpc/generated/lts/v1/Task.ts';
import type { Tasks__Output } from '../../../shared/grpc/generated/lts/v1/Tasks.ts';
import type { Welcome__Output } from '../../../shared/grpc/generated/lts/v1/Welcome.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import type { Raw } from '../../../shared/grpc/contract.ts';
import { StreamWriter } from '../../../shared/grpc/stream-writer.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { StreamCredits } from './credits.ts';
import { SpareCalls } from './spare-calls.ts';
import type { WorkCall } from './work-call.ts';

/** Timeout for Welcome, in milliseconds. */
const welcomeTimeoutMs = 10_000;
/** Maximum number of acks in a frame of tasks, far more than can be unacknowledged. */
const maxJoinedAcks = 1_000_000;

/** A task whose job is bytes. */
export type RawTask = Raw<Task__Output>;

/** Handler of a session. It gets all frames except Ping and decides which frames are sent. */
export interface SessionHost {
  hello(): Hello;
  onWelcome(session: WorkSession, welcome: Welcome__Output): void;
  onOwns(session: WorkSession, owns: Owns__Output): void;
  onTasks(session: WorkSession, tasks: readonly RawTask[]): void;
  onResultsAck(session: WorkSession, ack: ResultsAck__Output): void;
  onLogsAck(session: WorkSession, ack: LogsAck__Output): void;
  onCancels(session: WorkSession, cancels: Cancels__Output): void;
  onRecall(): void;
  onDrain(session: WorkSession, owner: string): void;
  onMaster(master: GroupMaster__Output): void;
  onSteps(steps: EndedStep__Output[]): void;
  /** Called once when the session closes, from either side. */
  onClosed(session: WorkSession, error: LtsError): void;
  pong(): Omit<Pong, 'nonce'>;
  /** Returns the most urgent frame that this session may send now. */
  nextFrame(session: WorkSession): WorkRequest | undefined;
}

/**
 * A Work stream.
 *
 * States: connecting (Hello was written) → welcomed → owned (each Owns was answered by an Inventory) → closed. A
 * `retired` session takes no more tasks and stays open for acks until its successor is owned. While it connects to
 * gateways, it may move to another call: see `spare-calls.ts`.
 */
export class WorkSession {
  readonly address: string;
  readonly credits = new StreamCredits();
  /** Identity of the tracker's store; empty before Owns. */
  storeId = '';
  /** `rewound_at` of the last Owns. */
  rewoundAt = 0;
  /** Whether the tracker has this worker's inventory. */
  owned = false;
  retired = false;
  /** Whether the tracker has announced its shutdown. */
  drained = false;
  /** Whether the tracker takes grants in frames of results. */
  joinsGrants = false;
  closed = false;
  readonly #host: SessionHost;
  readonly #clock: Clock;
  readonly #spares: SpareCalls | undefined;
  #call: WorkCall;
  #writer: StreamWriter<WorkRequest>;
  /** Frames to send first: Hello, and the chunks of the newest Inventory. */
  #first: WorkRequest[] = [];
  #pongNonce: number | undefined;
  #heardAt: number;
  #pongedAt = Infinity;
  #silenceMs = welcomeTimeoutMs;
  #watch: Timer;

  /** @param isRelayed whether the address is that of gateways */
  constructor(
    address: string,
    open: (address: string) => WorkCall,
    host: SessionHost,
    clock: Clock,
    isRelayed: boolean,
  ) {
    this.address = address;
    this.#host = host;
    this.#clock = clock;
    this.#call = open(address);
    this.#writer = this.#attach(this.#call);
    if (isRelayed)
      this.#spares = new SpareCalls(
        this.#call,
        () => open(address),
        clock,
        (call) => this.#moveTo(call),
      );
    this.#heardAt = clock.monotonic();
    this.#watch = this.#watchSilence();
    this.#sendHello();
  }

  /** Takes no more tasks, and stays with its present call. */
  retire(): void {
    this.retired = true;
    this.#spares?.close();
  }

  /** Sends these frames first, instead of earlier ones that were not sent yet. */
  sendInventory(chunks: WorkRequest[]): void {
    this.#first = chunks;
    this.owned = true;
  }

  /** Sends a Pong that no Ping has asked for. */
  sendPong(): void {
    this.#pongNonce ??= 0;
    this.pump();
  }

  /** Writes pending frames while the peer keeps reading. */
  pump(): void {
    while (this.#writer.ready) {
      const frame = this.#next();
      if (frame === undefined) return;
      this.#writer.write(frame);
    }
  }

  /** Sends the goodbye frame and half-closes. The tracker then ends the stream. */
  leave(): void {
    if (this.closed || !this.#writer.ready) return;
    this.#spares?.close();
    this.#writer.write({ goodbye: {} });
    this.#writer.close();
    this.#call.stream.end();
  }

  close(error: LtsError): void {
    if (this.closed) return;
    this.closed = true;
    this.#watch.cancel();
    this.#writer.close();
    this.#spares?.close();
    this.#call.close();
    this.#host.onClosed(this, error);
  }

  /** Listens to a call for as long as it is that of the session, and returns its writer. */
  #attach(call: WorkCall): StreamWriter<WorkRequest> {
    const { stream } = call;
    const close = (error: LtsError): void => {
      if (call === this.#call) this.close(error);
    };
    const writer = new StreamWriter<WorkRequest>(stream, { clock: this.#clock, onStall: close });
    writer.onDrain(() => this.pump());
    stream.on('data', (frame: WorkResponse__Output) => {
      if (call === this.#call) this.#take(frame);
    });
    stream.on('error', (error) => close(fromGrpcError(error)));
    stream.on('status', () => close(new LtsError('NO_TRACKER', 'the tracker ended the stream')));
    return writer;
  }

  #moveTo(call: WorkCall): void {
    const silent = this.#call;
    this.#call = call;
    this.#writer.close();
    silent.close();
    this.#writer = this.#attach(call);
    this.#heardAt = this.#clock.monotonic();
    this.#sendHello();
  }

  #sendHello(): void {
    this.#first = [{ hello: { ...this.#host.hello(), acks_in_tasks: true } }];
    this.pump();
  }

  #next(): WorkRequest | undefined {
    const first = this.#first.shift();
    if (first !== undefined) return first;
    if (this.#pongNonce !== undefined) {
      const pong = { nonce: this.#pongNonce, ...this.#host.pong() };
      this.#pongNonce = undefined;
      this.#pongedAt = this.#clock.monotonic();
      return { pong };
    }
    return this.owned ? this.#host.nextFrame(this) : undefined;
  }

  #take(frame: WorkResponse__Output): void {
    if (this.closed) return;
    this.#heardAt = this.#clock.monotonic();
    this.#dispatch(frame);
    // On a slow link, the ping waits behind the tasks.
    if (frame.tasks && this.#heardAt - this.#pongedAt > this.#silenceMs / 3) this.#pongNonce ??= 0;
    this.pump();
  }

  #dispatch(frame: WorkResponse__Output): void {
    const host = this.#host;
    if (frame.tasks) return this.#takeTasks(frame.tasks);
    if (frame.results_ack) return host.onResultsAck(this, frame.results_ack);
    if (frame.ping) this.#pongNonce = frame.ping.nonce;
    else if (frame.logs_ack) host.onLogsAck(this, frame.logs_ack);
    else if (frame.cancels) host.onCancels(this, frame.cancels);
    else if (frame.owns) host.onOwns(this, frame.owns);
    else if (frame.ended_steps) host.onSteps(frame.ended_steps.steps);
    else if (frame.master) this.#takeMaster(frame.master);
    else if (frame.recall) host.onRecall();
    else if (frame.drain) host.onDrain(this, frame.drain.owner);
    else if (frame.welcome) {
      this.joinsGrants = frame.welcome.grants_in_results;
      this.#pongedAt = this.#heardAt;
      this.#silenceMs = Math.max(frame.welcome.ping_interval * 3, 1_000);
      this.#watch.cancel();
      this.#watch = this.#watchSilence();
      host.onWelcome(this, frame.welcome);
    }
  }

  #takeTasks({ tasks, first_acked: first, last_acked: last }: Tasks__Output): void {
    if (last - first >= maxJoinedAcks)
      return this.close(new LtsError('BAD_FRAME', `the tracker acknowledged the frames ${first} to ${last} at once`));
    for (let sequence = first; sequence > 0 && sequence <= last; sequence++)
      this.#host.onResultsAck(this, { sequence, refusals: [] });
    if (tasks.length > 0) this.#host.onTasks(this, tasks as unknown as RawTask[]);
  }

  /** Handles a master frame. A tracker that echoes this worker's clock times gets a new one for the next lease. */
  #takeMaster(master: GroupMaster__Output): void {
    if (master.self && master.heard > 0) this.#pongNonce ??= 0;
    this.#host.onMaster(master);
  }

  /** Closes the session if the peer is silent for too long, whatever the state of its connection. */
  #watchSilence(): Timer {
    const waitMs = this.#silenceMs - (this.#clock.monotonic() - this.#heardAt);
    if (waitMs <= 0) {
      this.close(new LtsError('DEADLINE_PASSED', `the tracker sent nothing for ${this.#silenceMs} ms`));
      return { cancel: () => undefined };
    }
    return this.#clock.after(waitMs, () => (this.#watch = this.#watchSilence()), { unref: true });
  }
}
