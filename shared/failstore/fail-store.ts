import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { whyFull } from '../disk/why-full.ts';
import { LtsError, messageOf, toLtsError } from '../errors/lts-error.ts';
import type { Logger } from '../log/logger.ts';
import { type Clock, systemClock } from '../time/clock.ts';
import { fullDiskError, isDiskFull } from './entries-db.ts';
import type { EntryInfo, EntryTry, FailStoreCounts, ListOptions, NewEntry, OrderKeyOf, StoredEntry } from './entry.ts';
import { FailStoreFile, type FailStoreFileOptions } from './fail-store-file.ts';
import { type FolderIdentity, readIdentity, sameNames, type StoreScope, writeIdentity } from './folder-identity.ts';
import { requireLocalDisk } from './local-disk.ts';
import { type OwnerLock, requireWritable, takeOwnerLock } from './owner-lock.ts';
import { TakeOver, type TakeOverLocation, type TakeOverStep } from './take-over.ts';
import { UnopenedStore } from './unopened-store.ts';
import { makePrivateFolder } from '../disk/private-files.ts';

/*
 * The FailStore: a queue on the local disk for entries that could not be sent.
 *
 * Ownership: a folder has one owner at a time, which holds its `owner.lock` (owner-lock.ts) from before it opens
 * `entries.db` until after it has closed it. A dead owner's lock is free at once; a paused one keeps it. A process that
 * finds `<dir>/<node id>` held takes `<dir>/<node id>-<incarnation>` instead.
 *
 * States of an entry: pending (is sent, in the order of `seq`) → removed (its receiver has it), or → dead (refused
 * permanently; waits for a user) → pending again by revive().
 *
 * Take-over (take-over.ts): the owner of a folder also empties those that dead processes left: at once the folders
 * `<node id>-<incarnation>` of its own node, and step by step, while it runs, those of its neighbours: nodes of the
 * same kind, cluster and group whose folders lie beside its own (folder-identity.ts). It holds their lock for the whole
 * move; first the entries are durable here, then they are deleted there. A crash between the two leaves them in both
 * places: they have the same ids, so their receiver sees a duplicate.
 *
 * On failure: a damaged file is set aside under a new name, with a log line, and a fresh one begun. A full disk or a full
 * store refuses the new entries only: the store still opens (unopened-store.ts), and its entries can be sent and removed
 * (deferred-changes.ts).
 */

/**
 * A local store for entries that cannot be sent yet. All calls are synchronous, and changes are durable when they
 * return. On a full disk, removals and tries become durable only when there is room again. Throws STORE_FAILED.
 */
export interface FailStore {
  readonly folder: string;
  /** Incarnations, of this node or of neighbours, that wrote here, or into a folder emptied into this one, and have certainly ended. */
  readonly predecessors: readonly string[];
  readonly counts: Readonly<FailStoreCounts>;
  /**
   * Stores all entries in one durable transaction, or none. Throws FAIL_STORE_FULL beyond the limit or on a full disk.
   */
  put(entries: readonly NewEntry[]): void;
  /**
   * Pending entries after this sequence number, in order: at most `limit`, and at most `maxBytes` of bodies (but at
   * least one).
   */
  pending(afterSeq: number, limit: number, maxBytes?: number): StoredEntry[];
  get(id: string): StoredEntry | undefined;
  /** Removes delivered entries. */
  remove(ids: readonly string[]): void;
  recordTry(id: string, error: string, dead: boolean): void;
  /** Like recordTry, for several entries in one transaction. */
  recordTries(tries: readonly EntryTry[]): void;
  /** Lists entries: dead ones first, then oldest first. */
  list(options: ListOptions): EntryInfo[];
  /** Makes these dead entries, or all dead ones, pending again. Returns their number. */
  revive(ids: readonly string[] | 'all'): number;
  /** Returns the pending entries of a kind that have the key of an entry, and come after it. */
  behind(entry: StoredEntry, kind: string): StoredEntry[];
  /** Returns the oldest pending entry whose body contains these bytes, and that passes the test. Reads all entries. */
  findContaining(bytes: Buffer, test: (entry: StoredEntry) => boolean): StoredEntry | undefined;
  /** Whether the key has a pending entry. */
  hasKey(key: string): boolean;
  /** Whether the order key has a pending entry. */
  hasOrderKey(orderKey: string): boolean;
  /**
   * Takes over one batch of entries from dead processes of this node or its neighbours. Call it about every 10 s, and
   * again at once while there is more. Never throws.
   */
  takeOver(): TakeOverStep;
  close(): void;
}

