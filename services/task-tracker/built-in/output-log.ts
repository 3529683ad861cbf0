import { stripVTControlCharacters } from 'node:util';
import type { Mask } from '../../../shared/secrets/mask.js';
import { cutMark } from '../../../shared/text/truncated.js';
import type { RunnerLog } from '../run/runner.js';
import { asCutResult, maxKeptCharacters } from './cut-result.js';

/** Number of lines logged at once. The rest of a run's limit (see run-log.ts) is for the end of the output. */
const firstLines = 900;
const firstCharacters = 800 * 1024;
const lastLines = 90;
const lastCharacters = 64 * 1024;
const maxLineCharacters = 32 * 1024;

/** Log level of a stream's lines. */
type Level = 'info' | 'warn';

interface Line {
  level: Level;
  text: string;
  isLogged: boolean;
}

/** Sink for the bytes of one stream. */
export interface OutputStream {
  write(bytes: Uint8Array): void;
  /** Ends the stream. Call it after the last bytes. */
  end(): void;
}

/**
 * The output of a program as log lines. The first lines are logged at once. Of a longer output, the last ones follow when
 * it has ended, so any amount takes little memory.
 */
export class OutputLog {
  readonly #log: RunnerLog;
  readonly #mask: Mask;
  #lines = 0;
  #characters = 0;
  #isFull = false;
  /** The newest lines, which end the log. */
  #last: Line[] = [];
  #lastCharacters = 0;
  #omitted = 0;
  /** The last line with content on standard output. */
  result = '';

  constructor(log: RunnerLog, mask: Mask) {
    this.#log = log;
    this.#mask = mask;
  }

  /** Creates the sink for one stream of the program. */
  stream(level: Level, encoding: string): OutputStream {
    const decoder = new TextDecoder(encoding || 'utf-8');
    let open = '';
    const take = (text: string): void => {
      const lines = text.split('\n');
      lines[0] = open + (lines[0] ?? '');
      open = withoutOverwritten(lines.pop() ?? '').slice(0, maxKeptCharacters);
      // After the first lines, only the last ones can be kept.
      const skipped = this.#isFull ? Math.max(lines.length - lastLines, 0) : 0;
      this.#omitted += skipped;
      const lastSkipped = lines.slice(0, skipped).findLast((line) => line.trim() !== '');
      if (lastSkipped !== undefined) this.#read(level, lastSkipped);
      for (const line of lines.slice(skipped)) this.#take(level, line);
    };
    return {
      write: (bytes) => take(decoder.decode(bytes, { stream: true })),
      end: () => {
        take(decoder.decode());
        if (open !== '') this.#take(level, open);
        open = '';
      },
    };
  }

  /** The newest lines, for the message of a failure. */
  newest(count: number): string[] {
    return this.#last.slice(-count).map(({ text }) => text);
  }

  /** Logs the buffered last lines. */
  end(): void {
    if (this.#omitted > 0) this.#log.warn(`${this.#omitted} lines were left out here; the last ones follow`);
    for (const { level, text, isLogged } of this.#last) if (!isLogged) this.#log[level](text);
  }

  /** Returns a line as a terminal would show it, and records it as the result. */
  #read(level: Level, raw: string): string {
    const shown = withoutOverwritten(raw);
    const isCut = shown.length >= maxKeptCharacters;
    const plain = stripVTControlCharacters(withoutReturns(shown.slice(0, maxKeptCharacters)));
    const text = isCut ? this.#mask.hideBeginning(plain) : this.#mask.hide(plain);
    if (level === 'info' && plain.trim() !== '') this.result = isCut ? asCutResult(plain, this.#mask) : text;
    return text;
  }

  #take(level: Level, raw: string): void {
    const whole = this.#read(level, raw);
    const text = whole.length > maxLineCharacters ? whole.slice(0, maxLineCharacters) + cutMark : whole;
    this.#isFull ||= this.#lines >= firstLines || this.#characters + text.length > firstCharacters;
    if (!this.#isFull) {
      this.#lines++;
      this.#characters += text.length;
      this.#log[level](text);
    }
    this.#keep({ level, text, isLogged: !this.#isFull });
  }

  #keep(line: Line): void {
    this.#last.push(line);
    this.#lastCharacters += line.text.length;
    while (this.#last.length > lastLines || this.#lastCharacters > lastCharacters) {
      const dropped = this.#last.shift();
      this.#lastCharacters -= dropped?.text.length ?? 0;
      if (dropped?.isLogged === false) this.#omitted++;
    }
  }
}

/** Removes text that a carriage return overwrites, as progress bars do. */
function withoutOverwritten(line: string): string {
  return line.slice(line.lastIndexOf('\r', withoutReturns(line).length - 1) + 1);
}

function withoutReturns(line: string): string {
  let end = line.length;
  while (line[end - 1] === '\r') end--;
  return line.slice(0, end);
}
