// Builds applications that have only the dependency of their guide, and starts them without any option of the JVM.
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { lts } from '../../../kit/lts.ts';
import { blocksOf } from '../../../rules/blocks.ts';
import { Server } from '../../../harness/libraries/conformance/server.ts';
import { bootVersion, buildTimeoutMs, filesIn, javaProgram, maven } from '../../../harness/libraries/jars.ts';

/** Spring Boot 4.0 leaves the versions of protobuf and gRPC to the library. Later releases set their own. */
const boots = ['4.0.8', '4.1.2', bootVersion];
// With TLS, Netty would load a second native library.
const server = new Server('tls');
const access = join(server.folder, 'application');
const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');

function writeProject(name: string, source: string, pom: string, guide: string): void {
  const project = join(server.folder, name);
  cpSync(join(packageRoot, 'test/features/java/quiet', source), join(project, 'src/main/java', source));
  writeFileSync(join(project, 'pom.xml'), pom.replace('<!-- DEPENDENCIES -->', blocksOf(guide)[0]?.text ?? ''));
}

beforeAll(async () => {
  await server.start();
  const token = ['--name', 'application', '--role', 'submit', '--role', 'work', '--out', access];
  const authority = join(server.access ?? '', 'authority');
  const { code, err } = await lts(['token', 'create', '--authority', authority, ...token]);
  if (code !== 0) throw new Error(err);
  for (const folder of ['clients/java', 'proto/lts'])
    cpSync(join(packageRoot, folder), join(server.folder, folder), { recursive: true });
  writeProject('plain', 'Plain.java', read('test/features/java/quiet/pom.xml'), 'docs/guides/java.md');
  for (const boot of boots) {
    const pom = read('test/features/spring/shop/pom.xml')
      .replace('BOOT_VERSION', boot)
      .replace('>shop<', `>boot-${boot}<`);
    writeProject(boot, 'Boot.java', pom, 'docs/guides/spring.md');
  }
  // As modules of the library's build, the projects need nothing installed.
  const modules = ['plain', ...boots].map((name) => `<module>../../${name}</module>`).join('');
  const pom = read('clients/java/pom.xml').replace('</modules>', `${modules}</modules>`);
  writeFileSync(join(server.folder, 'clients/java/pom.xml'), pom);
  await maven(join(server.folder, 'clients/java'), 'package');
}, buildTimeoutMs);
afterAll(() => server.close());

/** Runs an application until it has printed the result of its job. Returns the warnings on its standard error. */
async function warningsOf(group: string, ...words: string[]): Promise<string[]> {
  const args = [...words, server.addresses.grpc, access, group];
  // The empty environment keeps out JAVA_TOOL_OPTIONS.
  const { stdout, stderr } = await promisify(execFile)(javaProgram(), args, { env: {} });
  expect(stdout).toContain('hello Ada\n');
  return stderr.split('\n').filter((line) => /warning/i.test(line));
}

const runBoot = (boot: string): Promise<string[]> =>
  warningsOf(`boot-${boot}`, '-jar', join(server.folder, boot, `target/boot-${boot}-1.jar`));

it('a plain application runs a job without a warning', async () => {
  const jars = filesIn(join(server.folder, 'plain/target'), '.jar');
  expect(await warningsOf('plain', '-cp', jars.join(delimiter), 'Plain')).toEqual([]);
});

it.each(boots)('an application of Spring Boot %s runs a job without a warning', async (boot) => {
  expect(await runBoot(boot)).toEqual([]);
});
