import type { LogLine } from '../../../shared/grpc/generated/lts/v1/LogLine.ts';
import { gapText } from '../../../shared/log/run-log-limit.ts';
import { keyOf } from '../session/attempts.ts';

/**
 * The unsent newest lines of running attempts with long logs. They wait here while the tracker is slow or away, and roll
 * as they would in the store. So they stay within the log limit, and never displace the first lines of other runs.
 */
export class WaitingTails {
  readonly #byAttempt = new Map<string, LogLine[]>();

  get size(): number {
    let count = 0;
    for (const lines of this.#byAttempt.values()) count += lines.length;
    return count;
  }

  /** Whether lines of the attempt of this one wait here. */
  hasAttemptOf({ instance_id: id = '', attempt = 0 }: LogLine): boolean {
    return this.#byAttempt.size > 0 && this.#byAttempt.has(keyOf(id, attempt));
  }

  add(line: LogLine): void {
    const key = keyOf(line.instance_id ?? '', line.attempt ?? 0);
    const waiting = this.#byAttempt.get(key) ?? [];
    const lines = line.drop_through ? withGap(waiting, line) : waiting;
    lines.push(line);
    this.#byAttempt.set(key, lines);
  }

  /** Takes the oldest lines. The attempts take turns. */
  take(count: number): LogLine[] {
    let taken: LogLine[] = [];
    for (const [key, lines] of this.#byAttempt) {
      if (taken.length >= count) break;
      taken = taken.concat(lines.splice(0, count - taken.length));
      this.#byAttempt.delete(key);
      if (lines.length > 0) this.#byAttempt.set(key, lines);
    }
    return taken;
  }

  takeAttempt(instanceId: string, attempt: number): LogLine[] {
    if (this.#byAttempt.size === 0) return [];
    const lines = this.#byAttempt.get(keyOf(instanceId, attempt)) ?? [];
    this.#byAttempt.delete(keyOf(instanceId, attempt));
    return lines;
  }
}

/** Replaces the waiting lines that a new line drops with a mark, unless the new line is that mark. Those without a number stay. */
function withGap(waiting: readonly LogLine[], next: LogLine): LogLine[] {
  const through = Number(next.drop_through);
  const end = waiting.findLastIndex(({ tail_number: number }) => Number(number) > 0 && Number(number) <= through) + 1;
  const [before, after] = [waiting.slice(0, end).filter((line) => !line.tail_number), waiting.slice(end)];
  if (end === 0 || next.tail_number === through) return [...before, ...after];
  const mark = { level: 'LOG_LEVEL_WARN', text: gapText(through), truncated: true } as const;
  return [...before, { ...(after[0] ?? next), ...mark, tail_number: through, drop_through: through }, ...after];
}
