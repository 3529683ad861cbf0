// A URL without sslmode, on a server that offers TLS with a certificate of its own.
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { type Postgres, serverUser, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-tls-test-'));
const certificate = join(folder, 'server.crt');
let server: Postgres;
let sql: pg.Client;

beforeAll(async () => {
  chmodSync(folder, 0o755);
  const [key, rules] = [join(folder, 'server.key'), join(folder, 'hba')];
  const files = ['-keyout', key, '-out', certificate, '-addext', 'subjectAltName=DNS:localhost'];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...files, '-subj', '/CN=db'], {
    stdio: 'ignore',
  });
  const user = serverUser();
  if (user !== undefined) chownSync(key, user.uid, user.gid);
  const lines = ['host all postgres all trust', 'hostssl all secure all trust', 'hostnossl all plain all trust'];
  writeFileSync(rules, `${lines.join('\n')}\n`);
  const settings = { ssl: 'on', ssl_cert_file: certificate, ssl_key_file: key, hba_file: rules };
  server = await startPostgres({ settings });
  sql = new pg.Client(server.url);
  await sql.connect();
  await sql.query('CREATE ROLE secure LOGIN SUPERUSER; CREATE ROLE plain LOGIN SUPERUSER');
  await sql.query((await lts(['outbox', 'schema', 'postgres'])).out);
});
afterAll(async () => {
  await sql.end();
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
});

const urlOf = (user: string, query = ''): string =>
  server.url.replace('//postgres@127.0.0.1', `//${user}@localhost`) + query;

it('the store, the registry and a relay use TLS', async () => {
  const tracker = new ServiceProcess([
    ...['job-tracker', '--store', 'postgres', '--registry', 'postgres', '--postgres-url', server.url],
    ...['--listen', '127.0.0.1:0', '--data-dir', join(folder, 'data')],
  ]);
  onTestFinished(() => tracker.kill());
  const trackers = await tracker.address();
  const relay = new ServiceProcess(['relay', '--from', server.url, '--trackers', trackers, '--data-dir', folder]);
  onTestFinished(() => relay.kill());
  const sessions = await eventually(async () => {
    const { rows } = await sql.query<{ name: string; ssl: boolean }>(
      "SELECT application_name AS name, ssl FROM pg_stat_activity JOIN pg_stat_ssl USING (pid) WHERE application_name LIKE 'lts%'",
    );
    return (
      ['lts/commit', 'lts/registry', 'lts-relay'].every((each) => rows.some(({ name }) => name.startsWith(each))) &&
      rows
    );
  });
  expect(sessions.filter(({ ssl }) => !ssl)).toEqual([]);
});

it.each([
  ['a user who may connect only with TLS', 'secure', '', {}, undefined],
  ['a user who may connect only without it', 'plain', '', {}, undefined],
  ['sslmode=disable', 'secure', '?sslmode=disable', {}, 'no encryption'],
  ['sslmode=no-verify', 'plain', '?sslmode=no-verify', {}, 'SSL encryption'],
  ['sslmode=prefer', 'postgres', '?sslmode=prefer', {}, 'self-signed'],
  ['PGSSLMODE=verify-full', 'postgres', '', { PGSSLMODE: 'verify-full' }, 'self-signed'],
  ['PGSSLROOTCERT with a mode', 'secure', '', { PGSSLMODE: 'verify-full', PGSSLROOTCERT: certificate }, undefined],
  ['sslmode=require', 'postgres', '?sslmode=require', {}, 'sslrootcert=FILE'],
])('the commands follow %s', async (_name, user, query, env, refusal) => {
  const url = urlOf(user, query);
  const store = { ...env, LTS_STORE: 'postgres', LTS_POSTGRES_URL: url };
  const backup = ['store', 'backup', '--file', join(mkdtempSync(join(folder, 'copy-')), 'copy')];
  for (const words of [['store', 'migrate'], backup, ['outbox', 'status', '--from', url]]) {
    const command = new ServiceProcess(words, store);
    expect([(await command.exited()) === 0, command.output]).toEqual([
      refusal === undefined,
      expect.stringContaining(refusal ?? ''),
    ]);
    expect(command.output).not.toMatch(/SECURITY WARNING|use-system-ca/);
  }
});
