import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { eventually } from '../../test/kit/eventually.ts';
import { newId } from '../ids.ts';
import { type Logger, silentLogger } from '../log/logger.ts';
import type { StoredEntry } from './entry.ts';
import { type FailStore, openFailStore } from './fail-store.ts';
import type { StoreScope } from './folder-identity.ts';

const scope: StoreScope = { kind: 'job-client', cluster: 'c', nodeGroup: '', endpoints: ['127.0.0.1:7401'] };

let dir: string;
const stores: FailStore[] = [];
const children: ChildProcess[] = [];

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'failstore-'));
});

afterEach(() => {
  for (const store of stores.splice(0)) store.close();
  for (const child of children.splice(0)) child.kill('SIGKILL');
  rmSync(dir, { recursive: true, force: true });
});

interface OpenOptions {
  scope?: StoreScope;
  maxBytes?: number;
  log?: Logger;
}

function open(nodeId: string, options: OpenOptions = {}): FailStore {
  const store = openFailStore({
    dir,
    nodeId,
    incarnation: newId(),
    maxBytes: 10_000_000,
    scope,
    log: silentLogger,
    ...options,
  });
  stores.push(store);
  return store;
}

/** A logger that keeps what is told. */
function recordingLogger(): { log: Logger; lines: [string, Record<string, unknown>][] } {
  const lines: [string, Record<string, unknown>][] = [];
  const record = (event: string, fields: object = {}): void =>
    void lines.push([event, fields as Record<string, unknown>]);
  return { lines, log: { ...silentLogger, info: record, warn: record, error: record } };
}

