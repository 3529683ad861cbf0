/** All SQL of the table lts_submit. A list is one parameter in JSON, because databases limit the number of parameters. */
import { leaseMs, maxPageBytes, maxPageRows } from '../transactional/statements.js';
import type { Dialect } from './database/address.js';

/** A longer text is not read. It has room for a job of 4 MiB whose payload is in base64. */
export const maxJobTextBytes: number = 6 * 1024 * 1024;
/** MySQL can index only a short text. */
export const maxErrorLength = 700;
/** The row of lts_outbox_relay with the lease for this table. Row 1 is that for lts_outbox. */
const leaseId = 2;

/** The parts in which the statements of the databases differ. */
interface DialectParts {
  schema: readonly string[];
  /** The time of the database, in milliseconds since 1970 UTC. */
  now: string;
  /** A parameter as a number. */
  number: string;
  jobBytes: string;
  /** Whether `node_group` is among the texts of a parameter. */
  isGroupListed: string;
  /** Deletes the rows of a parameter, which has an array [seq, nonce] for each. */
  remove: string;
  /** Makes an INSERT that does nothing if its key is in use. */
  insertIfNew(rest: string): string;
  /** Lists those of the two tables that exist, with `name` and, unless it is the usual one, `schema`. */
  tables: string;
}

const leaseTable = `CREATE TABLE IF NOT EXISTS lts_outbox_relay (
  id integer PRIMARY KEY,
  holder text NOT NULL,
  until bigint NOT NULL
)`;
const waitingIndex = 'CREATE INDEX IF NOT EXISTS lts_submit_waiting ON lts_submit (seq) WHERE error IS NULL';

const postgresNow = 'CAST(extract(epoch FROM clock_timestamp()) * 1000 AS bigint)';
const sqliteNow = "CAST((julianday('now') - 2440587.5) * 86400000 AS bigint)";
// UNIX_TIMESTAMP(NOW()) would be an hour off when the clocks of the session's time zone go back.
const mysqlNow = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000";

// `job` is text everywhere, because the JSON types of PostgreSQL and MySQL would reorder the keys of a payload.
const dialects: Record<Dialect, DialectParts> = {
  postgres: {
    schema: [
      `CREATE TABLE IF NOT EXISTS lts_submit (
  seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  node_group text NOT NULL,
  job text NOT NULL CONSTRAINT lts_submit_is_json CHECK (CAST(job AS json) IS NOT NULL),
  nonce text NOT NULL DEFAULT gen_random_uuid(),
  created_at bigint NOT NULL DEFAULT ${postgresNow},
  instance_id text,
  error text
)`,
      waitingIndex,
      leaseTable,
    ],
    now: postgresNow,
    number: 'CAST(? AS bigint)',
    jobBytes: 'octet_length(job)',
    isGroupListed: 'node_group IN (SELECT json_array_elements_text(CAST(? AS json)))',
    // A wait for a lock would outlast its connection, and so use up the connections of the application.
    remove: `WITH listed AS (SELECT CAST(value ->> 0 AS bigint) AS seq, value ->> 1 AS nonce FROM json_array_elements(CAST(? AS json)))
      DELETE FROM lts_submit WHERE seq = ANY (ARRAY(SELECT seq FROM lts_submit
        WHERE seq = ANY (ARRAY(SELECT seq FROM listed)) AND nonce = ANY (ARRAY(SELECT nonce FROM listed)) FOR UPDATE SKIP LOCKED))`,
    insertIfNew: (rest) => `INSERT ${rest} ON CONFLICT DO NOTHING`,
    tables: `SELECT relname AS name, nullif(CAST(CAST(relnamespace AS regnamespace) AS text), 'public') AS schema
      FROM pg_class WHERE oid IN (to_regclass('lts_submit'), to_regclass('lts_outbox'))`,
  },
  mysql: {
    schema: [
      `CREATE TABLE IF NOT EXISTS lts_submit (
  seq bigint NOT NULL AUTO_INCREMENT PRIMARY KEY,
  node_group varchar(255) NOT NULL,
  job longtext NOT NULL CHECK (JSON_VALID(job)),
  nonce char(36) CHARACTER SET ascii NOT NULL DEFAULT (UUID()),
  created_at bigint NOT NULL DEFAULT (${mysqlNow}),
  instance_id varchar(36),
  error varchar(${maxErrorLength}),
  INDEX lts_submit_waiting (error, seq)
) ENGINE = InnoDB CHARACTER SET utf8mb4`,
      leaseTable,
    ],
    now: mysqlNow,
    number: 'CAST(? AS SIGNED)',
    jobBytes: 'LENGTH(job)',
    isGroupListed: 'JSON_CONTAINS(?, JSON_QUOTE(node_group))',
    // With `seq IN (…)`, the server would scan a small table, and wait for each row that an open transaction has inserted.
    remove: `DELETE lts_submit FROM JSON_TABLE(?, '$[*]' COLUMNS (seq bigint PATH '$[0]', nonce char(36) CHARACTER SET ascii PATH '$[1]')) AS listed
      STRAIGHT_JOIN lts_submit FORCE INDEX (PRIMARY) ON lts_submit.seq = listed.seq AND lts_submit.nonce = listed.nonce`,
    insertIfNew: (rest) => `INSERT IGNORE ${rest}`,
    tables:
      "SELECT table_name AS name FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = 'lts_submit'",
  },
  sqlite: {
    schema: [
      `CREATE TABLE IF NOT EXISTS lts_submit (
  seq INTEGER PRIMARY KEY AUTOINCREMENT,
  node_group text NOT NULL,
  job text NOT NULL CHECK (json_valid(job)),
  nonce text NOT NULL DEFAULT (hex(randomblob(16))),
  created_at bigint NOT NULL DEFAULT (${sqliteNow}),
  instance_id text,
  error text
)`,
      waitingIndex,
      leaseTable,
    ],
    now: sqliteNow,
    number: 'CAST(? AS bigint)',
    jobBytes: 'length(CAST(job AS blob))',
    isGroupListed: 'node_group IN (SELECT value FROM json_each(?))',
    remove: 'DELETE FROM lts_submit WHERE (seq, nonce) IN (SELECT value ->> 0, value ->> 1 FROM json_each(?))',
    insertIfNew: (rest) => `INSERT ${rest} ON CONFLICT DO NOTHING`,
    tables: "SELECT name FROM sqlite_master WHERE type = 'table' AND name IN ('lts_submit', 'lts_outbox')",
  },
};

