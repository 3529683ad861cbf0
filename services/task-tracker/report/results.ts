import type { ResultRefusal__Output } from '../../../shared/grpc/generated/lts/v1/ResultRefusal.ts';
import type { ResultsAck__Output } from '../../../shared/grpc/generated/lts/v1/ResultsAck.ts';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { type Attempt, type Attempts, keyOf } from '../session/attempts.ts';
import type { ResultStore, StoredResult } from './result-store.ts';

/** Time after which an unacknowledged result goes to the FailStore, in milliseconds. */
const storeAfterMs = 1_000;
const sweepIntervalMs = 250;
const maxLinesPerFrame = 1_000;
const maxCharsPerFrame = 256 * 1024;
/** Maximum unacknowledged results; beyond it the worker takes no more work. */
const maxUnackedResults = 10_000;
const maxUnackedChars = 32 * 1024 * 1024;

/** The stream that results go to. */
export interface ResultStream {
  readonly closed: boolean;
}

export interface ResultsDeps {
  attempts: Attempts;
  store: ResultStore;
  clock: Clock;
  log: Logger;
  /** Called when results must be sent again. */
  onWaiting(): void;
}

/*
 * The results of this worker: a result is kept until a tracker has settled it, first in memory, then, when no ack came
 * within a second, in the FailStore as well.
 *
 * waiting → in flight (sent as part of a numbered frame) → settled
 *    ▲           │ refused LOADING or NOT_OWNER: after a pause; a new stream or a new Owns: at once, all of them
 *    └───────────┘
 *
 * Results go to one stream, the home: the newest one that was told what this worker has. Acks of older frames and
 * streams still count, because they settle attempts and not places in a queue.
 *
 * A full first frame of a stream is sent alone until it is acknowledged. A proxy that ends each stream after some amount
 * of data would otherwise cut off every ack, and the same results would be sent forever.
 */
export class Results {
  readonly #deps: ResultsDeps;
  /** Unacknowledged attempts, oldest first. */
  readonly #unacked = new Set<Attempt>();
  #unackedChars = 0;
  #waiting: Attempt[] = [];
  #at = 0;
  readonly #inFlight = new Map<ResultStream, Map<number, Attempt[]>>();
  #home: ResultStream | undefined;
  #sequence = 0;
  #awaitsFirstAck = false;
  #deferred: Attempt[] = [];
  #refusedInARow = 0;
  #retry: Timer | undefined;
  #sweep: Timer | undefined;
  /** Settled results that are still in the FailStore. They are deleted together. */
  #toForget: TaskResult[] = [];

  constructor(deps: ResultsDeps) {
    this.#deps = deps;
    this.takeStored(0);
  }

