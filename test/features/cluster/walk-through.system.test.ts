import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { runInShell } from '../../kit/example-shell.ts';
import { lastingPort } from '../../kit/ports.ts';
import { pathWithPostgres, type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { blocksOf, isClusterStep } from '../../rules/blocks.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-walk-through-'));
let postgres: Postgres;

beforeAll(async () => {
  postgres = await startPostgres();
});

afterAll(async () => {
  await postgres.stop();
  rmSync(folder, { recursive: true });
});

/** Masks what differs between runs: ids, the widths of columns, and the epochs and zone rules of `lts cluster`. */
const masked = (line: string): string =>
  line
    .replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'ID')
    .replace(/ {2}[\d.]+ +\d{4}[a-z](?= +\w+$)/, '')
    .replaceAll(/ +/g, ' ')
    .trim();

it('the walk-through of cluster.md leads from an empty PostgreSQL to a failover', async () => {
  const zookeeper = await ZooKeeperServer.start({ tickMs: 2_000 });
  onTestFinished(() => zookeeper.stop());
  const ports: Record<string, number> = { 2181: zookeeper.port, 5432: postgres.port };
  for (const port of [7400, 7401, 7402]) ports[port] = await lastingPort();
  const here = (text: string): string =>
    text
      .replaceAll(/(?<=127\.0\.0\.1:)\d+/g, (port) => `${ports[port]}`)
      .replace('sudo -u postgres psql', `psql ${postgres.url}`);
  symlinkSync(join(packageRoot, 'dist'), join(folder, 'dist'));
  const blocks = blocksOf('docs/operations/cluster.md').filter(isClusterStep);
  expect(blocks.filter(({ language, notRun }) => language !== 'sh' || notRun !== undefined)).toEqual([]);
  expect(blocks.flatMap(({ prints }) => prints).length).toBeGreaterThan(5);

  const script = here(blocks.map(({ text }) => text).join('echo NEXT-BLOCK\n'));
  const output = await runInShell(script, folder, { PATH: pathWithPostgres(), LTS_TARGET: here('127.0.0.1:7400') });
  const printed = output.split('NEXT-BLOCK').map((text) => text.split('\n').map(masked));
  expect(printed).toEqual(blocks.map(({ prints }) => expect.arrayContaining(prints.map(here).map(masked))));
}, 600_000);

it('a JobTracker that may not create its schema names a GRANT, with which it starts', async () => {
  const psql = (sql: string): Promise<string> =>
    runInShell(`psql ${postgres.url} -c '${sql}'`, folder, { PATH: pathWithPostgres() });
  await psql('CREATE ROLE guest LOGIN');
  await psql('CREATE DATABASE plain');
  const start = (): ServiceProcess => {
    const store = ['--store', 'postgres', '--postgres-url', `postgres://guest@127.0.0.1:${postgres.port}/plain`];
    const tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', folder, ...store]);
    onTestFinished(async () => {
      await tracker.stop();
    });
    return tracker;
  };
  const refused = start();
  expect(await refused.exited()).toBe(78);
  const grant = 'GRANT CONNECT, CREATE ON DATABASE <database> TO <user>';
  expect(refused.output).toContain(grant);
  await psql(grant.replace('<database>', 'plain').replace('<user>', 'guest'));
  await start().says('owner.taken');
});
