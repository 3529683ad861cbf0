import type { ClientDuplexStream } from '@grpc/grpc-js';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { FeedbackFailure } from '../../../shared/grpc/generated/lts/v1/FeedbackFailure.ts';
import type { FeedbackHello } from '../../../shared/grpc/generated/lts/v1/FeedbackHello.ts';
import type { GroupMaster__Output } from '../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { JobResult__Output } from '../../../shared/grpc/generated/lts/v1/JobResult.ts';
import type { WatchFeedbackRequest } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackRequest.ts';
import type { WatchFeedbackResponse__Output } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackResponse.ts';
import { firstResponseTimeoutMs } from '../../../shared/grpc/options.ts';
import { StreamWriter } from '../../../shared/grpc/stream-writer.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { Outage } from '../../../shared/log/outage.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { Pacer } from '../../../shared/time/pacer.ts';
import { toCallError } from '../discover/owner-search.ts';
import type { TrackerClients } from '../discover/tracker-clients.ts';

/** Delay and number of acks after which a frame is sent. */
const batchWindowMs = 1;
const maxAcksPerFrame = 500;
/** Interval between frames of acks under load, as long as the tracker may send many more results meanwhile. */
const gatherMs = 20;
/** Usual timeout for the first frame of a tracker. */
const helloTimeoutMs = 3_000;
/** Maximum time for a tracker to store the last acks when the receiver leaves. */
const leaveTimeoutMs = 3_000;
/** Minimum duration of a stream that resets the back-off. */
const minStableMs = 5_000;
/** Maximum characters of a handler's error. */
const maxMessageChars = 1_024;
/** Reasons with which a tracker or gateway ends the stream when it stops or hands over its partitions. */
const plannedReasons: ReadonlySet<string> = new Set(['NOT_OWNER', 'LOADING', 'DRAINING']);

export interface FeedbackStreamDeps {
  clients: TrackerClients;
  clock: Clock;
  log: Logger;
  /** The first frame. Its `master_token` is the token that the receiver had before it connected here. */
  hello: FeedbackHello;
  /** Called with the results of one frame. Each is later acked or failed on the stream that it came from. */
  onResults: (from: FeedbackStream, results: readonly JobResult__Output[]) => void;
  /** Called with the master of the group, according to this tracker. */
  onMaster: (master: GroupMaster__Output) => void;
  /** Returns the token with which this receiver is the master now, or 0 if it is not. */
  masterToken: () => number;
  /** Returns the clock time of this receiver, which GroupMaster echoes, or 0 if it has none. */
  clientTime: () => number;
  /** Called when the tracker has registered the receiver. */
  onOpen?: () => void;
}

interface OpenStream {
  call: ClientDuplexStream<WatchFeedbackRequest, WatchFeedbackResponse__Output>;
  writer: StreamWriter<WatchFeedbackRequest>;
  timer: Timer;
}

/**
 * A receiver's stream to one tracker. It reconnects after every loss, and keeps the process alive until it is closed.
 */
export class FeedbackStream {
  readonly address: string;
  readonly #deps: FeedbackStreamDeps;
  readonly #clock: Clock;
  #open: OpenStream | undefined;
  #isRegistered = false;
  #retry: Timer | undefined;
  #tries = 0;
  /** Timeouts since the tracker last answered. */
  #timeouts = 0;
  #openedAt = 0;
  #closed = false;
  #acked: string[] = [];
  #failures: FeedbackFailure[] = [];
  #flush: Timer | undefined;
  readonly #pacer: Pacer;
  readonly #outage: Outage;
  /** Called when the tracker has ended the stream that is being left. */
  #onLeft: () => void = () => undefined;

  constructor(address: string, deps: FeedbackStreamDeps) {
    this.address = address;
    this.#deps = deps;
    this.#clock = deps.clock;
    this.#outage = new Outage(deps.log, deps.clock);
    this.#pacer = new Pacer(deps.clock, gatherMs, () => this.#flushPaced());
    this.#connect();
  }

