import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { pathWithPostgres } from '../../kit/postgres.ts';
import { schemaOf } from './postgres/schema.ts';
import { OpenStore } from './fixture.ts';
import { type PostgresFixture, SharedPostgres } from './postgres/fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-backup-test-'));
const shared = new SharedPostgres();
let source: PostgresFixture;

const settingsOf = (url: string): Record<string, string> => ({
  PATH: pathWithPostgres(),
  LTS_STORE: 'postgres',
  LTS_CLUSTER: 'test',
  LTS_POSTGRES_URL: url,
});
const store = (url: string, ...words: string[]): Promise<Ended> => lts(['store', ...words], { env: settingsOf(url) });

beforeAll(async () => {
  source = await shared.fixture();
  const open = await OpenStore.of(source.connect());
  await open.admitted({ taskId: 'kept' });
  await open.store.close();
});

afterAll(async () => {
  await source.destroy();
  await shared.stop();
  rmSync(folder, { recursive: true });
});

it.each([
  ['spaces in options', 'postgres://postgres@{host}/{db}?options=-c%20work_mem%3D8MB+-c+jit=off'],
  ['a socket', 'postgres://postgres@/{db}?host={socket}&port={port}'],
  ['a bare % in the password', 'postgres://postgres:100%sure@{host}/{db}'],
  ['several hosts', 'postgres://postgres@{host},{host}/{db}?target_session_attrs=read-write'],
  ['parameters of other drivers', 'postgres://postgres@{host}/{db}?schema=public&statement_timeout=9000'],
])('a backup takes an address with %s', async (name, pattern) => {
  const { host, port, pathname } = new URL(source.url);
  const [row] = await source.sql<{ socket: string }>(`SELECT current_setting('unix_socket_directories') AS socket`);
  const places: Record<string, string | undefined> = { host, port, db: pathname.slice(1), ...row };
  const url = pattern.replaceAll(/\{(\w+)\}/g, (_, place: string) => places[place] ?? '');
  expect(await store(url, 'backup', '--file', join(folder, name))).toMatchObject({ code: 0, err: '' });
  expect(readFileSync(join(folder, name), 'latin1')).toMatch(/^PGDMP/);
  expect(statSync(join(folder, name)).mode & 0o777).toBe(0o600);
});

it('a backup from standard output is restored by a role that only owns the schema, as the documentation says', async () => {
  const command = [join(packageRoot, 'dist/services/cli/main.js'), 'store', 'backup', '--file', '-'];
  const backup = spawnSync(process.execPath, command, { env: settingsOf(source.url) });
  expect([backup.status, backup.stderr.toString()]).toEqual([0, '']);
  writeFileSync(join(folder, 'queue-backup.dump'), backup.stdout);

  const target = await shared.fixture();
  await target.sql('CREATE ROLE lts LOGIN');
  const page = readFileSync(join(packageRoot, 'docs/operations/store.md'), 'utf8');
  const lines = /^```sh\n(psql [^`]+)/m.exec(page)?.[1] ?? 'false';
  const url = target.url.replace('postgres@', 'lts@');
  const env = { PATH: pathWithPostgres(), ADMIN_URL: target.url, LTS_URL: url };
  expect(spawnSync('sh', ['-ec', lines], { env, cwd: folder, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stderr: '',
  });
  expect(await store(url, 'check')).toMatchObject({ code: 0 });
  expect(await schemaOf(target)).toBe(await schemaOf(source));
  expect(await target.sql('SELECT task_id FROM lts.live')).toEqual([{ task_id: 'kept' }]);
  await target.destroy();
});
