// The database of an application that inserts into lts_submit. It uses each driver directly, and no code of the relay.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Sqlite from 'better-sqlite3';
import { createConnection } from 'mysql2/promise';
import pg from 'pg';
import type { Transaction } from '../../../services/job-client/index.ts';
import { lts } from '../../kit/lts.ts';
import { startMysql } from '../../kit/mysql.ts';
import { startPostgres } from '../../kit/postgres.ts';

export type DatabaseKind = 'sqlite' | 'postgres' | 'mariadb' | 'mysql';

/** One connection. */
export interface Session {
  driver: Transaction;
  /** Runs one statement, with `?` for each value. */
  run<Row = Record<string, unknown>>(sql: string, ...values: string[]): Promise<Row[]>;
  /** Runs several statements without values. */
  script(sql: string): Promise<unknown>;
  close(): Promise<unknown>;
}

export interface ShopDatabase {
  url: string;
  /** Kills the server. A file has none. */
  kill?(): Promise<void>;
  restart?(): Promise<void>;
  stop(): Promise<void>;
}

export const insertSql = 'INSERT INTO lts_submit (node_group, job) VALUES (?, ?)';

/** Starts a database without tables. The defaults of MySQL and MariaDB are the worst for a relay. */
export async function startShopDatabase(kind: DatabaseKind): Promise<ShopDatabase> {
  if (kind === 'postgres') {
    const server = await startPostgres();
    return {
      url: server.url,
      kill: () => server.kill('SIGQUIT'),
      restart: () => server.restart(),
      stop: () => server.stop(),
    };
  }
  if (kind !== 'sqlite')
    return startMysql(kind, ['--transaction-isolation=READ-UNCOMMITTED', '--default-time-zone=+08:00']);
  const folder = mkdtempSync(join(tmpdir(), 'lts-shop-'));
  new Sqlite(join(folder, 'shop.db')).close();
  return {
    url: `sqlite:${join(folder, 'shop.db')}`,
    stop: async () => rmSync(folder, { recursive: true, force: true }),
  };
}

/** Runs the SQL that the command prints for a migration. */
export async function createTables(session: Session, kind: DatabaseKind): Promise<void> {
  await session.script((await lts(['outbox', 'schema', kind])).out);
}

export async function openSession(url: string): Promise<Session> {
  if (url.startsWith('sqlite:')) return openSqlite(url.slice('sqlite:'.length));
  if (url.startsWith('postgres:')) return openPostgres(url);
  const connection = await createConnection({ uri: url, multipleStatements: true, jsonStrings: true });
  connection.on('error', () => undefined);
  return {
    driver: connection,
    run: async (sql, ...values) => (await connection.query(sql, values))[0] as never,
    script: (sql) => connection.query(sql),
    close: async () => connection.destroy(),
  };
}

async function openPostgres(connectionString: string): Promise<Session> {
  const client = new pg.Client({ connectionString });
  client.on('error', () => undefined);
  await client.connect();
  return {
    driver: client,
    async run(sql, ...values) {
      let index = 0;
      return (
        await client.query(
          sql.replaceAll('?', () => `$${++index}`),
          values,
        )
      ).rows as never;
    },
    script: (sql) => client.query(sql),
    close: () => client.end(),
  };
}

/** The file keeps SQLite's default journal, in which readers and a writer lock each other out. */
function openSqlite(file: string): Session {
  const db = new Sqlite(file, { timeout: 120_000 });
  return {
    driver: db,
    async run(sql, ...values) {
      const statement = db.prepare(sql === 'BEGIN' ? 'BEGIN IMMEDIATE' : sql);
      if (statement.reader) return statement.all(values) as never;
      statement.run(values);
      return [];
    },
    script: async (sql) => db.exec(sql),
    close: async () => db.close(),
  };
}
