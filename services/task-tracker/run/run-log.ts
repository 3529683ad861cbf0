import type { LogLevel__Output } from '../../../shared/grpc/generated/lts/v1/LogLevel.ts';
import { logLinesLimits } from '../../../shared/log/run-log-limit.ts';
import { capText } from '../../../shared/text/cap-text.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { ReportBuffer } from '../report/report-buffer.ts';
import type { RunLine } from '../session/messages.ts';
import { type LogSize, LogTail } from './log-tail.ts';
import type { RunnerLog } from './runner.ts';
import { messageOfError } from './error-text.ts';
import { messageOfValue } from './value-text.ts';

/** Characters for each line of the limit: 1 MiB for 1,000 lines. */
const charactersPerLine = (1024 * 1024) / 1_000;

/** The share of the limit that warnings get beyond it, and errors too. */
const keptShare = 0.1;

interface RunLogDeps {
  reportBuffer: ReportBuffer;
  clock: Clock;
  logLines?: number | undefined;
}

/** The log of one run. A long log keeps its beginning, its end, and the first warnings and errors in between. */
export class RunLog implements RunnerLog {
  readonly debug = this.#writer('LOG_LEVEL_DEBUG');
  readonly info = this.#writer('LOG_LEVEL_INFO');
  readonly warn = this.#writer('LOG_LEVEL_WARN');
  readonly error = this.#writer('LOG_LEVEL_ERROR');
  readonly #handle: number;
  readonly #deps: RunLogDeps;
  readonly #limit: LogSize;
  #lines = 0;
  #characters = 0;
  /** Undefined until the first lines are used up. */
  #tail: LogTail | undefined;
  /** What has been kept after the first lines, by level. */
  readonly #kept: Partial<Record<LogLevel__Output, LogSize>> = {};
  #isClosed = false;

  constructor(handle: number, deps: RunLogDeps) {
    this.#handle = handle;
    this.#deps = deps;
    const lines = deps.logLines ?? logLinesLimits.default;
    this.#limit = { lines, characters: Math.round(lines * charactersPerLine) };
  }

  /** Sends the last lines. Code that outlives the run cannot write to its log afterwards. */
  close(): void {
    this.#isClosed = true;
    this.#tail?.close();
  }

  #writer(level: LogLevel__Output): (first: unknown, second?: unknown) => void {
    return (first, second) => {
      if (this.#isClosed) return;
      const { text, truncated } = capText(textOf(first, second));
      this.#write({ handle: this.#handle, at: this.#deps.clock.now(), level, text, truncated });
    };
  }

  #write(line: RunLine): void {
    const { reportBuffer, clock } = this.#deps;
    if (this.#tail === undefined) {
      this.#characters += line.text.length;
      if (++this.#lines <= this.#limit.lines && this.#characters <= this.#limit.characters)
        return reportBuffer.line(line);
      this.#tail = new LogTail(this.#limit, clock, (each) => reportBuffer.line(each));
    }
    if (this.#mayKeep(line)) this.#tail.keep(line);
    else this.#tail.add(line);
  }

  #mayKeep({ level, text }: RunLine): boolean {
    if (level !== 'LOG_LEVEL_WARN' && level !== 'LOG_LEVEL_ERROR') return false;
    const used = (this.#kept[level] ??= { lines: 0, characters: 0 });
    const { lines, characters } = this.#limit;
    if (used.lines >= lines * keptShare || used.characters >= characters * keptShare) return false;
    used.lines++;
    used.characters += text.length;
    return true;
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