/** Returns the SQL that creates the tables unless they exist. */
export function submitSchema(dialect: Dialect): string {
  return dialects[dialect].schema.map((statement) => `${statement};\n`).join('');
}

export type SubmitStatements = ReturnType<typeof statementsIn>;

/** @param table the statements `count`, `listRefused` and `resend` fit lts_outbox too */
export function submitStatements(dialect: Dialect, table = 'lts_submit'): SubmitStatements {
  const entries = Object.entries(statementsIn(dialects[dialect], table)).map(([name, sql]) => {
    let index = 0;
    return [name, dialect === 'postgres' ? sql.replaceAll('?', () => `$${++index}`) : sql];
  });
  return Object.fromEntries(entries) as SubmitStatements;
}

function statementsIn(dialect: DialectParts, table: string) {
  const { now, number, jobBytes, isGroupListed } = dialect;
  const waiting = 'FROM lts_submit WHERE error IS NULL';
  // The jobs of lts_outbox are not text.
  const jobStart = table === 'lts_submit' ? 'substr(job, 1, 200)' : 'task_id';
  return {
    tables: dialect.tables,
    peek: `SELECT (SELECT seq ${waiting} AND NOT ${isGroupListed} ORDER BY seq DESC LIMIT 1) AS last_seq,
      (SELECT ${now} - created_at ${waiting} ORDER BY seq LIMIT 1) AS age`,
    // The caller sorts the rows, because MySQL fails to sort long texts.
    page: `SELECT s.seq, s.node_group, s.nonce, s.created_at, s.instance_id, CASE WHEN size <= ${maxJobTextBytes} THEN s.job END AS job
      FROM (
        SELECT seq, size, sum(size) OVER (ORDER BY seq) AS total FROM (
          SELECT seq, ${jobBytes} AS size ${waiting} AND NOT ${isGroupListed} AND seq <= ${number} ORDER BY seq LIMIT ${maxPageRows}) AS head
      ) AS summed JOIN lts_submit s ON s.seq = summed.seq
      WHERE total <= ${maxPageBytes} OR total = size`,
    remove: dialect.remove,
    // After a restore or a TRUNCATE, another row may have the same seq.
    refuse: `UPDATE lts_submit SET error = ? WHERE seq = ${number} AND nonce = ? AND coalesce(instance_id, '') = ? AND error IS NULL`,
    // A lease that ends too far ahead is from before the clock was set back.
    renewLease: `UPDATE lts_outbox_relay SET holder = ?, until = ${now} + ${leaseMs}
      WHERE id = ${leaseId} AND (holder = ? OR until NOT BETWEEN ${now} AND ${now} + ${2 * leaseMs})`,
    takeLease: dialect.insertIfNew(
      `INTO lts_outbox_relay (id, holder, until) VALUES (${leaseId}, ?, ${now} + ${leaseMs})`,
    ),
    release: `DELETE FROM lts_outbox_relay WHERE id = ${leaseId} AND holder = ?`,
    count: `SELECT count(*) - count(error) AS waiting, count(error) AS refused,
      ${now} - min(CASE WHEN error IS NULL THEN created_at END) AS age FROM ${table}`,
    listRefused: `SELECT seq, node_group, created_at, error, ${jobStart} AS job FROM ${table}
      WHERE error IS NOT NULL AND seq > ${number} ORDER BY seq LIMIT 1000`,
    resend: `UPDATE ${table} SET instance_id = coalesce(nullif(?, ''), instance_id), error = NULL WHERE seq = ${number} AND error IS NOT NULL`,
  };
}
