import type { Database, Statement } from 'better-sqlite3';

/** A statement for several rows at once. It is prepared once for each number of rows. */
export class RowsStatement {
  readonly #db: Database;
  readonly #row: string;
  readonly #width: number;
  readonly #text: (rows: string) => string;
  readonly #prepared = new Map<number, Statement<unknown[]>>();

  /**
   * @param row the placeholders of one row
   * @param text makes the statement from the list of rows
   */
  constructor(db: Database, row: string, text: (rows: string) => string) {
    this.#db = db;
    this.#row = row;
    this.#width = row.split('?').length - 1;
    this.#text = text;
  }

  textFor(rows: number): string {
    return this.#text(Array.from({ length: rows }, () => this.#row).join(', '));
  }

  /** Runs with the values of all rows, one row after the other. Returns whether each has changed a stored row. */
  changesAll(values: readonly unknown[]): boolean {
    const rows = values.length / this.#width;
    if (rows === 0) return true;
    const statement = this.#prepared.getOrInsertComputed(rows, () => this.#db.prepare(this.textFor(rows)));
    return statement.run(...values).changes === rows;
  }
}
