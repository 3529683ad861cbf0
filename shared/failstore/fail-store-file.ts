import { statSync } from 'node:fs';
import { join } from 'node:path';
import type Database from 'better-sqlite3';
import { LtsError } from '../errors/lts-error.ts';
import type { Logger } from '../log/logger.ts';
import type { Clock } from '../time/clock.ts';
import { DeferredChanges } from './deferred-changes.ts';
import { isCorruptionError, openEntries, setAside, toStoreError } from './entries-db.ts';
import type { EntryInfo, EntryTry, FailStoreCounts, ListOptions, NewEntry, OrderKeyOf, StoredEntry } from './entry.ts';
import { queueStart, seqAfter } from '../grpc/pages.ts';

/** Approximate cost of an entry besides its body: row and indexes. */
const overheadBytes = 300;
/** Maximum number of remembered incarnations. */
const maxIncarnations = 64;
const maxErrorChars = 1_024;

const infoColumns =
  'seq, id, kind, key, incarnation, stored_at AS storedAt, dead, tries, last_error AS lastError, origin';

type Row = Omit<StoredEntry, 'dead'> & { dead: number };

export interface FailStoreFileOptions {
  incarnation: string;
  maxBytes: number;
  log: Logger;
  clock: Clock;
  orderKeyOf?: OrderKeyOf | undefined;
}

/** The statements of a FailStore, on a folder whose owner lock the caller holds. */
export class FailStoreFile {
  readonly folder: string;
  readonly #options: FailStoreFileOptions;
  readonly #statements = new Map<string, Database.Statement>();
  #database: Database.Database;
  #deferred: DeferredChanges;
  /** Inode of the open file, which no other file can get while it is open. */
  #inode: bigint | undefined;
  #predecessors: string[] = [];
  #counts: FailStoreCounts = { entries: 0, dead: 0, bytes: 0 };

  constructor(folder: string, options: FailStoreFileOptions) {
    this.folder = folder;
    this.#options = options;
    this.#database = openEntries(folder, options.incarnation, options.log);
    this.#deferred = new DeferredChanges(this.#database);
    try {
      this.#run(() => this.#load());
    } catch (error) {
      this.closeFile();
      throw error;
    }
  }

  get predecessors(): readonly string[] {
    return this.#predecessors;
  }

  get counts(): Readonly<FailStoreCounts> {
    return this.#counts;
  }

  put(entries: readonly NewEntry[]): void {
    const { incarnation, clock } = this.#options;
    const storedAt = clock.now();
    this.putAs(
      entries.map((entry) => ({ ...entry, incarnation, storedAt, dead: false, tries: 0, lastError: '', origin: '' })),
    );
  }

