import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { toLtsError } from '../errors/lts-error.ts';
import { isId } from '../ids.ts';
import type { Logger } from '../log/logger.ts';
import { systemClock } from '../time/clock.ts';
import { countEntries } from './entries-db.ts';
import type { StoredEntry } from './entry.ts';
import { FailStoreFile } from './fail-store-file.ts';
import { readIdentity, sameNames, sameScope, type StoreScope } from './folder-identity.ts';
import { requireLocalDisk } from './local-disk.ts';
import { type OwnerLock, takeOwnerLock } from './owner-lock.ts';
import { finishRemoval, removeFolder } from './remove-folder.ts';

/** The location of the folders of dead processes. */
export interface TakeOverLocation {
  dir: string;
  /** Folder name of the node. Its further processes have `<name>-<incarnation>`. */
  name: string;
  /** This process's own folder. */
  own: string;
  /** The scope of neighbours. Without one, folders of other nodes are ignored. */
  scope: StoreScope | undefined;
  log: Logger;
}

/** A dead process's folder: this node's own from another start, or a neighbour's. */
interface DeadFolder {
  folder: string;
  /** Node id of the neighbour. Empty for this node. */
  neighbour: string;
}

/** A folder that is being emptied; its lock is held until it is empty, or until no more of it fits. */
interface LockedFolder extends DeadFolder {
  lock: OwnerLock;
  from: FailStoreFile;
  moved: number;
  /** Incarnations that stored the moved entries. */
  writers: Set<string>;
}

/** The result of one takeover step. */
export interface TakeOverStep {
  /** Number of moved entries. */
  moved: number;
  /** New entries come after this position. */
  afterSeq: number;
  /** Whether more entries can be moved at once. */
  more: boolean;
}

/** Maximum work of a step, because calls are synchronous and block other work. */
const maxEntriesPerStep = 200;
const maxBytesPerStep = 1024 * 1024;

/**
 * Moves entries of dead processes into the store of a living one: those of its own node and, within a scope, of its
 * neighbours.
 *
 * scan → lock a folder → move entries, step by step → empty: remove the folder → unlock → next folder
 *
 * The lock is held from the first read of a folder until the folder is removed. Entries are durable here before they
 * are deleted there, under the same ids, so a kill in between leaves repeats and never a loss. An owner that returns
 * meanwhile finds its folder locked and uses another. Entries that do not fit stay in their unlocked folder for a
 * process with room.
 */
export class TakeOver {
  readonly #target: FailStoreFile;
  readonly #location: TakeOverLocation;
  #deadFolders: DeadFolder[] = [];
  #lockedFolder: LockedFolder | undefined;
  /** Folders whose problem was logged. */
  readonly #logged = new Set<string>();

  constructor(into: FailStoreFile, place: TakeOverLocation) {
    this.#target = into;
    this.#location = place;
  }

