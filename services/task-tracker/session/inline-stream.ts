import type { Clock } from '../../../shared/time/clock.ts';
import type { ThreadSettings, ToStream } from './messages.ts';
import { type ServedWorker, serveWorker } from './serve-worker.ts';
import type { StreamListener, StreamSide } from './stream-thread.ts';

/** The streams of a worker on the thread of its runners. Each message still waits for a turn of the event loop. */
export class InlineStream implements StreamSide {
  readonly #clock: Clock;
  readonly #worker: ServedWorker | undefined;
  #waiting: ToStream[] = [];
  #isEnded = false;

  constructor(settings: ThreadSettings, clock: Clock, listener: Pick<StreamListener, 'take'>) {
    this.#clock = clock;
    this.#worker = serveWorker(settings, clock, (message) => clock.soon(() => this.#isEnded || listener.take(message)));
  }

  post(message: ToStream): void {
    if (this.#waiting.push(message) === 1) this.#clock.soon(() => this.#deliver());
  }

  /** No abort can arrive while runners have the thread. */
  catchUp(): void {}

  async end(): Promise<void> {
    this.#isEnded = true;
    this.#worker?.abandon();
  }

  #deliver(): void {
    const messages = this.#waiting;
    this.#waiting = [];
    if (this.#isEnded) return;
    for (const message of messages) this.#worker?.take(message);
    this.#worker?.pump();
  }
}