function put(store: FailStore, ...ids: string[]): void {
  store.put(ids.map((id) => ({ id, kind: 'SUBMIT', key: `key of ${id}`, body: Buffer.from(`body of ${id}`) })));
}

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}-${i}`);
}

function all(store: FailStore): StoredEntry[] {
  return store.pending(0, 100_000, 1e9);
}

function ids(store: FailStore): string[] {
  return all(store).map(({ id }) => id);
}

/** Takes over all that there is now; gives the number of entries. */
function takeOver(store: FailStore): number {
  for (let moved = 0; ;) {
    const step = store.takeOver();
    moved += step.moved;
    if (!step.more) return moved;
  }
}

/** A process of its own with a store; `body` is its script, `acked(id)` tells what it was promised. */
class Owner {
  readonly child: ChildProcess;
  output = '';
  #hasEnded = false;

  constructor(nodeId: string, body: string) {
    const module = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
    const script = `
      import { existsSync, writeSync } from 'node:fs';
      import { openFailStore } from ${module('./fail-store.js')};
      import { silentLogger } from ${module('../log/logger.js')};
      import { newId } from ${module('../ids.js')};
      const dir = ${JSON.stringify(dir)};
      const open = () => openFailStore({ dir, nodeId: ${JSON.stringify(nodeId)}, incarnation: newId(), maxBytes: 1e8, scope: ${JSON.stringify(scope)}, log: silentLogger });
      const say = (text) => writeSync(1, text + '\\n');
      const put = (store, id) => { store.put([{ id, kind: 'SUBMIT', key: id, body: Buffer.from('of ' + id) }]); say('acked ' + id); };
      ${body}
      setInterval(() => undefined, 1000);
    `;
    this.child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.child.stdout?.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    this.child.once('close', () => (this.#hasEnded = true));
    children.push(this.child);
  }

  get acked(): string[] {
    return [...this.output.matchAll(/^acked (\S+)$/gm)].map(([, id]) => id ?? '');
  }

  async says(text: string): Promise<void> {
    await eventually(() => this.#hasEnded || this.output.includes(text), { what: `"${text}" in the output` });
    if (!this.output.includes(text))
      throw new Error(`the process ended with ${this.child.signalCode ?? this.child.exitCode} after: ${this.output}`);
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await eventually(() => this.#hasEnded);
  }
}

describe('a dead neighbour', () => {
  it('leaves its entries to others with their ids and their order, and its folder is deleted', () => {
    const { log, lines } = recordingLogger();
    const dead = open('dead');
    put(dead, ...numbered('a', 450));
    dead.recordTry('a-7', 'refused', true);
    dead.close();
    const store = open('alive', { log });
    expect(store.counts.entries).toBe(0);
    expect(store.takeOver()).toMatchObject({ moved: 200, more: true });
    expect(takeOver(store)).toBe(250);
    expect(ids(store)).toEqual(numbered('a', 450).filter((id) => id !== 'a-7'));
    expect(all(store)[3]).toMatchObject({
      id: 'a-3',
      kind: 'SUBMIT',
      key: 'key of a-3',
      origin: 'dead',
      body: Buffer.from('body of a-3'),
    });
    expect(store.list({ deadOnly: true, limit: 10 })).toMatchObject([
      { id: 'a-7', dead: true, lastError: 'refused', origin: 'dead' },
    ]);
    expect(existsSync(dead.folder)).toBe(false);
    expect(lines).toEqual([['failstore.taken_over', { folder: dead.folder, from: 'dead', entries: 450, left: 0 }]]);
    store.close();
    const next = open('third');
    takeOver(next);
    expect(all(next)[0]).toMatchObject({ id: 'a-0', origin: 'dead' });
  });

  it('loses no acked entry, whenever its process was killed', async () => {
    const store = open('alive');
    const acked: string[] = [];
    for (let round = 0; round < 4; round++) {
      const owner = new Owner('dead', `const store = open(); for (let i = 0; ; i++) put(store, 'r${round}-' + i);`);
      await eventually(() => owner.acked.length > round * 40);
      await owner.kill();
      acked.push(...owner.acked);
      takeOver(store);
    }
    // One may be stored whose ack was never said.
    expect(ids(store)).toEqual(expect.arrayContaining(acked));
    expect(store.counts.entries - acked.length).toBeLessThanOrEqual(4);
    expect(readdirSync(dir)).toEqual(['alive']);
  });

  it('keeps its entries when it is only paused, also during a take-over of other folders', async () => {
    const owner = new Owner(
      'paused',
      `const store = open(); process.on('SIGUSR2', () => put(store, 'after')); put(store, 'before');`,
    );
    await owner.says('acked before');
    owner.child.kill('SIGSTOP');
    const store = open('alive');
    expect(takeOver(store)).toBe(0);
    owner.child.kill('SIGCONT');
    expect(takeOver(store)).toBe(0);
    owner.child.kill('SIGUSR2');
    await owner.says('acked after');
    expect(store.counts.entries).toBe(0);
    await owner.kill();
    expect(takeOver(store)).toBe(2);
    expect(ids(store)).toEqual(['before', 'after']);
  });

  it('is taken over by only one of two processes', async () => {
    const dead = open('dead');
    put(dead, ...numbered('a', 3_000));
    // Two that ask for the lock at the same moment may both be refused; then they ask again.
    const takers = ['left', 'right'].map(
      (name) =>
        new Owner(
          name,
          `const store = open(); process.on('SIGUSR2', () => { let n = 0; for (;;) { const s = store.takeOver(); n += s.moved; if (!s.more && !existsSync(dir + '/dead/entries.db')) break; } say('took ' + n); }); say('ready');`,
        ),
    );
    await Promise.all(takers.map((taker) => taker.says('ready')));
    dead.close();
    for (const { child } of takers) child.kill('SIGUSR2');
    await Promise.all(takers.map((taker) => taker.says('took')));
    const took = takers.map(({ output }) => Number(/took (\d+)/.exec(output)?.[1]));
    expect(took.toSorted((a, b) => a - b)).toEqual([0, 3_000]);
    for (const taker of takers) await taker.kill();
    const store = open('heir');
    expect(takeOver(store)).toBe(3_000);
    expect(ids(store)).toEqual(numbered('a', 3_000));
  });

  it('is taken over completely although processes are killed in the middle: nothing is lost or doubled', async () => {
    const dead = open('dead');
    put(dead, ...numbered('a', 2_000));
    dead.close();
    for (let round = 0; round < 5; round++) {
      const taker = new Owner(
        `taker-${round}`,
        `const store = open(); say('ready'); setTimeout(() => { for (let n = 0; n < 1000; n++) { const { moved } = store.takeOver(); if (moved > 0) say('step'); } });`,
      );
      await taker.says('step');
      await taker.kill();
    }
    const store = open('heir');
    takeOver(store);
    expect(ids(store).toSorted()).toEqual(numbered('a', 2_000).toSorted());
    expect(readdirSync(dir)).toEqual(['heir']);
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])('leaves no folder if a process is killed at deletion %i of it', async (count) => {
    const dead = open('dead');
    put(dead, 'a');
    dead.close();
    const taker = new Owner(
      'taker',
      `
      const { default: fs } = await import('node:fs');
      let calls = 0;
      for (const name of ['rmSync', 'rmdirSync']) {
        const real = fs[name];
        fs[name] = (...args) => {
          if (++calls < ${count}) return real(...args);
          say('killed');
          process.kill(process.pid, 'SIGKILL');
        };
      }
      (await import('node:module')).syncBuiltinESMExports();
      open().takeOver();
    `,
    );
    await taker.says('killed');
    await taker.kill();
    const store = open('heir');
    takeOver(store);
    expect([ids(store), readdirSync(dir)]).toEqual([['a'], ['heir']]);
  });

  it('starts with another folder when it comes back during its take-over, and loses nothing', async () => {
    const dead = open('node');
    put(dead, ...numbered('old', 1_000));
    dead.close();
    const store = open('alive');
    expect(store.takeOver()).toMatchObject({ moved: 200, more: true });
    const back = new Owner('node', `const store = open(); say('in ' + store.folder); put(store, 'new');`);
    await back.says('acked new');
    expect(back.output).toMatch(/in .*node-[0-9a-f-]{36}\n/);
    expect(takeOver(store)).toBe(800);
    expect(ids(store)).toEqual(numbered('old', 1_000));
    await back.kill();
    expect(takeOver(store)).toBe(1);
    expect(ids(store)).toEqual([...numbered('old', 1_000), 'new']);
  });

  it('loses nothing when it starts again and races for its folder', async () => {
    const owner = new Owner(
      'node',
      `
      for (let i = 0; i < 150; i++) { const store = open(); put(store, 'e-' + i); store.close(); await new Promise((next) => setTimeout(next, i % 3)); }
      say('all put');
    `,
    );
    const store = open('alive');
    await eventually(
      () => {
        for (let i = 0; i < 50; i++) store.takeOver();
        return owner.output.includes('all put');
      },
      { everyMs: 1 },
    );
    takeOver(store);
    expect(ids(store).toSorted()).toEqual(numbered('e', 150).toSorted());
  });
});

it.each([
  ['its process has read the lock file, as a backup does', `fs.readFileSync(store.folder + '/owner.lock')`],
  ['the lock file was deleted', `fs.rmSync(store.folder + '/owner.lock')`],
])('an owner that was taken for dead because %s acknowledges no further entry', async (_, loseLock) => {
  const owner = new Owner(
    'live',
    `const fs = await import('node:fs'); const store = open(); put(store, 'before'); ${loseLock};
    process.on('SIGUSR2', () => { try { put(store, 'after'); } catch (error) { say(error.message); } say('tried'); }); say('ready');`,
  );
  await owner.says('ready');
  const store = open('neighbour');
  takeOver(store);
  owner.child.kill('SIGUSR2');
  await owner.says('tried');
  await owner.kill();
  takeOver(store);
  expect([ids(store), owner.acked]).toEqual([['before'], ['before']]);
  expect(owner.output).toContain('restart this process');
});

describe('what is not taken over', () => {
  it.each([
    ['another cluster', { ...scope, cluster: 'other' }],
    ['another cluster of the same name', { ...scope, endpoints: ['127.0.0.1:9999'] }],
    ['another group', { ...scope, nodeGroup: 'g' }],
    ['another kind', { ...scope, kind: 'task-tracker' as const }],
  ])('is the store of %s', (_, other) => {
    const dead = open('dead', { scope: other });
    put(dead, 'a');
    dead.close();
    expect(takeOver(open('alive'))).toBe(0);
    expect(existsSync(join(dead.folder, 'entries.db'))).toBe(true);
    expect(takeOver(open('heir', { scope: other }))).toBe(1);
  });

  it('is a store with other addresses of the trackers: it is logged once if it is dead and has entries', () => {
    const { log, lines } = recordingLogger();
    const other = { scope: { ...scope, cluster: '', endpoints: ['localhost:7401'] } };
    const [alias, empty] = [open('alias', other), open('empty', other)];
    put(alias, 'a', 'b');
    empty.close();
    const store = open('alive', { log });
    expect([takeOver(store), lines]).toEqual([0, []]);
    alias.close();
    expect(takeOver(store) + takeOver(store)).toBe(0);
    expect(lines).toMatchObject([['failstore.failed', { folder: alias.folder, entries: 2, owner: other.scope }]]);
    expect(ids(open('alias', other))).toEqual(['a', 'b']);
  });

  it('is a store without an identity', () => {
    const dead = open('dead');
    put(dead, 'a');
    dead.close();
    const identity = join(dead.folder, 'identity.json');
    const text = readFileSync(identity, 'utf8');
    const store = open('alive');
    for (const bad of ['', '{', '{"kind":"job-client"}', text.replace('"job-client"', '1')]) {
      writeFileSync(identity, bad);
      expect(takeOver(store)).toBe(0);
    }
    writeFileSync(identity, text);
    expect(takeOver(store)).toBe(1);
  });

  it('is the folder of this node when the node has moved to another cluster', () => {
    const before = open('node');
    put(before, 'a');
    before.close();
    const store = open('node', { scope: { ...scope, cluster: 'other' } });
    expect(store.folder).not.toBe(before.folder);
    expect(takeOver(store)).toBe(0);
    store.close();
    expect(ids(open('node'))).toEqual(['a']);
  });

  it('is an entry that does not fit: it waits until there is room, or for another process', () => {
    const { log, lines } = recordingLogger();
    const dead = open('dead');
    for (const id of numbered('a', 10)) dead.put([{ id, kind: 'SUBMIT', key: id, body: Buffer.alloc(700) }]);
    dead.close();
    const small = open('small', { maxBytes: 4_500, log });
    expect(takeOver(small)).toBe(4);
    expect(takeOver(small)).toBe(0);
    expect(lines.filter(([event]) => event === 'failstore.failed')).toHaveLength(1);
    small.remove(['a-0']);
    expect(takeOver(small)).toBe(1);
    expect(small.counts.bytes).toBeLessThanOrEqual(4_500);
    const large = open('large');
    expect(takeOver(large)).toBe(5);
    expect([...ids(small), ...ids(large)]).toEqual(numbered('a', 10).slice(1));
  });

  it('is a damaged store: it is renamed, logged and not tried again', () => {
    const { log, lines } = recordingLogger();
    const dead = open('dead');
    put(dead, 'a');
    dead.close();
    writeFileSync(
      join(dead.folder, 'entries.db'),
      'no database at all, but long enough to be read as a header'.repeat(20),
    );
    const other = open('other');
    put(other, 'b');
    other.close();
    const store = open('alive', { log });
    expect(takeOver(store)).toBe(1);
    expect(takeOver(store)).toBe(0);
    expect(readdirSync(dead.folder)).toEqual([expect.stringMatching(/^entries\.db\.damaged-/)]);
    expect(lines.map(([event]) => event)).toEqual(['failstore.failed', 'failstore.taken_over']);
  });

  it('is a store of a newer version: it is logged once and left as it is', () => {
    const { log, lines } = recordingLogger();
    const dead = open('dead');
    put(dead, 'a');
    dead.close();
    const database = new Database(join(dead.folder, 'entries.db'));
    database.pragma('user_version = 99');
    const store = open('alive', { log });
    expect(takeOver(store) + takeOver(store)).toBe(0);
    expect(lines).toMatchObject([['failstore.failed', { folder: dead.folder, reason: 'STORE_NEWER' }]]);
    database.pragma('user_version = 1');
    database.close();
    expect(takeOver(store)).toBe(1);
  });

  it('is any other file in the folder', () => {
    mkdirSync(join(dir, 'empty'));
    writeFileSync(join(dir, 'file'), '');
    expect(takeOver(open('alive'))).toBe(0);
    expect(readdirSync(dir).toSorted()).toEqual(['alive', 'empty', 'file']);
  });
});

it('a file of the first version is read and upgraded', () => {
  const first = open('node');
  put(first, 'a');
  const { folder } = first;
  first.close();
  const database = new Database(join(folder, 'entries.db'));
  database.exec('ALTER TABLE entries DROP COLUMN origin');
  database.close();
  expect(all(open('node'))).toMatchObject([{ id: 'a', origin: '' }]);
});
