import Database from 'better-sqlite3';
import { randomUUID } from 'node:crypto';
import { existsSync, statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { recogniseFullDisk } from '../../../../shared/disk/why-full.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { StoreIdentity } from '../queue-store.ts';
import { busyMs, type LockWait } from './lock-wait.ts';
import { migrate } from './migrate.ts';
import { recordUnadopted } from './restore.ts';
import { describeFailure, kindOf, reasonOfDriver } from './sqlite-errors.ts';
import { StoreFailure } from './store-failure.ts';
import { makeDatabasePrivate, makePrivateFolder } from '../../../../shared/disk/private-files.ts';

/** Marks a file as a store of LTS ("LTSQ"). */
const applicationId = 0x4c545351;

/** File systems on which SQLite's locks and shared memory do not work between hosts. */
const networkFileSystems = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xff534d42, 'CIFS'],
  [0xfe534d42, 'SMB2'],
]);

/**
 * File size below which the whole file is checked at open. In a larger file only the ends of the tables are checked,
 * because a check reads everything.
 */
const fullCheckBytes = 32 * 1024 * 1024;

/** Expected properties of the store. */
export interface Wanted {
  file: string;
  cluster: string;
  partitions: number;
  /** Whether to open a store that was copied elsewhere. Commands may, trackers may not. */
  evenCopied?: boolean;
  /** Whether the caller records the restore itself if the file is a backup. */
  isAdopting?: boolean;
}

/** Opens the store for writing, creates it if the file is missing or empty, and checks its identity. */
export function openForWriting(wanted: Wanted, locks: LockWait): { db: Database.Database; identity: StoreIdentity } {
  const { file } = wanted;
  prepareFolder(file);
  let db: Database.Database | undefined;
  try {
    refuseLogAlone(file);
    const opened = new Database(file, { timeout: busyMs });
    db = opened;
    const version = locks.run(() => refuseForeign(opened, file));
    makeDatabasePrivate(file);
    // Only a file of `lts store backup` has a schema and no write-ahead log.
    const isBackup = version > 0 && opened.pragma('journal_mode', { simple: true }) !== 'wal';
    locks.run(() => setPragmas(opened, file));
    if (version > 0) refuseDamaged(opened, file);
    locks.run(() => opened.exec('BEGIN IMMEDIATE'), opened);
    migrate(opened, file);
    const identity = identify(opened, wanted);
    if (isBackup && !wanted.isAdopting) recordUnadopted(opened, systemClock.now());
    opened.exec('COMMIT');
    return { db: opened, identity };
  } catch (thrown) {
    const error = recogniseFullDisk(file, thrown);
    db?.close();
    if (error instanceof StoreFailure) throw error;
    throw new StoreFailure(reasonOfDriver(error), describeFailure(file, error), true, error);
  }
}

/** Opens the store for reading while the writer works. */
export function openForReading(file: string): Database.Database {
  const db = new Database(file, { readonly: true, fileMustExist: true, timeout: 2_000 });
  db.pragma('cache_size = -16000');
  return db;
}

function prepareFolder(file: string): void {
  const folder = dirname(file);
  try {
    makePrivateFolder(folder);
  } catch (error) {
    throw new StoreFailure(
      'STORE_FAILED',
      `the folder ${folder} cannot be made: ${(error as Error).message}`,
      true,
      error,
    );
  }
  const network = networkFileSystems.get(statfsSync(folder).type);
  if (network !== undefined) {
    throw new StoreFailure(
      'CONFIG_INVALID',
      `store ${file} is on ${network}; SQLite needs a local disk: move it, or use PostgreSQL`,
      true,
    );
  }
}

/**
 * Refuses a log without its file. Opening would delete the log, and with it data that could still be repaired. Only
 * damage leads to this state.
 */
function refuseLogAlone(file: string): void {
  const bytes = sizeOf(`${file}-wal`);
  if (bytes === 0 || sizeOf(file) > 0) return;
  throw new StoreFailure(
    'STORE_DAMAGED',
    `store ${file} is missing or empty, but its log ${file}-wal has ${bytes} bytes; restore both from a backup, or move the log away to start with an empty store`,
    true,
  );
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}

/** Refuses a database of another program before anything is written. Returns the schema's version. */
function refuseForeign(db: Database.Database, file: string): number {
  const tables = db.prepare<[], number>('SELECT count(*) FROM sqlite_schema').pluck().get() ?? 0;
  const id = db.pragma('application_id', { simple: true }) as number;
  if (id !== applicationId && (tables > 0 || id !== 0)) {
    throw new StoreFailure(
      'STORE_FOREIGN',
      `${file} is a database of another program (application id ${id}); name another file`,
      true,
    );
  }
  return db.pragma('user_version', { simple: true }) as number;
}

