/*
 * All SQL of the outbox. Each statement stands alone, so a pooler may run each in another session. It has only text
 * parameters and names each once, in order, so that one line of any driver can run them all. A list is one parameter in
 * JSON, because databases limit the number of parameters.
 */
import type { Dialect } from './database/address.ts';

/** Time for which a relay is the only one that polls. */
const leaseMs = 15_000;
const maxPageRows = 500;
/** A page with more than one row has at most this many bytes of jobs, which fit into one call. */
const maxPageBytes = 3 * 1024 * 1024;
/** A longer text is not read. It has room for a job of 4 MiB whose payload is in base64. */
export const maxJobTextBytes: number = 6 * 1024 * 1024;
/** MySQL can index only a short text. */
export const maxErrorLength = 700;
/** No group has such a long name, so a row is refused as well if the rest is not read. */
const groupColumn = 'substr(node_group, 1, 200) AS node_group';
/** The row of lts_outbox_relay with the lease. Relays of earlier releases take row 1 for lts_outbox. */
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
  /** A query for the numbers in a parameter. */
  listedSeqs: string;
  /** An expression for the reason why a relay cannot work on this connection, as live-table.ts names it, or NULL. */
  flaw: string;
  /** Deletes the rows of a parameter, which has an array [seq, nonce] for each. */
  remove: string;
  /** Makes a table of the JSON array in a parameter. `value` has the elements, and `key` their order. MySQL needs none. */
  elements?: string;
  /** Makes an INSERT that does nothing if its key is in use. */
  insertIfNew(rest: string): string;
  /** Lists lts_submit and lts_outbox if they exist, with `name` and, unless it is the usual one, `schema`. */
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

/** Whether row-level security gives the user all rows, whatever these contain, for SELECT (r), UPDATE (w) or DELETE (d). */
const postgresAllowsAll = (
  command: 'r' | 'w' | 'd',
): string => `SELECT bool_or(polpermissive AND is_all) AND bool_and(polpermissive OR is_all) FROM (
  SELECT polpermissive, pg_get_expr(polqual, polrelid) = 'true' AS is_all FROM pg_policy
  WHERE polrelid = to_regclass('lts_submit') AND polcmd IN ('*', '${command}') AND polqual IS NOT NULL AND EXISTS (
    SELECT FROM unnest(polroles) AS role_id WHERE CASE WHEN role_id = 0 THEN true ELSE pg_has_role(role_id, 'USAGE') END)) AS policies`;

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
    // Without the cast to text, some drivers would convert the parameter, or encode it as JSON once more.
    number: 'CAST(CAST(? AS text) AS bigint)',
    jobBytes: 'octet_length(job)',
    isGroupListed: 'node_group IN (SELECT json_array_elements_text(CAST(CAST(? AS text) AS json)))',
    listedSeqs: 'SELECT CAST(json_array_elements_text(CAST(CAST(? AS text) AS json)) AS bigint)',
    flaw: `CASE WHEN row_security_active(to_regclass('lts_submit')) AND (${postgresAllowsAll('r')}) IS NOT TRUE THEN 'hidden'
      WHEN row_security_active(to_regclass('lts_submit'))
        AND ((${postgresAllowsAll('w')}) AND (${postgresAllowsAll('d')})) IS NOT TRUE THEN 'unchangeable'
      WHEN current_setting('transaction_read_only') = 'on' THEN 'read-only'
      WHEN current_setting('transaction_isolation') = 'serializable' THEN 'serializable' END`,
    // A wait for a lock would outlast its connection, and so use up the connections of the application.
    remove: `WITH listed AS (SELECT CAST(value ->> 0 AS bigint) AS seq, value ->> 1 AS nonce FROM json_array_elements(CAST(CAST(? AS text) AS json)))
      DELETE FROM lts_submit WHERE seq = ANY (ARRAY(SELECT seq FROM lts_submit
        WHERE seq = ANY (ARRAY(SELECT seq FROM listed)) AND nonce = ANY (ARRAY(SELECT nonce FROM listed)) FOR UPDATE SKIP LOCKED))`,
    elements: 'json_array_elements(CAST(? AS json)) WITH ORDINALITY AS list (value, key)',
    insertIfNew: (rest) => `INSERT ${rest} ON CONFLICT DO NOTHING`,
    tables: `SELECT CAST(relname AS text) AS name, nullif(CAST(CAST(relnamespace AS regnamespace) AS text), 'public') AS schema
      FROM pg_class WHERE oid IN (to_regclass('lts_submit'), to_regclass('lts_outbox'))
      AND (relname = 'lts_submit' OR has_table_privilege(oid, 'SELECT'))`,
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
    listedSeqs: "SELECT listed.seq FROM JSON_TABLE(?, '$[*]' COLUMNS (seq bigint PATH '$')) AS listed",
    // Newer releases of MariaDB have words for read_only. A reader of Aurora sets only the second variable.
    flaw: "CASE WHEN CAST(@@global.read_only AS CHAR) NOT IN ('0', 'OFF') OR @@global.innodb_read_only THEN 'read-only' END",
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
    listedSeqs: 'SELECT value FROM json_each(?)',
    flaw: 'NULL',
    remove: 'DELETE FROM lts_submit WHERE (seq, nonce) IN (SELECT value ->> 0, value ->> 1 FROM json_each(?))',
    elements: 'json_each(?)',
    insertIfNew: (rest) => `INSERT ${rest} ON CONFLICT DO NOTHING`,
    tables: "SELECT name FROM sqlite_master WHERE type = 'table' AND name IN ('lts_submit', 'lts_outbox')",
  },
};

