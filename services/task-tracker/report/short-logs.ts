import type { LogLine } from '../../../shared/grpc/generated/lts/v1/LogLine.ts';
import { endLogLimits } from '../../../shared/log/end-log-limits.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { Attempt } from '../session/attempts.ts';
import type { RunLine } from '../session/messages.ts';
import type { BizLogs } from './biz-logs.ts';

/** Time for which the first lines of a run wait for its end, on a worker that has ended another run within this time. */
const holdMs = 50;

interface HeldLog {
  lines: LogLine[];
  chars: number;
  /** Monotonic time of the first line. */
  since: number;
}

/**
 * Keeps the log of a short run for its result, which saves frames and a write. An attempt sends all its lines so, or
 * none. The lines are held on the stream thread, so those of a runner that blocks still leave.
 */
export class ShortLogs {
  readonly #logs: Pick<BizLogs, 'add'>;
  readonly #clock: Clock;
  readonly #onReleased: () => void;
  /** The oldest first. */
  readonly #held = new Map<Attempt, HeldLog>();
  #lastEndAt = -Infinity;
  #timer: Timer | undefined;

  constructor(logs: Pick<BizLogs, 'add'>, clock: Clock, onReleased: () => void) {
    this.#logs = logs;
    this.#clock = clock;
    this.#onReleased = onReleased;
  }

  add(attempt: Attempt, { at, level, text, truncated, tail }: RunLine): void {
    const held = this.#held.getOrInsertComputed(attempt, () => ({
      lines: [],
      chars: 0,
      since: this.#clock.monotonic(),
    }));
    held.lines.push(truncated || tail ? { at, level, text, truncated, ...tail } : { at, level, text });
    held.chars += text.length;
    const fits = held.lines.length <= endLogLimits.lines && held.chars <= endLogLimits.chars && tail === undefined;
    if (!fits || attempt.hasSentLines || attempt.attempt > 1 || attempt.result !== undefined) this.release(attempt);
  }

  /** Takes the lines that go with the result of an attempt. */
  take(attempt: Attempt): LogLine[] | undefined {
    const lines = this.#held.get(attempt)?.lines;
    if (lines !== undefined) this.#held.delete(attempt);
    return lines;
  }

  /** Decides about the lines of the runs that go on. Call it after each report. */
  reported(hasEnds: boolean): void {
    const now = this.#clock.monotonic();
    const isBusy = now - this.#lastEndAt < holdMs && this.#clock.test === undefined;
    if (hasEnds) this.#lastEndAt = now;
    if (!isBusy) this.releaseAll();
    else if (this.#held.size > 0) this.#timer ??= this.#releaseIn(holdMs);
  }

  /** Sends the lines of an attempt on their own, and all its further ones. */
  release(attempt: Attempt): void {
    const { instanceId, attempt: number } = attempt;
    for (const line of this.take(attempt) ?? []) this.#logs.add({ ...line, instance_id: instanceId, attempt: number });
    attempt.hasSentLines = true;
  }

  releaseAll(): void {
    for (const attempt of this.#held.keys()) this.release(attempt);
  }

  close(): void {
    this.#timer?.cancel();
    this.releaseAll();
  }

  #releaseIn(delayMs: number): Timer {
    return this.#clock.after(delayMs, () => this.#releaseOld(), { unref: true });
  }

  #releaseOld(): void {
    const before = this.#clock.monotonic() - holdMs;
    this.#timer = undefined;
    for (const [attempt, { since }] of this.#held) {
      if (since > before) {
        this.#timer = this.#releaseIn(since - before);
        break;
      }
      this.release(attempt);
    }
    this.#onReleased();
  }
}
