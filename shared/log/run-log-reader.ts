import type { ListLogsResponse__Output } from '../grpc/generated/lts/v1/ListLogsResponse.ts';
import type { LogLine__Output } from '../grpc/generated/lts/v1/LogLine.ts';
import { missedText } from './run-log-limit.ts';

/** A line as readers get it, without the fields that only workers set. */
export type ReadLine = Omit<LogLine__Output, 'tail_number' | 'drop_through'>;

/** Reads the log of a run as it grows, and returns each line once. */
export class RunLogReader {
  readonly #readPage: (pageToken: string) => Promise<ListLogsResponse__Output>;
  #pageToken: string;
  /** The highest tail number that was read, by attempt. */
  readonly #readThrough = new Map<number, number>();

  /** @param after the cursor of the last known line, or the empty text */
  constructor(readPage: (pageToken: string) => Promise<ListLogsResponse__Output>, after = '') {
    this.#readPage = readPage;
    this.#pageToken = after;
  }

  /** Yields the lines that were stored since the last call. */
  async *newLines(): AsyncGenerator<ReadLine> {
    for (;;) {
      const { lines, next_page_token: next } = await this.#readPage(this.#pageToken);
      for (const line of lines) yield* this.#asRead(line);
      const isLastPage = next === '' || next === this.#pageToken;
      this.#pageToken = isLastPage ? (lines.at(-1)?.cursor ?? this.#pageToken) : next;
      if (isLastPage) return;
    }
  }

  /** A stored mark counts all dropped lines of its attempt. The reader gets the number of those that it has missed. */
  #asRead({ tail_number: number, drop_through: _through, ...line }: LogLine__Output): ReadLine[] {
    const read = this.#readThrough.get(line.attempt) ?? 0;
    if (number > read) this.#readThrough.set(line.attempt, number);
    if (!line.dropped || read === 0) return [line];
    const missed = line.dropped - read;
    return missed > 0 ? [{ ...line, dropped: missed, text: missedText(missed) }] : [];
  }
}
