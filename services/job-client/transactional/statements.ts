/*
 * All SQL of the outbox. Each statement stands alone, so a pooler may run each in another session. Each returns rows, has
 * only text parameters and names each once, in order: then one line of any driver can run them all. A list is one
 * parameter in JSON, because databases limit the number of parameters.
 */

/** Time for which a relay is the only one that polls. */
export const leaseMs = 15_000;
export const maxPageRows = 500;
/** A page with more than one row has at most this many bytes of jobs, which fit into one call. */
export const maxPageBytes = 3 * 1024 * 1024;
const maxListedRows = 1_000;

interface Dialect {
  /** Type of `seq`. No number may be used twice. */
  sequence: string;
  /** The time of the database, in milliseconds since 1970 UTC. */
  now: string;
  /** Makes a table of the JSON array in the parameter. Its column `value` has the elements, and `key` their order. */
  elements: string;
  /** The same for an array of scalars. */
  scalars: string;
  placeholder(index: number): string;
}

const dialects = {
  postgres: {
    sequence: 'bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY',
    now: 'CAST(extract(epoch FROM clock_timestamp()) * 1000 AS bigint)',
    // Without the cast to text, some drivers would encode the parameter as JSON once more.
    elements: 'json_array_elements(CAST(CAST(? AS text) AS json)) WITH ORDINALITY AS list (value, key)',
    scalars: 'json_array_elements_text(CAST(CAST(? AS text) AS json)) AS list (value)',
    placeholder: (index) => `$${index}`,
  },
  sqlite: {
    sequence: 'INTEGER PRIMARY KEY AUTOINCREMENT',
    now: "CAST((julianday('now') - 2440587.5) * 86400000 AS bigint)",
    elements: 'json_each(?)',
    scalars: 'json_each(?)',
    placeholder: () => '?',
  },
} satisfies Record<string, Dialect>;

export type DialectName = keyof typeof dialects;
export const dialectNames = Object.keys(dialects);
export type Statements = ReturnType<typeof statementsIn>;

/** Returns the statements that create the tables. `job` is base64, which every driver can bind, and `size` its bytes. */
export function schemaOf(dialect: DialectName): string[] {
  const { sequence, now } = dialects[dialect];
  return [
    `CREATE TABLE IF NOT EXISTS lts_outbox (
  seq ${sequence},
  instance_id text NOT NULL,
  node_group text NOT NULL,
  task_id text NOT NULL,
  created_at bigint NOT NULL DEFAULT (${now}),
  error text,
  size integer NOT NULL,
  job text NOT NULL
)`,
    'CREATE INDEX IF NOT EXISTS lts_outbox_waiting ON lts_outbox (seq) WHERE error IS NULL',
    `CREATE TABLE IF NOT EXISTS lts_outbox_relay (
  id integer PRIMARY KEY,
  holder text NOT NULL,
  until bigint NOT NULL
)`,
  ];
}

export function statementsOf(name: DialectName): Statements {
  const dialect: Dialect = dialects[name];
  const entries = Object.entries(statementsIn(dialect)).map(([key, sql]) => {
    let index = 0;
    return [key, sql.replaceAll('?', () => dialect.placeholder(++index)).replaceAll(/\s+/g, ' ')];
  });
  return Object.fromEntries(entries) as Statements;
}

function statementsIn({ now, elements, scalars }: Dialect) {
  const waiting = 'FROM lts_outbox WHERE error IS NULL';
  const waitingInOtherGroups = `${waiting} AND node_group NOT IN (SELECT value FROM ${scalars})`;
  // A resend changes the id of a row, and two rows may have one id.
  const oneRow = 'seq = CAST(CAST(? AS text) AS bigint) AND instance_id = ?';
  const refused = 'SELECT seq, instance_id, node_group, task_id, error FROM lts_outbox WHERE error IS NOT NULL';
  return {
    insert: `INSERT INTO lts_outbox (instance_id, node_group, task_id, size, job)
      SELECT value ->> 0, value ->> 1, value ->> 2, CAST(value ->> 3 AS integer), value ->> 4
      FROM ${elements} ORDER BY key`,
    peek: `SELECT (SELECT seq ${waitingInOtherGroups} ORDER BY seq DESC LIMIT 1) AS last_seq,
      (SELECT ${now} - created_at ${waiting} ORDER BY seq LIMIT 1) AS age`,
    page: `SELECT seq, instance_id, node_group, task_id, job FROM lts_outbox WHERE seq IN (
        SELECT seq FROM (
          SELECT seq, size, sum(size) OVER (ORDER BY seq) AS total FROM (
            SELECT seq, size ${waitingInOtherGroups} AND seq <= CAST(CAST(? AS text) AS bigint)
            ORDER BY seq LIMIT ${maxPageRows}) AS head) AS summed
        WHERE total <= ${maxPageBytes} OR total = size)
      ORDER BY seq`,
    remove: `DELETE FROM lts_outbox WHERE seq IN (SELECT CAST(value AS bigint) FROM ${scalars})
      AND instance_id IN (SELECT value FROM ${scalars}) RETURNING seq`,
    refuse: `UPDATE lts_outbox SET error = ? WHERE ${oneRow} AND error IS NULL RETURNING seq`,
    resend: `UPDATE lts_outbox SET instance_id = ?, error = NULL, created_at = ${now}
      WHERE ${oneRow} AND error IS NOT NULL RETURNING seq`,
    count: `SELECT count(*) - count(error) AS waiting, count(error) AS refused,
      ${now} - min(CASE WHEN error IS NULL THEN created_at END) AS age FROM lts_outbox`,
    listRefused: `${refused} ORDER BY seq LIMIT ${maxListedRows}`,
    findRefused: `${refused} AND instance_id IN (SELECT value FROM ${scalars}) ORDER BY seq`,
    // A lease that ends too far ahead is from before the clock was set back.
    lease: `INSERT INTO lts_outbox_relay AS lease (id, holder, until) VALUES (1, ?, ${now} + ${leaseMs})
      ON CONFLICT (id) DO UPDATE SET holder = excluded.holder, until = excluded.until
      WHERE lease.holder = excluded.holder OR lease.until NOT BETWEEN ${now} AND ${now} + ${2 * leaseMs}
      RETURNING holder`,
    release: 'DELETE FROM lts_outbox_relay WHERE holder = ? RETURNING holder',
  };
}
