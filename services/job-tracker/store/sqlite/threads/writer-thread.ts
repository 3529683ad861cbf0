import { type Clock, systemClock, type Timer } from '../../../../../shared/time/clock.ts';
import { transferList } from '../../../../../shared/transfer.ts';
import { bindAll, methodsOf } from '../../common/facets.ts';
import { type PackedBatch, unpackBatch } from './batch-codec.ts';
import { packOutcomes } from './outcome-codec.ts';
import { appendAudit, forgetAudit, revoke } from '../audit.ts';
import {
  appendLogs,
  type BackgroundWork,
  keepLastRuns,
  resendFeedback,
  settleFeedback,
  inTransactions,
} from '../background-writes.ts';
import { indexBlocks } from '../search/index-blocks.ts';
import { purge } from '../retention/purge.ts';
import { answer, servedBy } from './serve-calls.ts';
import { Shrinking } from '../retention/shrink.ts';
import { forgetCounts, saveRelease, writeCounts } from '../statistics.ts';
import { catalogWrites } from '../catalog.ts';
import { changePastPeriods } from '../past-periods.ts';
import { raiseEpochs } from '../restore.ts';
import { userCalls } from '../users.ts';
import type { CallMessage, ThreadPort } from './store-thread.ts';
import { type PackedRows, packRows } from './packed-jobs.ts';
import { Writer, type WriterOptions } from './writer.ts';
import { forgetDeletedSchedules } from '../deleted-schedules.ts';
import { dismiss } from '../failures.ts';
import { erase } from '../retention/erase.ts';

/** Time without a call that counts as idle. */
const idleMs = 50;
/** Longest time that the background queue gets between two commits. */
const maxShareMs = 20;

/** Calls that are answered at once, in their order. */
const directCalls = (writer: Writer, finishBackground: () => void) => ({
  ...methodsOf(writer),
  readReady: (...which: Parameters<Writer['readReady']>) => packRows(writer.readReady(...which)),
  readSchedules: (...which: Parameters<Writer['readSchedules']>) => packRows(writer.readSchedules(...which)),
  commit: (packed: PackedBatch) => packOutcomes(writer.commit(unpackBatch(packed))),
  close: () => {
    finishBackground();
    writer.close();
  },
});

/** Calls of the background queue. It runs step by step, between the other calls. */
const backgroundCalls = (writer: Writer, shrinking: Shrinking) => ({
  ...bindAll(writer, { appendLogs, settleFeedback, resendFeedback, purge, erase, dismiss, indexArrivals: indexBlocks }),
  ...bindAll(writer, { appendAudit, forgetAudit, revoke, writeCounts, forgetCounts, saveRelease }),
  ...inTransactions(writer, { ...userCalls, ...catalogWrites, keepLastRuns, changePastPeriods, raiseEpochs }),
  ...inTransactions(writer, { forgetDeletedSchedules }),
  shrink: (maxBytes: number, until: number, limit: number) => shrinking.run(maxBytes, until, limit),
});

type Results<L extends Record<string, (...args: never[]) => BackgroundWork<unknown>>> = {
  [K in keyof L]: (...args: Parameters<L[K]>) => ReturnType<L[K]> extends BackgroundWork<infer T> ? T : never;
};

/** The calls that the writer serves. */
export type WriterCalls = ReturnType<typeof directCalls> & Results<ReturnType<typeof backgroundCalls>>;

/** Serves the writes of a store. `clock` has the timers; durations are measured in real time. */
export function serve(port: ThreadPort, data: unknown, clock: Clock): void {
  const server = new WriterServer(port, data as WriterOptions, clock);
  port.on('message', (message) => server.take(message));
}

class WriterServer {
  readonly #port: ThreadPort;
  readonly #clock: Clock;
  readonly #writer: Writer;
  readonly #direct: ReturnType<typeof directCalls>;
  readonly #background: ReturnType<typeof backgroundCalls>;
  readonly #queue: { call: number; work: BackgroundWork<unknown> }[] = [];
  #isStepping = false;
  #calls = 0;
  #idleWatch: Timer | undefined;

  constructor(port: ThreadPort, options: WriterOptions, clock: Clock) {
    this.#port = port;
    this.#clock = clock;
    this.#writer = new Writer(options, (notice) => port.postMessage({ notice }, []));
    this.#direct = directCalls(this.#writer, () => {
      while (this.#queue.length > 0) this.#runStep();
    });
    this.#background = backgroundCalls(this.#writer, new Shrinking(this.#writer));
  }

  take(message: CallMessage): void {
    this.#calls++;
    if (message.name in this.#background) {
      this.#queue.push({ call: message.call, work: servedBy(this.#background, message)() as BackgroundWork<unknown> });
      if (!this.#isStepping) this.#clock.soon(this.#turn);
      this.#isStepping = true;
    } else {
      const from = systemClock.monotonic();
      answer(this.#port, message.call, servedBy(this.#direct, message), transferOf);
      if (message.name === 'commit') {
        this.#writer.checkpoint(false);
        this.#shareWithBackground(systemClock.monotonic() - from);
      }
    }
    if (message.name === 'close') this.#idleWatch?.cancel();
    else this.#watchIdle();
  }

  /** Runs one step of the background queue per turn of the event loop, so that arriving calls come first. */
  readonly #turn = (): void => {
    this.#isStepping = this.#queue.length > 0;
    if (!this.#isStepping) return;
    this.#clock.soon(this.#turn);
    this.#runStep();
  };

  /**
   * Gives the background queue as much time as a commit has taken, and at least one step. The event loop has no turn
   * while commits follow each other without a pause, so nothing would be deleted, indexed or logged under full load.
   */
  #shareWithBackground(commitMs: number): void {
    const until = systemClock.monotonic() + Math.min(commitMs, maxShareMs);
    do this.#runStep();
    while (this.#queue.length > 0 && systemClock.monotonic() < until);
  }

  #runStep(): void {
    const [first] = this.#queue;
    if (first === undefined) return;
    try {
      const { done, value } = first.work.next();
      if (done !== true) return;
      this.#queue.shift();
      answer(this.#port, first.call, () => value);
    } catch (error) {
      this.#queue.shift();
      answer(this.#port, first.call, () => {
        throw error;
      });
    }
  }

  /** Moves the log into the file when no call has come for a while, so that nobody has to wait for it. */
  #watchIdle(): void {
    const seen = this.#calls;
    this.#idleWatch ??= this.#clock.after(idleMs, () => {
      this.#idleWatch = undefined;
      if (this.#calls === seen) this.#writer.checkpoint(true);
      else this.#watchIdle();
    });
  }
}

function transferOf(value: unknown): ArrayBuffer[] {
  const packed = value as Partial<PackedRows<unknown>> | undefined;
  return packed?.jobs === undefined ? [] : transferList(packed.jobs);
}
