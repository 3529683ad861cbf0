import { execFile } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.js';
import { systemPart } from '../kit/system-parts.js';
import { Server } from './conformance/server.js';
import { describeConformance } from './conformance/suite.js';
import { Program } from './programs.js';

const server = new Server();
const { folder } = server;

beforeAll(async () => {
  for (const file of ['clients/go/worker.go', 'test/clients/go-program.go'])
    copyFileSync(join(packageRoot, file), join(folder, basename(file)));
  const env = { ...process.env, GOCACHE: join(folder, 'cache'), CGO_ENABLED: '0' };
  for (const words of ['vet', 'build -o example', 'build -o program go-program.go'])
    await promisify(execFile)(systemPart('go'), [...words.split(' '), 'worker.go'], { env, cwd: folder });
  await server.start();
}, 900_000);
afterAll(() => server.close());

it('the example shouts, ends on SIGTERM, and ends after a refusal', async () => {
  const start = (group: string): Program =>
    new Program(join(folder, 'example'), [`http://${server.addresses.json}`, group]);
  const worker = start('go');
  const run = await server.client.run({ task_id: 't', node_group: 'go', type: 'shout', payload: 'héllo' });
  expect(run.message).toBe('HÉLLO');
  worker.child.kill('SIGTERM');
  expect(await worker.exited).toBe(0);
  await expect(start('no group').result()).rejects.toThrow('INVALID_ARGUMENT');
});

describeConformance({
  name: 'Go',
  program: () => [join(folder, 'program')],
  transport: 'json',
  abilities: ['older-server'],
});
