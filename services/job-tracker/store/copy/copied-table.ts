/**
 * A column of a PostgreSQL table: the type in which it is sent, and the stored expression if it differs from the value.
 */
type Column = readonly [name: string, type: string, stored?: string];

/** One PostgreSQL table and the query for its rows in an SQLite store. */
export interface CopiedTable {
  name: string;
  columns: readonly Column[];
  /** Selects the columns in their order. `uuid` and `part_of` are functions of copy-store.ts. */
  select: string;
}
