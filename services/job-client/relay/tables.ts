/** Finds, counts and resends the rows of both tables of an outbox. It needs no scheduler. */
import { LtsError } from '../../../shared/errors/lts-error.js';
import { newId } from '../../../shared/ids.js';
import type { OutboxCounts } from '../transactional/relay-table.js';
import { needsNewId } from '../transactional/send-rows.js';
import type { Database } from './database/database.js';
import { submitStatements } from './submit-sql.js';

export type TableName = 'lts_submit' | 'lts_outbox';

/** A row that stays in its table with an error. */
export interface RefusedTableRow {
  table: TableName;
  seq: number;
  node_group: string;
  created_at: number;
  error: string;
  /** The start of the job's JSON, or its task id in lts_outbox. */
  job: string;
}

/** The tables that a database has. */
export interface FoundTables {
  tables: TableName[];
  /** The name of the database, with the schema if that is not the usual one. It names the outbox in problems. */
  place: string;
}

/** Returns the tables that the database has. Throws CONFIG_INVALID if it has none. */
export async function findTables(database: Database): Promise<FoundTables> {
  const found = await database.rows<{ name: TableName; schema?: string | null }>(
    submitStatements(database.dialect).tables,
  );
  const rows = found.toSorted((a, b) => b.name.localeCompare(a.name));
  const schema = rows[0]?.schema;
  if (rows.length > 0)
    return { tables: rows.map(({ name }) => name), place: schema ? `${database.name}/${schema}` : database.name };
  const advice = `add the SQL of "lts outbox schema ${database.dialect}" to its migrations`;
  throw new LtsError(
    'CONFIG_INVALID',
    `database ${database.name} has no table lts_submit that this user sees; ${advice}`,
  );
}

export async function countRows(database: Database, table: TableName): Promise<OutboxCounts> {
  const [row = {}] = await database.rows<Record<string, unknown>>(submitStatements(database.dialect, table).count);
  return {
    waiting: Number(row['waiting']),
    oldestAgeMs: Math.max(0, Number(row['age'])),
    refused: Number(row['refused']),
  };
}

/** Yields the refused rows of a table, oldest first. */
export async function* refusedRows(database: Database, table: TableName): AsyncGenerator<RefusedTableRow> {
  const { listRefused } = submitStatements(database.dialect, table);
  for (let after = 0; ;) {
    const rows = await database.rows<Omit<RefusedTableRow, 'table'>>(listRefused, [String(after)]);
    if (rows.length === 0) return;
    for (const row of rows) {
      after = Number(row.seq);
      yield { table, ...row, seq: after, created_at: Number(row.created_at), job: String(row.job) };
    }
  }
}

/** Whether a resend gives the row a new id, so that its job runs even if it has run before. */
export function getsNewId({ error }: RefusedTableRow): boolean {
  return needsNewId(error);
}

/** Lets a refused row wait again. Returns false if somebody else has done that or deleted it. */
export async function resendRow(database: Database, row: RefusedTableRow): Promise<boolean> {
  const { resend } = submitStatements(database.dialect, row.table);
  return (await database.change(resend, [getsNewId(row) ? newId() : '', String(row.seq)])) > 0;
}
