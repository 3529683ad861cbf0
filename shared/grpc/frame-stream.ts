import { type ClientDuplexStream, Metadata, status, type StatusObject } from '@grpc/grpc-js';
import { mayBeStoredKey, ownerKey, reasonKey } from '../errors/grpc-status.ts';
import type { SubmitError__Output } from './generated/lts/v1/SubmitError.ts';
import type { Clock, Timer } from '../time/clock.ts';

/** Time without batches after which a call is ended. An open one keeps the process alive. */
const idleMs = 2_000;
/** Age at which a call gets no more batches, so that a load balancer can choose again. */
const maxCallAgeMs = 60_000;

type Reply = { number: number; error: SubmitError__Output | null };

/** A batch without a reply. */
interface PendingBatch {
  resolve: (answer: object) => void;
  reject: (error: StatusObject) => void;
  timer: Timer;
}

/** One call with its batches. */
interface OpenCall {
  call: ClientDuplexStream<object, Reply>;
  waiting: Map<number, PendingBatch>;
  openedAt: number;
  usedAt: number;
}

/**
 * Sends batches to one address over a streaming call that stays open while it is in use.
 *
 * On failure: batches without a reply are rejected. Whether they were stored is unknown, so callers send the same
 * again.
 */
export class FrameStream<Request extends object, Answer> {
  readonly #openCall: () => OpenCall['call'];
  readonly #clock: Clock;
  #open: OpenCall | undefined;
  #number = 0;

  constructor(openCall: () => ClientDuplexStream<object, Reply>, clock: Clock) {
    this.#openCall = openCall;
    this.#clock = clock;
  }

  /** Sends a batch. Rejects with the status of the call, or of the batch. */
  async send(request: Request, limitMs: number): Promise<Answer> {
    return (await this.#sendOn(this.#current(), request, limitMs)) as Answer;
  }

  close(): void {
    this.#open?.call.cancel();
    this.#open = undefined;
  }

  #sendOn(open: OpenCall, request: Request, limitMs: number): Promise<object> {
    const { call, waiting } = open;
    const number = ++this.#number;
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(limitMs, () => {
        waiting.delete(number);
        reject(statusOf(status.DEADLINE_EXCEEDED, 'Deadline exceeded'));
        // The node may be frozen. A load balancer chooses again only for a new call, and nobody would end this one.
        if (this.#open === open) this.#end();
        if (waiting.size === 0) call.cancel();
      });
      waiting.set(number, { resolve, reject, timer });
      call.write({ ...request, number });
    });
  }

  #current(): OpenCall {
    const now = this.#clock.monotonic();
    if (this.#open !== undefined && now - this.#open.openedAt > maxCallAgeMs) this.#end();
    const open = (this.#open ??= this.#start(now));
    open.usedAt = now;
    return open;
  }

  /** Sends no more batches over the call. Those without a reply still get theirs. */
  #end(): void {
    this.#open?.call.end();
    this.#open = undefined;
  }

  #start(now: number): OpenCall {
    const call = this.#openCall();
    const open: OpenCall = { call, waiting: new Map(), openedAt: now, usedAt: now };
    let isServed = false;
    call.on('metadata', () => (isServed = true));
    call.on('data', (reply: Reply) => settle(open, reply));
    const fail = (why: StatusObject): void => {
      if (this.#open === open) this.#open = undefined;
      for (const { timer, reject } of open.waiting.values()) {
        timer.cancel();
        reject(why);
      }
      open.waiting.clear();
    };
    // The last replies may come after the status, but before the end.
    call.on('end', () => fail(statusOf(status.UNAVAILABLE, 'the node ended the stream')));
    call.on('error', (why: StatusObject) => {
      // The reason for which a served stream ends, such as a revoked token, says nothing about its batches.
      if (isServed) why.metadata.set(mayBeStoredKey, 'true');
      fail(why);
    });
    this.#endWhenIdle(open);
    return open;
  }

  #endWhenIdle(open: OpenCall): void {
    const checkIdle = (): void => {
      if (this.#open !== open) return;
      const idle = open.waiting.size > 0 ? 0 : this.#clock.monotonic() - open.usedAt;
      if (idle >= idleMs) this.#end();
      else this.#clock.after(idleMs - idle, checkIdle, { unref: true });
    };
    this.#clock.after(idleMs, checkIdle, { unref: true });
  }
}

function settle({ waiting }: OpenCall, { number, error, ...answer }: Reply): void {
  const batch = waiting.get(number);
  if (batch === undefined) return;
  waiting.delete(number);
  batch.timer.cancel();
  if (error === null) batch.resolve(answer);
  else batch.reject(statusIn(error));
}

/** Converts the error of a batch to the status with which a unary call would have failed. */
function statusIn({ code, message, reason, owner }: SubmitError__Output): StatusObject {
  const failed = statusOf(code, message);
  if (reason !== '') failed.metadata.set(reasonKey, reason);
  if (owner !== '') failed.metadata.set(ownerKey, owner);
  return failed;
}

function statusOf(code: status, details: string): StatusObject {
  return { code, details, metadata: new Metadata() };
}
