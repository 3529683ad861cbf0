// The database of an application that uses the transactional outbox, through the drivers that the guide shows.
import Database from 'better-sqlite3';
import pg from 'pg';
import { type JobInput, outboxRow, type RelayOptions, type SubmitRowOptions } from '../../services/job-client/index.ts';

interface Statement {
  sql: string;
  values: string[];
}

export interface OutboxDatabase {
  dialect: 'postgres' | 'sqlite';
  query: RelayOptions['query'];
  /** Runs statements without parameters. */
  exec(sql: string): Promise<void>;
  /** Runs statements in a transaction on a connection of its own, and returns the function that ends it. */
  begin(...statements: Statement[]): Promise<(end: 'COMMIT' | 'ROLLBACK') => Promise<void>>;
  commit(...statements: Statement[]): Promise<void>;
  close(): Promise<void>;
}

/** Opens a PostgreSQL by its URL, or SQLite by its path. */
export function openDatabase(address: string): OutboxDatabase {
  const database = address.startsWith('postgres://') ? openPostgres(address) : openSqlite(address);
  return { ...database, commit: async (...statements) => (await database.begin(...statements))('COMMIT') };
}

function openPostgres(connectionString: string): Omit<OutboxDatabase, 'commit'> {
  const pool = new pg.Pool({ connectionString });
  // An idle connection of a server that has ended.
  pool.on('error', () => undefined);
  return {
    dialect: 'postgres',
    query: async (sql, values) => (await pool.query<object>(sql, values)).rows,
    exec: async (sql) => {
      await pool.query(sql);
    },
    async begin(...statements) {
      const connection = await pool.connect();
      await connection.query('BEGIN');
      for (const { sql, values } of statements) await connection.query(sql, values);
      return async (end) => {
        await connection.query(end);
        connection.release();
      };
    },
    close: () => pool.end(),
  };
}

function openSqlite(path: string): Omit<OutboxDatabase, 'commit'> {
  const db = new Database(path);
  db.pragma('journal_mode = WAL');
  return {
    dialect: 'sqlite',
    query: (sql, values) => db.prepare(sql).all(values),
    exec: async (sql) => void db.exec(sql),
    async begin(...statements) {
      const connection = new Database(path).exec('BEGIN IMMEDIATE');
      for (const { sql, values } of statements) connection.prepare(sql).run(values);
      return async (end) => void connection.exec(end).close();
    },
    close: async () => void db.close(),
  };
}

/** Returns the statement that inserts jobs into lts_submit, and their ids. */
export function insertOf(
  dialect: OutboxDatabase['dialect'],
  jobs: readonly JobInput[],
  options?: SubmitRowOptions,
): Statement & { ids: string[] } {
  const rows = jobs.map((job) => outboxRow(job, options));
  const list = dialect === 'sqlite' ? 'json_each(?)' : 'json_array_elements($1) WITH ORDINALITY AS list (value, key)';
  return {
    sql: `INSERT INTO lts_submit (node_group, job) SELECT value ->> 'node_group', value ->> 'job' FROM ${list} ORDER BY key`,
    values: [JSON.stringify(rows)],
    ids: rows.map(({ job }) => (JSON.parse(job) as { instance_id: string }).instance_id),
  };
}