/** Every connection needs this, because the driver's build would otherwise open the file with synchronous=NORMAL. */
function setPragmas(db: Database.Database, file: string): void {
  db.pragma('journal_mode = WAL');
  db.pragma('locking_mode = NORMAL');
  db.pragma('synchronous = FULL');
  db.pragma('foreign_keys = OFF');
  db.pragma('wal_autocheckpoint = 0');
  db.pragma(`journal_size_limit = ${64 * 1024 * 1024}`);
  // Other pages are cached by the system. A larger cache costs more than it saves: when free pages are used again, as
  // with retention, SQLite scans the whole cache at nearly every commit.
  db.pragma('cache_size = -2000');
  // A large transaction still keeps this many pages until its commit, so that it writes each of them once.
  db.pragma('cache_spill = 4000');
  db.pragma('temp_store = MEMORY');
  const mode = db.pragma('journal_mode', { simple: true }) as string;
  const level = db.pragma('synchronous', { simple: true }) as number;
  if (mode !== 'wal' || level !== 2) {
    throw new StoreFailure(
      'STORE_FAILED',
      `store ${file}: journal_mode is ${mode} and synchronous is ${level}, but LTS needs wal and 2`,
      true,
    );
  }
}

function refuseDamaged(db: Database.Database, file: string): void {
  try {
    if (existsSync(file) && statSync(file).size <= fullCheckBytes) {
      const said = db.pragma('quick_check(1)', { simple: true }) as string;
      if (said !== 'ok')
        throw new StoreFailure('STORE_DAMAGED', `store ${file} is damaged: ${said}; restore it from a backup`, true);
      return;
    }
    const tables = db
      .prepare<[], string>("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'")
      .pluck()
      .all();
    for (const table of tables) {
      const first = db.prepare<[], number>(`SELECT 1 FROM (SELECT * FROM ${table} LIMIT 1)`).pluck();
      first.get();
    }
    db.prepare('SELECT * FROM instance ORDER BY seq DESC LIMIT 1').get();
    db.prepare('SELECT * FROM ended ORDER BY seq DESC LIMIT 1').get();
  } catch (error) {
    const kind = kindOf(error);
    if (kind !== 'damaged' && kind !== 'foreign') throw error;
    throw new StoreFailure('STORE_DAMAGED', describeFailure(file, error), true, error);
  }
}

/** Reads the identity of the store, or gives one to a new store. */
function identify(db: Database.Database, wanted: Wanted): StoreIdentity {
  const stored = db
    .prepare<[], StoreIdentity & { copiedTo: string | null }>(
      'SELECT store_id AS storeId, cluster, partitions, copied_to AS copiedTo FROM meta',
    )
    .get();
  if (stored === undefined) return establish(db, wanted);
  const { copiedTo, ...found } = stored;
  if (copiedTo !== null && wanted.evenCopied !== true)
    throw new StoreFailure(
      'CONFIG_INVALID',
      `store ${wanted.file} was copied to ${copiedTo}; use that one with --store postgres. To return to this one without the changes since then, run lts store adopt`,
      true,
    );
  if (found.cluster !== wanted.cluster) {
    throw new StoreFailure(
      'STORE_FOREIGN',
      `store ${wanted.file} is of cluster "${found.cluster}", not "${wanted.cluster}"; name the right file`,
      true,
    );
  }
  if (found.partitions !== wanted.partitions) {
    throw new StoreFailure(
      'CONFIG_INVALID',
      `store ${wanted.file} was made with ${found.partitions} partitions, but --partitions is ${wanted.partitions}; set it to ${found.partitions}`,
      true,
    );
  }
  return found;
}

function establish(db: Database.Database, wanted: Wanted): StoreIdentity {
  const identity: StoreIdentity = { storeId: randomUUID(), cluster: wanted.cluster, partitions: wanted.partitions };
  db.pragma(`application_id = ${applicationId}`);
  db.prepare('INSERT INTO meta (one, store_id, cluster, partitions) VALUES (1, ?, ?, ?)').run(
    identity.storeId,
    identity.cluster,
    identity.partitions,
  );
  const partition = db.prepare('INSERT INTO ownership (part, epoch) VALUES (?, 0)');
  for (let part = 0; part < wanted.partitions; part++) partition.run(part);
  return identity;
}

/** Returns the size of the tables and indexes, without free pages, because these are used again. */
export function usedBytes(db: Database.Database): number {
  const [pages, free, pageBytes] = ['page_count', 'freelist_count', 'page_size'].map((name) =>
    Number(db.pragma(name, { simple: true })),
  ) as [number, number, number];
  return (pages - free) * pageBytes;
}