  /** Like put, for entries that another incarnation has stored. */
  putAs(entries: readonly Omit<StoredEntry, 'seq'>[]): void {
    const added = entries.reduce((sum, entry) => sum + entry.body.length + overheadBytes, 0);
    const { maxBytes } = this.#options;
    if (this.#counts.bytes + added > maxBytes) {
      throw new LtsError(
        'FAIL_STORE_FULL',
        `the FailStore ${this.folder} holds ${this.#counts.bytes} of ${maxBytes} bytes; make a tracker available again, or raise the size`,
      );
    }
    this.#change((counts) => {
      const insert =
        this.#prepare(`INSERT INTO entries (id, kind, key, body, incarnation, stored_at, dead, tries, last_error, origin, order_key)
        VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING`);
      for (const { id, kind, key, body, incarnation, storedAt, dead, tries, lastError, origin } of entries) {
        const orderKey = this.#options.orderKeyOf?.({ kind, body }) ?? null;
        const add = (): boolean =>
          insert.run(id, kind, key, body, incarnation, storedAt, dead ? 1 : 0, tries, lastError, origin, orderKey)
            .changes === 1;
        if (!add() && (dead || !this.#forget(counts, id, true) || !add())) continue;
        counts.entries++;
        counts.dead += dead ? 1 : 0;
        counts.bytes += body.length + overheadBytes;
      }
      this.#requireOnDisk();
    });
  }

  /**
   * A neighbour seals and deletes the folder of a live process that has lost its lock. SQLite would go on writing to the
   * deleted file.
   */
  #requireOnDisk(): void {
    if (this.#inodeOnDisk() === this.#inode && this.#prepare('SELECT 1 FROM incarnations LIMIT 1').get()) return;
    throw new LtsError(
      'STORE_FAILED',
      `the FailStore ${this.folder} was deleted, or taken over after its lock was lost; restart this process, and do not open or delete owner.lock`,
    );
  }

  /** The number of leading entries that fit. */
  countFitting(entries: readonly { body: Buffer }[]): number {
    let bytes = this.#counts.bytes;
    const tooMany = entries.findIndex(({ body }) => (bytes += body.length + overheadBytes) > this.#options.maxBytes);
    return tooMany < 0 ? entries.length : tooMany;
  }

  /** Sequence number of the newest entry. 0 if there never was one. */
  get lastSeq(): number {
    return this.#run(() => this.#prepare('SELECT coalesce(max(seq), 0) FROM entries').pluck().get() as number);
  }

  pending(afterSeq: number, limit: number, maxBytes = 4 * 1024 * 1024): StoredEntry[] {
    return this.#run(() => {
      const rows = this.#prepare(
        `SELECT ${infoColumns}, body FROM entries WHERE seq > ? AND dead = 0 ORDER BY seq LIMIT ?`,
      ).iterate(afterSeq, limit) as IterableIterator<Row>;
      const entries: StoredEntry[] = [];
      let bytes = 0;
      for (const row of rows) {
        bytes += row.body.length;
        if (entries.length > 0 && bytes > maxBytes) break;
        entries.push({ ...row, dead: false });
      }
      return entries;
    });
  }

  get(id: string): StoredEntry | undefined {
    return this.#run(() => {
      const row = this.#prepare(`SELECT ${infoColumns}, body FROM entries WHERE id = ?`).get(id) as Row | undefined;
      return row === undefined ? undefined : { ...row, dead: row.dead === 1 };
    });
  }

  remove(ids: readonly string[]): void {
    this.#changeOrDefer((counts) => {
      for (const id of ids) this.#forget(counts, id, false);
    });
  }

  recordTry(id: string, error: string, dead: boolean): void {
    this.recordTries([{ id, error, dead }]);
  }

  recordTries(tries: readonly EntryTry[]): void {
    this.#changeOrDefer((counts) => {
      const countTry = this.#prepare('UPDATE entries SET tries = tries + 1, last_error = ? WHERE id = ?');
      const markDead = this.#prepare('UPDATE entries SET dead = 1 WHERE id = ? AND dead = 0');
      for (const { id, error, dead } of tries) {
        countTry.run(error.slice(0, maxErrorChars), id);
        if (dead) counts.dead += markDead.run(id).changes;
      }
    });
  }

  list({ deadOnly = false, limit, after = queueStart }: ListOptions): EntryInfo[] {
    return this.#run(() => {
      const select = (dead: 0 | 1, most: number): EntryInfo[] => {
        const rows = this.#prepare(
          `SELECT ${infoColumns} FROM entries WHERE dead = ${dead} AND seq > ? ORDER BY seq LIMIT ?`,
        ).all(seqAfter(after, dead === 1), most) as Row[];
        return rows.map((row) => ({ ...row, dead: dead === 1 }));
      };
      const dead = select(1, limit);
      return deadOnly ? dead : [...dead, ...select(0, limit - dead.length)];
    });
  }

  revive(ids: readonly string[] | 'all'): number {
    return this.#changeOrDefer((counts) => {
      const set = 'UPDATE entries SET dead = 0, tries = 0 WHERE dead = 1';
      const one = this.#prepare(`${set} AND id = ?`);
      const revived =
        ids === 'all' ? this.#prepare(set).run().changes : ids.reduce((sum, id) => sum + one.run(id).changes, 0);
      counts.dead -= revived;
      return revived;
    });
  }

  behind({ key, seq }: StoredEntry, kind: string): StoredEntry[] {
    const select = `SELECT ${infoColumns}, body FROM entries WHERE key = ? AND dead = 0 AND seq > ? AND kind = ?`;
    return this.#run(() => this.#prepare(select).all(key, seq, kind) as Row[]).map((row) => ({ ...row, dead: false }));
  }

  findContaining(bytes: Buffer, test: (entry: StoredEntry) => boolean): StoredEntry | undefined {
    const select = `SELECT ${infoColumns}, body FROM entries WHERE dead = 0 AND instr(body, ?) > 0 ORDER BY seq`;
    return this.#run(() => {
      for (const row of this.#prepare(select).iterate(bytes) as Iterable<Row>)
        if (test({ ...row, dead: false })) return { ...row, dead: false };
      return undefined;
    });
  }

  hasKey(key: string): boolean {
    if (this.#counts.entries === this.#counts.dead) return false;
    return this.#run(
      () => this.#prepare('SELECT 1 FROM entries WHERE key = ? AND dead = 0 LIMIT 1').get(key) !== undefined,
    );
  }

  hasOrderKey(orderKey: string): boolean {
    const sql = 'SELECT 1 FROM entries WHERE order_key = ? AND dead = 0 LIMIT 1';
    return this.#run(() => this.#prepare(sql).get(orderKey) !== undefined);
  }

  /**
   * Sorts the entries of these incarnations in among the others by the time of storing, if the two sides share an order
   * key. Each side keeps its own order, also where the clock was set back.
   */
  mergeByTime(incarnations: readonly string[]): void {
    const side = 'incarnation IN (SELECT value FROM json_each(?))';
    const names = JSON.stringify(incarnations);
    this.#change(() => {
      const shared = this.#prepare(`SELECT 1 FROM entries WHERE dead = 0 AND order_key IS NOT NULL
        GROUP BY order_key HAVING count(DISTINCT ${side}) = 2`);
      if (shared.get(names) === undefined) return;
      const sorted = this.#prepare(
        `SELECT seq FROM entries ORDER BY max(stored_at) OVER (PARTITION BY ${side} ORDER BY seq), seq`,
      );
      const move = this.#prepare('UPDATE entries SET seq = ? WHERE seq = ?');
      let last = this.#prepare("SELECT seq FROM sqlite_sequence WHERE name = 'entries'").pluck().get() as number;
      for (const seq of sorted.pluck().all(names)) move.run(++last, seq);
      this.#prepare("UPDATE sqlite_sequence SET seq = ? WHERE name = 'entries'").run(last);
    });
  }

  /** Adds ended incarnations from a folder that is merged into this one. */
  recordPredecessors(incarnations: readonly string[]): void {
    this.#change(() => this.#remember(incarnations));
    this.#predecessors = this.#readPredecessors();
  }

  /**
   * If the file is empty, makes an owner that has lost its lock refuse further entries, and returns true. The next open
   * ends that state.
   */
  sealIfEmpty(): boolean {
    return this.#change(() => {
      if (this.#prepare('SELECT 1 FROM entries LIMIT 1').get()) return false;
      this.#prepare('DELETE FROM incarnations').run();
      return true;
    });
  }

  /** Writes the changes that a full disk has delayed, if there is room now. Never throws. */
  catchUp(): void {
    try {
      this.#deferred.write();
    } catch {
      // They stay in memory, and the next put reports the error.
    }
  }

  closeFile(): void {
    this.catchUp();
    if (this.#database.open) this.#database.close();
  }

  #inodeOnDisk(): bigint | undefined {
    return statSync(join(this.folder, 'entries.db'), { bigint: true, throwIfNoEntry: false })?.ino;
  }

  #load(): void {
    this.#inode = this.#inodeOnDisk();
    this.#predecessors = this.#readPredecessors();
    this.#deferred.apply(() => this.#remember([this.#options.incarnation]));
    this.#counts = this.#count();
    this.#fillOrderKeys();
  }

  /** Gives the entries of earlier releases their order keys. */
  #fillOrderKeys(): void {
    const { orderKeyOf } = this.#options;
    if (orderKeyOf === undefined || this.#counts.entries === 0) return;
    this.#database.function('order_key_of', (kind: string, body: Buffer) => orderKeyOf({ kind, body }) ?? null);
    const fill = `UPDATE entries SET order_key = order_key_of(kind, body)
      WHERE order_key IS NULL AND order_key_of(kind, body) IS NOT NULL`;
    this.#deferred.apply(() => this.#database.exec(fill));
  }

  #readPredecessors(): string[] {
    return this.#prepare('SELECT incarnation FROM incarnations WHERE incarnation <> ? ORDER BY number')
      .pluck()
      .all(this.#options.incarnation) as string[];
  }

  #remember(incarnations: readonly string[]): void {
    const insert = this.#prepare(
      'INSERT INTO incarnations SELECT ?, coalesce(max(number), 0) + 1 FROM incarnations WHERE true ON CONFLICT DO NOTHING',
    );
    for (const incarnation of incarnations) insert.run(incarnation);
    this.#prepare('DELETE FROM incarnations WHERE number <= (SELECT max(number) FROM incarnations) - ?').run(
      maxIncarnations,
    );
  }

  #forget(counts: FailStoreCounts, id: string, onlyDead: boolean): boolean {
    const row = this.#prepare(
      `DELETE FROM entries WHERE id = ? AND dead >= ? RETURNING dead, length(body) AS size`,
    ).get(id, onlyDead ? 1 : 0) as { dead: number; size: number } | undefined;
    if (row === undefined) return false;
    counts.entries--;
    counts.dead -= row.dead;
    counts.bytes -= row.size + overheadBytes;
    return true;
  }

  #count(): FailStoreCounts {
    const sql = `SELECT count(*) AS entries, coalesce(sum(dead), 0) AS dead, coalesce(sum(length(body) + ${overheadBytes}), 0) AS bytes FROM entries`;
    return this.#prepare(sql).get() as FailStoreCounts;
  }

  /** Runs a durable transaction. The counts change with it or not at all. */
  #change<T>(work: (counts: FailStoreCounts) => T): T {
    return this.#run(() => {
      this.#deferred.write();
      const counts = { ...this.#counts };
      const result = this.#database.transaction(() => work(counts)).immediate();
      this.#counts = counts;
      return result;
    });
  }

  /** Like #change, but on a full disk the change is made in memory and written later. */
  #changeOrDefer<T>(work: (counts: FailStoreCounts) => T): T {
    return this.#run(() => {
      const { counts, result } = this.#deferred.apply(() => {
        const changed = { ...this.#counts };
        return { counts: changed, result: work(changed) };
      });
      this.#counts = counts;
      return result;
    });
  }

  /** Runs work on the file. If the file turns out to be damaged, sets it aside and runs the work on a fresh one. */
  #run<T>(work: () => T): T {
    const path = join(this.folder, 'entries.db');
    try {
      return work();
    } catch (error) {
      if (!isCorruptionError(error)) throw toStoreError(error, path);
      this.#database.close();
      this.#statements.clear();
      setAside(path, this.#options.incarnation, error, this.#options.log);
      this.#database = openEntries(this.folder, this.#options.incarnation, this.#options.log);
      this.#deferred = new DeferredChanges(this.#database);
    }
    try {
      this.#load();
      return work();
    } catch (error) {
      throw toStoreError(error, path);
    }
  }

  #prepare(sql: string): Database.Statement {
    return this.#statements.getOrInsertComputed(sql, () => this.#database.prepare(sql));
  }
}
