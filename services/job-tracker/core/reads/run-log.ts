import { beforeEndLines, endLinesOf } from '../../store/common/end-lines.ts';
import type { StoredLogRow } from '../../store/log-and-feedback-rows.ts';
import type { WithStatus } from '../../store/status-store.ts';

export type LogStore = WithStatus<'listLogs' | 'lastLogLine' | 'readEndLines'>;

/** The log of a run or of one attempt: its rows, and then the lines that are stored with the end of the run. */
export class RunLog {
  readonly #store: LogStore;
  readonly #id: string;
  readonly #attempt: number;
  readonly #endLines: readonly StoredLogRow[];

  private constructor(store: LogStore, id: string, attempt: number, endLines: readonly StoredLogRow[]) {
    this.#store = store;
    this.#id = id;
    this.#attempt = attempt;
    this.#endLines = endLines;
  }

  /**
   * Reads the end first, so that a reader who gets its lines has missed no row that was stored before them.
   *
   * @param attempt 0 means all attempts
   */
  static async open(store: LogStore, id: string, attempt: number): Promise<RunLog> {
    return new RunLog(store, id, attempt, attempt > 1 ? [] : endLinesOf(id, await store.status.readEndLines(id)));
  }

  /** Returns the number of the last line up to `lastLine`, after skipping so many; or 0. */
  async lastLine(skipped: number, lastLine = Number.MAX_SAFE_INTEGER): Promise<number> {
    const endLines = this.#endLines.filter(({ line }) => line <= lastLine);
    const found = endLines.at(-1 - skipped)?.line;
    return found ?? this.#store.status.lastLogLine(this.#id, this.#attempt, skipped - endLines.length, lastLine);
  }

  /** Lists the lines after a number and up to another one, oldest first. */
  async page(
    after: number,
    limit: number,
    lastLine = Number.MAX_SAFE_INTEGER,
  ): Promise<{ rows: StoredLogRow[]; nextAfter: number | undefined }> {
    const first =
      after < beforeEndLines
        ? await this.#store.status.listLogs(this.#id, this.#attempt, after, limit, lastLine)
        : undefined;
    if (first?.nextAfter !== undefined) return first;
    const all = [...(first?.rows ?? []), ...this.#endLines.filter(({ line }) => line > after && line <= lastLine)];
    return { rows: all.slice(0, limit), nextAfter: all.length > limit ? all[limit - 1]?.line : undefined };
  }
}
