import { isUtf8 } from 'node:buffer';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import { UsageError } from '../../../usage-error.ts';

/** A table that an importer reads. Names are in lower case. */
export interface TableSpec {
  /** End of the table's name. Installations choose their own prefixes. */
  name: string;
  /** Columns by which the table is recognized. */
  required: readonly string[];
  /** Other columns that are read if they exist. All further ones, such as tokens, are dropped at once. */
  optional: readonly string[];
  /** The column that is no text. */
  blob?: string;
}

/** Maximum number and size of the rows that are kept. Rows of other tables, such as logs, do not count. */
const maxRows = 100_000;
const maxKeptBytes = 64 * 1024 * 1024;

/** Tables of Quartz and XXL-JOB that hold no jobs, but are exported with those that do. */
export const otherTables =
  /(fired_triggers|blob_triggers|paused_trigger_grps|scheduler_state|_calendars|_locks|xxl_job_(lock|log|logglue|log_report|registry|user))(?![_-]?[a-z])/i;

/** Error for a value that does not have the type of its column. */
export class BadValue extends UsageError {}

/** A row of a table. NULL and a missing column read as empty. */
export class Row {
  /** Location, such as `jobs.sql: line 12`. */
  readonly place: string;
  readonly blob: Buffer;
  readonly #texts: Readonly<Record<string, string>>;

  constructor(place: string, texts: Readonly<Record<string, string>>, blob: Buffer) {
    this.place = place;
    this.#texts = texts;
    this.blob = blob;
  }

  has(column: string): boolean {
    return column in this.#texts;
  }

  text(column: string): string {
    return this.#texts[column] ?? '';
  }

  /** The text without surrounding white space. */
  word(column: string): string {
    return this.text(column).trim();
  }

  /** Throws UsageError unless the column has a whole number. */
  number(column: string, unset = 0): number {
    const text = this.word(column);
    if (text === '') return unset;
    if (/^-?\d{1,15}(\.0+)?$/.test(text)) return Number(text);
    throw new BadValue(`${this.place} has ${column} ${quoted(text)}, which is no whole number of up to 15 digits`);
  }

  /** Throws UsageError unless the column has true or false, in the form of any database. */
  flag(column: string, unset = false): boolean {
    const text = this.word(column);
    if (text === '') return unset;
    if (/^([01](\.0+)?|t|true|y|f|false|n)$/i.test(text)) return /^[1ty]/i.test(text);
    throw new BadValue(`${this.place} has ${column} ${quoted(text)}, which is neither true nor false`);
  }
}

/** A value that cannot be read, such as an SQL expression. It matters only in a column that is kept. */
export interface Unreadable {
  what: string;
  remedy: string;
}

/** Takes the values of a row, in the order of its columns. Throws UsageError. */
export type AddRow = (values: readonly (Buffer | Unreadable)[], place: string) => void;

/** The rows of the wanted tables, from all files. */
export class Tables {
  readonly specs: readonly TableSpec[];
  readonly #columns = new Map<string, readonly string[]>();
  readonly #rows = new Map<TableSpec, Row[]>();
  #keptRows = 0;
  #keptBytes = 0;
  /** How often a wanted table was met, with rows or without. */
  found = 0;
  /** How often a table had a wanted name, but not its columns. */
  misfits = 0;

  constructor(specs: readonly TableSpec[]) {
    this.specs = specs;
  }

  mayWant(name: string): boolean {
    return !otherTables.test(name) && this.specs.some((spec) => name.endsWith(spec.name));
  }

  /** Remembers the columns of a table for rows that do not name them. */
  define(name: string, columns: readonly string[]): void {
    this.#columns.set(name, columns);
    this.adder(name, columns);
  }

  columnsOf(name: string): readonly string[] | undefined {
    return this.#columns.get(name);
  }

  /** Returns the function that takes rows of this table, or undefined if it is not wanted. */
  adder(name: string, columns: readonly string[]): AddRow | undefined {
    // An INSERT may leave out columns that have a default.
    const defined = this.#columns.get(name) ?? columns;
    const spec = this.specs.find((each) => name.endsWith(each.name) && hasColumns(each, defined));
    if (spec === undefined) {
      this.misfits++;
      return;
    }
    const rows = this.#rows.getOrInsert(spec, []);
    this.found++;
    const kept = new Set([...spec.required, ...spec.optional]);
    return (values, place) => {
      if (values.length !== columns.length)
        throw new UsageError(
          `${place} has ${values.length} values for the ${columns.length} columns of ${name}; the file is cut off or damaged`,
        );
      const texts: Record<string, string> = {};
      let blob: Buffer = Buffer.alloc(0);
      for (const [at, column] of columns.entries()) {
        const value = values[at] as Buffer | Unreadable;
        const isRead = kept.has(column) || column === spec.blob;
        if (!Buffer.isBuffer(value)) {
          if (isRead) throw new UsageError(`${place} has ${value.what} as its ${column}; ${value.remedy}`);
          continue;
        }
        if (column === spec.blob) blob = value;
        if (column !== spec.blob && !isUtf8(value))
          throw new UsageError(
            `${place} has a ${column} that is not UTF-8; dump with --default-character-set=utf8mb4, and do not convert the file`,
          );
        if (kept.has(column)) texts[column] = value.toString();
        if (isRead) this.#keptBytes += value.length;
      }
      if (++this.#keptRows > maxRows || this.#keptBytes > maxKeptBytes)
        throw new UsageError(
          `${place}: the tables of jobs have more than ${maxRows.toLocaleString('en-US')} rows or ${maxKeptBytes / 1024 / 1024} MiB; dump and import them in parts`,
        );
      rows.push(new Row(place, texts, blob));
    };
  }

  /** The rows of a table. None if no file has it. */
  rows(spec: TableSpec): readonly Row[] {
    return this.#rows.get(spec) ?? [];
  }

  /** Throws UsageError unless a file has the table. */
  require(spec: TableSpec): void {
    if (!this.#rows.has(spec)) throw new UsageError(`no file has the table ${describeTable(spec)}; name its file too`);
  }

  /** The rows of a table by `keyOf`. Throws UsageError for a repeated key, as in a dump of two installations. */
  byKey(spec: TableSpec, keyOf: (row: Row) => string): Map<string, Row> {
    const rows = new Map<string, Row>();
    for (const row of this.rows(spec)) {
      const before = rows.get(keyOf(row));
      if (before !== undefined)
        throw new UsageError(
          `${row.place} has the same key in ${spec.name} as ${before.place}; import one database at a time`,
        );
      rows.set(keyOf(row), row);
    }
    return rows;
  }
}

export function hasColumns({ required }: TableSpec, columns: readonly string[]): boolean {
  return required.every((column) => columns.includes(column));
}

export function describeTable({ name, required }: TableSpec): string {
  return `${name} (${required.join(', ')})`;
}