/** Returns the SQL that creates the tables unless they exist. */
export function submitSchema(dialect: Dialect): string {
  return dialects[dialect].schema.map((statement) => `${statement};\n`).join('');
}

export type SubmitStatements = ReturnType<typeof statementsIn>;

export function submitStatements(dialect: Dialect): SubmitStatements {
  const entries = Object.entries(statementsIn(dialects[dialect])).map(([name, sql]) => {
    let index = 0;
    return [name, dialect === 'postgres' ? sql.replaceAll('?', () => `$${++index}`) : sql];
  });
  return Object.fromEntries(entries) as SubmitStatements;
}

function statementsIn(dialect: DialectParts) {
  const { now, number, jobBytes, isGroupListed, listedSeqs, elements = '' } = dialect;
  const waiting = 'FROM lts_submit WHERE error IS NULL';
  const notSkipped = `NOT ${isGroupListed} AND seq NOT IN (${listedSeqs})`;
  return {
    tables: dialect.tables,
    flaw: `SELECT ${dialect.flaw} AS flaw`,
    peek: `SELECT (SELECT seq ${waiting} AND ${notSkipped} ORDER BY seq DESC LIMIT 1) AS last_seq,
      (SELECT ${now} - created_at ${waiting} ORDER BY seq LIMIT 1) AS age`,
    // The caller sorts the rows, because MySQL fails to sort long texts.
    page: `SELECT s.seq, ${groupColumn}, s.nonce, s.created_at, s.instance_id, CASE WHEN size <= ${maxJobTextBytes} THEN s.job END AS job
      FROM (
        SELECT seq, size, sum(size) OVER (ORDER BY seq) AS total FROM (
          SELECT seq, ${jobBytes} AS size ${waiting} AND ${notSkipped} AND seq <= ${number} ORDER BY seq LIMIT ${maxPageRows}) AS head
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
      ${now} - min(CASE WHEN error IS NULL THEN created_at END) AS age FROM lts_submit`,
    listRefused: `SELECT seq, ${groupColumn}, created_at, error, substr(job, 1, 200) AS job FROM lts_submit
      WHERE error IS NOT NULL AND seq > ${number} ORDER BY seq LIMIT 1000`,
    pageRefused: `SELECT seq, ${groupColumn}, nonce, created_at, instance_id, error, CASE WHEN ${jobBytes} <= ${maxJobTextBytes} THEN job END AS job
      FROM lts_submit WHERE error IS NOT NULL AND seq > ${number} ORDER BY seq LIMIT 20`,
    resend: `UPDATE lts_submit SET instance_id = coalesce(nullif(?, ''), instance_id), error = NULL WHERE seq = ${number} AND error IS NOT NULL`,
    // A relay of an earlier release that still runs submits a row within the time of a lease.
    countOld: `SELECT count(*) AS left_rows FROM lts_outbox WHERE error IS NOT NULL OR created_at < ${now} - ${leaseMs}`,
    pageOld: `SELECT seq, instance_id, node_group, created_at, error, job FROM lts_outbox WHERE seq IN (
      SELECT seq FROM (SELECT seq, size, sum(size) OVER (ORDER BY seq) AS total FROM (
        SELECT seq, size FROM lts_outbox ORDER BY seq LIMIT ${maxPageRows}) AS head) AS summed
      WHERE total <= ${maxPageBytes} OR total = size) ORDER BY seq`,
    insertMoved: `INSERT INTO lts_submit (node_group, job, created_at, instance_id, error)
      SELECT value ->> 0, value ->> 1, CAST(value ->> 2 AS bigint), value ->> 3, value ->> 4 FROM ${elements} ORDER BY key`,
    removeOld: `DELETE FROM lts_outbox WHERE seq IN (SELECT CAST(CAST(value AS text) AS bigint) FROM ${elements})`,
  };
}
