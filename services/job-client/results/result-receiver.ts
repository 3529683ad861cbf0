import { inCleanContext } from '../../../shared/clean-context.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { JobResult__Output } from '../../../shared/grpc/generated/lts/v1/JobResult.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { FeedbackStream } from './feedback-stream.ts';
import { type ReceiverDeps, FeedbackStreams } from './feedback-streams.ts';

/** The final result of one job. Delivered at least once: `feedback_id` is the same at every delivery. */
export type JobResult = JobResult__Output;

/**
 * Handler of one result. The result is acknowledged when the handler returns or resolves, and redelivered if it throws.
 */
export type ResultHandler = (result: JobResult) => unknown;

/** A subscription to results. */
export interface ResultSubscription extends AsyncDisposable {
  /**
   * Stops receiving, waits for running handlers (at most 10 s) and sends their acknowledgements. Resolves when these
   * are stored, or after 3 s.
   */
  close(): Promise<void>;
}

/** Runs the handler for incoming results, a limited number at once, and acknowledges each result after it. */
export class ResultReceiver {
  readonly #handler: ResultHandler;
  readonly #maxRunning: number;
  readonly #clock: Clock;
  readonly #streams: FeedbackStreams;
  /** Stream that last delivered a result, by feedback id. A repeat does not start a second handler. */
  readonly #held = new Map<string, FeedbackStream>();
  readonly #queue: JobResult[] = [];
  #running = 0;
  #closed = false;
  readonly #idle: (() => void)[] = [];
  readonly #testWatch: Timer | undefined;

  constructor(deps: Omit<ReceiverDeps, 'onResults'>, handler: ResultHandler, maxRunning: number) {
    this.#handler = handler;
    this.#maxRunning = maxRunning;
    this.#clock = deps.clock;
    this.#testWatch = deps.clock.test?.watch(() => (this.#running > 0 ? ['a handler of onResult'] : []));
    this.#streams = new FeedbackStreams({ ...deps, onResults: (from, results) => this.#take(from, results) });
  }

  /**
   * Starts no more handlers, waits up to `graceMs` for the running ones, sends their acks, waits until the trackers
   * have stored them, and leaves.
   */
  async close(graceMs = 10_000): Promise<void> {
    this.#closed = true;
    this.#queue.length = 0;
    this.#testWatch?.cancel();
    if (this.#running > 0) {
      const timer = this.#clock.after(graceMs, () => this.#wakeIdle());
      await new Promise<void>((resolve) => this.#idle.push(resolve));
      timer.cancel();
    }
    await this.#streams.close();
  }

  #wakeIdle(): void {
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  #take(from: FeedbackStream, results: readonly JobResult[]): void {
    for (const result of results) {
      if (!this.#held.has(result.feedback_id)) this.#queue.push(result);
      this.#held.set(result.feedback_id, from);
    }
    this.#runNext();
  }

  #runNext(): void {
    while (!this.#closed && this.#running < this.#maxRunning) {
      const result = this.#queue.shift();
      if (result === undefined) return;
      this.#running++;
      void this.#run(result);
    }
  }

  async #run(result: JobResult): Promise<void> {
    const id = result.feedback_id;
    try {
      await inCleanContext(this.#handler, result);
      this.#held.get(id)?.ack(id);
    } catch (error) {
      this.#held.get(id)?.fail(id, messageOf(error));
    }
    this.#held.delete(id);
    this.#running--;
    this.#runNext();
    if (this.#running === 0) this.#wakeIdle();
  }
}
