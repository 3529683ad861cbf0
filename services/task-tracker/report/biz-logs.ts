import type { LogLine } from '../../../shared/grpc/generated/lts/v1/LogLine.ts';
import type { LogsAck__Output } from '../../../shared/grpc/generated/lts/v1/LogsAck.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { Pacer } from '../../../shared/time/pacer.ts';
import { keyOf } from '../session/attempts.ts';
import type { LineStore } from './line-store.ts';
import type { ResultStream } from './results.ts';
import { WaitingTails } from './waiting-tails.ts';

const maxWaitingLines = 25_000;
const maxWaitingChars = 4 * 1024 * 1024;
const maxLinesPerFrame = 500;
const maxCharsPerFrame = 256 * 1024;
/** Maximum unacknowledged frames, and waiting lines. */
const maxFramesInFlight = 4;
/** Time without a stream after which lines go to the disk, in milliseconds. */
const storeAfterMs = 1_000;

/** Interval between frames under load, in which their lines gather. */
const gatherMs = 50;

interface Frame {
  lines: LogLine[];
  /** Id of the LineStore chunk that the frame came from. */
  storedId: string | undefined;
}

export interface BizLogsDeps {
  store: LineStore;
  clock: Clock;
  /** Called when lines that have gathered may be sent. */
  onWaiting(): void;
}

/**
 * Log lines of runners on their way to a tracker: waiting → in flight → acked. The buffer is bounded and overflows to
 * the disk. When that is full too, the oldest lines are dropped, and one line marks each run's loss.
 */
export class BizLogs {
  readonly #deps: BizLogsDeps;
  #waiting: LogLine[] = [];
  #chars = 0;
  readonly #tails = new WaitingTails();
  #home: ResultStream | undefined;
  #inFlight = new Map<number, Frame>();
  #sequence = 0;
  /** Lines dropped per attempt that are not reported yet. */
  readonly #dropped = new Map<string, { last: LogLine; count: number }>();
  #timer: Timer | undefined;
  readonly #pacer: Pacer;

  constructor(deps: BizLogsDeps) {
    this.#deps = deps;
    this.#pacer = new Pacer(deps.clock, gatherMs, () => deps.onWaiting());
  }

