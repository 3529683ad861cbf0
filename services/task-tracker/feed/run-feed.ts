import { LtsError } from '../../../shared/errors/lts-error.ts';
import { bytesAfter, type FeedValue, fullWeight, weightOf } from '../../../shared/feed/feed-limits.ts';
import { plainJson } from '../../../shared/text/plain-json.ts';

/** Takes the values of one attempt to the store. */
export interface FeedSink {
  /** Throws the error that has ended the feed. */
  add(value: FeedValue): void;
  /** Resolves when all values so far are stored. */
  flush(): Promise<void>;
  /** Gives up the values that are not stored yet, and refuses further ones. */
  close(reason: Error): void;
}

const done = Promise.resolve();

/** The feed of one attempt, as its runner sees it: checks, marks and back pressure. */
export class RunFeed {
  readonly sink: FeedSink;
  #usedBytes = 0;
  /** Weight of the values since the last wait for the store. */
  #weight = 0;

  constructor(sink: FeedSink) {
    this.sink = sink;
  }

  /**
   * Throws for a value that is no JSON or beyond a limit. The promise waits for the store once in each MiB, and rejects
   * if the feed has ended.
   */
  emit(given: unknown, step = '', begins = false): Promise<void> {
    const json = typeof given === 'string' ? JSON.stringify(given) : plainJson(given, 'the emitted value');
    if (json === '') throw new LtsError('INVALID_ARGUMENT', 'cannot emit undefined; give a JSON value');
    const value = { json, step, begins };
    const usedBytes = bytesAfter(this.#usedBytes, value);
    try {
      this.sink.add(value);
    } catch (error) {
      return mayBeIgnored(Promise.reject(error));
    }
    this.#usedBytes = usedBytes;
    this.#weight += weightOf(value);
    if (this.#weight < fullWeight) return done;
    this.#weight = 0;
    return mayBeIgnored(this.sink.flush());
  }
}

/** Keeps a rejection from ending the process, since a callback may go on emitting after a cancel, and cannot await. */
export function mayBeIgnored(emitted: Promise<void>): Promise<void> {
  emitted.catch(() => undefined);
  return emitted;
}

export function endedFeedError(what: string): LtsError {
  return new LtsError('ATTEMPT_OVER', `cannot emit: ${what} has ended; await the work that emits`);
}
