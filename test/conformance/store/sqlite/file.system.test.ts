import Database from 'better-sqlite3';
import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openForWriting } from '../../../../services/job-tracker/store/sqlite/database.ts';
import { LockWait } from '../../../../services/job-tracker/store/sqlite/lock-wait.ts';
import { newId } from '../../../../shared/ids.ts';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../kit/eventually.ts';
import { admit, enroll, finish, limit, OpenStore, owner, t0, worker } from '../fixture.ts';
import { SqliteFixture } from './fixture.ts';

describe('the SQLite file', () => {
  let fixture: SqliteFixture;
  beforeEach(() => {
    fixture = new SqliteFixture();
  });
  afterEach(() => fixture.destroy());

  it('is purged while commits follow each other without a pause', async () => {
    const open = await OpenStore.of(fixture.connect());
    const start = { worker, fence: 1 };
    const admits = (name: string, length: number): ReturnType<typeof admit>[] =>
      Array.from({ length }, (_, i) => admit({ taskId: `${name}-${i}`, start }));
    const old = await open.commit(admits('old', 2_000));
    await open.commit(old.map((outcome) => finish((outcome as { seq: number }).seq)));
    const batches = Array.from({ length: 100 }, (_, i) => admits(`new-${i}`, 20));
    // The lock holds the writer in the first commit until all calls wait for it.
    const other = new Database(fixture.file).exec('BEGIN IMMEDIATE');
    const first = open.commit(admits('first', 1));
    const purged = open.store.purge(t0 + 60_000, 2_000);
    const committed = Promise.all([first, ...batches.map((batch) => open.commit(batch))]);
    other.close();
    expect(await Promise.race([purged, committed.then(() => 'starved')])).toBe(2_000);
    await committed;
  });

  /** Makes a store with some rows, closed. */
  async function filled(rows = 100): Promise<void> {
    const open = await OpenStore.of(fixture.connect());
    await open.commit(Array.from({ length: rows }, (_, i) => admit({ taskId: `task-${i}` })));
    await open.store.close();
  }

  it('is synced with every commit, also when it is opened again', async () => {
    const wanted = { file: fixture.file, cluster: 'test', partitions: 4 };
    for (let round = 0; round < 2; round++) {
      const { db } = openForWriting(wanted, new LockWait(fixture.file, 1_000, () => undefined));
      expect(db.pragma('synchronous', { simple: true })).toBe(2);
      expect(db.pragma('journal_mode', { simple: true })).toBe('wal');
      expect(db.pragma('locking_mode', { simple: true })).toBe('normal');
      expect(db.pragma('wal_autocheckpoint', { simple: true })).toBe(0);
      db.close();
    }
  });

  it('is created in a missing folder, or from an empty file', async () => {
    const nested = `${fixture.folder}/a/b/queue.db`;
    await fixture.connect({ file: nested }).open();
    expect(statSync(nested).size).toBeGreaterThan(0);
    writeFileSync(fixture.file, '');
    await fixture.connect().open();
    expect(statSync(fixture.file).size).toBeGreaterThan(0);
  });

  it('of the first schema is upgraded with its data when it is opened', async () => {
    const file = new Database(fixture.file);
    file.exec(readFileSync(join(packageRoot, 'services/job-tracker/store/sqlite/migrations/0001_initial.sql'), 'utf8'));
    file.exec(`PRAGMA journal_mode = WAL; PRAGMA user_version = 1; PRAGMA application_id = ${0x4c545351};
      INSERT INTO meta VALUES (1, 'old', 'test', 1); INSERT INTO ownership (part, epoch) VALUES (0, 7); INSERT INTO node_group VALUES (1, 'group', 0)`);
    file.close();
    const open = await OpenStore.of(fixture.connect({ partitions: 1 }));
    expect(open.held).toEqual([{ partition: 0, epoch: 8 }]);
    expect((await open.load(0)).groups).toEqual([{ nodeGroup: 'group', waiting: 0, ready: 0 }]);
    await open.one(limit({ maxRunning: 3 }));
    expect((await open.load(0)).groups).toMatchObject([{ limits: { maxRunning: 3 } }]);
  });

  it('of the second schema is upgraded with its jobs, and accepts schedules', async () => {
    const [running, waiting] = [newId(), newId()];
    const file = new Database(fixture.file);
    for (const name of ['0001_initial', '0002_group_limits']) {
      file.exec(readFileSync(join(packageRoot, `services/job-tracker/store/sqlite/migrations/${name}.sql`), 'utf8'));
    }
    file.exec(`PRAGMA user_version = 2; PRAGMA application_id = ${0x4c545351};
      INSERT INTO meta VALUES (1, 'old', 'test', 1); INSERT INTO ownership (part, epoch) VALUES (0, 7); INSERT INTO node_group VALUES (1, 'group', 0, 5, NULL, NULL);
      UPDATE counter SET last_seq = 2; INSERT INTO worker VALUES (1, 'w', 'i', 0);
      INSERT INTO task VALUES (1, 'running', 1, 10, NULL), (1, 'waiting', 2, 20, NULL);
      INSERT INTO executing VALUES (1, 1, 1, 1, 0, 1, 0, 0); INSERT INTO waiting VALUES (0, 20, 2, 1, 0, 0, 0)`);
    const add = file.prepare(
      "INSERT INTO instance VALUES (?, unhex(?, '-'), 1, ?, 'default', 100, ?, 0, NULL, NULL, 0, NULL, x'')",
    );
    add.run(1, running, 'running', 10);
    add.run(2, waiting, 'waiting', 20);
    file.close();
    const open = await OpenStore.of(fixture.connect({ partitions: 1 }));
    expect(await open.load(0)).toMatchObject({
      groups: [{ waiting: 1, ready: 0, limits: { backlog: 5 } }],
      executing: [{ id: running, cancelling: true, scheduledAt: 10 }],
      nextDueAt: 20,
      schedules: { guarded: [], resting: [], left: [] },
    });
    expect(await open.stateOf(running)).toBe('CANCELLING');
    expect(await open.commit([enroll({ taskId: 'waiting' }), enroll(), finish(1)])).toMatchObject([
      { existingId: waiting },
      { result: 'accepted' },
      { applied: true },
    ]);
    expect(await open.one(admit())).toMatchObject({ result: 'duplicate' });
  });

  it('refuses a change that damage prevents, and stores the others of its commit', async () => {
    const open = await OpenStore.of(fixture.connect());
    const [damaged, sound] = [await open.running({ taskId: 'damaged' }), await open.running({ taskId: 'sound' })];
    const behind = new Database(fixture.file);
    behind
      .prepare(
        "INSERT INTO ended (seq, state, ended_at, attempts, retry_times, lost_times, message) VALUES (?, 4, 0, 1, 0, 0, '')",
      )
      .run(damaged);
    behind.close();
    expect(await open.commit([finish(damaged), finish(sound)])).toEqual([
      { kind: 'refused', message: expect.stringMatching(/refused the change "finish": .*UNIQUE/) },
      { kind: 'finish', applied: true },
    ]);
    expect((await open.load(0)).executing.map(({ seq }) => seq)).toEqual([damaged]);
  });

  it('reports how much room its disk has', async () => {
    const store = fixture.connect();
    await store.open();
    expect((await store.health()).freeBytes).toBeGreaterThan(0);
  });

  it('is refused, and not touched, when another program wrote it', async () => {
    const other = new Database(fixture.file);
    other.exec('CREATE TABLE mine (a)');
    other.close();
    const before = readFileSync(fixture.file);
    await expect(fixture.connect().open()).rejects.toMatchObject({
      reason: 'STORE_FOREIGN',
      message: expect.stringContaining(fixture.file),
    });
    expect(readFileSync(fixture.file).equals(before)).toBe(true);
  });

  it('is refused, and not touched, when it is not a database', async () => {
    writeFileSync(fixture.file, 'my precious notes\n'.repeat(100));
    await expect(fixture.connect().open()).rejects.toMatchObject({ reason: 'STORE_FOREIGN' });
    expect(readFileSync(fixture.file, 'utf8')).toBe('my precious notes\n'.repeat(100));
  });

  it('is refused when it cannot be opened', async () => {
    mkdirSync(fixture.file);
    await expect(fixture.connect().open()).rejects.toMatchObject({
      reason: 'STORE_FAILED',
      message: expect.stringContaining(fixture.file),
    });
  });

  it('is refused when a newer version wrote it', async () => {
    await filled();
    const raw = new Database(fixture.file);
    raw.pragma('user_version = 99');
    raw.close();
    await expect(fixture.connect().open()).rejects.toMatchObject({
      reason: 'STORE_NEWER',
      message: expect.stringContaining('99'),
    });
  });

  it.each([
    ['overwritten', (file: string, size: number) => overwrite(file, size)],
    ['cut', (file: string, size: number) => truncateSync(file, Math.floor(size / 2 / 4_096) * 4_096)],
  ])('is refused when it was %s', async (_how, damage) => {
    await filled(1_000);
    damage(fixture.file, statSync(fixture.file).size);
    await expect(fixture.connect().open()).rejects.toMatchObject({
      reason: 'STORE_DAMAGED',
      message: expect.stringContaining('backup'),
    });
  });

  it.each([
    ['removed', (file: string) => rmSync(file)],
    ['emptied', (file: string) => truncateSync(file, 0)],
  ])('is refused when it was %s but its log exists, which is kept', async (_how, damage) => {
    await filled();
    const log = Buffer.alloc(5_000, 1);
    writeFileSync(`${fixture.file}-wal`, log);
    damage(fixture.file);
    await expect(fixture.connect().open()).rejects.toMatchObject({
      reason: 'STORE_DAMAGED',
      message: expect.stringContaining('backup'),
    });
    expect(readFileSync(`${fixture.file}-wal`).equals(log)).toBe(true);
  });

  it('accepts no calls after a refusal, and opens once the cause is gone', async () => {
    mkdirSync(fixture.file);
    const store = fixture.connect();
    await expect(store.open()).rejects.toMatchObject({ reason: 'STORE_FAILED' });
    await expect(store.take([0], owner, t0)).rejects.toMatchObject({
      reason: 'STORE_FAILED',
      message: expect.stringContaining('not open'),
    });
    rmdirSync(fixture.file);
    expect((await OpenStore.of(store)).held).toHaveLength(4);
  });

  it('limits the size of its log, which starts again after a long read has ended', async () => {
    const open = await OpenStore.of(fixture.connect());
    const reader = new Database(fixture.file, { readonly: true });
    const observer = new Database(fixture.file);
    const pages = () => (observer.pragma('wal_checkpoint(NOOP)') as { log: number }[])[0]?.log ?? 0;
    const fill = (batch: number) =>
      open.commit(
        Array.from({ length: 900 }, (_, i) => admit({ taskId: `${batch}-${i}`, job: Buffer.alloc(4_096, i) })),
      );
    reader.exec('BEGIN');
    reader.prepare('SELECT count(*) FROM instance').get();
    let batch = 0;
    // A thread beside the writer moves this much into the file.
    while (pages() < 10_000) await fill(batch++);
    reader.exec('COMMIT');
    await eventually(async () => {
      await fill(batch++);
      return pages() < 6_000;
    });
    expect(batch).toBeGreaterThan(8);
    reader.close();
    observer.close();
  });

  it('is one file with an empty log after close', async () => {
    await filled();
    expect(() => statSync(`${fixture.file}-wal`)).toThrow('ENOENT');
    const raw = new Database(fixture.file);
    expect(raw.pragma('integrity_check', { simple: true })).toBe('ok');
    raw.close();
  });

  it('stops growing while jobs are added and deleted', async () => {
    const open = await OpenStore.of(fixture.connect());
    const sizes: number[] = [];
    // The content of the log counts, whenever it is moved into the file.
    const observer = new Database(fixture.file);
    for (let round = 0; round < 12; round++) {
      const jobs = Array.from({ length: 400 }, (_, i) =>
        admit({
          taskId: `${round}-${i}`,
          createdAt: round,
          dueAt: round,
          start: { worker: { nodeId: 'w', incarnation: 'w' }, fence: 1 },
        }),
      );
      const outcomes = await open.commit(jobs);
      await open.commit(outcomes.map((outcome) => finish('seq' in outcome ? outcome.seq : 0, { at: round })));
      await open.store.purge(round, 10_000);
      sizes.push((observer.pragma('page_count', { simple: true }) as number) * 4_096);
    }
    observer.close();
    expect(sizes.at(-1)).toBeLessThan((sizes[5] ?? 0) * 1.5 + 65_536);
  });
});

/** Overwrites the middle of the file with invalid data. */
function overwrite(file: string, size: number): void {
  const handle = openSync(file, 'r+');
  const noise = Buffer.alloc(4_096, 0xa5);
  for (let at = 4_096 * 3; at + 4_096 <= size; at += 4_096 * 3) writeSync(handle, noise, 0, noise.length, at);
  closeSync(handle);
}
