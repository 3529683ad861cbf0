// Builds the guide's programs into one jar with the plain maven-shade-plugin, which does not merge service files.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { blocksOf } from '../../../rules/blocks.ts';
import { Server } from '../../../harness/libraries/conformance/server.ts';
import { Program } from '../../../harness/libraries/programs.ts';
import { buildTimeoutMs, javaProgram, maven, quickJvm } from '../../../harness/libraries/jars.ts';

const server = new Server();
const project = join(server.folder, 'shaded');
const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');

beforeAll(async () => {
  await server.start();
  for (const folder of ['clients/java', 'proto/lts'])
    cpSync(join(packageRoot, folder), join(server.folder, folder), { recursive: true });
  const examples = blocksOf('docs/guides/java.md');
  const sources = join(project, 'src/main/java');
  mkdirSync(sources, { recursive: true });
  const patient = `("${server.addresses.grpc}").withTimeout(java.time.Duration.ofMinutes(3))`;
  for (const { file, text } of examples)
    if (file?.endsWith('.java')) writeFileSync(join(sources, file), text.replace('("127.0.0.1:7400")', patient));
  const pom = read('test/features/java/shaded/pom.xml')
    .replaceAll('GRPC_VERSION', /<grpc.version>(.*)</.exec(read('clients/java/pom.xml'))?.[1] ?? '')
    .replace('<!-- LIBRARY -->', examples[0]?.text ?? '');
  writeFileSync(join(project, 'pom.xml'), pom);
  // As a module of the library's build, the project needs nothing installed.
  const modules = read('clients/java/pom.xml').replace('spring-boot-starter</module>', '../../shaded</module>');
  writeFileSync(join(server.folder, 'clients/java/pom.xml'), modules);
  await maven(join(server.folder, 'clients/java'), 'package');
}, buildTimeoutMs);
afterAll(() => server.close());

it('a worker and a client run from a shaded jar', async () => {
  const java = (main: string): Program =>
    new Program(javaProgram(), [...quickJvm, '-cp', join(project, 'target/shaded-1.jar'), main]);
  java('FirstWorker');
  expect(await java('Shop').result()).toContain('charged 990\n');
});
