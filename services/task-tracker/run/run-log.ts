import type { LogLevel__Output } from '../../../shared/grpc/generated/lts/v1/LogLevel.js';
import { capText } from '../../../shared/text/cap-text.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { ReportBuffer } from '../report/report-buffer.js';
import type { RunLine } from '../session/messages.js';
import type { RunnerLog } from './runner.js';
import { messageOfError } from './error-text.js';
import { messageOfValue } from './value-text.js';

/** The first lines of a run, which are sent at once. */
const firstLines = 1_000;
const firstCharacters = 1024 * 1024;
/** The last lines of a longer log, which follow when the run has ended. */
const lastLines = 100;
const lastCharacters = 128 * 1024;

/** The log of one run. A long log keeps its beginning and its end. */
export class RunLog implements RunnerLog {
  readonly debug = this.#writer('LOG_LEVEL_DEBUG');
  readonly info = this.#writer('LOG_LEVEL_INFO');
  readonly warn = this.#writer('LOG_LEVEL_WARN');
  readonly error = this.#writer('LOG_LEVEL_ERROR');
  readonly #handle: number;
  readonly #deps: { reportBuffer: ReportBuffer; clock: Clock };
  #lines = 0;
  #characters = 0;
  /** The newest lines. Undefined until the first ones are used up. */
  #last: RunLine[] | undefined;
  #lastCharacters = 0;
  #leftOut = 0;
  #isClosed = false;

  constructor(handle: number, deps: { reportBuffer: ReportBuffer; clock: Clock }) {
    this.#handle = handle;
    this.#deps = deps;
  }

  /** Sends the last lines. Code that outlives the run cannot write to its log afterwards. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const last = this.#last ?? [];
    if (this.#leftOut > 0)
      this.#mark(`${this.#leftOut} ${this.#leftOut === 1 ? 'line was' : 'lines were'} dropped here`, last[0]?.at);
    for (const line of last) this.#deps.reportBuffer.line(line);
  }

  #writer(level: LogLevel__Output): (first: unknown, second?: unknown) => void {
    return (first, second) => {
      if (this.#isClosed) return;
      const { text, truncated } = capText(textOf(first, second));
      this.#write({ handle: this.#handle, at: this.#deps.clock.now(), level, text, truncated });
    };
  }

  #write(line: RunLine): void {
    if (this.#last === undefined) {
      this.#characters += line.text.length;
      if (++this.#lines <= firstLines && this.#characters <= firstCharacters) return this.#deps.reportBuffer.line(line);
      this.#last = [];
      this.#mark(
        `a run may write ${firstLines} lines and ${firstCharacters / 1024} KiB; the last ${lastLines} follow when it has ended`,
      );
    }
    this.#last.push(line);
    this.#lastCharacters += line.text.length;
    while (this.#last.length > lastLines || this.#lastCharacters > lastCharacters) {
      this.#lastCharacters -= this.#last.shift()?.text.length ?? 0;
      this.#leftOut++;
    }
  }

  #mark(text: string, at: number = this.#deps.clock.now()): void {
    this.#deps.reportBuffer.line({ handle: this.#handle, at, level: 'LOG_LEVEL_WARN', text, truncated: true });
  }
}

/**
 * Formats a text, a value, or a text with fields in either order. Other second arguments, such as those of `forEach`,
 * are ignored.
 */
function textOf(first: unknown, second: unknown): string {
  if (isObject(first)) return typeof second === 'string' ? `${second} ${objectText(first)}` : objectText(first);
  return isObject(second) ? `${String(first)} ${objectText(second)}` : String(first);
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Formats an object as JSON, except errors and objects with their own text, such as a URL or a Buffer. */
function objectText(value: object): string {
  if (value instanceof Error) return messageOfError(value);
  const { toString } = value as { toString?: unknown };
  const hasText = typeof toString === 'function' && toString !== Object.prototype.toString && !Array.isArray(value);
  return hasText ? String(toString.call(value)) : messageOfValue(value);
}
