import { stripVTControlCharacters } from 'node:util';
import type { Mask } from '../../../shared/secrets/mask.ts';
import { cutMark } from '../../../shared/text/truncated.ts';
import type { RunnerLog } from '../run/runner.ts';
import { asCutResult, maxKeptCharacters } from './cut-result.ts';

/** The newest lines that are kept for the message of a failure. */
const lastLines = 90;
const lastCharacters = 64 * 1024;
const maxLineCharacters = 32 * 1024;

/** Log level of a stream's lines. */
type Level = 'info' | 'warn';

/** Sink for the bytes of one stream. */
export interface OutputStream {
  write(bytes: Uint8Array): void;
  /** Ends the stream. Call it after the last bytes. */
  end(): void;
}

/** The output of a program as log lines. The log of the run limits their number. */
export class OutputLog {
  readonly #log: RunnerLog;
  readonly #mask: Mask;
  #last: string[] = [];
  #lastCharacters = 0;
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
      for (const line of lines) this.#take(level, line);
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
    return this.#last.slice(-count);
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
    this.#log[level](text);
    this.#keep(text);
  }

  #keep(text: string): void {
    this.#last.push(text);
    this.#lastCharacters += text.length;
    while (this.#last.length > lastLines || this.#lastCharacters > lastCharacters)
      this.#lastCharacters -= this.#last.shift()?.length ?? 0;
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
