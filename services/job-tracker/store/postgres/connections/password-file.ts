import { readSecretLine } from '../../../../../shared/config/secret-line.ts';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { PgFailure } from '../pg-errors.ts';
import type { PostgresAddress } from '../../../../../shared/postgres/address.ts';

/** The parameter with which an address carries the path of the file to each connection. */
const parameter = 'lts_password_file';

/** Returns the address of the store, with the name of its password file. */
export function postgresUrlOf(
  settings: Record<'postgresUrl' | 'postgresPasswordFile', string | undefined>,
): string | undefined {
  const { postgresUrl: url, postgresPasswordFile: file } = settings;
  if (url === undefined || file === undefined) return url;
  return url.replace(
    /^[^#]*/,
    (head) => `${head}${head.includes('?') ? '&' : '?'}${parameter}=${encodeURIComponent(file)}`,
  );
}

/** Returns the address with the password that its file has now. An unusable file fails like a refused login. */
export function withPassword(address: PostgresAddress): PostgresAddress {
  const file = address.parameters.get(parameter);
  if (file === undefined) return address;
  try {
    const password = readSecretLine('postgresPasswordFile', file);
    return { ...address, parameters: new Map(address.parameters).set('password', password) };
  } catch (error) {
    throw new PgFailure('CONFIG_INVALID', messageOf(error), { rolledBack: true, kind: 'denied' });
  }
}