  /** Number of unacknowledged lines in memory. */
  get unacked(): number {
    let count = this.#waiting.length + this.#tails.size;
    for (const { lines } of this.#inFlight.values()) count += lines.length;
    return count;
  }

  add(line: LogLine): void {
    if (line.tail_number || this.#tails.hasAttemptOf(line)) this.#tails.add(line);
    else this.#queue(line);
  }

  /** Queues the newest lines of an attempt that has ended, since no further line replaces them. */
  ended(instanceId: string, attempt: number): void {
    for (const line of this.#tails.takeAttempt(instanceId, attempt)) this.#queue(line);
  }

  #queue(line: LogLine): void {
    this.#waiting.push(line);
    this.#chars += charsOf(line);
    if (this.#waiting.length > maxWaitingLines || this.#chars > maxWaitingChars) this.#makeRoom();
    if (this.#home === undefined) this.#storeSoon();
  }

  setHome(stream: ResultStream): void {
    this.#requeueInFlight();
    if (this.#home !== stream) this.#sequence = 0;
    this.#home = stream;
    this.#deps.store.rewind();
  }

  closed(stream: ResultStream): void {
    if (this.#home !== stream) return;
    this.#home = undefined;
    this.#requeueInFlight();
    if (this.#waiting.length > 0) this.#storeSoon();
  }

  nextFrame(stream: ResultStream): WorkRequest | undefined {
    // The first frame goes alone, so that its ack arrives before a proxy with a size limit ends the stream.
    if (stream !== this.#home || this.#inFlight.has(1) || this.#inFlight.size >= maxFramesInFlight) return undefined;
    const frame = this.#nextStored() ?? this.#nextWaiting();
    if (frame === undefined) return undefined;
    const sequence = ++this.#sequence;
    this.#inFlight.set(sequence, frame);
    return { logs: { sequence, lines: frame.lines } };
  }

  ack(stream: ResultStream, ack: LogsAck__Output): void {
    if (stream !== this.#home) return;
    const frame = this.#inFlight.get(ack.sequence);
    this.#inFlight.delete(ack.sequence);
    if (frame?.storedId !== undefined) this.#deps.store.forget([frame.storedId]);
  }

  /** Sends the lines of other incarnations that were added to the FailStore after `afterSeq`, like its own. */
  takeStored(afterSeq: number): void {
    this.#deps.store.takeStored(afterSeq);
  }

  /** Writes all unacknowledged lines to the disk. */
  storeAll(): void {
    this.#requeueInFlight();
    while (this.#waiting.length > 0 || this.#dropped.size > 0) {
      const lines = this.#takeLines();
      if (this.#deps.store.keep(lines)) continue;
      this.#putBack(lines);
      return;
    }
  }

  close(): void {
    for (const line of this.#tails.take(Infinity)) this.#queue(line);
    this.#timer?.cancel();
    this.storeAll();
  }

  #nextStored(): Frame | undefined {
    const stored = this.#deps.store.next();
    return stored === undefined ? undefined : { lines: stored.lines, storedId: stored.id };
  }

  #nextWaiting(): Frame | undefined {
    for (const line of this.#tails.take(maxLinesPerFrame - this.#waiting.length)) this.#queue(line);
    if (this.#waiting.length + this.#dropped.size === 0) return undefined;
    const isFull = this.#waiting.length >= maxLinesPerFrame || this.#chars >= maxCharsPerFrame;
    return isFull || this.#pacer.allows() ? { lines: this.#takeLines(), storedId: undefined } : undefined;
  }

  /** Takes the oldest lines for one frame, loss markers first. */
  #takeLines(): LogLine[] {
    const marks = [...this.#dropped.values()].slice(0, maxLinesPerFrame).map(({ last, count }): LogLine => {
      this.#dropped.delete(keyOf(last.instance_id ?? '', last.attempt ?? 0));
      return {
        ...last,
        level: 'LOG_LEVEL_WARN',
        text: `${count} lines were dropped: the worker could not send them and had no room`,
        truncated: true,
      };
    });
    return [...marks, ...this.#takeWaiting(maxLinesPerFrame - marks.length)];
  }

  #takeWaiting(maxLines: number): LogLine[] {
    let count = 0;
    let chars = 0;
    while (count < this.#waiting.length && count < maxLines && chars < maxCharsPerFrame)
      chars += charsOf(this.#waiting[count++]);
    this.#chars -= chars;
    return this.#waiting.splice(0, count);
  }

  #putBack(lines: readonly LogLine[]): void {
    for (const line of lines) this.#chars += charsOf(line);
    this.#waiting = [...lines, ...this.#waiting];
  }

  /** Requeues the sent but unacknowledged lines, ahead of the rest. */
  #requeueInFlight(): void {
    const back = [...this.#inFlight.values()].flatMap(({ lines, storedId }) => (storedId === undefined ? lines : []));
    this.#inFlight = new Map();
    this.#putBack(back);
  }

  /** Moves a quarter of the lines to the disk, or drops them. A quarter keeps this rare. */
  #makeRoom(): void {
    const goal = this.#waiting.length * 0.75;
    while (this.#waiting.length > goal) {
      const lines = this.#takeWaiting(maxLinesPerFrame);
      if (!this.#deps.store.keep(lines)) for (const line of lines) this.#drop(line);
    }
  }

  #drop(line: LogLine): void {
    const key = keyOf(line.instance_id ?? '', line.attempt ?? 0);
    const dropped = this.#dropped.get(key);
    if (dropped !== undefined) {
      dropped.last = line;
      dropped.count++;
    } else if (this.#dropped.size < maxWaitingLines) this.#dropped.set(key, { last: line, count: 1 });
  }

  #storeSoon(): void {
    this.#timer ??= this.#deps.clock.after(
      storeAfterMs,
      () => {
        this.#timer = undefined;
        if (this.#home === undefined) this.storeAll();
      },
      { unref: true },
    );
  }
}

function charsOf(line: LogLine | undefined): number {
  return line?.text?.length ?? 0;
}
