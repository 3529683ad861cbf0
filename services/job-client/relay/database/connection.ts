import type { Dialect } from './address.ts';

export const connectTimeoutMs = 10_000;

export interface Result {
  rows: unknown[];
  /** Number of rows that the statement has inserted, changed or deleted. */
  changes: number;
}

/** A connection on which each statement is a transaction that sees only committed rows. */
export interface Connection {
  run(sql: string, values: readonly string[]): Promise<Result>;
  /** Ends an idle connection in the way that leaves no warning in the server's log. Never rejects. */
  close(): Promise<void>;
  /** Ends the connection at once. */
  destroy(): void;
}

/** Runs single statements, each in a transaction of its own. */
export interface Statements {
  readonly dialect: Dialect;
  rows<Row>(sql: string, values?: readonly string[]): Promise<Row[]>;
  /** Returns the number of rows that the statement has changed. */
  change(sql: string, values: readonly string[]): Promise<number>;
}