  /** Acknowledges a result. If the ack is lost with the stream, the tracker sends the result again. */
  ack(feedbackId: string): void {
    if (this.#closed) return;
    this.#acked.push(feedbackId);
    this.#flushSoon();
  }

  /** Reports that the handler of a result failed. */
  fail(feedbackId: string, message: string): void {
    if (this.#closed) return;
    this.#failures.push({ feedback_id: feedbackId, message: message.slice(0, maxMessageChars) });
    this.#flushSoon();
  }

  /** Reconnects at once instead of waiting for the back-off. */
  reconnectNow(): void {
    this.#tries = 0;
    if (this.#retry !== undefined) this.#connect();
  }

  /**
   * Sends the pending acks and disconnects. Resolves when the tracker has stored them, when the stream is lost, or
   * after 3 s.
   */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#retry?.cancel();
    const open = this.#open;
    if (open === undefined) return;
    // A tracker that has not sent its hello has sent no results to ack.
    if (!this.#isRegistered) return this.#lost(open, new Error('closed'));
    const left = new Promise<void>((resolve) => {
      this.#onLeft = resolve;
    });
    open.timer = this.#clock.after(leaveTimeoutMs, () =>
      this.#lost(open, new Error(`not ended within ${leaveTimeoutMs} ms`)),
    );
    this.#write();
    await left;
  }

  #connect(): void {
    this.#retry?.cancel();
    this.#retry = undefined;
    if (this.#closed || this.#open !== undefined) return;
    const { clients, hello, onResults, masterToken, clientTime } = this.#deps;
    const call = clients.at(this.address).feedback.call((client) => client.watchFeedback());
    const writer = new StreamWriter<WatchFeedbackRequest>(call, {
      clock: this.#clock,
      onStall: (error) => this.#lost(open, error),
    });
    const timeoutMs = firstResponseTimeoutMs(helloTimeoutMs, this.#timeouts);
    const timer = this.#clock.after(timeoutMs, () => {
      this.#timeouts++;
      this.#lost(open, new Error(`no answer within ${timeoutMs} ms`));
    });
    const open: OpenStream = { call, writer, timer };
    this.#open = open;
    writer.onDrain(() => this.#write());
    call.on('data', ({ results, master }: WatchFeedbackResponse__Output) => {
      if (this.#open !== open || this.#closed) return;
      if (!this.#isRegistered) this.#established(open);
      if (master) this.#takeMaster(open, master);
      if (results.length > 0) onResults(this, results);
    });
    call.on('error', (error) => this.#lost(open, error));
    call.on('end', () => this.#lost(open, new Error('the tracker ended the stream')));
    writer.write({
      hello: { ...hello, master_token: masterToken() || (hello.master_token ?? 0), monotonic: clientTime() },
    });
  }

  #takeMaster({ writer }: OpenStream, master: GroupMaster__Output): void {
    const { onMaster, masterToken, clientTime } = this.#deps;
    if (master.heard > 0 && writer.ready)
      writer.write({ alive: { monotonic: clientTime(), master_token: masterToken() } });
    onMaster(master);
  }

  #established(open: OpenStream): void {
    open.timer.cancel();
    this.#isRegistered = true;
    this.#timeouts = 0;
    this.#openedAt = this.#clock.monotonic();
    this.#deps.log.info('stream.connected', { stream: 'WatchFeedback', address: this.address, ...this.#outage.end() });
    this.#deps.onOpen?.();
  }

  #lost(open: OpenStream, error: unknown): void {
    if (this.#open !== open) return;
    this.#open = undefined;
    open.timer.cancel();
    open.writer.close();
    open.call.cancel();
    this.#acked = [];
    this.#failures = [];
    if (this.#closed) return this.#onLeft();
    // A stream that breaks right after it opened does not reset the back-off.
    if (this.#isRegistered && this.#clock.monotonic() - this.#openedAt > minStableMs) this.#tries = 0;
    const { reason } = toCallError(error, this.address);
    const notOwner = reason === 'NOT_OWNER';
    if (this.#isRegistered) {
      const fields = { stream: 'WatchFeedback', address: this.address, why: messageOf(error) };
      if (plannedReasons.has(reason)) this.#deps.log.info('stream.lost', fields);
      else this.#outage.warn('stream.lost', fields);
    }
    if (this.#isRegistered || this.#outage.isOngoing) this.#outage.count('failures');
    this.#isRegistered = false;
    this.#retry = this.#clock.after(
      notOwner ? backoffMs(this.#tries++, 1_000, 5_000) : backoffMs(this.#tries++, 100, 2_000),
      () => this.#connect(),
    );
  }

  #flushSoon(): void {
    if (this.#acked.length + this.#failures.length >= maxAcksPerFrame) this.#write();
    else this.#flush ??= this.#clock.after(batchWindowMs, () => this.#flushPaced());
  }

  #flushPaced(): void {
    this.#flush = undefined;
    const count = this.#acked.length + this.#failures.length;
    if (count > 0 && (count * 4 >= (this.#deps.hello.max_in_flight || 100) || this.#pacer.allows())) this.#write();
  }

  #write(): void {
    this.#flush?.cancel();
    this.#flush = undefined;
    while (this.#open?.writer.ready === true && this.#acked.length + this.#failures.length > 0) {
      this.#open.writer.write({
        ack: {
          feedback_ids: this.#acked.splice(0, maxAcksPerFrame),
          failures: this.#failures.splice(0, maxAcksPerFrame),
        },
      });
    }
    if (this.#closed && this.#acked.length + this.#failures.length === 0) this.#open?.call.end();
  }
}
