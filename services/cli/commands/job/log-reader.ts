import { type ReadLine, RunLogReader } from '../../../../shared/log/run-log-reader.ts';
import { formatTime, type Output, shortName } from '../../output/output.ts';
import type { Target } from '../../target.ts';

/** Prints each log line once. */
export class LogReader {
  readonly #request: { instance_id: string; attempt: number; page_size: number };
  readonly #target: Target;
  readonly #output: Output;
  readonly #step: string;
  #reader = this.#readerAfter('');

  constructor(instanceId: string, attempt: number, target: Target, output: Output, step = '') {
    this.#step = step;
    this.#request = { instance_id: instanceId, attempt, page_size: 1_000 };
    this.#target = target;
    this.#output = output;
  }

  /** Skips to the last `last` lines. */
  async skipTo(last: number): Promise<void> {
    const request = { ...this.#request, page_size: 1, last };
    const { start_token: start } = await this.#target.call('AdminService/ListLogs', request);
    this.skipPast(start);
  }

  /** Skips the lines up to the one with this cursor. */
  skipPast(cursor: string): void {
    this.#reader = this.#readerAfter(cursor);
  }

  async printNew(): Promise<void> {
    for await (const line of this.#reader.newLines())
      this.#output.item(this.#step ? { ...line, step: this.#step } : line, () => formatLine(line, this.#step));
  }

  #readerAfter(cursor: string): RunLogReader {
    return new RunLogReader(
      (token) => this.#target.call('AdminService/ListLogs', { ...this.#request, page_token: token }),
      cursor,
    );
  }
}

function formatLine(line: ReadLine, step: string): string {
  return `${formatTime(line.at)} ${line.attempt} ${shortName(line.level, 'LOG_LEVEL').padEnd(5)} ${step && `[${step}] `}${line.text}${line.truncated && !line.dropped ? ' [truncated]' : ''}`;
}
