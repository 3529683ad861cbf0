import { messageOf } from '../../shared/errors/lts-error.ts';
import type { Clock, Timer } from '../../shared/time/clock.ts';
import type { RunnerLog } from '../task-tracker/index.ts';
import { type ExecutorClient, NoSuchPath, ReplyTooLarge } from './executor-client.ts';
import { logPageSchema } from './protocol.ts';
import { linesOf } from './work.ts';

/** Pauses before further reads of a log that lags behind its callback. */
const lagPausesMs = [25, 100, 400, 1_500];

/** Executors that had no log for their last run. Nobody waits for theirs. */
const withoutLogs = new WeakSet<object>();

/** State after a page. `more`: another may follow. `open`: the executor will mark the end of the log, and has not yet. */
type LogState = 'read' | 'more' | 'open' | 'missing';

/** Copies the log of a run from its executor into the log of its attempt. Never rejects: a log is optional. */
export class LogCopy {
  readonly #client: Pick<ExecutorClient, 'call' | 'library'>;
  readonly #request: object;
  readonly #log: RunnerLog;
  #nextLine = 1;
  #isAbandoned = false;

  constructor(client: Pick<ExecutorClient, 'call' | 'library'>, logId: number, logDateTime: number, log: RunnerLog) {
    this.#client = client;
    this.#request = { logId, logDateTime, logDateTim: logDateTime };
    this.#log = log;
  }

  /** Copies the rest of the log, for at most `limitMs`. */
  async finish(clock: Clock, limitMs: number): Promise<void> {
    let timer: Timer | undefined;
    const late = new Promise<true>((resolve) => (timer = clock.after(limitMs, () => resolve(true))));
    if ((await Promise.race([late, this.#copyRest(clock)])) === true) this.#abandon('copying it takes too long');
    timer?.cancel();
  }

  #abandon(why: string): void {
    if (!this.#isAbandoned) this.#log.warn(`the rest of this log is only on the executor: ${why}`);
    this.#isAbandoned = true;
  }

  /** Copies the last lines. The executor for Node.js may write them after its callback. */
  async #copyRest(clock: Clock): Promise<void> {
    let state = await this.#pullPages();
    for (const pauseMs of lagPausesMs) {
      if (state === 'read' || (state === 'missing' && withoutLogs.has(this.#client))) break;
      await clock.sleep(pauseMs);
      state = await this.#pullPages();
    }
    if (state === 'missing') withoutLogs.add(this.#client);
    else withoutLogs.delete(this.#client);
  }

  async #pullPages(): Promise<LogState> {
    let state = await this.pull(true);
    if (state !== 'more') return state;
    while (state === 'more') state = await this.pull(true);
    return state === 'missing' ? 'read' : state;
  }

  /** Copies the next page. With `isFinal`, no later call makes up for a failure. */
  async pull(isFinal = false): Promise<LogState> {
    if (this.#isAbandoned) return 'read';
    const from = this.#nextLine;
    try {
      const { isOk, content } = await this.#client.call('log', { ...this.#request, fromLineNum: from });
      const page = logPageSchema.safeParse(content).data;
      // Without a file, an executor may send its complaint as the content.
      if (!isOk || page === undefined || page.toLineNum === 0) return 'missing';
      if (page.toLineNum < from || this.#isAbandoned) return 'read';
      for (const line of linesOf(page.logContent)) this.#log.info(line);
      const isFromZero = countsFromZero(from, page.toLineNum, page.logContent);
      this.#nextLine = isFromZero ? page.toLineNum : page.toLineNum + 1;
      // With its logs in Redis, pyxxl names the end of a full page, however short the page is.
      if (this.#client.library === 'python')
        this.#nextLine = Math.min(this.#nextLine, from + page.logContent.split('\n').length - 1);
      if (page.isEnd === true) return 'read';
      if (isFromZero) return 'open';
      return this.#nextLine > from && page.logContent !== '' ? 'more' : 'read';
    } catch (error) {
      if (error instanceof ReplyTooLarge || (isFinal && !(error instanceof NoSuchPath)))
        this.#abandon(messageOf(error));
      return 'read';
    }
  }
}

/** Whether a page lacks the line `to`, as with the executor for Node.js, which counts from 0. */
function countsFromZero(from: number, to: number, content: string): boolean {
  const lines = content.split('\n');
  return lines.at(-1) === '' && lines.length - 1 === to - from;
}
