import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { bytesAfter, type FeedValue, fullWeight, weightOf } from '../../../shared/feed/feed-limits.ts';
import { plainJson } from '../../../shared/text/plain-json.ts';
import { PromiseUse } from '../durable/promise-use.ts';
import { DoNotRetry } from '../run/outcome.ts';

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
  /** The first refused value of each step whose promise may be unseen. */
  readonly #refusals = new Map<string, { error: DoNotRetry; use: PromiseUse }>();
  /** The steps whose last try in this attempt has emitted. */
  readonly #shownSteps = new Set<string>();

  constructor(sink: FeedSink) {
    this.sink = sink;
  }

  /**
   * Never throws. The promise waits for the store once in each MiB. It rejects if the feed has ended, and with DoNotRetry
   * for a value that is no JSON or beyond a limit.
   */
  emit(given: unknown, step = ''): Promise<void> {
    try {
      const value = { json: jsonOf(given), step, begins: step !== '' && !this.#shownSteps.has(step) };
      const taken = this.#add(value, bytesAfter(this.#usedBytes, value));
      this.#shownSteps.add(step);
      return taken;
    } catch (cause) {
      const error = new DoNotRetry(messageOf(cause), { cause });
      const use = new PromiseUse(() => undefined);
      if (this.unseenRefusal(step) === undefined) this.#refusals.set(step, { error, use });
      return use.watch(mayBeIgnored(Promise.reject(error)));
    }
  }

  /** Withdraws the values of an earlier try of a step in this attempt. The JobTracker does so between attempts. */
  startOver(step: string): void {
    this.#refusals.delete(step);
    if (this.#shownSteps.delete(step)) void this.#add({ json: '', step, begins: true }, this.#usedBytes);
  }

  /** Returns the error of a refused value whose promise nobody has used. It must fail the step or the run. */
  unseenRefusal(step = ''): DoNotRetry | undefined {
    const refusal = this.#refusals.get(step);
    return refusal?.use.isAwaited ? undefined : refusal?.error;
  }

  #add(value: FeedValue, usedBytes: number): Promise<void> {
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

/** Streams of models have errors among their values. The stack stays out, because feeds are passed on to browsers. */
function jsonOf(given: unknown): string {
  if (typeof given === 'string') return JSON.stringify(given);
  const json = plainJson(given, 'the emitted value', undefined, undefined, ({ name, message }) => ({ name, message }));
  if (!json) throw new LtsError('INVALID_ARGUMENT', 'cannot emit undefined; give a JSON value');
  return json;
}

/** Keeps a rejection from ending the process, since a callback may go on emitting after a cancel, and cannot await. */
export function mayBeIgnored(emitted: Promise<void>): Promise<void> {
  emitted.catch(() => undefined);
  return emitted;
}

export function endedFeedError(what: string): LtsError {
  return new LtsError('ATTEMPT_OVER', `cannot emit: ${what} has ended; await the work that emits`);
}
