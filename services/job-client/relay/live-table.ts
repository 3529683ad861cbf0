/* Checks that a connection reads the table into which the application inserts. A relay that only reads gets no error otherwise. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Statements } from './database/connection.ts';
import { submitStatements } from './submit-sql.ts';

/** The explanation of each result of the statement `flaw`. */
const flaws: Readonly<Record<string, string>> = {
  hidden:
    'row-level security may hide rows of lts_submit from this user; turn it off for that table, or give the user a policy with USING (true)',
  unchangeable:
    'row-level security may keep this user from removing rows of lts_submit; give the user a policy with USING (true) also for UPDATE and DELETE',
  'read-only':
    'the database is read-only, so the application inserts elsewhere; lead its address to the server that accepts writes',
  serializable:
    "query runs at the isolation level SERIALIZABLE, at which a relay aborts the application's transactions; give it a pool whose default_transaction_isolation is read committed",
};

async function flawOf(database: Statements): Promise<string> {
  const [row] = await database.rows<{ flaw: string | null }>(submitStatements(database.dialect).flaw);
  return row?.flaw ?? '';
}

/** Throws OUTBOX_FAILED unless a relay can work on this connection. */
export async function requireLiveTable(database: Statements): Promise<void> {
  const why = flaws[await flawOf(database)];
  if (why !== undefined) throw new LtsError('OUTBOX_FAILED', why);
}

/** Throws OUTBOX_FAILED if counts and lists may miss rows. A replica is good enough for those. */
export async function requireAllRows(database: Statements): Promise<void> {
  if ((await flawOf(database)) === 'hidden') throw new LtsError('OUTBOX_FAILED', flaws['hidden'] ?? '');
}
