import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Postgres, serverUser, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

describe('lts store backup over TLS', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-tls-test-'));
  const certificate = join(folder, 'server.crt');
  let server: Postgres;

  beforeAll(async () => {
    chmodSync(folder, 0o755);
    const key = join(folder, 'server.key');
    const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
    const files = ['-keyout', key, '-out', certificate];
    execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...files, ...subject], {
      stdio: 'ignore',
    });
    const user = serverUser();
    if (user !== undefined) chownSync(key, user.uid, user.gid);
    server = await startPostgres({ settings: { ssl: 'on', ssl_cert_file: certificate, ssl_key_file: key } });
  });
  afterAll(async () => {
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('works with the address of the tracker and the authorities that Node.js trusts', async () => {
    const url = `postgres://postgres@localhost:${server.port}/postgres?sslmode=verify-full`;
    // Uses a home folder without a list of authorities, as is usual.
    const env = { LTS_STORE: 'postgres', LTS_POSTGRES_URL: url, NODE_EXTRA_CA_CERTS: certificate, HOME: folder };
    const copy = join(folder, 'copy');
    const run = async (...words: string[]): Promise<[number | null, string]> => {
      const command = new ServiceProcess(['store', ...words], env);
      return [await command.exited(), command.output];
    };
    expect(await run('migrate')).toEqual([0, expect.stringContaining('ran')]);
    expect(await run('backup', '--file', copy)).toEqual([0, expect.stringContaining(copy)]);
    expect(existsSync(copy)).toBe(true);
  });
});
