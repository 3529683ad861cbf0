import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { trustedCertificates } from '../../../../shared/config/trusted-certificates.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { PostgresAddress } from '../../../../shared/postgres/address.ts';
import type { Target } from './connections/connection.ts';
import { withPassword } from './connections/password-file.ts';

/** Parameters that pg_dump gets as they are. It refuses those of other drivers. */
const dumpParameters = ['options', 'channel_binding', 'connect_timeout', 'gssencmode', 'sslcrl'];

/** Writes a file that only this user can read, and returns its path. */
type KeepPrivate = (name: string, content: string) => string;

/**
 * Runs pg_dump for the schema lts on the server to which the driver has connected.
 *
 * @param file undefined means standard output
 */
export async function dump(address: PostgresAddress, target: Target, file: string | undefined): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-backup-'));
  const keep: KeepPrivate = (name, content) => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  try {
    const args = [
      '--no-password',
      '--format=custom',
      '--schema=lts',
      ...(file === undefined ? [] : [`--file=${file}`]),
    ];
    await run([...args, `--dbname=${connectionInfo(withPassword(address), target, keep)}`]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Writes the address as `name='value' …`, with the meaning that it has for the driver. */
export function connectionInfo({ parameters }: PostgresAddress, target: Target, keep: KeepPrivate): string {
  const password = parameters.get('password');
  const key = parameters.get('sslkey');
  const sslmode = sslModeOf(parameters);
  const isVerified = sslmode?.startsWith('verify') === true;
  const values = {
    ...target,
    ...Object.fromEntries(dumpParameters.map((name) => [name, parameters.get(name)])),
    // All users of this host can see the arguments of a process.
    passfile: password && keep('pgpass', `*:*:*:*:${password.replaceAll(/[\\:]/g, String.raw`\$&`)}\n`),
    sslmode,
    sslnegotiation: isDirect(parameters) ? 'direct' : undefined,
    sslcert: parameters.get('sslcert'),
    // Unlike the driver, pg_dump refuses a key that others can read, and does not know the authorities of Node.js.
    sslkey: key && keep('client.key', readFileSync(key, 'utf8')),
    sslrootcert: isVerified ? (parameters.get('sslrootcert') ?? keep('trusted.pem', trustedCertificates())) : undefined,
  };
  return Object.entries(values)
    .filter(([, value]) => value !== undefined && value !== '')
    .map(([name, value]) => `${name}='${String(value).replaceAll(/[\\']/g, String.raw`\$&`)}'`)
    .join(' ');
}

/** Whether a connection begins with the handshake of TLS. Only that is passed on, since pg_dump before 17 refuses the parameter. */
const isDirect = (parameters: PostgresAddress['parameters']): boolean => parameters.get('sslnegotiation') === 'direct';

/** Returns the mode of pg_dump that checks as much as the driver does. */
function sslModeOf(parameters: PostgresAddress['parameters']): string | undefined {
  const hasFiles = ['sslrootcert', 'sslcert', 'sslkey'].some((name) => parameters.has(name));
  const mode =
    parameters.get('sslmode') ??
    (hasFiles ? 'true' : parameters.get('ssl')) ??
    (isDirect(parameters) ? 'true' : undefined);
  if (mode === undefined) return undefined;
  if (mode === 'disable' || mode === '0' || mode === 'false') return 'disable';
  if (parameters.get('uselibpqcompat') !== 'true') return mode === 'no-verify' ? 'require' : 'verify-full';
  if (mode === 'prefer' || (mode === 'require' && !parameters.has('sslrootcert'))) return 'require';
  return mode === 'require' || mode === 'verify-ca' ? 'verify-ca' : 'verify-full';
}

function run(args: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn('pg_dump', args, { stdio: ['ignore', 'inherit', 'pipe'] });
    let said = '';
    child.stderr.on('data', (bytes: Buffer) => (said = (said + bytes.toString('utf8')).slice(-2_000)));
    child.on('error', () => {
      const remedy = `install PostgreSQL's client, or run "pg_dump --format=custom --schema=lts" where it is`;
      reject(new LtsError('UNSUPPORTED', `pg_dump is not on the PATH; ${remedy}`));
    });
    child.on('close', (code) =>
      code === 0 ? resolve() : reject(new LtsError('STORE_FAILED', `pg_dump ended with code ${code}: ${said.trim()}`)),
    );
  });
}
