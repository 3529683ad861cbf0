export interface Result {
  rows: unknown[];
  /** Number of rows that the statement has inserted, changed or deleted. */
  changes: number;
}

/** A connection on which each statement is a transaction that sees only committed rows. */
export interface Connection {
  run(sql: string, values: readonly string[]): Promise<Result>;
  /** Ends the connection at once. */
  destroy(): void;
}
