import type { Clock } from '../../../shared/time/clock.ts';
import { Pacer } from '../../../shared/time/pacer.ts';
import type { Run } from '../run/run.ts';
import type { BegunRun, RunLine, RunProgress, ToStream } from '../session/messages.ts';
import { EndedBatchWriter } from './ended-batch.ts';

/** Duration of a tick in milliseconds after which its results are sent before it ends. */
const longTickMs = 5;
/** Number of lines that are sent at once, however short the tick. */
const maxBufferedLines = 256;
/** Under load, lines and progress wait this long for the end of a run, whose message takes them along. */
const gatherMs = 10;

/**
 * Collects the reports of all runs in one tick and posts them as one message at its end, or earlier in a long tick. The end
 * of a run never waits longer, because another runner may block this thread next.
 */
export class ReportBuffer {
  readonly #post: (message: ToStream) => void;
  readonly #clock: Clock;
  readonly #pacer: Pacer;
  #ended: EndedBatchWriter | undefined;
  #lines: RunLine[] | undefined;
  /** Latest progress of each run. */
  #progress: Map<number, RunProgress> | undefined;
  /** Wall time of the first entry in this tick; 0 while there is none. */
  #openedAt = 0;

  constructor(post: (message: ToStream) => void, clock: Clock) {
    this.#post = post;
    this.#clock = clock;
    this.#pacer = new Pacer(clock, gatherMs, () => this.flush());
  }

  /** Posts the start of a run at once, because its timeout must run even if it blocks this thread. */
  begun(run: BegunRun): void {
    this.#post({ kind: 'begun', run });
  }

  addsParts(handle: number): void {
    this.#post({ kind: 'addsParts', handle });
  }

  /** Reports that the run now only waits for its parts. */
  waits(handle: number, canHandOver: boolean): void {
    this.#post({ kind: 'waits', handle, canHandOver });
  }

  hasWaited(handle: number): void {
    this.#post({ kind: 'hasWaited', handle });
  }

  ended(run: Run): void {
    this.#ended ??= new EndedBatchWriter();
    this.#ended.add({
      handle: run.facts.handle,
      startedAt: run.startedAt,
      endedAt: run.endedAt,
      outcome: run.outcome,
      message: run.message,
      endCause: run.endCause,
      truncated: run.truncated,
      retryAt: run.retryAt,
      isMarkedDone: run.isMarkedDone,
    });
    this.#added(run.endedAt);
  }

  line(line: RunLine): void {
    const lines = (this.#lines ??= []);
    lines.push(line);
    if (lines.length >= maxBufferedLines) this.flush();
    else this.#added(line.at);
  }

  progress(progress: RunProgress): void {
    const entries = (this.#progress ??= new Map<number, RunProgress>());
    entries.set(progress.handle, progress);
    this.#added(this.#clock.now());
  }

  flush(): void {
    this.#openedAt = 0;
    if ((this.#ended ?? this.#lines ?? this.#progress) === undefined) return;
    const message: ToStream = {
      kind: 'report',
      ended: this.#ended?.finish(),
      lines: this.#lines,
      progress: this.#progress && [...this.#progress.values()],
    };
    this.#ended = undefined;
    this.#lines = undefined;
    this.#progress = undefined;
    this.#post(message);
  }

  #added(now: number): void {
    if (this.#openedAt === 0) {
      this.#openedAt = now;
      // The flush runs after the current code and the promises that it has settled.
      process.nextTick(() => this.#endTick());
    } else if (now - this.#openedAt > longTickMs) this.flush();
  }

  #endTick(): void {
    if (this.#openedAt === 0) return;
    this.#openedAt = 0;
    if (this.#ended !== undefined || this.#pacer.allows()) this.flush();
  }
}
