import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { type databaseSettings, dialectsByName } from '../../../job-client/relay/config.ts';
import {
  countOldRows,
  countRows,
  Database,
  findOutbox,
  getsNewId,
  moveOldRows,
  oldRowsText,
  refusedRows,
  type RefusedTableRow,
  resendRow,
  submitSchema,
} from '../../../job-client/relay/index.ts';
import type { ClientHandler } from '../../command.ts';
import type { ExitName } from '../../exit-codes.ts';
import { formatTime } from '../../output/output.ts';
import { UsageError } from '../../usage-error.ts';
import type { outboxResendOptions, outboxStatusOptions } from './options.ts';

/** lts outbox schema: prints the SQL for a migration. */
export const printSchema: ClientHandler<object> = async ({ args: [name = ''], output }) => {
  if (!Object.hasOwn(dialectsByName, name))
    throw new UsageError(`the database is ${JSON.stringify(name)}; give postgres, mysql, mariadb or sqlite`);
  const sql = submitSchema(dialectsByName[name as keyof typeof dialectsByName]);
  output.data({ sql }, () => sql.trimEnd());
  return 'ok';
};

/** lts outbox status: counts the rows, and lists the refused ones. */
export const showStatus: ClientHandler<ValuesOf<typeof outboxStatusOptions>> = ({ options, output }) =>
  withDatabase(options, async (database) => {
    await findOutbox(database);
    const { waiting, oldestAgeMs, refused } = await countRows(database);
    const unmoved = await countOldRows(database);
    const status = { waiting, oldest_age: oldestAgeMs, refused, unmoved, refused_rows: [] as RefusedTableRow[] };
    if (unmoved > 0) output.message(oldRowsText(unmoved));
    for await (const row of refusedRows(database)) {
      if (status.refused_rows.length === options.limit) break;
      status.refused_rows.push(row);
    }
    const age = status.waiting === 0 ? '' : `, the oldest for ${Math.round(status.oldest_age / 1_000)} s`;
    const summary = `${status.waiting} waiting${age}; ${status.refused} refused`;
    const hasTable = status.refused_rows.length > 0 || output.isCsv;
    if (hasTable && !output.isJson) output.message(summary);
    output.data(status, () => (hasTable ? tableOf(status.refused_rows) : summary));
    return 'ok';
  });

function tableOf(rows: readonly RefusedTableRow[]): { head: string[]; rows: (string | number)[][] } {
  return {
    head: ['seq', 'group', 'inserted', 'error', 'job'],
    rows: rows.map((row) => [row.seq, row.node_group, formatTime(row.created_at), row.error, row.job]),
  };
}

/** lts outbox resend: removes the errors of refused rows. */
export const resendRows: ClientHandler<ValuesOf<typeof outboxResendOptions>> = ({ args, options, output }) => {
  const given = args.filter((arg) => arg !== undefined);
  const invalid = given.find((arg) => !/^\d+$/.test(arg));
  if (invalid !== undefined)
    throw new UsageError(`${JSON.stringify(invalid)} is no number of a row; see lts outbox status`);
  const chosen = new Set(given.map(Number));
  const missing = new Set(chosen);
  return withDatabase(options, async (database) => {
    await findOutbox(database);
    const result = { resent: 0, need_new_ids: 0 };
    for await (const row of refusedRows(database)) {
      if (chosen.size > 0 && !chosen.has(row.seq)) continue;
      missing.delete(row.seq);
      if (getsNewId(row) && !options.newIds) result.need_new_ids++;
      else if (await resendRow(database, row)) result.resent++;
    }
    output.data(result, () => `${counted(result.resent, 'row waits', 'rows wait')} for a relay again`);
    if (result.need_new_ids > 0)
      output.message(
        `${counted(result.need_new_ids, 'row needs', 'rows need')} a new id, and may have run before; to resend them, add --new-ids`,
      );
    if (missing.size > 0)
      output.message(`no refused row has the number ${[...missing].join(', ')}; see lts outbox status`);
    if (missing.size > 0) return 'notFound';
    return result.need_new_ids > 0 ? 'refused' : 'ok';
  });
};

/** lts outbox move: brings the rows of lts_outbox to lts_submit. */
export const moveRows: ClientHandler<ValuesOf<typeof databaseSettings>> = ({ options, output }) =>
  withDatabase(options, async (database) => {
    await findOutbox(database);
    const moved = await moveOldRows(database);
    output.data({ moved }, () => `moved ${counted(moved, 'row')} from lts_outbox to lts_submit`);
    return 'ok';
  });

async function withDatabase(
  { from, fromPasswordFile }: ValuesOf<typeof databaseSettings>,
  work: (database: Database) => Promise<ExitName>,
): Promise<ExitName> {
  const database = new Database(from, fromPasswordFile);
  try {
    return await work(database);
  } finally {
    database.close();
  }
}
