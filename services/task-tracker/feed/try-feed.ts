import { endedFeedError, mayBeIgnored, type RunFeed } from './run-feed.ts';

/** The values of one try of a durable step. */
export class TryFeed {
  readonly #context: { readonly feed: RunFeed };
  readonly #step: string;
  #hasEmitted = false;
  #hasEnded = false;

  /** @param earlier the feed of the try before, if that was in this attempt */
  constructor(context: { readonly feed: RunFeed }, step: string, earlier?: TryFeed) {
    this.#context = context;
    this.#step = step;
    if (earlier !== undefined && earlier.#hasEmitted) context.feed.startOver(step);
  }

  readonly emit = (value: unknown): Promise<void> => {
    if (this.#hasEnded) return mayBeIgnored(Promise.reject(endedFeedError(`step ${this.#step}`)));
    this.#hasEmitted = true;
    return this.#context.feed.emit(value, this.#step);
  };

  /** See `RunFeed.unseenRefusal`. */
  get unseenRefusal(): Error | undefined {
    return this.#hasEmitted ? this.#context.feed.unseenRefusal(this.#step) : undefined;
  }

  isOf(context: object): boolean {
    return context === this.#context;
  }

  /** Refuses further values. Returns the wait for the store, if there were any. */
  end(): Promise<void> | undefined {
    this.#hasEnded = true;
    return this.#hasEmitted ? this.#context.feed.sink.flush() : undefined;
  }
}
