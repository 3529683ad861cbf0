import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { goFolder } from '../../kit/go.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { startRelay } from '../../harness/libraries/outbox.ts';
import { exampleOf, Program } from '../../harness/libraries/programs.ts';
import { rollOut } from '../../harness/libraries/rollout.ts';
import { createTables, openSession, startShopDatabase } from '../outbox/shop-database.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-go-service-'));
afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

/** Makes a folder a module with the library as the guide installs it, and runs a command there. */
async function inModule(cwd: string, command: string): Promise<void> {
  cpSync(goFolder, join(folder, 'lts/clients/go'), { recursive: true });
  const env = { ...process.env, PATH: `${dirname(systemPart('go'))}:${process.env['PATH']}` };
  const script = `go mod init ${basename(cwd)}\n${exampleOf('install.sh', '')}go vet -race\n${command}`;
  await promisify(execFile)('/bin/sh', ['-ec', script], { cwd, env });
}

/** Builds a module, and returns its program. */
async function build(name: string, source: string): Promise<string> {
  const cwd = join(folder, name);
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'main.go'), source);
  await inModule(cwd, 'go build -race');
  return join(cwd, name);
}

it('the Go service of the guide bills each order once, through a deployment and a killed tracker', async () => {
  const shop = await build('shop', exampleOf('main.go', ''));
  const effects = await rollOut(
    folder,
    ({ grpc, database, listen, revision }) =>
      new Program(shop, [], {
        LTS_GATEWAY: grpc,
        DATABASE_URL: `${database}?pool_max_conns=10`,
        LISTEN: listen,
        REVISION: revision,
        GORACE: 'halt_on_error=1',
      }),
  );
  expect(effects).toEqual({ tries: 40, exact: 40 });
});

it('an application passes its tests of the typed API with ltstest', async () => {
  const database = await startShopDatabase('postgres');
  onTestFinished(() => database.stop());
  const session = await openSession(database.url);
  await createTables(session, 'postgres');
  await session.close();
  const cwd = join(folder, 'typed');
  cpSync(join(packageRoot, 'test/features/go/typed'), cwd, { recursive: true });
  await inModule(cwd, 'go test -race -c -o tests');
  const env = { LTS_BIN: ltsLauncher(), DATABASE_URL: database.url, GORACE: 'halt_on_error=1' };
  expect(await new Program(join(cwd, 'tests'), ['-test.parallel=2'], env).result()).toBe('PASS\n');
}, 900_000);

it.each(['postgres', 'mariadb'] as const)('database/sql on %s submits only the job of a commit', async (kind) => {
  const program = await build(kind, readFileSync(join(packageRoot, 'test/features/go/database_sql.go'), 'utf8'));
  const database = await startShopDatabase(kind);
  const server = new Server();
  onTestFinished(async () => {
    await Promise.all([server.close(), database.stop()]);
  });
  await server.start();
  const session = await openSession(database.url);
  await createTables(session, kind);
  await session.close();
  startRelay(database.url, server.addresses.stream, server.folder);
  const source =
    kind === 'postgres' ? ['pgx', database.url] : ['mysql', `root@tcp(${new URL(database.url).host})/shop`];
  const output = await new Program(program, [...source, server.addresses.grpc]).result();
  expect(output.match(/^ran .*/gm)).toEqual(['ran 订单😀 committed']);
});

it('a job has the trace and baggage of its request, and its failure reaches Sentry with its error', async () => {
  const program = await build('observed', readFileSync(join(packageRoot, 'test/features/go/observed.go'), 'utf8'));
  const server = new Server();
  onTestFinished(() => server.close());
  await server.start();
  const lines = (await new Program(program, [server.addresses.grpc]).result()).split('\n');
  const events = lines.filter((line) => line.includes('"exception":')).map((line): unknown => JSON.parse(line));
  expect(events).toMatchObject([{ exception: [{ type: 'main.declinedError', value: 'declined for 客户 7' }] }]);
  expect(lines.filter((line) => line.startsWith('span ')).toSorted()).toEqual([
    'span request > send shop: Unset',
    'span send shop > process shop: Error',
    'span send shop > process shop: Unset',
  ]);
}, 900_000);
