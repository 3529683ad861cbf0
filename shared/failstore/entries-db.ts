import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type Database from 'better-sqlite3';
import { noSpaceReason, recogniseFullDisk } from '../disk/why-full.ts';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import type { Logger } from '../log/logger.ts';
import { sqlite } from './native-build.ts';
import { makeDatabasePrivate } from '../disk/private-files.ts';

/** The application id "LTSF", which identifies FailStore files among SQLite files. */
const applicationId = 0x4c545346;
const formatVersion = 1;

const schema = `
  CREATE TABLE entries (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    id TEXT NOT NULL UNIQUE,
    kind TEXT NOT NULL,
    key TEXT NOT NULL,
    body BLOB NOT NULL,
    incarnation TEXT NOT NULL,
    stored_at INTEGER NOT NULL,
    dead INTEGER NOT NULL DEFAULT 0,
    tries INTEGER NOT NULL DEFAULT 0,
    last_error TEXT NOT NULL DEFAULT '',
    origin TEXT NOT NULL DEFAULT ''
  ) STRICT;
  CREATE INDEX entries_by_key ON entries (key) WHERE dead = 0;
  CREATE INDEX entries_dead ON entries (seq) WHERE dead = 1;
  CREATE TABLE incarnations (incarnation TEXT PRIMARY KEY, number INTEGER NOT NULL) STRICT;
`;

/** Whether the error means that the file itself is damaged. */
export function isCorruptionError(error: unknown): boolean {
  return (
    error instanceof sqlite().SqliteError && (error.code.startsWith('SQLITE_CORRUPT') || error.code === 'SQLITE_NOTADB')
  );
}

/** Opens entries.db of a folder whose owner lock the caller holds. A damaged file is set aside and a fresh one begun. */
export function openEntries(folder: string, incarnation: string, log: Logger): Database.Database {
  const path = join(folder, 'entries.db');
  try {
    return openVerified(path);
  } catch (error) {
    if (!isCorruptionError(error)) throw toStoreError(error, path);
    setAside(path, incarnation, error, log);
    try {
      return openVerified(path);
    } catch (again) {
      throw toStoreError(again, path);
    }
  }
}

/** Counts the entries of a folder whose owner lock the caller holds, without changing them. */
export function countEntries(folder: string): number {
  const database = new (sqlite())(join(folder, 'entries.db'), { readonly: true, fileMustExist: true });
  try {
    return database.prepare('SELECT count(*) FROM entries').pluck().get() as number;
  } finally {
    database.close();
  }
}

/** Renames the damaged file together with its log, so that it can be repaired later. */
export function setAside(path: string, incarnation: string, error: unknown, log: Logger): void {
  let aside = `${path}.damaged-${incarnation}`;
  for (let n = 2; existsSync(aside); n++) aside = `${path}.damaged-${incarnation}-${n}`;
  for (const suffix of ['-wal', '-shm', '']) if (existsSync(path + suffix)) renameSync(path + suffix, aside + suffix);
  log.error('failstore.failed', {
    what: 'the file is damaged; it was renamed, and a new one was created',
    path,
    aside,
    error,
  });
}

/** The store's error for a failed statement. */
export function toStoreError(thrown: unknown, path: string): LtsError {
  if (thrown instanceof LtsError) return thrown;
  const error = recogniseFullDisk(path, thrown);
  if ((error as { code?: unknown }).code === 'SQLITE_FULL') return fullDiskError(path, messageOf(error), error);
  return new LtsError('STORE_FAILED', `the FailStore ${path} failed: ${messageOf(error)}`, { cause: error });
}

/** Whether a file or folder could not be created or grow, because its disk is full. */
export function isDiskFull(error: unknown, path: string): boolean {
  return noSpaceReason(error) !== undefined || toStoreError(error, path).reason === 'FAIL_STORE_FULL';
}

export function fullDiskError(path: string, why: string, cause?: unknown): LtsError {
  return new LtsError(
    'FAIL_STORE_FULL',
    `the disk of the FailStore ${path} is full (${why}); free space, or make a tracker available again`,
    { cause },
  );
}

function openVerified(path: string): Database.Database {
  try {
    return openLocking(path, 'NORMAL');
  } catch (error) {
    if (!isDiskFull(error, path)) throw error;
    // In this mode SQLite keeps the index of its log in memory, and needs no room for a file.
    return openLocking(path, 'EXCLUSIVE');
  }
}

function openLocking(path: string, lockingMode: 'NORMAL' | 'EXCLUSIVE'): Database.Database {
  const Sqlite = sqlite();
  const database = new Sqlite(path, { timeout: 1_000 });
  try {
    makeDatabasePrivate(path);
    database.pragma(`locking_mode = ${lockingMode}`);
    setPragmas(database, path);
    const id = database.pragma('application_id', { simple: true }) as number;
    const version = database.pragma('user_version', { simple: true }) as number;
    const tables = database.prepare('SELECT count(*) FROM sqlite_schema').pluck().get() as number;
    if (tables === 0) create(database);
    else if (id !== applicationId)
      throw new Sqlite.SqliteError(`not a FailStore (application_id ${id})`, 'SQLITE_NOTADB');
    else if (version > formatVersion)
      throw new LtsError(
        'STORE_NEWER',
        `the FailStore ${path} has format ${version}, but this release supports only format ${formatVersion}; run the newer release`,
      );
    else addOrigin(database);
    const check = database.pragma('quick_check(1)', { simple: true }) as string;
    if (check !== 'ok') throw new Sqlite.SqliteError(check, 'SQLITE_CORRUPT');
    addOrderKey(database);
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/**
 * Sets the pragmas at every open and reads them back. The library's default after the first open would lose
 * acknowledged entries on power loss.
 */
function setPragmas(database: Database.Database, path: string): void {
  database.pragma('journal_mode = WAL');
  database.pragma('synchronous = FULL');
  database.pragma('journal_size_limit = 16777216');
  const mode = database.pragma('journal_mode', { simple: true });
  const synchronous = database.pragma('synchronous', { simple: true });
  if (mode !== 'wal' || synchronous !== 2)
    throw new LtsError(
      'STORE_FAILED',
      `the FailStore ${path} cannot be made durable: journal_mode ${String(mode)}, synchronous ${String(synchronous)}`,
    );
}

/** Adds the column `origin` to files of the first version. Programs of that version ignore it. */
function addOrigin(database: Database.Database): void {
  const known = database.prepare("SELECT 1 FROM pragma_table_info('entries') WHERE name = 'origin'").get();
  if (known === undefined) database.exec("ALTER TABLE entries ADD COLUMN origin TEXT NOT NULL DEFAULT ''");
}

/** Adds the column `order_key`. Earlier releases ignore it, and leave it NULL in the entries that they store. */
function addOrderKey(database: Database.Database): void {
  if (database.prepare("SELECT 1 FROM pragma_table_info('entries') WHERE name = 'order_key'").get()) return;
  const change = `ALTER TABLE entries ADD COLUMN order_key TEXT;
    CREATE INDEX entries_by_order_key ON entries (order_key) WHERE dead = 0 AND order_key IS NOT NULL`;
  database.transaction(() => database.exec(change)).immediate();
}

function create(database: Database.Database): void {
  database
    .transaction(() => {
      database.exec(schema);
      addOrderKey(database);
      database.pragma(`application_id = ${applicationId}`);
      database.pragma(`user_version = ${formatVersion}`);
    })
    .immediate();
}
