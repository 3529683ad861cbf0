import { LtsError } from '../../../shared/errors/lts-error.ts';
import { type FeedValue, fullWeight, maxFeedsPerCall, weightOf } from '../../../shared/feed/feed-limits.ts';
import type { EmitBatch } from '../../../shared/grpc/generated/lts/v1/EmitBatch.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import type { Run } from '../run/run.ts';
import type { FeedSink } from './run-feed.ts';

/** The values of one attempt that are not stored yet. */
class Unsent implements FeedSink {
  readonly run: Run;
  readonly closed = new AbortController();
  readonly #onValue: (unsent: Unsent) => void;
  #values: FeedValue[] = [];
  #stored = 0;
  /** Calls of `flush`, each with the number of its last value. */
  #flushes: (PromiseWithResolvers<void> & { last: number })[] = [];

  constructor(run: Run, onValue: (unsent: Unsent) => void) {
    this.run = run;
    this.#onValue = onValue;
  }

  get isEmpty(): boolean {
    return this.#values.length === 0;
  }

  add(value: FeedValue): void {
    this.closed.signal.throwIfAborted();
    this.#values.push(value);
    this.#onValue(this);
  }

  flush(): Promise<void> {
    if (this.#stored < 0) return Promise.reject(this.closed.signal.reason as Error);
    if (this.isEmpty) return Promise.resolve();
    const flush = { ...Promise.withResolvers<void>(), last: this.#stored + this.#values.length };
    this.#flushes.push(flush);
    return flush.promise;
  }

  close(reason: Error): void {
    this.closed.abort(reason);
    if (this.isEmpty) return;
    this.#values = [];
    // A negative count marks the loss for later flushes.
    this.#stored = -1;
    for (const { reject } of this.#flushes.splice(0)) reject(reason);
  }

  /** Returns the next values, until they have used up `room`. */
  batch(room: { weight: number }): EmitBatch & { values: FeedValue[] } {
    let count = 0;
    while (count < this.#values.length && room.weight > 0) room.weight -= weightOf(this.#values[count++] as FeedValue);
    const { instanceId, fencingToken } = this.run.facts;
    const values = this.#values.slice(0, count);
    return { instance_id: instanceId, fencing_token: fencingToken, first_number: this.#stored + 1, values };
  }

  markStored(count: number): void {
    if (this.closed.signal.aborted) return;
    this.#values.splice(0, count);
    this.#stored += count;
    for (const { last, resolve } of this.#flushes) if (last <= this.#stored) resolve();
    this.#flushes = this.#flushes.filter(({ last }) => last > this.#stored);
  }
}

/** Sends the values of all runs of a worker. One call is in flight, and the next has what came meanwhile. */
export class FeedSender {
  readonly #calls: Pick<OwnerCalls, 'call' | 'clock'>;
  /** Attempts with unsent values, in the order of their turns. */
  readonly #waiting = new Set<Unsent>();
  #isSending = false;

  constructor(calls: Pick<OwnerCalls, 'call' | 'clock'>) {
    this.#calls = calls;
  }

  readonly open = (run: Run): FeedSink => new Unsent(run, this.#onValue);

  readonly #onValue = (unsent: Unsent): void => {
    this.#waiting.add(unsent);
    if (this.#isSending) return;
    this.#isSending = true;
    this.#calls.clock.soon(() => void this.#sendAll());
  };

  async #sendAll(): Promise<void> {
    while (this.#waiting.size > 0) {
      const room = { weight: fullWeight };
      const turn = new Map<Unsent, ReturnType<Unsent['batch']>>();
      for (const unsent of this.#waiting) {
        if (room.weight <= 0 || turn.size === maxFeedsPerCall) break;
        this.#waiting.delete(unsent);
        if (!unsent.isEmpty) turn.set(unsent, unsent.batch(room));
      }
      await this.#send(turn);
    }
    this.#isSending = false;
  }

  async #send(turn: ReadonlyMap<Unsent, ReturnType<Unsent['batch']>>): Promise<void> {
    const attempts = [...turn.keys()];
    if (attempts[0] === undefined) return;
    const givenUp = new AbortController();
    const onClosed = (): void => {
      if (attempts.every(({ closed }) => closed.signal.aborted)) givenUp.abort();
    };
    for (const { closed } of attempts) closed.signal.addEventListener('abort', onClosed);
    try {
      const request = { node_group: attempts[0].run.job.nodeGroup, batches: [...turn.values()] };
      const { answers } = await this.#calls.call(givenUp.signal, 'JobService/Emit', request);
      for (const [i, unsent] of attempts.entries()) {
        const { reason = '', message = '' } = answers[i] ?? {};
        if (reason === '') unsent.markStored(turn.get(unsent)?.values.length ?? 0);
        else unsent.close(new LtsError(reason === 'ATTEMPT_OVER' ? reason : 'INVALID_ARGUMENT', message));
        if (!unsent.isEmpty) this.#waiting.add(unsent);
      }
    } catch (error) {
      for (const unsent of attempts) unsent.close(error as Error);
    } finally {
      for (const { closed } of attempts) closed.signal.removeEventListener('abort', onClosed);
    }
  }
}