  /** Does one bounded step of the takeover. With `neighbours`, it also starts on their folders. Never throws. */
  step(neighbours: boolean): TakeOverStep {
    let afterSeq = 0;
    this.#guard(this.#location.dir, () => {
      afterSeq = this.#target.lastSeq;
      if (this.#lockedFolder === undefined && this.#deadFolders.length === 0)
        this.#deadFolders = this.#scanFolders(neighbours);
    });
    while (this.#lockedFolder === undefined) {
      const next = this.#deadFolders.shift();
      if (next === undefined) return { moved: 0, afterSeq, more: false };
      this.#guard(next.folder, () => this.#begin(next));
    }
    const taking = this.#lockedFolder;
    const before = taking.moved;
    this.#guard(taking.folder, () => this.#move(taking));
    return {
      moved: taking.moved - before,
      afterSeq,
      more: this.#lockedFolder !== undefined || this.#deadFolders.length > 0,
    };
  }

  /** Releases a folder that is not empty yet. */
  close(): void {
    this.#releaseFolder(false);
    this.#deadFolders = [];
  }

  #scanFolders(neighbours: boolean): DeadFolder[] {
    const { dir, own } = this.#location;
    const folders = readdirSync(dir, { withFileTypes: true }).filter((each) => each.isDirectory());
    for (const { name } of folders) this.#guard(join(dir, name), () => finishRemoval(join(dir, name)));
    return folders
      .filter(({ name }) => join(dir, name) !== own && existsSync(join(dir, name, 'entries.db')))
      .flatMap(({ name }) => {
        const found = this.#classify(name);
        if (!found && neighbours) this.#guard(join(dir, name), () => this.#warnIfStranded(join(dir, name)));
        return found ?? [];
      })
      .filter(({ neighbour }) => neighbours || neighbour === '')
      .toSorted((a, b) => (a.folder < b.folder ? -1 : 1));
  }

  /** Classifies a folder. Undefined if this process must not take it over. */
  #classify(name: string): DeadFolder | undefined {
    const { dir, name: node, scope } = this.#location;
    const folder = join(dir, name);
    const identity = readIdentity(folder);
    const prefix = `${node}-`;
    if (name === node || (name.startsWith(prefix) && isId(name.slice(prefix.length)))) {
      return identity === undefined || scope === undefined || sameNames(identity, scope)
        ? { folder, neighbour: '' }
        : undefined;
    }
    return identity !== undefined && scope !== undefined && sameScope(identity, scope)
      ? { folder, neighbour: identity.nodeId }
      : undefined;
  }

  /** The same cluster may be known under other addresses. Then nobody would learn that these entries wait. */
  #warnIfStranded(folder: string): void {
    const { scope, log } = this.#location;
    const identity = this.#logged.has(folder) ? undefined : readIdentity(folder);
    if (identity === undefined || identity.kind !== scope?.kind || identity.nodeGroup !== scope.nodeGroup) return;
    const lock = takeOwnerLock(folder);
    if (lock === undefined) return;
    try {
      const entries = countEntries(folder);
      if (entries === 0) return;
      this.#logged.add(folder);
      const what =
        'a dead process with another cluster name or other tracker addresses has left entries; start a node with its settings to send them';
      log.warn('failstore.failed', { what, folder, entries, owner: identity });
    } finally {
      lock.release();
    }
  }

  #begin(found: DeadFolder): void {
    const { folder } = found;
    requireLocalDisk(folder);
    const lock = takeOwnerLock(folder);
    if (lock === undefined) return;
    try {
      // Another process may have emptied or claimed the folder since the scan.
      const still = existsSync(join(folder, 'entries.db'))
        ? this.#classify(folder.slice(this.#location.dir.length + 1))
        : undefined;
      if (still === undefined) return lock.release();
      const from = new FailStoreFile(folder, {
        incarnation: '',
        maxBytes: 0,
        log: this.#location.log,
        clock: systemClock,
      });
      this.#lockedFolder = { ...still, lock, from, moved: 0, writers: new Set() };
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  #move(taking: LockedFolder): void {
    const { from, neighbour } = taking;
    const pending = from.pending(0, maxEntriesPerStep, maxBytesPerStep);
    const batch =
      pending.length > 0 ? pending : from.list({ deadOnly: true, limit: 10 }).flatMap(({ id }) => from.get(id) ?? []);
    if (batch.length > 0) {
      const named = batch.map((entry): StoredEntry => ({
        ...entry,
        origin: entry.origin === '' ? neighbour : entry.origin,
      }));
      const fitting = named.slice(0, Math.max(this.#target.countFitting(named), 1));
      this.#target.putAs(fitting);
      from.remove(fitting.map(({ id }) => id));
      taking.moved += fitting.length;
      for (const { incarnation } of fitting) taking.writers.add(incarnation);
    }
    // Asks the file, to which an owner that has only lost its lock may have added entries.
    if (from.list({ limit: 1 }).length > 0) return;
    // An interrupted takeover may have moved the entries of the predecessors.
    this.#target.mergeByTime([...taking.writers, ...from.predecessors]);
    // Records the predecessors only now, because naming an ended incarnation means having all of its results.
    this.#target.recordPredecessors(from.predecessors);
    if (from.sealIfEmpty()) this.#releaseFolder(true);
  }

  #releaseFolder(empty: boolean): void {
    const taking = this.#lockedFolder;
    if (taking === undefined) return;
    this.#lockedFolder = undefined;
    const { lock, from, folder, neighbour, moved } = taking;
    try {
      from.closeFile();
      if (empty) removeFolder(folder);
    } finally {
      lock.release();
    }
    if (moved > 0)
      this.#location.log.info('failstore.taken_over', {
        folder,
        from: neighbour === '' ? 'an earlier process of this node' : neighbour,
        entries: moved,
        left: from.counts.entries,
      });
    if (empty) this.#logged.delete(folder);
  }

  /** Logs a problem with a folder once and leaves the folder as it is. Other folders continue. */
  #guard(folder: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      const known = toLtsError(error);
      this.#releaseFolder(false);
      if (known.reason === 'FAIL_STORE_FULL') this.#deadFolders = [];
      if (this.#logged.has(folder)) return;
      this.#logged.add(folder);
      this.#location.log.warn('failstore.failed', {
        what: 'the entries of a dead process could not be taken over; they stay in its folder',
        folder,
        reason: known.reason,
        error,
      });
    }
  }
}
