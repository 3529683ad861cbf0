import { csvLine } from '../../../shared/text/csv.ts';
import { type Column, formatLines } from './columns.ts';
import type { OutputForm } from './output.ts';
import { toJson } from './to-json.ts';

/** Prints a list incrementally, as one JSON array or as rows below one heading. */
export class List<T> {
  readonly #form: OutputForm;
  #columns: readonly Column<T>[];
  readonly #widths: number[] = [];
  readonly #toData: (item: T) => unknown;
  #printed = 0;

  constructor(form: OutputForm, columns: readonly Column<T>[], toData: (item: T) => unknown) {
    this.#form = form;
    this.#columns = columns.filter(([, , rare]) => form !== 'csv' || rare !== 'rareText');
    this.#toData = toData;
  }

  /** Prints items with backpressure, so that a slow reader does not fill the memory. */
  async add(items: readonly T[]): Promise<void> {
    if (items.length === 0) return;
    const text = this.#form === 'json' ? items.map((item, i) => this.#json(item, i)).join('') : this.#rows(items);
    this.#printed += items.length;
    const { stdout } = process;
    if (stdout.writable && !stdout.write(text)) await drained(stdout);
  }

  /** Ends the list. Call it once, after the last item. */
  end(): void {
    if (this.#printed > 0) this.abort();
    else process.stdout.write(this.#form === 'json' ? '[]\n' : this.#rows([]));
  }

  /** Ends the list after a failure, in place of `end`, so that the printed JSON is valid. */
  abort(): void {
    if (this.#form === 'json' && this.#printed > 0) process.stdout.write('\n]\n');
  }

  #json(item: T, place: number): string {
    const text = toJson(this.#toData(item), 2).replaceAll('\n', '\n  ');
    return `${this.#printed + place === 0 ? '[' : ','}\n  ${text}`;
  }

  #rows(items: readonly T[]): string {
    // CSV keeps empty columns, because programs need the same ones each time.
    if (this.#printed === 0 && this.#form !== 'csv')
      this.#columns = this.#columns.filter(
        ([, cell, rare]) => rare === undefined || items.some((item) => cell(item) !== ''),
      );
    const rows = items.map((item) => this.#columns.map(([, cell]) => cell(item)));
    if (this.#printed === 0) rows.unshift(this.#columns.map(([heading]) => heading));
    return this.#form === 'csv' ? rows.map(csvLine).join('') : `${formatLines(rows, this.#widths)}\n`;
  }
}

/** Resolves when the stream can take more data or is closed. */
function drained(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off('drain', done).off('close', done);
      resolve();
    };
    stream.on('drain', done).on('close', done);
  });
}
