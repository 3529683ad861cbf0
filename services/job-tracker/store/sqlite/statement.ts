import type { Database, Statement } from 'better-sqlite3';

const prepared = new WeakMap<Database, Map<string, Statement>>();

/**
 * Returns a statement that is prepared once for each connection. Meant for statements that are used often, but not by
 * every commit.
 */
export function statement<Values extends unknown[] = [object], Row = unknown>(
  db: Database,
  text: string,
): Statement<Values, Row> {
  const known = prepared.getOrInsertComputed(db, () => new Map());
  const found = known.getOrInsertComputed(text, () => db.prepare(text));
  return found as Statement<Values, Row>;
}
