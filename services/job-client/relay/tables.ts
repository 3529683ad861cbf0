/** Finds, counts and resends the rows of an outbox. It needs no scheduler. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { newId } from '../../../shared/ids.ts';
import type { OutboxCounts } from '../transactional/relay-table.ts';
import { needsNewId } from '../transactional/send-rows.ts';
import type { Statements } from './database/connection.ts';
import type { Database } from './database/database.ts';
import { requireAllRows } from './live-table.ts';
import { submitStatements } from './submit-sql.ts';

/** A row that stays in its table with an error. */
export interface RefusedTableRow {
  seq: number;
  node_group: string;
  created_at: number;
  error: string;
  /** The start of the job's JSON. */
  job: string;
}

/** An outbox that a database has. */
export interface FoundOutbox {
  /** The name of the database, with the schema if that is not the usual one. It names the outbox in problems. */
  place: string;
  hasOldTable: boolean;
}

/** Throws CONFIG_INVALID if the database has no table lts_submit, and OUTBOX_FAILED if the user may miss rows of it. */
export async function findOutbox(database: Database): Promise<FoundOutbox> {
  const found = await database.rows<{ name: string; schema?: string | null }>(
    submitStatements(database.dialect).tables,
  );
  const own = found.find(({ name }) => name === 'lts_submit');
  const hasOldTable = found.some((each) => each !== own);
  if (own !== undefined) {
    await requireAllRows(database);
    return { place: own.schema ? `${database.name}/${own.schema}` : database.name, hasOldTable };
  }
  const advice = `add the SQL of "lts outbox schema ${database.dialect}" to its migrations${hasOldTable ? ', then run "lts outbox move"' : ''}`;
  throw new LtsError(
    'CONFIG_INVALID',
    `database ${database.name} has no table lts_submit that this user sees; ${advice}`,
  );
}

export async function countRows(database: Statements): Promise<OutboxCounts> {
  const [row = {}] = await database.rows<Record<string, unknown>>(submitStatements(database.dialect).count);
  return {
    waiting: Number(row['waiting']),
    oldestAgeMs: Math.max(0, Number(row['age'])),
    refused: Number(row['refused']),
  };
}

/** Yields the refused rows of the outbox, oldest first. */
export async function* refusedRows(database: Statements): AsyncGenerator<RefusedTableRow> {
  const { listRefused } = submitStatements(database.dialect);
  for (let after = 0; ;) {
    const rows = await database.rows<RefusedTableRow>(listRefused, [String(after)]);
    if (rows.length === 0) return;
    for (const row of rows) {
      after = Number(row.seq);
      yield { ...row, seq: after, created_at: Number(row.created_at), job: String(row.job) };
    }
  }
}

/** Whether a resend gives the row a new id, so that its job runs even if it has run before. */
export function getsNewId({ error }: RefusedTableRow): boolean {
  return needsNewId(error);
}

/** Lets a refused row wait again. Returns false if somebody else has done that or deleted it. */
export async function resendRow(database: Database, row: RefusedTableRow): Promise<boolean> {
  const { resend } = submitStatements(database.dialect);
  return (await database.change(resend, [getsNewId(row) ? newId() : '', String(row.seq)])) > 0;
}
