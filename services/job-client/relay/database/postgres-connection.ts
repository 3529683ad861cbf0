import pg from 'pg';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { driverAddress, type PostgresAddress, type PostgresHost } from '../../../../shared/postgres/address.ts';
import { withOfferedTls } from '../../../../shared/postgres/offered-tls.ts';
import { waitForOtherHosts } from '../../../../shared/postgres/other-hosts.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { type Connection, connectTimeoutMs } from './connection.ts';

/** The timeline of a server, which each promotion raises. Empty if the server accepts no writes. */
const timelineSql = `SELECT CASE WHEN pg_is_in_recovery() OR current_setting('transaction_read_only') = 'on' THEN ''
  ELSE left(pg_walfile_name(pg_current_wal_lsn()), 8) END AS timeline`;

/** Of several hosts, it takes the one that accepts writes, and of two such the one that was promoted later. */
export async function connectPostgres(address: PostgresAddress): Promise<Connection> {
  const { hosts } = address;
  const found: { connection: Connection; timeline: string }[] = [];
  const failures: string[] = [];
  const writable = Promise.withResolvers<void>();
  const all = Promise.all(
    hosts.map(async (host, at) => {
      try {
        const connection = await withOfferedTls(address, host, (each) => connectHost(each, host));
        const timeline = hosts.length > 1 ? await timelineOf(connection) : '';
        found[at] = { connection, timeline };
        if (timeline !== '') writable.resolve();
      } catch (error) {
        failures[at] = `${hosts.length > 1 ? `${host.host}:${host.port || 5432}: ` : ''}${explained(error)}`;
      }
    }),
  );
  await Promise.race([all, writable.promise]);
  await waitForOtherHosts(all, systemClock);
  const [chosen] = found.toSorted((a, b) => b.timeline.localeCompare(a.timeline));
  void all.then(() => found.forEach((each) => each === chosen || each.connection.destroy()));
  if (chosen === undefined) throw new Error(failures.join('; '));
  return chosen.connection;
}

function explained(error: unknown): string {
  const code = String((error as { code?: unknown }).code);
  const text = messageOf(error) || code;
  return /^(UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_)/.test(code)
    ? `${text}; name the authority of the server by sslrootcert=FILE in the URL, or take any certificate with sslmode=no-verify`
    : text;
}

/** Some hosted servers do not show their log. They rank below those that do, and above read-only ones. */
async function timelineOf(connection: Connection): Promise<string> {
  try {
    return ((await connection.run(timelineSql, [])).rows[0] as { timeline: string }).timeline;
  } catch {
    return '0';
  }
}

async function connectHost(address: PostgresAddress, host: PostgresHost): Promise<Connection> {
  const client = new pg.Client({
    connectionString: driverAddress(address, host),
    application_name: address.parameters.get('application_name'),
    fallback_application_name: 'lts-relay',
    options: address.parameters.get('options'),
    connectionTimeoutMillis: connectTimeoutMs,
    pipeline: true,
  });
  // The next statement fails on a lost connection, and reports that.
  client.on('error', () => undefined);
  const close = (): Promise<void> => client.end().catch(() => undefined);
  await client.connect().catch((error: unknown) => {
    client.connection.stream.destroy();
    throw error;
  });
  return {
    async run(sql, values) {
      // A serializable read can abort the application's transactions. Behind a pooler, a setting of the session would
      // reach the application. The three go out together, so a paused relay holds no lock.
      const [, { rows, rowCount }] = await Promise.all([
        client.query('BEGIN ISOLATION LEVEL READ COMMITTED'),
        client.query(sql, [...values]),
        client.query('COMMIT'),
      ]);
      return { rows, changes: rowCount ?? 0 };
    },
    close,
    destroy() {
      void close();
      client.connection.stream.destroy();
    },
  };
}
