import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { FeedValue } from '../../../shared/feed/feed-limits.ts';
import type { FeedSink } from './run-feed.ts';

/** Messages of a feed from a runner's own thread. */
export type FromThreadFeed = { kind: 'emit'; value: FeedValue } | { kind: 'flush' };

/** The answer to a `flush`. */
export interface Flushed {
  kind: 'flushed';
  error?: string;
}

/** The sink in a runner's own thread. It posts each value at once, because the runner may never yield to its event loop. */
export class ThreadSink implements FeedSink {
  readonly #post: (message: FromThreadFeed) => void;
  readonly #flushes: PromiseWithResolvers<void>[] = [];
  #closedBy: Error | undefined;

  constructor(post: (message: FromThreadFeed) => void) {
    this.#post = post;
  }

  add(value: FeedValue): void {
    if (this.#closedBy) throw this.#closedBy;
    this.#post({ kind: 'emit', value });
  }

  flush(): Promise<void> {
    const flush = Promise.withResolvers<void>();
    this.#flushes.push(flush);
    this.#post({ kind: 'flush' });
    return flush.promise;
  }

  close(reason: Error): void {
    this.#closedBy ??= reason;
  }

  flushed({ error }: Flushed): void {
    const flush = this.#flushes.shift();
    if (error === undefined) return flush?.resolve();
    this.close(new Error(error));
    flush?.reject(this.#closedBy);
  }
}

/** Passes a message of a runner's thread on to the sink of the main thread. */
export function takeFromThread(sink: FeedSink, message: FromThreadFeed, reply: (flushed: Flushed) => void): void {
  const fail = (error: unknown): void => reply({ kind: 'flushed', error: messageOf(error) });
  if (message.kind === 'flush') return void sink.flush().then(() => reply({ kind: 'flushed' }), fail);
  try {
    sink.add(message.value);
  } catch {
    // The next flush tells the thread.
  }
}