  /** Sends the results of other incarnations that were added to the FailStore after `afterSeq`, like its own. */
  takeStored(afterSeq: number): void {
    for (const result of this.#deps.store.load(afterSeq)) this.#restore(result);
  }

  /** Whether results of another incarnation are not settled yet. */
  owes(incarnation: string): boolean {
    for (const { handle, result } of this.#unacked)
      if (handle === 0 && result?.incarnation === incarnation) return true;
    return false;
  }

  get unacked(): number {
    return this.#unacked.size;
  }

  /** The attempts whose results are not acknowledged, oldest first. */
  get unackedAttempts(): Attempt[] {
    return [...this.#unacked];
  }

  /** Whether too many results are unacknowledged to take more work. */
  get overloaded(): boolean {
    return this.#unacked.size >= maxUnackedResults || this.#unackedChars >= maxUnackedChars;
  }

  /** Whether nothing large may be sent, because the full first frame is not acknowledged yet. */
  get awaitsFirstAck(): boolean {
    return this.#awaitsFirstAck;
  }

  add(attempt: Attempt, result: TaskResult): void {
    attempt.result = result;
    attempt.finishedAt = this.#deps.clock.monotonic();
    this.#unacked.add(attempt);
    this.#unackedChars += sizeOf(result);
    this.#waiting.push(attempt);
    this.#armSweep();
  }

  /** Sends results to this stream from now on, and resends all unacknowledged ones. */
  setHome(stream: ResultStream): void {
    if (this.#home !== stream) this.#sequence = 0;
    this.#home = stream;
    this.#awaitsFirstAck = false;
    this.#deferred = [];
    this.#waiting = [...this.#unacked];
    this.#at = 0;
  }

  /** Resends the result of an attempt whose task a tracker has sent again. */
  sendAgain(attempt: Attempt): void {
    if (this.#unacked.has(attempt)) this.#waiting.push(attempt);
  }

  closed(stream: ResultStream): void {
    this.#inFlight.delete(stream);
    if (this.#home === stream) this.#home = undefined;
  }

  nextFrame(stream: ResultStream): WorkRequest | undefined {
    if (stream !== this.#home || this.#awaitsFirstAck || this.#at === this.#waiting.length) return undefined;
    const taken: Attempt[] = [];
    const results: TaskResult[] = [];
    const predecessors = new Set<string>();
    let chars = 0;
    while (this.#at < this.#waiting.length && results.length < maxLinesPerFrame && chars < maxCharsPerFrame) {
      const attempt = this.#waiting[this.#at++] as Attempt;
      if (attempt.settled || attempt.result === undefined) continue;
      taken.push(attempt);
      results.push(attempt.result);
      if (attempt.handle === 0) predecessors.add(attempt.result.incarnation ?? '');
      chars += sizeOf(attempt.result);
    }
    if (this.#at === this.#waiting.length) {
      this.#waiting = [];
      this.#at = 0;
    }
    if (taken.length === 0) return undefined;
    const sequence = ++this.#sequence;
    this.#awaitsFirstAck = sequence === 1 && chars >= maxCharsPerFrame;
    const frames = this.#inFlight.getOrInsertComputed(stream, () => new Map());
    frames.set(sequence, taken);
    return { results: { sequence, results, predecessors: [...predecessors] } };
  }

  ack(stream: ResultStream, ack: ResultsAck__Output): void {
    const frames = this.#inFlight.get(stream);
    const sent = frames?.get(ack.sequence);
    if (sent === undefined) return;
    frames?.delete(ack.sequence);
    if (stream === this.#home) this.#awaitsFirstAck = false;
    const refusals =
      ack.refusals.length === 0
        ? undefined
        : new Map(ack.refusals.map((refusal) => [keyOf(refusal.instance_id, refusal.attempt), refusal]));
    let again = 0;
    for (const attempt of sent) {
      const refusal = refusals?.get(attempt.key);
      if (refusal !== undefined && isTemporary(refusal)) {
        if (!attempt.settled) this.#deferred.push(attempt);
        again++;
      } else this.#settle(attempt, refusal);
    }
    if (again > 0) this.#retryLater();
    else this.#refusedInARow = 0;
  }

  /** Writes all unacknowledged results to the FailStore. */
  storeAll(): void {
    this.#store([...this.#unacked].filter((attempt) => !attempt.stored));
    this.#forgetSettled();
  }

  close(): void {
    this.#retry?.cancel();
    this.#sweep?.cancel();
    this.storeAll();
  }

  #restore({ addedParts, ...result }: StoredResult): void {
    const { instance_id: id = '', attempt: number = 0 } = result;
    // The run in this process reports the attempt itself; the stored copy stays in the FailStore.
    if (this.#deps.attempts.byKey(keyOf(id, number)) !== undefined) return;
    const attempt = this.#deps.attempts.addWithoutRun(id, number);
    attempt.result = result;
    attempt.stored = true;
    attempt.addedParts = addedParts === true;
    this.#unacked.add(attempt);
    this.#unackedChars += sizeOf(result);
    this.#waiting.push(attempt);
  }

  #settle(attempt: Attempt, refusal: ResultRefusal__Output | undefined): void {
    if (attempt.settled || attempt.result === undefined) return;
    if (refusal !== undefined)
      this.#deps.log.debug('run.late', {
        instanceId: attempt.instanceId,
        attempt: attempt.attempt,
        reason: refusal.reason,
      });
    this.#unacked.delete(attempt);
    this.#unackedChars -= sizeOf(attempt.result);
    this.#deps.attempts.forget(attempt);
    if (!attempt.stored) return;
    this.#toForget.push(attempt.result);
    this.#armSweep();
  }

  #retryLater(): void {
    if (this.#retry !== undefined) return;
    this.#retry = this.#deps.clock.after(
      backoffMs(this.#refusedInARow++, 200, 2_000),
      () => {
        this.#retry = undefined;
        this.#waiting.push(...this.#deferred);
        this.#deferred = [];
        this.#deps.onWaiting();
      },
      { unref: true },
    );
  }

  #armSweep(): void {
    if (this.#sweep !== undefined) return;
    this.#sweep = this.#deps.clock.after(
      sweepIntervalMs,
      () => {
        this.#sweep = undefined;
        const before = this.#deps.clock.monotonic() - storeAfterMs;
        const old: Attempt[] = [];
        let young = false;
        for (const attempt of this.#unacked) {
          if (attempt.stored) continue;
          young = attempt.finishedAt > before;
          if (young) break;
          old.push(attempt);
        }
        const failed = !this.#store(old);
        this.#forgetSettled();
        if (young || failed) this.#armSweep();
      },
      { unref: true },
    );
  }

  #store(attempts: readonly Attempt[]): boolean {
    if (attempts.length === 0) return true;
    const results = attempts.flatMap(({ result, addedParts }) =>
      result ? { ...result, ...(addedParts && { addedParts }) } : [],
    );
    if (!this.#deps.store.keep(results)) return false;
    for (const attempt of attempts) attempt.stored = true;
    return true;
  }

  #forgetSettled(): void {
    if (this.#toForget.length === 0) return;
    this.#deps.store.forget(this.#toForget);
    this.#toForget = [];
  }
}

function isTemporary({ reason }: ResultRefusal__Output): boolean {
  return reason !== 'REFUSAL_REASON_STALE' && reason !== 'REFUSAL_REASON_UNKNOWN';
}

function sizeOf(result: TaskResult): number {
  let chars = ((result.result ?? result.message)?.length ?? 0) + 200;
  if (result.logs) for (const { text = '' } of result.logs) chars += text.length + 20;
  return chars;
}
