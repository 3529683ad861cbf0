import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import {
  InvalidAddress,
  type PostgresAddress,
  readAddress as readPostgres,
} from '../../../../shared/postgres/address.ts';

export type Dialect = 'postgres' | 'mysql' | 'sqlite';

/** The dialect for each name of a database, which is also the scheme of its URL. */
export const dialectsByName = {
  postgres: 'postgres',
  postgresql: 'postgres',
  mysql: 'mysql',
  mariadb: 'mysql',
  sqlite: 'sqlite',
} as const satisfies Record<string, Dialect>;

/** The address of an application's database. `name` has no password, so messages may show it. */
export type DatabaseAddress = { name: string } & (
  | { dialect: 'sqlite' }
  | { dialect: 'mysql'; url: URL }
  | { dialect: 'postgres'; server: PostgresAddress }
);

export const addressForms = 'postgres://user@host/database, mysql://user@host/database or sqlite:FILE';

const escapeAdvice = 'escape special characters of the user and the password, such as %40 for @';
const noDatabase = `it names no database; give ${addressForms}`;
const mysqlParameters: Readonly<Record<string, RegExp>> = {
  sslmode: /^(disable|no-verify|verify-full)$/,
  sslrootcert: /./,
  socket: /./,
  // The relay always speaks UTF-8.
  charset: /^utf8(mb4)?$/i,
};

/** Parses the URL of a database. Throws CONFIG_INVALID, which never shows the URL. */
export function readAddress(given: string): DatabaseAddress {
  // SQLAlchemy names its driver in the scheme.
  const text = given.replace(/^(\w+)\+\w+:\/\//, '$1://');
  // As for SQLAlchemy, sqlite:///shop.db is relative, and sqlite:////var/shop.db is absolute.
  const file = /^sqlite:(?:\/\/\/?)?(.+)$/.exec(text)?.[1];
  if (file !== undefined) return { dialect: 'sqlite', name: resolve(file) };
  const scheme = /^(postgres|postgresql|mysql|mariadb):\/\//.exec(text)?.[1];
  if (scheme === undefined) throw invalid(`give ${addressForms}`);
  // With an unescaped character in the password, a part of it would count as the host or the database, and be shown.
  if (/^\w+:\/\/[^/?]*[/?].*@|#|%(?![\da-f]{2})/is.test(text)) throw invalid(escapeAdvice);
  return scheme.startsWith('postgres') ? postgresAddress(text) : mysqlAddress(text);
}

function postgresAddress(text: string): DatabaseAddress {
  try {
    const server = readPostgres(text);
    if (server.database === '') throw invalid(noDatabase);
    const hosts = server.hosts.map(({ host, port }) => `${isIP(host) === 6 ? `[${host}]` : host}:${port || 5432}`);
    return { dialect: 'postgres', server, name: `${hosts.join()}/${encodeURI(server.database)}` };
  } catch (error) {
    throw error instanceof InvalidAddress ? invalid(error.problem.replace(/^ /, 'it ').replace(/^: /, '')) : error;
  }
}

function mysqlAddress(text: string): DatabaseAddress {
  const url = URL.parse(text);
  if (url === null) throw invalid(`give one host, and ${escapeAdvice}`);
  if (url.pathname.length <= 1) throw invalid(noDatabase);
  checkMysqlParameters(url);
  return { dialect: 'mysql', url, name: `${url.hostname}:${url.port || 3306}${url.pathname}` };
}

/** A parameter of another driver, such as useSSL, must not be ignored silently. */
function checkMysqlParameters({ searchParams, hostname }: URL): void {
  const mode = searchParams.get('sslmode') ?? (searchParams.has('sslrootcert') ? 'verify-full' : '');
  // The driver would accept a certificate for localhost.
  if (mode === 'verify-full' && isIP(hostname.replace(/^\[(.*)\]$/, '$1')))
    throw invalid("MySQL's certificate can be checked only against a host name; give that in place of the IP address");
  for (const [name, value] of searchParams)
    if (!Object.hasOwn(mysqlParameters, name) || !mysqlParameters[name]?.test(value))
      throw invalid(
        'MySQL takes only sslmode (disable, no-verify or verify-full), sslrootcert and socket as parameters',
      );
}

function invalid(advice: string): LtsError {
  return new LtsError('CONFIG_INVALID', `the URL of the outbox's database is not valid: ${advice}`);
}
