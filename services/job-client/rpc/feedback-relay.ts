import type { ServerDuplexStream, UntypedHandleCall } from '@grpc/grpc-js';
import { requireGroup } from '../../../shared/access/group-guard.ts';
import { invalidField, LtsError } from '../../../shared/errors/lts-error.ts';
import { requireReadable } from '../../../shared/grpc/contract.ts';
import type { FeedbackHello__Output } from '../../../shared/grpc/generated/lts/v1/FeedbackHello.ts';
import type { GroupMaster__Output } from '../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { JobResult__Output } from '../../../shared/grpc/generated/lts/v1/JobResult.ts';
import type { WatchFeedbackRequest__Output } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackRequest.ts';
import type { WatchFeedbackResponse } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackResponse.ts';
import { failStream, type Handlers } from '../../../shared/grpc/handlers.ts';
import { StreamWriter } from '../../../shared/grpc/stream-writer.ts';
import { MasterLease } from '../../../shared/master/master-lease.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import type { FeedbackStream } from '../results/feedback-stream.ts';
import { FeedbackStreams } from '../results/feedback-streams.ts';
import { groupForm } from '../../../shared/job/job-names.ts';

type Call = ServerDuplexStream<WatchFeedbackRequest__Output, WatchFeedbackResponse>;

const maxFrameResults = 200;
const maxFrameBytes = 512 * 1024;
/**
 * Maximum wait for the receivers' acks when the gateway leaves. Unacknowledged results are delivered again elsewhere.
 */
const ackTimeoutMs = 1_000;
/** Number of remembered clock times of an application, which sends several within a lease. */
const maxClockTimes = 20;
const listTimeoutMs = 5_000;

/** The open receivers, so that a leaving gateway can end them. */
export class FeedbackRelays {
  readonly #deps: CallDeps;
  readonly #log: Logger;
  readonly #open = new Set<FeedbackRelay>();
  #closed = false;

  constructor(deps: CallDeps, log: Logger) {
    this.#deps = deps;
    this.#log = log;
  }

