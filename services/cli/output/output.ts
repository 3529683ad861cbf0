import { csvLine } from '../../../shared/text/csv.ts';
import { type Column, formatRows, type Rows } from './columns.ts';
import { exitCodes } from '../exit-codes.ts';
import { List } from './list.ts';
import { printable, printableWithColours } from './printable.ts';
import { toJson } from './to-json.ts';

/** Output formats. Only lists can be printed as CSV. */
export const outputForms = ['table', 'json', 'csv'] as const;
export type OutputForm = (typeof outputForms)[number];

/** Prints data to standard output and messages to standard error, so that data can be piped. */
export class Output {
  readonly #form: OutputForm;

  constructor(form: OutputForm) {
    this.#form = form;
  }

  /** Whether the format is JSON, in which nothing may be left out. */
  get isJson(): boolean {
    return this.#form === 'json';
  }

  /** Whether the format is CSV, whose columns must not depend on the data. */
  get isCsv(): boolean {
    return this.#form === 'csv';
  }

  /** Keeps the command running if its output is closed, as in `lts … | head -1`. Call it before the first change. */
  surviveClosedOutput(): void {
    let hasFailed = false;
    process.stdout.removeAllListeners('error').on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE' || hasFailed) return;
      hasFailed = true;
      this.message(`lts: the rest of the output could not be written, but the command continues: ${error.message}`);
      process.once('exit', (code) => {
        if (code === 0) process.exitCode = exitCodes.failed.code;
      });
    });
  }

  /** Prints `json` as one JSON document, or the result of `table` in the other formats. */
  data(json: unknown, table: () => Rows | string): void {
    if (this.#form === 'json') return this.#line(toJson(json, 2));
    const shown = table();
    if (this.#form === 'csv' && typeof shown !== 'string') {
      process.stdout.write([shown.head, ...shown.rows].map(csvLine).join(''));
      return;
    }
    this.#line(typeof shown === 'string' ? shown : formatRows(shown));
  }

  /**
   * Prints a list while it is read, in the same format as `data`.
   *
   * @param toData converts an item for JSON output; default: the item itself
   */
  async list<T>(
    columns: readonly Column<T>[],
    read: (add: (items: readonly T[]) => Promise<void>) => Promise<void>,
    toData: (item: T) => unknown = (item) => item,
  ): Promise<void> {
    const list = new List(this.#form, columns, toData);
    try {
      await read((items) => list.add(items));
    } catch (error) {
      list.abort();
      throw error;
    }
    list.end();
  }

  /** Prints one item of a stream, as a line of JSON or of text. A pipe gets the text unchanged. */
  item(json: unknown, line: () => string): void {
    if (this.#form === 'json') this.#line(toJson(json));
    else this.#line(process.stdout.isTTY ? printableWithColours(line()) : line());
  }

  message(text: string): void {
    process.stderr.write(`${printable(text)}\n`);
  }

  #line(text: string): void {
    if (text !== '') process.stdout.write(`${text}\n`);
  }
}

/** Formats a record for display: a name and a value per line, without empty values. */
export function formatRecord(entries: [string, string | number][]): string {
  const shown = entries.filter(([, value]) => value !== '');
  const width = Math.max(0, ...shown.map(([name]) => name.length));
  return shown.map(([name, value]) => `${name.padEnd(width)}  ${printable(String(value))}`).join('\n');
}

/** Formats parameters as --param accepts them. */
export function formatParams(params: Record<string, string> = {}): string {
  return Object.entries(params)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}

/** Strips the prefix of an enum value: INSTANCE_STATE_READY becomes READY. */
export function shortName(name: string | undefined, prefix: string): string {
  return name?.startsWith(`${prefix}_`) ? name.slice(prefix.length + 1) : (name ?? '');
}

/** Formats milliseconds since 1970 as ISO 8601 in UTC, and 0 as ''. Values beyond the range of Date stay numbers. */
export function formatTime(ms: number): string {
  if (ms === 0) return '';
  return ms > 8_640_000_000_000_000 ? String(ms) : new Date(ms).toISOString();
}
