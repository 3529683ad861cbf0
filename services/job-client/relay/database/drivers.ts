/** Connects to each kind of database with its usual driver. A driver is loaded when it is first needed. */
import { readFileSync } from 'node:fs';
import type { Connection as MysqlConnection } from 'mysql2/promise';
import type { DatabaseAddress } from './address.ts';
import { type Connection, connectTimeoutMs } from './connection.ts';
import { openSqlite } from './sqlite-connection.ts';

/** @param password replaces that of the URL */
export async function connect(address: DatabaseAddress, password: string | undefined): Promise<Connection> {
  if (address.dialect === 'sqlite') return openSqlite(address.name);
  if (address.dialect === 'postgres') {
    const parameters = new Map(address.server.parameters);
    if (password !== undefined) parameters.set('password', password);
    return (await import('./postgres-connection.ts')).connectPostgres({ ...address.server, parameters });
  }
  const url = new URL(address.url);
  if (password !== undefined) url.password = encodeURIComponent(password);
  return connectMysql(url);
}

/** Whether SQLite has refused a statement because another connection has a lock. */
export function isLocked(error: unknown): boolean {
  return String((error as { code?: unknown } | undefined)?.code).startsWith('SQLITE_BUSY');
}

/** Without an sslmode, it uses TLS if the server has it, as MySQL's own client does. MySQL 8 accepts no password without. */
async function logInToMysql(url: URL): Promise<MysqlConnection> {
  const { createConnection } = await import('mysql2/promise');
  const { sslrootcert, socket, sslmode = sslrootcert && 'verify-full' } = Object.fromEntries(url.searchParams);
  const options = {
    host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
    ...(url.port !== '' && { port: Number(url.port) }),
    ...(socket !== undefined && { socketPath: socket }),
    user: decodeURIComponent(url.username),
    password: decodeURIComponent(url.password),
    database: decodeURIComponent(url.pathname.slice(1)),
    connectTimeout: connectTimeoutMs,
    // MariaDB marks a column with a check for JSON as JSON, which the driver would parse.
    jsonStrings: true,
  };
  if (sslmode === 'disable') return createConnection(options);
  const isVerified = sslmode === 'verify-full';
  const ssl = {
    rejectUnauthorized: isVerified,
    verifyIdentity: isVerified,
    ...(sslrootcert && { ca: readFileSync(sslrootcert) }),
  };
  return createConnection({ ...options, ssl }).catch((error: unknown) => {
    if (sslmode !== undefined || (error as { code?: unknown }).code !== 'HANDSHAKE_NO_SSL_SUPPORT') throw error;
    return createConnection(options);
  });
}

async function connectMysql(url: URL): Promise<Connection> {
  const connection = await logInToMysql(url);
  connection.on('error', () => undefined);
  try {
    // A server's defaults may show uncommitted rows, or keep the relay in one old snapshot.
    await connection.query('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ');
    await connection.query('SET autocommit = 1');
  } catch (error) {
    connection.destroy();
    throw error;
  }
  return {
    async run(sql, values) {
      // A prepared statement needs no escapes, whose rules depend on the server's sql_mode.
      const [result] = await connection.execute(sql, [...values]);
      return Array.isArray(result) ? { rows: result, changes: 0 } : { rows: [], changes: result.affectedRows };
    },
    close: () => connection.end().catch(() => undefined),
    destroy: () => connection.destroy(),
  };
}
