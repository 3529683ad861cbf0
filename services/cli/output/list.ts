import { csvLine } from '../../../shared/text/csv.js';
import { type Column, formatLines } from './columns.js';
import type { OutputForm } from './output.js';
import { toJson } from './to-json.js';

/** Prints a list piece by piece: one JSON array, or rows for people below one heading. */
export class List<T> {
  readonly #form: OutputForm;
  #columns: readonly Column<T>[];
  readonly #widths: number[] = [];
  readonly #toData: (item: T) => unknown;
  #printed = 0;

  constructor(form: OutputForm, columns: readonly Column<T>[], toData: (item: T) => unknown) {
    this.#form = form;
    this.#columns = columns;
    this.#toData = toData;
  }

  /** Resolves when more can be taken: a reader that is slow holds up the list, and fills no memory. */
  async add(items: readonly T[]): Promise<void> {
    if (items.length === 0) return;
    const text = this.#form === 'json' ? items.map((item, i) => this.#json(item, i)).join('') : this.#rows(items);
    this.#printed += items.length;
    const { stdout } = process;
    if (stdout.writable && !stdout.write(text)) await drained(stdout);
  }

  /** Call this once, after the last record. */
  end(): void {
    if (this.#printed > 0) this.cut();
    else process.stdout.write(this.#form === 'json' ? '[]\n' : this.#rows([]));
  }

  /** Instead of `end`, after a failure: what was printed is whole then. */
  cut(): void {
    if (this.#form === 'json' && this.#printed > 0) process.stdout.write('\n]\n');
  }

  #json(item: T, place: number): string {
    const text = toJson(this.#toData(item), 2).replaceAll('\n', '\n  ');
    return `${this.#printed + place === 0 ? '[' : ','}\n  ${text}`;
  }

  #rows(items: readonly T[]): string {
    // Programs get the same columns each time.
    if (this.#printed === 0 && this.#form !== 'csv')
      this.#columns = this.#columns.filter(
        ([, cell, rare]) => rare === undefined || items.some((item) => cell(item) !== ''),
      );
    const rows = items.map((item) => this.#columns.map(([, cell]) => cell(item)));
    if (this.#printed === 0) rows.unshift(this.#columns.map(([heading]) => heading));
    return this.#form === 'csv' ? rows.map(csvLine).join('') : `${formatLines(rows, this.#widths)}\n`;
  }
}

/** Whether there is room again, or nobody reads any more. */
function drained(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off('drain', done).off('close', done);
      resolve();
    };
    stream.on('drain', done).on('close', done);
  });
}