/** The location and size limit of a FailStore. */
export interface FailStoreOptions {
  /** Folder of all FailStores of this kind on this machine; made when missing. */
  dir: string;
  /** Stable name of the node. */
  nodeId: string;
  /** Fresh id of this process start. */
  incarnation: string;
  /** Limit of the sum of entries, each counted as its body and about 300 bytes. */
  maxBytes: number;
  /** Identifies the neighbours. Without it, neighbours take nothing over from each other. */
  scope?: StoreScope;
  orderKeyOf?: OrderKeyOf;
  log: Logger;
  clock?: Clock;
}

/**
 * Opens the FailStore of this process. Errors: CONFIG_INVALID (a network file system), STORE_FAILED (the folder cannot be
 * used), STORE_NEWER.
 */
export function openFailStore(options: FailStoreOptions): FailStore {
  try {
    return openFolder(options);
  } catch (error) {
    if (toLtsError(error).reason !== 'FAIL_STORE_FULL') throw error;
    const folder = join(options.dir, encodeURIComponent(options.nodeId));
    options.log.warn('failstore.failed', { folder, what: 'the disk is full; nothing is stored until it has room' });
    return new UnopenedStore(folder, () => openFolder(options));
  }
}

function openFolder(options: FailStoreOptions): FailStore {
  const { dir, nodeId, incarnation, scope, orderKeyOf, log } = options;
  const name = encodeURIComponent(nodeId);
  for (const folder of [join(dir, name), join(dir, `${name}-${incarnation}`)]) {
    prepareFolder(folder);
    const lock = lockFolder(folder);
    if (lock === undefined) {
      log.warn('failstore.failed', { folder, what: 'another process uses this folder; this one uses another' });
      continue;
    }
    const before = readIdentity(folder);
    if (scope !== undefined && before !== undefined && !sameNames(before, scope)) {
      log.warn('failstore.failed', {
        folder,
        what: `belongs to cluster ${before.cluster}, group ${before.nodeGroup || '-'}; another folder is used`,
      });
      lock.release();
      continue;
    }
    try {
      const file = { incarnation, maxBytes: options.maxBytes, orderKeyOf, log, clock: options.clock ?? systemClock };
      const store = new OwnedFailStore(lock, file, { dir, name, own: folder, scope, log });
      if (scope !== undefined) tryWriteIdentity(folder, { ...scope, nodeId }, log);
      return store;
    } catch (error) {
      lock.release();
      throw error;
    }
  }
  throw new LtsError(
    'STORE_FAILED',
    `the FailStore folders of node ${nodeId} in ${dir} are in use by other processes; give each process its own node id`,
  );
}

/** Like takeOwnerLock, but throws FAIL_STORE_FULL if there is no room for the lock file. SQLite does not say that. */
function lockFolder(folder: string): OwnerLock | undefined {
  try {
    return takeOwnerLock(folder);
  } catch (error) {
    const path = join(folder, 'owner.lock');
    const why = existsSync(path) ? undefined : whyFull(path);
    throw why === undefined ? error : fullDiskError(folder, why, error);
  }
}

class OwnedFailStore extends FailStoreFile implements FailStore {
  readonly #lock: OwnerLock;
  readonly #takeOver: TakeOver;

  constructor(lock: OwnerLock, file: FailStoreFileOptions, place: TakeOverLocation) {
    super(place.own, file);
    this.#lock = lock;
    this.#takeOver = new TakeOver(this, place);
    // Takes over this node's earlier entries at once, because some callers read the store only at the start.
    while (this.#takeOver.step(false).more);
  }

  takeOver(): TakeOverStep {
    this.catchUp();
    return this.#takeOver.step(true);
  }

  close(): void {
    this.#takeOver.close();
    this.closeFile();
    this.#lock.release();
  }
}

/** Writes the identity file. Without it neighbours ignore this folder, which is no reason to fail the start. */
function tryWriteIdentity(folder: string, identity: FolderIdentity, log: Logger): void {
  try {
    writeIdentity(folder, identity);
  } catch (error) {
    log.warn('failstore.failed', {
      folder,
      what: 'its identity cannot be written, so no other process can take over its entries if this one dies',
      error,
    });
  }
}

/** Tries twice, because mkdir fails with ENOENT if a neighbour removes the emptied folder during the call. */
function makeFolder(folder: string): void {
  try {
    makePrivateFolder(folder);
  } catch {
    makePrivateFolder(folder);
  }
}

function prepareFolder(folder: string): void {
  try {
    makeFolder(folder);
  } catch (error) {
    if (isDiskFull(error, folder)) throw fullDiskError(folder, messageOf(error), error);
    requireWritable(folder);
    throw new LtsError(
      'STORE_FAILED',
      `cannot make the FailStore folder ${folder}: ${messageOf(error)}; choose another data folder`,
      { cause: error },
    );
  }
  requireLocalDisk(folder);
  requireWritable(folder);
}
