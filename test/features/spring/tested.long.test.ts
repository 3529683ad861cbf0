// Runs the JUnit tests of the guide, and those in tested/, with Maven on the guide's application.
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { blocksOf } from '../../rules/blocks.ts';
import { bootVersion, buildTimeoutMs, filesIn, maven, quickJvm } from '../../harness/libraries/jars.ts';
import { outboxSchema } from '../../harness/libraries/outbox.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-tested-'));
const repository = `-Dmaven.repo.local=${join(folder, 'repository')}`;
const blocks = blocksOf('docs/guides/spring.md');
const model = join(packageRoot, 'test/features/spring');

beforeAll(async () => {
  for (const part of ['clients/java', 'proto/lts'])
    cpSync(join(packageRoot, part), join(folder, part), { recursive: true });
  await maven(join(folder, 'clients/java'), repository, 'install');
}, buildTimeoutMs);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function writeProject(project: string): void {
  const ownFiles = readdirSync(join(model, 'tested')).map((file) => ({
    file,
    text: readFileSync(join(model, 'tested', file), 'utf8'),
  }));
  for (const { file, text } of [...blocks, ...ownFiles]) {
    if (file === undefined) continue;
    const place = file.endsWith('.java')
      ? `${file.endsWith('Test.java') ? 'test' : 'main'}/java/shop`
      : 'main/resources';
    mkdirSync(join(project, 'src', place), { recursive: true });
    writeFileSync(join(project, 'src', place, file), text);
  }
  const dependencies = [
    ['org.springframework.boot', 'spring-boot-starter-data-jpa', 'compile'],
    ['org.springframework.boot', 'spring-boot-starter-json', 'compile'],
    ['org.springframework.boot', 'spring-boot-starter-test', 'test'],
    ['com.h2database', 'h2', 'test'],
    ['org.postgresql', 'postgresql', 'test'],
  ].map(
    ([group, name, scope]) =>
      `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId><scope>${scope}</scope></dependency>`,
  );
  const pom = readFileSync(join(model, 'shop/pom.xml'), 'utf8').replace('BOOT_VERSION', bootVersion);
  writeFileSync(
    join(project, 'pom.xml'),
    pom.replace('<!-- DEPENDENCIES -->', blocks[0]?.text + dependencies.join('')),
  );
}

async function provideOutbox(): Promise<void> {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const sql = new pg.Client(postgres.url);
  await sql.connect();
  await sql.query(await outboxSchema('postgres'));
  await sql.end();
  const { host, pathname, username } = new URL(postgres.url);
  vi.stubEnv('OUTBOX_URL', postgres.url);
  vi.stubEnv('JDBC_URL', `jdbc:postgresql://${host}${pathname}?user=${username}`);
}

it('tests move the time of a server', { timeout: buildTimeoutMs }, async () => {
  const project = join(folder, 'shop');
  writeProject(project);
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('LTS_BIN', ltsLauncher());
  await provideOutbox();
  await maven(
    project,
    repository,
    `-DargLine=${quickJvm.join(' ')}`,
    '-Dspring.jpa.hibernate.ddl-auto=update',
    'package',
  );

  const reports = filesIn(join(project, 'target/surefire-reports'), '.xml').map((file) => readFileSync(file, 'utf8'));
  expect(reports.join().match(/<testcase /g)).toHaveLength(26);
  expect(reports.join()).not.toContain('<skipped');
  expect(reports.join()).toContain('receipt: charged 1');
  const libraries = readFileSync(join(project, 'target/shop-1.jar'), 'latin1').match(/BOOT-INF\/lib\/[\w.-]+/g) ?? [];
  expect(libraries).toContainEqual(expect.stringContaining('light-task-scheduler-spring-boot-starter'));
  expect(libraries.filter((name) => /junit|-test-/.test(name))).toEqual([]);
});
