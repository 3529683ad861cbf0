import { execFile } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../shared/package-root.js';
import { systemPart } from '../kit/system-parts.js';
import { blocksOf } from '../rules/blocks.js';
import { Server } from './conformance/server.js';
import { compileWithStubs, javaCommand, pom } from './java-build.js';
import { Program } from './programs.js';

const run = promisify(execFile);

/** Builds the application of spring/ with the guide's recipe and Spring from Maven Central. Returns its class path. */
async function build(folder: string): Promise<string> {
  cpSync(join(packageRoot, 'clients/java/src/main/java'), folder, { recursive: true });
  await compileWithStubs(folder, /<stub\.options>(.*)</.exec(pom)?.[1] ?? '');
  cpSync(join(packageRoot, 'test/clients/spring'), folder, { recursive: true });
  const recipe = blocksOf('docs/guides/java.md').find(({ text }) => text.includes('@Bean'));
  writeFileSync(join(folder, 'Jobs.java'), recipe?.text ?? '');
  await run(systemPart('maven'), ['-B', '-q', 'dependency:copy-dependencies'], { cwd: folder });
  const path = [folder, join(folder, 'target/dependency/*')].join(delimiter);
  await run(systemPart('javac'), ['-cp', path, 'Jobs.java', 'Application.java'], { cwd: folder });
  return path;
}

it("the guide's Spring recipe handles the events of jobs that wait at its start, and of one that runs at its end", async () => {
  const server = new Server();
  onTestFinished(() => server.close());
  const [java, ...flags] = javaCommand(await build(join(server.folder, 'classes')));
  await server.start();
  const orders = ['a', 'b', 'c', 'slow'];
  for (const order of orders)
    await server.client.submit({ task_id: order, node_group: 'shop', type: 'charge', payload: order });
  const application = new Program(java, [...flags, `-Dlts.gateway=${server.addresses.grpc}`, 'Application']);
  for (const line of ['started', ...orders.map((order) => `charging ${order}`)]) await application.says(line);
  application.child.kill('SIGTERM');
  await application.exited;
  const effects = application.output.match(/(?<=^ledger ).*/gm) ?? [];
  expect([effects.slice(0, -1).toSorted(), effects.at(-1)]).toEqual([orders, 'closed']);
  const { instances } = await server.client.list({ node_group: 'shop', states: ['SUCCEEDED'] });
  expect(instances).toHaveLength(orders.length);
});