  /** Implements FeedbackService: each receiver of an application is relayed to every tracker. */
  service(handlers: Handlers): Record<string, UntypedHandleCall> {
    return {
      WatchFeedback: handlers.duplex<WatchFeedbackRequest__Output, WatchFeedbackResponse>((call) => {
        if (this.#closed) throw new LtsError('DRAINING', 'this gateway is leaving; connect to another one');
        const relay = new FeedbackRelay(call, this.#deps, this.#log, () => this.#open.delete(relay));
        this.#open.add(relay);
      }) as UntypedHandleCall,
    };
  }

  /**
   * Tells all receivers to connect elsewhere. Resolves when the trackers have stored their acks, or after a timeout.
   */
  async leaveAll(): Promise<void> {
    this.#closed = true;
    await Promise.all([...this.#open].map((relay) => relay.leave()));
  }
}

/**
 * The receiver of an application. Results that it does not acknowledge are not acknowledged to the tracker either,
 * which sends them again.
 */
class FeedbackRelay {
  readonly #call: Call;
  readonly #deps: CallDeps;
  readonly #log: Logger;
  readonly #onClose: () => void;
  readonly #writer: StreamWriter<WatchFeedbackResponse>;
  /**
   * Tracker that last delivered a result, by feedback id and in order of arrival. The first ones were sent to the
   * application.
   */
  readonly #held = new Map<string, FeedbackStream>();
  readonly #queue: JobResult__Output[] = [];
  #inFlight = new Set<string>();
  #maxInFlight = 100;
  #streams: FeedbackStreams | undefined;
  readonly #master: MasterLease;
  /** Clock times that the application sent, newest last, with their arrival here. */
  #times: { sentAt: number; at: number }[] = [];
  #known = false;
  /** The hello, as long as no other frame has followed it. */
  #onlyHello: FeedbackHello__Output | null | undefined;
  /** Called during shutdown when no result is in flight any more. */
  #onSettled: (() => void) | undefined;
  #closed: Promise<void> | undefined;

  constructor(call: Call, deps: CallDeps, log: Logger, onClose: () => void) {
    this.#call = call;
    this.#deps = deps;
    this.#log = log;
    this.#onClose = onClose;
    this.#master = new MasterLease(deps.clock, () => undefined);
    this.#writer = new StreamWriter<WatchFeedbackResponse>(call, {
      clock: deps.clock,
      onStall: (error) => this.fail(error),
    });
    this.#writer.onDrain(() => this.#send());
    call.on('data', (frame: WatchFeedbackRequest__Output) => this.#onFrame(frame));
    call.on('error', () => void this.#close());
    call.on('cancelled', () => void this.#close());
    call.on('end', () => {
      if (this.#closed === undefined) void this.#close().then(() => this.#finish());
    });
  }

  /**
   * Stops delivering results, collects the acks of those in flight, and asks the receiver to leave. Resolves when the
   * trackers have stored the acks.
   */
  async leave(): Promise<void> {
    if (this.#closed === undefined && this.#inFlight.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = this.#deps.clock.after(ackTimeoutMs, resolve);
        this.#onSettled = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.fail(new LtsError('DRAINING', 'this gateway is leaving; connect to another one'));
    await this.#closed;
  }

  /** Ends the stream with an error. */
  fail(error: unknown): void {
    if (this.#closed !== undefined) return;
    void this.#close();
    failStream(this.#call as unknown as ServerDuplexStream<never, never>, error, this.#log);
  }

  #onFrame(request: WatchFeedbackRequest__Output): void {
    const { frame, hello, ack, alive } = request;
    if (this.#closed !== undefined) return;
    this.#onlyHello = hello;
    try {
      requireReadable(request);
      if (frame === 'hello' && hello && this.#streams === undefined) return this.#start(hello);
      if (frame === 'ack' && ack && this.#streams !== undefined) return this.#settle(ack.feedback_ids, ack.failures);
      if (frame === 'alive' && alive && this.#streams !== undefined) return this.#recordTime(alive.monotonic);
      throw new LtsError(
        'BAD_FRAME',
        this.#streams === undefined
          ? 'the first frame has to be hello'
          : `unexpected frame ${frame ?? '(empty)'}; after hello, send only ack`,
      );
    } catch (error) {
      this.fail(error);
    }
  }

  #start(hello: FeedbackHello__Output): void {
    const { submit_node_group: group, client_id: clientId, max_in_flight: max, master_token: claim, monotonic } = hello;
    if (!groupForm.test(group))
      throw invalidField(
        'submit_node_group',
        `submit_node_group is ${JSON.stringify(group.slice(0, 100))}; give 1 to 64 of the characters A-Z a-z 0-9 . _ : -`,
      );
    if (clientId.length > 128)
      throw invalidField('client_id', `client_id has ${clientId.length} characters; give at most 128`);
    if (max < 0 || max > 10_000)
      throw invalidField('max_in_flight', `max_in_flight is ${max}; give 1 to 10,000, or 0 for 100`);
    requireGroup(this.#call, group);
    this.#maxInFlight = max === 0 ? 100 : max;
    this.#recordTime(monotonic);
    this.#log.info('client.online', { group, clientId });
    this.#streams = new FeedbackStreams({
      ...this.#deps,
      log: this.#log,
      hello: { submit_node_group: group, client_id: clientId, max_in_flight: this.#maxInFlight, master_token: claim },
      onResults: (from, results) => this.#take(from, results),
      onMaster: (master) => this.#forwardMaster(master),
      masterToken: () => this.#master.token,
      clientTime: () => this.#times.at(-1)?.sentAt ?? 0,
      onOpen: () => this.#confirmHello(),
    });
  }

  /**
   * Forwards the master to the application, which is the member of the group. Its token is remembered for other
   * trackers.
   */
  #forwardMaster(master: GroupMaster__Output): void {
    if (this.#closed !== undefined || !this.#writer.ready) return;
    const heard = this.#localTimeOf(master.heard);
    if (heard !== undefined) this.#master.heard({ ...master, heard });
    this.#writer.write({ results: [], master });
  }

  #recordTime(sentAt: number): void {
    if (sentAt > 0) this.#times = [...this.#times.slice(1 - maxClockTimes), { sentAt, at: this.#master.time }];
  }

  /**
   * Returns the local arrival time of this application time: 0 if the application sends none, undefined if it is too
   * old.
   */
  #localTimeOf(heard: number): number | undefined {
    return heard === 0 ? 0 : this.#times.find(({ sentAt }) => sentAt === heard)?.at;
  }

  #confirmHello(): void {
    if (this.#known || !this.#writer.ready) return;
    this.#known = true;
    this.#writer.write({ results: [] });
  }

  #take(from: FeedbackStream, results: readonly JobResult__Output[]): void {
    for (const result of results) {
      // A repeat of a result in flight is not sent again. Only its ack goes to the new stream.
      if (!this.#held.has(result.feedback_id)) this.#queue.push(result);
      this.#held.set(result.feedback_id, from);
    }
    this.#send();
  }

  #send(): void {
    while (
      this.#closed === undefined &&
      this.#onSettled === undefined &&
      this.#writer.ready &&
      this.#queue.length > 0 &&
      this.#inFlight.size < this.#maxInFlight
    ) {
      const results: JobResult__Output[] = [];
      let bytes = 0;
      while (results.length < maxFrameResults && bytes < maxFrameBytes && this.#inFlight.size < this.#maxInFlight) {
        const result = this.#queue.shift();
        if (result === undefined) break;
        bytes += result.message.length + 300;
        this.#inFlight.add(result.feedback_id);
        results.push(result);
      }
      this.#known = true;
      this.#writer.write({ results });
    }
  }

  #settle(acked: readonly string[], failures: readonly { feedback_id: string; message: string }[]): void {
    for (const id of acked) this.#release(id)?.ack(id);
    for (const { feedback_id: id, message } of failures) this.#release(id)?.fail(id, message);
    if (this.#inFlight.size === 0) this.#onSettled?.();
    this.#send();
  }

  #release(id: string): FeedbackStream | undefined {
    if (!this.#inFlight.delete(id)) return undefined;
    const from = this.#held.get(id);
    this.#held.delete(id);
    return from;
  }

  /** Ends the stream. A caller whose only frame was a plain hello first sees the results that wait. */
  async #finish(): Promise<void> {
    try {
      if (this.#onlyHello?.monotonic === 0) {
        const request = { submit_node_group: this.#onlyHello.submit_node_group };
        const { entries } = await callOwner(this.#deps, 'AdminService/ListFeedback', request, listTimeoutMs);
        if (entries.length > 0) this.#call.write({ waiting: entries.flatMap(({ result }) => result ?? []) });
      }
    } catch (error) {
      // A receiver that was registered only wants to leave.
      if (!this.#known) return failStream(this.#call as never, error, this.#log);
    }
    this.#call.end();
  }

  /** Closes the relay. Resolves when the trackers have stored the application's acks. */
  #close(): Promise<void> {
    this.#closed ??= this.#leaveTrackers();
    return this.#closed;
  }

  async #leaveTrackers(): Promise<void> {
    this.#onSettled?.();
    this.#writer.close();
    this.#master.close();
    await this.#streams?.close();
    this.#onClose();
  }
}
