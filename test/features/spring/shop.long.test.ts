// Installs the jars from the packed package, and builds the guide's application with them outside the checkout.
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { blocksOf } from '../../rules/blocks.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { bootVersion, buildTimeoutMs, javaProgram, maven, quickJvm } from '../../harness/libraries/jars.ts';
import { outboxSchema, startRelay } from '../../harness/libraries/outbox.ts';
import { Program } from '../../harness/libraries/programs.ts';

const run = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), 'lts-spring-'));
const repository = `-Dmaven.repo.local=${join(folder, 'repository')}`;
const [starter = '', properties = '', billing = ''] = blocksOf('docs/guides/spring.md').map(({ text }) => text);
const errors = blocksOf('docs/guides/spring.md').find(({ text }) => text.includes('Sentry'))?.text ?? '';
const total = '12345678901234567.10';

beforeAll(async () => {
  const { stdout } = await run('npm', ['pack', packageRoot, '--silent', '--offline', '--ignore-scripts'], {
    cwd: folder,
  });
  await run('tar', ['-xf', stdout.trim().split('\n').at(-1) ?? ''], { cwd: folder });
  await maven(join(folder, 'package/clients/java'), repository, '-Psources,release', '-Dgpg.skip', 'install');
}, buildTimeoutMs);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Returns the jar of the application. */
async function build(): Promise<string> {
  const [project, model] = [join(folder, 'shop'), join(packageRoot, 'test/features/spring/shop')];
  const modules = ['starter-data-jpa', 'starter-json', 'starter-actuator', 'micrometer-tracing-brave'];
  const dependencies = [
    ...modules.map((name) => ['org.springframework.boot', `spring-boot-${name}`]),
    ['io.micrometer', 'micrometer-tracing-bridge-brave'],
    ['io.projectreactor', 'reactor-core'],
    ['org.postgresql', 'postgresql'],
  ].map(([group, name]) => `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId></dependency>`);
  dependencies.push(
    '<dependency><groupId>io.sentry</groupId><artifactId>sentry</artifactId><version>8.64.0</version></dependency>',
  );
  cpSync(join(model, 'Shop.java'), join(project, 'src/main/java/shop/Shop.java'));
  writeFileSync(join(project, 'src/main/java/shop/Billing.java'), billing);
  writeFileSync(
    join(project, 'src/main/java/shop/Errors.java'),
    `package shop; import io.sentry.Sentry; import lts.Hook; import org.springframework.context.annotation.*;
    @Configuration class Errors { ${errors} }`,
  );
  mkdirSync(join(project, 'src/main/resources'));
  writeFileSync(join(project, 'src/main/resources/application.properties'), properties);
  const pom = readFileSync(join(model, 'pom.xml'), 'utf8').replace('BOOT_VERSION', bootVersion);
  writeFileSync(join(project, 'pom.xml'), pom.replace('<!-- DEPENDENCIES -->', starter + dependencies.join('')));
  await maven(project, repository, 'package');
  return join(project, 'target/shop-1.jar');
}

/** Sends a command of Shop.java, and returns its answer. */
function ask(shop: Program, command: string): Promise<string> {
  shop.child.stdin?.write(`${command}\n`);
  const answer = eventually(() => new RegExp(`^${command}: (.*)\n`, 'm').exec(shop.output)?.[1]);
  return Promise.race([answer, shop.result()]);
}

interface Stage {
  server: Server;
  sql: pg.Client;
  start: (...own: string[]) => Program;
  relay: () => unknown;
}

/** Starts scheduler and database for the application. */
async function stage(jar: string): Promise<Stage> {
  const [server, postgres] = [new Server(), await startPostgres()];
  const sql = new pg.Client(postgres.url);
  onTestFinished(async () => {
    await sql.end();
    await Promise.all([server.close(), postgres.stop()]);
  });
  await Promise.all([server.start(), sql.connect()]);
  await sql.query(await outboxSchema('postgres'));
  const { host, pathname, username } = new URL(postgres.url);
  const settings = [
    `lts.gateway=${server.addresses.grpc}`,
    'lts.timeout=3m',
    `spring.datasource.url=jdbc:postgresql://${host}${pathname}?user=${username}`,
    'management.tracing.baggage.remote-fields=tenant',
    'spring.jpa.hibernate.ddl-auto=update',
    'spring.jackson.property-naming-strategy=SNAKE_CASE',
  ];
  const start = (...own: string[]): Program =>
    new Program(javaProgram(), [...quickJvm, '-jar', jar, ...[...settings, ...own].map((each) => `--${each}`)]);
  return { server, sql, start, relay: () => startRelay(postgres.url, server.addresses.stream, server.folder) };
}

