import { completed } from '../run/lazy-result.ts';
import { formatInstant } from '../../../shared/schedule/instant.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { firstOf, maxErrorCharacters } from '../report/first-of.ts';
import { DoNotRetry, Outcome } from '../run/outcome.ts';
import { RunAborted, type RunnerContext } from '../run/runner.ts';
import { messageOfError } from '../run/error-text.ts';
import type { CheckedStream, StreamKey } from './stream-options.ts';

/** An item with its key. Without a `key` option, every item gets a unique one. */
interface Entry {
  key: StreamKey | symbol;
  item: unknown;
}

interface Failure {
  text: string;
  /** Monotonic time after which the item may be retried. */
  until: number;
}

const repeatWarning =
  'fetch has returned only items that were just processed; process must record that an item is done';
/** Maximum sleep before the clock is checked again, since it may be set meanwhile. */
const maxSleepMs = 60_000;

/**
 * One run of a stream. Its threads take items from one pool. Sleeping outside the windows, waiting for the last items
 * and fetching are shared steps: one thread begins them and all others wait. So there is never more than one fetch, and
 * the run holds only its items and those in progress.
 */
export class StreamRun {
  /** May call `update`. */
  beforeStep: (() => Promise<void> | undefined) | undefined;
  #stream: CheckedStream;
  /** The threads that have not ended. */
  readonly #threads = new Set<{ ended?: Promise<void> }>();
  readonly #context: RunnerContext;
  readonly #clock: Clock;
  #pool: readonly Entry[] = [];
  /** Number of items taken from the pool. */
  #taken = 0;
  #step: Promise<void> | undefined;
  readonly #inProgress = new Set<Entry['key']>();
  /** Ends the current pause. Undefined outside of one. */
  #wake: (() => void) | undefined;
  /** Items that are skipped because they have failed. */
  readonly #failed = new Map<Entry['key'], Failure>();
  /** Keys of items that were processed, until a fetch comes without them. */
  #done = new Set<Entry['key']>();
  #hasWarned = false;
  /** Whether the run has paused because a fetch had only processed items, and has had no new one since. */
  #hasPausedForRepeats = false;
  #processed = 0;
  /** Whether a retry of the run may help. */
  #isRetryable = false;
  #isOver = false;
  /** The error that ended the run early. */
  #fatal: { error: unknown } | undefined;

  constructor(stream: CheckedStream, context: RunnerContext, clock: Clock) {
    this.#stream = stream;
    this.#context = context;
    this.#clock = clock;
  }

