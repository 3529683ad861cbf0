import type { LogLine__Output } from '../../../../shared/grpc/generated/lts/v1/LogLine.js';
import { formatTime, type Output, shortName } from '../../output/output.js';
import type { Target } from '../../target.js';

/** Prints each log line once. The last page may grow, so it is read again and its known lines are skipped. */
export class LogReader {
  readonly #request: { instance_id: string; attempt: number; page_size: number };
  readonly #target: Target;
  readonly #output: Output;
  readonly #step: string;
  #pageToken = '';
  #printedOfPage = 0;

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
    this.#pageToken = start;
  }

  async printNew(): Promise<void> {
    for (;;) {
      const request = { ...this.#request, page_token: this.#pageToken };
      const page = await this.#target.call('AdminService/ListLogs', request);
      for (const line of page.lines.slice(this.#printedOfPage))
        this.#output.item(this.#step ? { ...line, step: this.#step } : line, () => formatLine(line, this.#step));
      this.#printedOfPage = page.lines.length;
      if (page.next_page_token === '' || page.next_page_token === this.#pageToken) return;
      this.#pageToken = page.next_page_token;
      this.#printedOfPage = 0;
    }
  }
}

function formatLine(line: LogLine__Output, step: string): string {
  return `${formatTime(line.at)} ${line.attempt} ${shortName(line.level, 'LOG_LEVEL').padEnd(5)} ${step && `[${step}] `}${line.text}${line.truncated ? ' [truncated]' : ''}`;
}