/** The health stays UP, and has a warning only when a row is old. */
async function expectWarningOfOldRow(shop: Program, sql: pg.Client): Promise<void> {
  expect(await ask(shop, 'health 1')).toBe('UP {}');
  await sql.query('update lts_submit set created_at = created_at - 600000');
  expect(await ask(shop, 'health 2')).toMatch(/^UP {warning=a job has waited for \d+ s/);
}

/** Starts an endpoint for Sentry's SDK. Returns its DSN, and the envelopes that it has got. */
async function sentryEndpoint(): Promise<{ dsn: string; envelopes: string[] }> {
  const envelopes: string[] = [];
  const endpoint = createServer((request, response) => {
    void buffer(request).then((body) => {
      envelopes.push(gunzipSync(body).toString());
      return response.end('{}');
    });
  });
  await once(endpoint.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void endpoint.close());
  return { dsn: `http://key@127.0.0.1:${(endpoint.address() as AddressInfo).port}/1`, envelopes };
}

it('the jars have sources, Javadoc and the fields that Maven Central requires', () => {
  const version = /<version>(.*)</.exec(starter)?.[1] ?? '';
  const installed = (module: string, ending: string): string => {
    const name = `light-task-scheduler${module}`;
    return join(folder, 'repository/light-task-scheduler', name, version, `${name}-${version}${ending}`);
  };
  for (const module of ['', '-spring-boot-starter']) {
    expect(['-sources.jar', '-javadoc.jar'].filter((ending) => !existsSync(installed(module, ending)))).toEqual([]);
    expect(readFileSync(installed(module, '.pom'), 'utf8')).toMatch(/<name>[^]*<description>/);
  }
  expect(readFileSync(installed('-parent', '.pom'), 'utf8')).toMatch(/<url>[^]*<licenses>[^]*<developers>[^]*<scm>/);
});

it('each order is charged once across a deployment and a killed tracker', async () => {
  const jar = await build();
  const { server, sql, start, relay } = await stage(jar);
  const { dsn, envelopes } = await sentryEndpoint();
  const old = start(`dsn=${dsn}`, 'lts.worker.grace=0', 'settle.cron=0 0 0 29 2 *');
  const trace = await ask(old, 'place 1');
  expect(trace).toMatch(/^\w{32}$/);
  await expectWarningOfOldRow(old, sql);
  relay();
  await old.says('result charged 1.');
  expect(old.output).toContain(
    `attempt {"id":1,"total":${total},"placed_at":"1970-01-01T00:00:00Z"} in ${trace} for {tenant=acme}`,
  );
  expect([await ask(old, 'count 0'), await ask(old, 'health 0')]).toEqual(['1', 'UP {}']);
  await ask(old, 'abort 99');
  await expect(server.client.run({ node_group: 'shop', task_id: 'faulty', type: 'faulty' })).rejects.toThrow('XXX');
  const event = await eventually(() => envelopes.find((envelope) => envelope.includes('"exception"')));
  expect(event).toMatch(/"type":"ArithmeticException","value":"no rate for XXX".*"module":"shop.Shop\$Faulty"/);

  // While the test has the lock, runners wait in JDBC.
  await sql.query(`create function hold() returns trigger language plpgsql as
      'begin perform pg_advisory_xact_lock_shared(1); return new; end';
    create trigger hold before update on invoice for each row when (old.paid is null) execute function hold()`);
  const holdOrders = async (shop: Program, first: number): Promise<void> => {
    await sql.query('select pg_advisory_lock(1)');
    for (let id = first; id < first + 12; id++) await ask(shop, `place ${id}`);
    await eventually(async () => (await sql.query('select from pg_locks where not granted')).rowCount === 8);
  };
  await holdOrders(old, 2);
  old.child.kill('SIGTERM');
  await old.exited;
  // Neither the sleep nor the shutdown is an error.
  expect(envelopes.filter((envelope) => envelope.includes('"exception"'))).toEqual([event]);
  await sql.query('select pg_advisory_unlock(1)');
  const next = start('lts.revision=2', 'settle.cron=*/2 * * * * *', 'lts.worker.lease=10m');
  const count = async (condition: string): Promise<number | null> =>
    (await sql.query(`select from invoice where ${condition}`)).rowCount;
  await eventually(async () => (await count('settled')) === 13);
  // As in a rerun, the job starts a trace of its own, and keeps its tenant.
  const rerun = { trace_parent: `00-${trace}-b7ad6b7169203331-01`, trace_state: 'lts=link', baggage: 'tenant=again' };
  await server.client.submit({ node_group: 'shop', task_id: 'rerun', type: 'faulty', ...rerun });
  await next.says('for {tenant=again}');
  expect(next.output).not.toContain(`${trace} for {tenant=again}`);

  await holdOrders(next, 14);
  await server.kill();
  for (const command of ['place 26', 'abort 98']) await ask(next, command);
  await sql.query('select pg_advisory_unlock(1)');
  await eventually(async () => (await count('paid is not null')) === 21);
  await server.launch();
  await eventually(async () => (await count(`settled and paid = ${total}`)) === 26);
  await eventually(() => new Set((old.output + next.output).match(/^result charged \d+\./gm)).size === 26);
  // The shutdown has rolled back eight attempts.
  expect((old.output + next.output).match(/^attempt {/gm)).toHaveLength(26 + 8);

  await expect(start('spring.profiles.active=reactive').result()).rejects.toThrow('is reactive');
});