  /**
   * Processes the stream and resolves with a summary. Rejects if items have failed, after a failed fetch, and on an
   * abort.
   */
  async run(): Promise<string> {
    const { signal } = this.#context;
    signal.addEventListener('abort', () => this.#wake?.(), { once: true });
    this.update(this.#stream);
    for (const { ended } of this.#threads) await ended;
    await this.#step;
    if (signal.aborted) throw this.#abortedBy(signal.reason);
    if (this.#fatal !== undefined) throw this.#fatal.error;
    if (this.#failed.size === 0) return this.#counts;
    const errors = [...this.#failed.values()].map((failure) => failure.text);
    const text = [this.#counts, ...firstOf(errors)].join('\n');
    throw this.#isRetryable ? new Error(text) : new DoNotRetry(text);
  }

  /** Applies settings to the items and fetches that have not begun. */
  update(stream: CheckedStream): void {
    this.#stream = stream;
    for (let count = this.#threads.size; count < stream.threads; count++) {
      const thread: { ended?: Promise<void> } = {};
      this.#threads.add(thread);
      thread.ended = this.#work(thread);
    }
  }

  /** Whether the run pauses, with no item in progress. */
  get isIdle(): boolean {
    return this.#wake !== undefined && this.#inProgress.size === 0;
  }

  get #counts(): string {
    return `${this.#processed} processed, ${this.#failed.size} failed`;
  }

  /** Returns the abort reason, with a summary of the work done until then. */
  #abortedBy(reason: unknown): unknown {
    if (!(reason instanceof RunAborted)) return reason;
    const error = new RunAborted(reason.why);
    error.message += `; ${this.#counts}`;
    return error;
  }

  async #work(thread: object): Promise<void> {
    for (;;) {
      const entries = await this.#next(thread);
      if (entries.length === 0) return;
      await this.#process(entries);
    }
  }

  /** Returns the next items for a thread. Empty at its end. */
  async #next(thread: object): Promise<readonly Entry[]> {
    while (!this.#isOver && !this.#context.signal.aborted && this.#threads.size <= this.#stream.threads) {
      const sleepMs = this.#stream.opensIn(this.#clock.now());
      if (sleepMs === 0 && this.#taken < this.#pool.length) return this.#take();
      await this.#begin(sleepMs);
    }
    this.#threads.delete(thread);
    return [];
  }

  /** Begins the next step, unless one is under way. */
  #begin(sleepMs: number): Promise<void> {
    return (this.#step ??= this.#advance(sleepMs).finally(() => (this.#step = undefined)));
  }

  #take(): readonly Entry[] {
    const entries = this.#pool.slice(this.#taken, this.#taken + (this.#stream.batch ?? 1));
    this.#taken += entries.length;
    for (const { key } of entries) this.#inProgress.add(key);
    if (this.#stream.refill === 'low' && this.#taken === this.#pool.length) void this.#begin(0);
    return entries;
  }

  async #advance(sleepMs: number): Promise<void> {
    try {
      const reading = this.beforeStep?.();
      // The threads then choose the step again.
      if (reading) await reading;
      else if (sleepMs > 0) await this.#sleep(sleepMs);
      else if (this.#stream.refill === 'empty' && this.#inProgress.size > 0) await this.#pause(maxSleepMs);
      else if (this.#stream.pauseMs > 0 && this.#pool.length > 0) await this.#pauseAfterItems();
      else await this.#fetch();
    } catch (error) {
      this.#fatal = { error };
      this.#isOver = true;
    }
  }

  async #pauseAfterItems(): Promise<void> {
    this.#pool = [];
    const until = this.#clock.monotonic() + this.#stream.pauseMs;
    // The end of the last item in progress wakes a pause early.
    while (!this.#isOver && !this.#context.signal.aborted && this.#clock.monotonic() < until)
      await this.#pause(until - this.#clock.monotonic());
  }

  #sleep(ms: number): Promise<void> {
    if (ms === Number.POSITIVE_INFINITY) throw new DoNotRetry('no window of the stream opens any more');
    // The fetched items may be outdated when the next window opens.
    this.#pool = [];
    this.#context.progress(0, `${this.#counts}; rests until ${formatInstant(this.#clock.now() + ms)}`);
    return this.#pause(Math.min(ms, maxSleepMs));
  }

  async #fetch(): Promise<void> {
    const { fetch, fetchSize, key, idle, idleMs } = this.#stream;
    const wasIdle = this.#inProgress.size === 0;
    // Without keys, failed items would come again unnoticed.
    if (key === undefined && this.#failed.size > 0) {
      this.#isOver = true;
      return;
    }
    const now = this.#clock.monotonic();
    for (const [failed, { until }] of this.#failed) if (until <= now) this.#failed.delete(failed);
    this.#context.progress(0, this.#counts);
    // Items that end during the fetch may still be among its results, so the state at its start counts.
    const leftOut = new Set([...this.#inProgress, ...this.#failed.keys()]);
    const exclude = [...leftOut].filter((each) => typeof each !== 'symbol');
    this.#pool = [];
    this.#taken = 0;
    const done = this.#done;
    this.#done = new Set();
    const fetched: unknown = await fetch(this.#context, { limit: fetchSize + exclude.length, exclude });
    const entries = newEntries(fetched, key, leftOut);
    if (entries.some((entry) => !done.has(entry.key))) {
      this.#pool = entries;
      this.#hasPausedForRepeats = false;
      return;
    }
    if (entries.length > 0) this.#warnOfRepeats(entries);
    if (entries.length > 0 && idle === 'end' && wasIdle) {
      // The source may lag behind.
      if (!this.#hasPausedForRepeats) {
        this.#hasPausedForRepeats = true;
        this.#done = done;
        return this.#pause(idleMs);
      }
      // Further items may lie behind a full fetch, so the run must not end as if nothing were left.
      if (entries.length >= fetchSize) throw new Error(`${this.#counts}; ${repeatWarning}`);
    }
    // After an idle pause the items count as new again, because an item may come back with the same key.
    if (!wasIdle) for (const entry of entries) this.#done.add(entry.key);
    if (idle === 'end' && wasIdle) this.#isOver = true;
    else if (idle === 'wait' || this.#inProgress.size > 0) await this.#pause(idleMs);
  }

  #warnOfRepeats(entries: readonly Entry[]): void {
    if (!this.#hasWarned) this.#context.log.warn(namesOf(entries) + repeatWarning);
    this.#hasWarned = true;
  }

  async #process(entries: readonly Entry[]): Promise<void> {
    const { process, batch } = this.#stream;
    const items = entries.map(({ item }) => item);
    try {
      throwIfFailure(await completed(process(batch === undefined ? items[0] : items, this.#context)));
      this.#processed += entries.length;
      for (const { key } of entries) if (typeof key !== 'symbol') this.#done.add(key);
    } catch (error) {
      this.#fail(entries, error);
    }
    this.#context.progress(0, this.#counts);
    for (const { key } of entries) this.#inProgress.delete(key);
    if (this.#inProgress.size === 0 || this.#isOver) this.#wake?.();
    // Yield to the event loop, because code that never waits would block a cancel and other runs.
    await new Promise<void>((resolve) => this.#clock.soon(resolve));
  }

  #fail(entries: readonly Entry[], error: unknown): void {
    const { retryFailedMs, maxFailed } = this.#stream;
    const { log, signal } = this.#context;
    const full = messageOfError(error);
    // Aborted items have not failed.
    if (signal.aborted) return log.warn(`${namesOf(entries)}${full}`);
    log.error(`${namesOf(entries)}${full}`);
    const [line = ''] = full.split('\n');
    const until = this.#clock.monotonic() + retryFailedMs;
    for (const entry of entries)
      this.#failed.set(entry.key, { text: `${namesOf([entry])}${line.slice(0, maxErrorCharacters)}`, until });
    this.#isRetryable ||= !(error instanceof DoNotRetry);
    if (this.#failed.size >= maxFailed) this.#isOver = true;
  }

  /** Waits for `ms`, or until no item is in progress any more, or the run is over or aborted. */
  #pause(ms: number): Promise<void> {
    if (this.#isOver || this.#context.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#wake = undefined;
        resolve();
      };
      const timer = this.#clock.after(ms, wake, { exact: true });
      this.#wake = wake;
    });
  }
}

/** Throws a failure that `process` has returned, so that it counts like a thrown one. */
function throwIfFailure(returned: unknown): void {
  if (returned instanceof Error) throw returned;
  if (Array.isArray(returned)) for (const each of returned) if (each instanceof Outcome) throwIfFailure(each);
  if (!(returned instanceof Outcome) || returned.outcome === 'ATTEMPT_OUTCOME_SUCCESS') return;
  throw returned.outcome === 'ATTEMPT_OUTCOME_FAILED' ? new DoNotRetry(returned.message) : new Error(returned.message);
}

/** Converts fetched items to entries, each key once. Throws if they are not a list, or a key cannot be compared. */
function newEntries(fetched: unknown, key: CheckedStream['key'], leftOut: ReadonlySet<Entry['key']>): readonly Entry[] {
  if (fetched === undefined || fetched === null) return [];
  if (!Array.isArray(fetched))
    throw new TypeError(`fetch returned ${kindOf(fetched)}; return an array of items, or nothing when there are none`);
  if (key === undefined) return fetched.map((item: unknown) => ({ key: Symbol('item'), item }));
  const entries = new Map<Entry['key'], Entry>();
  for (const item of fetched as unknown[]) {
    const found = key(item);
    if (!isKey(found))
      throw new TypeError(`key returned ${kindOf(found)}; return a text or a number that identifies the item`);
    if (!leftOut.has(found) && !entries.has(found)) entries.set(found, { key: found, item });
  }
  return [...entries.values()];
}

function isKey(value: unknown): value is StreamKey {
  return typeof value === 'string' || typeof value === 'bigint' || (typeof value === 'number' && !Number.isNaN(value));
}

function kindOf(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value).slice(0, maxErrorCharacters);
  if (Symbol.asyncIterator in value) return 'an async iterable';
  return Symbol.iterator in value ? 'an iterable that is no array' : 'an object';
}

/** Returns the keys of the items as the prefix of a log line. Empty without keys. */
function namesOf(entries: readonly Entry[]): string {
  const names = entries.flatMap(({ key }) => (typeof key === 'symbol' ? [] : [String(key)]));
  return names.length === 0 ? '' : `${firstOf(names).join(', ')}: `;
}
