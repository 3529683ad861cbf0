import { endedFeedError, mayBeIgnored, type RunFeed } from './run-feed.ts';

/** The values of one try of a durable step. The first one gets the mark. */
export class TryFeed {
  readonly #context: { readonly feed: RunFeed };
  readonly #step: string;
  #hasEmitted = false;
  #hasEnded = false;

  constructor(context: { readonly feed: RunFeed }, step: string) {
    this.#context = context;
    this.#step = step;
  }

  readonly emit = (value: unknown): Promise<void> => {
    if (this.#hasEnded) return mayBeIgnored(Promise.reject(endedFeedError(`step ${this.#step}`)));
    const taken = this.#context.feed.emit(value, this.#step, !this.#hasEmitted);
    this.#hasEmitted = true;
    return taken;
  };

  isOf(context: object): boolean {
    return context === this.#context;
  }

  /** Refuses further values. Returns the wait for the store, if there were any. */
  end(): Promise<void> | undefined {
    this.#hasEnded = true;
    return this.#hasEmitted ? this.#context.feed.sink.flush() : undefined;
  }
}
