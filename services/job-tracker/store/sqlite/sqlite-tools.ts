import type Database from 'better-sqlite3';
import { closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { recogniseFullDisk } from '../../../../shared/disk/why-full.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Member, RegistryKind } from '../../../../shared/registry/registry.ts';
import { startThread } from '../../../../shared/start-thread.ts';
import { refuseHolders } from '../named-registry.ts';
import type { StoreIdentity } from '../queue-store.ts';
import type { Loss } from '../rewinds.ts';
import type { AdoptedStore, AdoptOptions, StoreReport, StoreTools } from '../store-tools.ts';
import { openForReading, openForWriting, type Wanted } from './database.ts';
import { LockWait } from './lock-wait.ts';
import { latestVersion, schemaVersion } from './migrate.ts';
import { readRegistryFile, writeRegistryFile } from './registry-file.ts';
import { acknowledgeLosses, recordRestore } from './restore.ts';
import { describeFailure, reasonOfDriver } from './sqlite-errors.ts';
import { refuseOldHolder, storedSchema } from './stored-schema.ts';
import { makePrivateFile } from '../../../../shared/disk/private-files.ts';

/** Maximum number of problems that are listed. */
const maxProblems = 20;

/** Tools on one SQLite file. */
export class SqliteTools implements StoreTools {
  readonly #wanted: Wanted;
  readonly #lockWaitMs: number;

  constructor(wanted: Wanted, lockWaitMs: number) {
    this.#wanted = wanted;
    this.#lockWaitMs = lockWaitMs;
  }

  async check(): Promise<StoreReport> {
    return this.#reading((db) => {
      const found = db.pragma(`integrity_check(${maxProblems})`) as { integrity_check: string }[];
      const problems = found.map((row) => row.integrity_check).filter((text) => text !== 'ok');
      const schema = schemaVersion(db);
      const latest = latestVersion();
      if (schema > latest)
        throw new LtsError(
          'STORE_NEWER',
          `store ${this.#wanted.file} has schema ${schema}, but this release supports only schemas up to ${latest}; run the newer release`,
        );
      if (schema < latest)
        problems.push(`the schema is ${schema}; this release updates it to ${latest} at its next start`);
      const identity = db.prepare<[], StoreIdentity>('SELECT store_id AS storeId, cluster, partitions FROM meta').get();
      if (identity === undefined)
        throw new LtsError('STORE_FOREIGN', `${this.#wanted.file} is not a store of LTS; name another file`);
      if (identity.cluster !== this.#wanted.cluster)
        problems.push(`the store belongs to cluster "${identity.cluster}", but --cluster is "${this.#wanted.cluster}"`);
      const copiedTo =
        schema < latest ? null : db.prepare<[], string | null>('SELECT copied_to FROM meta').pluck().get();
      if (copiedTo) problems.push(`the store was copied to ${copiedTo}, so no tracker opens it; see lts store adopt`);
      return {
        store: this.#wanted.file,
        identity,
        schema,
        registry: readRegistryFile(this.#wanted.file) ?? '',
        problems,
      };
    });
  }

  /** Copies the store with VACUUM INTO, which sees one read transaction and leaves out deleted data. */
  async backup(file: string): Promise<void> {
    if (existsSync(file)) throw new LtsError('INVALID_ARGUMENT', `${file} exists; name a new file`);
    const unfinished = `${file}.unfinished`;
    rmSync(unfinished, { force: true });
    return this.#reading((db) => {
      const syncing = startThread(new URL('./threads/sync-thread.js', import.meta.url), {
        workerData: { file: unfinished },
      });
      try {
        makePrivateFile(unfinished);
        db.prepare('VACUUM INTO ?').run(unfinished);
        sync(unfinished);
        renameSync(unfinished, file);
        sync(dirname(file));
      } catch (thrown) {
        const error = recogniseFullDisk(unfinished, thrown);
        throw new LtsError(reasonOfDriver(error), describeFailure(file, error), { cause: error });
      } finally {
        void syncing.terminate();
        rmSync(unfinished, { force: true });
      }
    });
  }

  async migrate(): Promise<string[]> {
    const before = existsSync(this.#wanted.file) ? storedSchema(this.#wanted.file) : 0;
    const db = this.#openForWriting(this.#wanted);
    const after = schemaVersion(db);
    db.close();
    return Array.from({ length: after - before }, (_, i) => `schema ${before + i + 1}`);
  }

  async adopt(options: AdoptOptions): Promise<AdoptedStore> {
    return this.#writing({ evenCopied: true, isAdopting: true }, (db) => {
      // Allows trackers to use a store that was copied.
      db.prepare('UPDATE meta SET copied_to = NULL').run();
      return recordRestore(db, options);
    });
  }

  async acknowledge(): Promise<Loss[]> {
    return this.#writing({}, acknowledgeLosses);
  }

  async trackers(): Promise<readonly Member[]> {
    return [];
  }

  async setRegistry(kind: RegistryKind, force: boolean): Promise<string | undefined> {
    const { file } = this.#wanted;
    const [before, holders] = [readRegistryFile(file), this.#holders()];
    if (before !== kind && !force) refuseHolders(file, holders);
    writeRegistryFile(file, kind);
    return before;
  }

  #holders(): string[] {
    const select = `SELECT DISTINCT node_id FROM ownership WHERE node_id <> '' ORDER BY 1`;
    return this.#reading((db) => db.prepare<[], string>(select).pluck().all());
  }

  #openForWriting(wanted: Wanted): Database.Database {
    refuseOldHolder(wanted.file);
    return openForWriting(wanted, new LockWait(wanted.file, this.#lockWaitMs, () => undefined)).db;
  }

  /** Runs work in one transaction of an existing store. */
  #writing<T>(more: Partial<Wanted>, work: (db: Database.Database) => T): T {
    const partitions = this.#reading((db) => db.prepare<[], number>('SELECT partitions FROM meta').pluck().get());
    const db = this.#openForWriting({ ...this.#wanted, partitions: partitions ?? this.#wanted.partitions, ...more });
    try {
      const locks = new LockWait(this.#wanted.file, this.#lockWaitMs, () => undefined);
      return locks.run(() => db.transaction(work).immediate(db), db);
    } finally {
      db.close();
    }
  }

  #reading<T>(work: (db: Database.Database) => T): T {
    const { file } = this.#wanted;
    if (!existsSync(file)) throw new LtsError('NOT_FOUND', `there is no store ${file}; check --data-dir`);
    let db: Database.Database | undefined;
    try {
      db = openForReading(file);
      return work(db);
    } catch (error) {
      throw error instanceof LtsError
        ? error
        : new LtsError(reasonOfDriver(error), describeFailure(file, error), { cause: error });
    } finally {
      db?.close();
    }
  }
}

function sync(path: string): void {
  const handle = openSync(path, 'r');
  fsyncSync(handle);
  closeSync(handle);
}
