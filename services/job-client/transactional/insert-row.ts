import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { SubmitRow, Transaction } from './types.ts';

const insertSql = (first: string, second: string): string =>
  `INSERT INTO lts_submit (node_group, job) VALUES (${first}, ${second})`;

/** Inserts a row into lts_submit. Throws INVALID_ARGUMENT. */
export function insertRow(db: Transaction, row: SubmitRow): Promise<unknown> {
  const query = queryOf(db, row) as Partial<PromiseLike<unknown>> | undefined;
  // The query of an ORM starts at its `then`. Promise.resolve calls that later, when a synchronous transaction has ended.
  return Promise.resolve(query?.then?.((value) => value));
}

function queryOf(db: Transaction, row: SubmitRow): unknown {
  const values = [row.node_group, row.job];
  // The transactions of Knex and postgres.js are functions with members.
  if (typeof db === 'function' && Object.keys(db).length === 0) return db(row);
  if (typeof db === 'object' && db !== null) {
    // Only the client around all transactions has $connect.
    if ('$executeRaw' in db && !('$connect' in db))
      return db.$executeRaw`INSERT INTO lts_submit (node_group, job) VALUES (${row.node_group}, ${row.job})`;
    // A pool has neither this member nor the next, and would insert outside the transaction.
    if ('escapeLiteral' in db) return db.query(insertSql('$1', '$2'), values);
    // The connections of mysql2 that take callbacks have `promise`.
    if ('beginTransaction' in db && 'unprepare' in db && !('promise' in db))
      return db.execute(insertSql('?', '?'), values);
    if ('exec' in db && 'prepare' in db) return db.prepare(insertSql('?', '?')).run(...values);
  }
  throw new LtsError(
    'INVALID_ARGUMENT',
    'db is no transaction; give a client of pg, a connection of mysql2/promise, a database of better-sqlite3 or node:sqlite, a transaction of Prisma, or a function that inserts the row, such as (row) => tx.insert(ltsSubmit).values(row)',
  );
}
