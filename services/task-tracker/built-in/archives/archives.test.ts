import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { Header, type HeaderData } from 'tar';
import { afterAll, beforeEach, expect, it } from 'vitest';
import type { Script } from '../../../../shared/grpc/generated/lts/v1/Script.js';
import { withSecretsOf } from '../../../../shared/job/kept-values.js';
import { noSecrets } from '../../../../shared/secrets/secrets-file.js';
import { systemClock } from '../../../../shared/time/clock.js';
import { shells } from '../../../../test/kit/run-script.js';
import { contextOf } from '../../../../test/kit/runner-context.js';
import { DoNotRetry } from '../../run/outcome.js';
import type { Allowed } from '../allowed.js';
import { builtInRunners } from '../built-in-runners.js';

const files = new Map<string, Buffer>();
let fetches = 0;
const server = createServer(({ url = '' }, response) => {
  if (url.startsWith('/to/')) return void response.writeHead(302, { location: url.slice(4) }).end();
  fetches++;
  response.writeHead(files.has(url) ? 200 : 404).end(files.get(url));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
afterAll(() => void server.close());
beforeEach(() => void (fetches = 0));

function served(bytes: Buffer): Script {
  const hash = createHash('sha256').update(bytes).digest('hex');
  files.set(`/${hash}`, bytes);
  return { archive_url: `http://${host}/${hash}`, archive_sha256: hash };
}

function archive(...entries: (HeaderData & { text?: string })[]): Script {
  const blocks = entries.map(({ text = '', ...entry }) => {
    const block = Buffer.alloc(512 + Math.ceil(text.length / 512) * 512);
    new Header({ type: 'File', mode: 0o644, size: text.length, ...entry }).encode(block);
    block.write(text, 512);
    return block;
  });
  return served(gzipSync(Buffer.concat([...blocks, Buffer.alloc(1_024)])));
}

function agent(allowed: Partial<Allowed> = {}): (script: Script, text?: string) => Promise<unknown> {
  const deps = {
    secrets: noSecrets,
    connections: [],
    clock: systemClock,
    archiveCacheBytes: 2 ** 20,
    enforceMemory: false,
  };
  const runner = builtInRunners({ ...shells, archives: [host], ...allowed }, deps)['lts.script'];
  return async (script, text = 'pwd') => runner?.(contextOf({ script: { program: 'sh', text, ...script } }));
}

const link = (path: string, linkpath: string): HeaderData => ({ path, type: 'SymbolicLink', linkpath });
const app = archive(
  { path: './bin/run', mode: 0o4777, text: '#!/bin/sh\ncat bin/name' },
  { path: 'name', text: 'shop' },
  link('bin/name', '../name'),
);

it('fetches an archive once, runs in it, and restores what a script has changed', async () => {
  const run = agent();
  const moved = { ...app, archive_url: `http://${host}/to/${app.archive_url}` };
  expect(await Promise.all([moved, moved, app].map((script) => run(script, 'bin/run')))).toEqual([
    'shop',
    'shop',
    'shop',
  ]);
  expect(await run(app, 'echo other > name; ls -l bin/run')).toContain('-rwxr-xr-x');
  expect([await run(app, 'bin/run'), fetches]).toEqual(['shop', 1]);
});

it('drops the least recently used archive, but none in use', async () => {
  const run = agent();
  const large = (letter: string): Script => archive({ path: 'data', text: letter.repeat(400_000) });
  const folders: string[] = [];
  for (const letter of 'abac') folders.push((await run(large(letter))) as string);
  expect([folders.map(existsSync), fetches]).toEqual([[true, false, true, true], 3]);
  const holding = ['a', 'c'].map((letter) =>
    run(large(letter), `until [ -e ${folders[0]}/../go ]; do sleep 0.05; done`),
  );
  await expect(run(large('b'))).rejects.toThrow('fill the cache');
  await Promise.all([...holding, run(large('a'), 'touch ../go')]);
  expect(await run(large('b'), 'head -c 1 data')).toBe('b');
});

it.each<[string, Script, RegExp, Partial<Allowed>?]>([
  ['a wrong hash', { ...app, archive_sha256: '0'.repeat(64) }, /has the SHA-256/],
  ['a path upwards', archive({ path: 'a/../../x' }), /outside/],
  ['an absolute path', archive({ path: '/dev/null/x' }), /outside/],
  ['a link upwards', archive(link('a', '..')), /outside/],
  ['a hard link upwards', archive({ path: 'a', type: 'Link', linkpath: '../archive' }), /outside/],
  ['a chain of links upwards', archive(link('b', 'a/..'), link('a', '.')), /nothing inside/],
  ['a pipe', archive({ path: 'a', type: 'FIFO' }), /neither a file/],
  ['a large download', served(Buffer.alloc(600_000)), /too large/],
  ['large content', archive({ path: 'a', text: 'a'.repeat(600_000) }), /too large/],
  ['very many files', archive(...Array.from({ length: 200 }, (_, i) => ({ path: `${i}` }))), /too large/],
  ['another format', served(Buffer.from('PK')), /no valid tar/],
  ['an agent that allows only calls', app, /--allow-archives/, { archives: [], targets: [host] }],
  ['a private address that is not named', app, /--allow-archives/, { archives: ['*'] }],
  ['a file of an allowed folder', { ...app, program: '/bin/pwd', text: '' }, /--allow-programs/, { folders: ['/'] }],
])('refuses %s', async (_name, script, text, allowed) => {
  const error = await agent(allowed)(script).catch((thrown: unknown) => thrown);
  expect(String(error)).toMatch(text);
  expect(error).toBeInstanceOf(DoNotRetry);
});

it('follows no redirect to a server that is not allowed', async () => {
  const other = createServer((_, response) => response.end());
  await once(other.listen(0, '127.0.0.1'), 'listening');
  const archive_url = `http://${host}/to/http://127.0.0.1:${(other.address() as AddressInfo).port}/`;
  await expect(agent()({ ...app, archive_url }).finally(() => other.close())).rejects.toThrow('--allow-archives');
});

it('gives hidden variables to no other archive', () => {
  const changed = { ...archive(), environment: { KEY: '(hidden)' } };
  expect(() => withSecretsOf({ script: changed }, { script: { ...app, environment: { KEY: 'k' } } })).toThrow(
    'give the value again',
  );
});
