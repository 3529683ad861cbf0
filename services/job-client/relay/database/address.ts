import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { LtsError } from '../../../../shared/errors/lts-error.js';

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
export type DatabaseAddress = { name: string } & ({ dialect: 'sqlite' } | { dialect: 'postgres' | 'mysql'; url: URL });

export const addressForms = 'postgres://user@host/database, mysql://user@host/database or sqlite:FILE';

const defaultPorts = { postgres: 5432, mysql: 3306 };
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
  const file = /^sqlite:(?:\/\/)?(.+)$/.exec(text)?.[1];
  if (file !== undefined) return { dialect: 'sqlite', name: resolve(file) };
  const scheme = /^(postgres|postgresql|mysql|mariadb):\/\//.exec(text)?.[1];
  if (scheme === undefined) throw invalid(`give ${addressForms}`);
  const dialect = scheme.startsWith('postgres') ? 'postgres' : 'mysql';
  const url = URL.canParse(text) ? new URL(text) : undefined;
  // With an unescaped character in the password, a part of it would count as the host or the database, and be shown.
  if (url === undefined || /[@#]/.test(url.pathname + url.search + url.hash) || /%(?![\da-f]{2})/i.test(text))
    throw invalid('give one host, and escape special characters of the user and the password, such as %40 for @');
  if (url.pathname.length <= 1) throw invalid(`it names no database; give ${addressForms}`);
  if (dialect === 'mysql') checkMysqlParameters(url);
  return { dialect, url, name: `${url.hostname}:${url.port || defaultPorts[dialect]}${url.pathname}` };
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
