import { csvLine } from '../../../shared/text/csv.js';
import { type Column, formatRows, type Rows } from './columns.js';
import { exitCodes } from '../exit-codes.js';
import { List } from './list.js';
import { toJson } from './to-json.js';

/** How data is printed. Only lists can be printed as CSV. */
export const outputForms = ['table', 'json', 'csv'] as const;
export type OutputForm = (typeof outputForms)[number];

/** Data goes to standard output, messages to standard error, so that data can be piped. */
export class Output {
  readonly #form: OutputForm;

  constructor(form: OutputForm) {
    this.#form = form;
  }

  /** Whether programs read it: then nothing may be left out. */
  get isJson(): boolean {
    return this.#form === 'json';
  }

  /**
   * Call this before the first change: the command must finish its changes even if nobody reads on, as in `lts … | head
   * -1`.
   */
  finishUnread(): void {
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

  /** Prints `json` as one JSON document, or what `table` makes for people. */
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
   * Prints a list while it is read; it looks as if `data` had printed all of it at its end.
   * @param toData what is printed of an item as JSON; default: the item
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
      list.cut();
      throw error;
    }
    list.end();
  }

  /** Prints one item of a stream: one line of JSON, or a line for people. */
  item(json: unknown, line: () => string): void {
    this.#line(this.#form === 'json' ? toJson(json) : line());
  }

  message(text: string): void {
    process.stderr.write(`${text}\n`);
  }

  #line(text: string): void {
    if (text !== '') process.stdout.write(`${text}\n`);
  }
}

/** Formats a record for people: a name and a value per line, without empty values. */
export function formatRecord(entries: [string, string | number][]): string {
  const shown = entries.filter(([, value]) => value !== '');
  const width = Math.max(0, ...shown.map(([name]) => name.length));
  return shown.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join('\n');
}

/** Formats parameters as --param accepts them. */
export function formatParams(params: Record<string, string> = {}): string {
  return Object.entries(params)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}

/** INSTANCE_STATE_READY is READY for people. */
export function shortName(name: string | undefined, prefix: string): string {
  return name?.startsWith(`${prefix}_`) ? name.slice(prefix.length + 1) : (name ?? '');
}

/** Milliseconds since 1970 as ISO 8601 in UTC; '' for 0. What no calendar has stays a number. */
export function formatTime(ms: number): string {
  if (ms === 0) return '';
  return ms > 8_640_000_000_000_000 ? String(ms) : new Date(ms).toISOString();
}
