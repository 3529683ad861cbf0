// Needs Linux or macOS: it runs sh, and unpacks links and file modes.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { Header, type HeaderData } from 'tar';
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import type { Script } from '../../../../shared/grpc/generated/lts/v1/Script.ts';
import { withSecretsOf } from '../../../../shared/job/kept-values.ts';
import { noSecrets } from '../../../../shared/secrets/secrets-file.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { shells } from '../../../../test/kit/run-script.ts';
import { contextOf } from '../../../../test/kit/runner-context.ts';
import { DoNotRetry } from '../../run/outcome.ts';
import type { Allowed } from '../allowed.ts';
import { builtInRunners } from '../built-in-runners.ts';

const files = new Map<string, Buffer>();
let fetches = 0;
const server = createServer(({ url = '', headers }, response) => {
  if (url.startsWith('/private/') && headers.authorization !== 'Bearer open-sesame')
    return void response.writeHead(401).end();
  url = url.replace('/private', '');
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

function agent(
  allowed: Partial<Allowed> = {},
  archiveCacheBytes = 2 ** 20,
): (script: Script, text?: string) => Promise<unknown> {
  const deps = {
    secrets: noSecrets,
    connections: [],
    clock: systemClock,
    archiveCacheBytes,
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

function scratchFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'effects');
}

it('gives each attempt files of its own, and removes them', async () => {
  const [run, file] = [agent(), scratchFile()];
  const meet = `pwd >> ${file}; until [ $(wc -l < ${file}) -eq 2 ]; do sleep 0.05; done`;
  const results = await Promise.all(['a', 'b'].map((name) => run(app, `echo ${name} > name; ${meet}; bin/run`)));
  expect(results).toEqual(['a', 'b']);
  expect(readFileSync(file, 'utf8').split('\n').filter(existsSync)).toEqual([]);
});

it('drops the least recently used archive', async () => {
  const run = agent();
  // Five of them fit beside the files of one.
  const all = Array.from({ length: 6 }, () => archive({ path: 'data', text: randomBytes(150_000).toString('base64') }));
  const counts: number[] = [];
  for (const index of [0, 1, 2, 3, 4, 0, 5, 0, 1]) counts.push(await run(all[index] as Script).then(() => fetches));
  expect(counts).toEqual([1, 2, 3, 4, 5, 5, 6, 6, 7]);
});

it('lets attempts wait while those that run fill the cache', async () => {
  const [run, file] = [agent(), scratchFile()];
  const letters = ['a', 'a', 'a', 'b', 'c'];
  const text = `echo 1 >> ${file}; sleep 0.2; echo -1 >> ${file}; head -c 1 data`;
  const runs = letters.map((letter) => run(archive({ path: 'data', text: letter.repeat(400_000) }), text));
  expect([await Promise.all(runs), fetches]).toEqual([letters, 3]);
  let running = 0;
  for (const change of readFileSync(file, 'utf8').split('\n')) expect((running += Number(change))).toBeLessThan(3);
});

it('unpacks links to links, as shared libraries and pnpm have them', async () => {
  const links = [link('lib64', 'lib'), link('lib/z.1', 'z.1.3'), link('lib/z', 'z.1'), link('bin/z', '../lib64/z')];
  expect(await agent()(archive({ path: 'lib/z.1.3', text: 'z' }, ...links), 'cat bin/z')).toBe('z');
});

it('unpacks a file that compresses very well', async () => {
  const empty = archive({ path: 'db', text: '\0'.repeat(20e6) });
  expect(Number(await agent({}, 2 ** 26)(empty, 'wc -c < db'))).toBe(20e6);
});

it.each<[string, Script, RegExp, Partial<Allowed>?]>([
  ['a wrong hash', { ...app, archive_sha256: '0'.repeat(64) }, /has the SHA-256/],
  ['a path upwards', archive({ path: 'a/../../x' }), /outside/],
  ['an absolute path', archive({ path: '/dev/null/x' }), /outside/],
  ['a link upwards', archive(link('a', '..')), /outside/],
  ['a hard link upwards', archive({ path: 'a', type: 'Link', linkpath: '../archive' }), /outside/],
  ['a chain of links upwards', archive(link('b', 'a/..'), link('a', '.')), /nothing inside/],
  ['a file below a link', archive(link('a', '.'), { path: 'a/x' }), /both a link/],
  ['a link below a link', archive(link('a', '.'), link('a/b', '..')), /both a link/],
  [
    'a sparse file',
    archive({ path: 'x', type: 'ExtendedHeader', text: '22 GNU.sparse.major=1\n' }, { path: 'GNUSparseFile.0/db' }),
    /sparse/,
  ],
  ['a name that cannot be decoded', archive({ path: 'M\uFFFDrz' }), /UTF-8/],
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

it('runs in a folder of the archive, and in none outside it', async () => {
  expect(await agent()({ ...app, folder: 'bin' }, 'ls')).toContain('run');
  await expect(agent()({ ...app, folder: 'name' })).rejects.toThrow('has no folder name');
  for (const folder of ['/tmp', 'bin/../..'])
    await expect(agent()({ ...app, folder })).rejects.toThrow('a folder inside');
});

it('names a zip file', async () => {
  await expect(agent()(served(Buffer.from('PK\u0003\u0004'.padEnd(600))))).rejects.toThrow('is a zip file');
});

it('sends a secret only to its target, and gives neither it nor the cached archive to others', async () => {
  const seen: unknown[] = [];
  const other = createServer(
    ({ url = '', headers }, response) => (seen.push(headers.authorization), response.end(files.get(url))),
  );
  await once(other.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void other.close());
  const otherHost = `127.0.0.1:${(other.address() as AddressInfo).port}`;
  const secrets = new Map([['repo', { targets: [host], programs: [], read: (): string => 'open-sesame' }]]);
  const deps = { secrets, connections: [], clock: systemClock, archiveCacheBytes: 2 ** 20, enforceMemory: false };
  const runner = builtInRunners({ ...shells, archives: [host, otherHost] }, deps)['lts.script'];
  const archive_headers = { Authorization: 'Bearer {{secret.repo}}' };
  const run = async (base: string, more: Script = {}, names = ['repo']): Promise<unknown> => {
    const script = {
      ...app,
      program: 'sh',
      text: 'bin/run',
      archive_url: `http://${base}/${app.archive_sha256}`,
      archive_headers,
      ...more,
    };
    return runner?.(contextOf({ script, secrets: names }));
  };
  expect(await run(`${host}/private`)).toBe('shop');
  await expect(run(`${host}/private`, { archive_headers: {} }, [])).rejects.toThrow('status 401');
  await expect(run(host, { environment: { A: '{{secret.repo}}' } })).rejects.toThrow('is not for sh');
  await expect(run(otherHost)).rejects.toThrow(`is not for ${otherHost}`);
  expect([
    await run(`${host}/to/http://${otherHost}`, { archive_headers: { ...archive_headers, Accept: '*/*' } }),
    seen,
  ]).toEqual(['shop', [undefined]]);
});
