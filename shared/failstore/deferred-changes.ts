import type Database from 'better-sqlite3';
import { whyFull } from '../disk/why-full.ts';
import { fullDiskError, isDiskFull } from './entries-db.ts';

/**
 * Changes of a FailStore for which its disk has no room, such as the deletion of entries that were sent. They wait in an
 * open transaction, which SQLite keeps in memory, so all reads see them. If the process ends first, the next one sends
 * those entries again under the same ids.
 */
export class DeferredChanges {
  readonly #database: Database.Database;
  readonly #changes: (() => unknown)[] = [];

  constructor(database: Database.Database) {
    this.#database = database;
  }

  /** Makes a change: on the disk if there is room and no earlier change waits, and otherwise in memory. */
  apply<T>(change: () => T): T {
    const transaction = this.#database.transaction(change);
    if (this.#changes.length === 0) {
      try {
        return transaction.immediate();
      } catch (error) {
        if (!isDiskFull(error, this.#database.name)) throw error;
      }
    }
    if (!this.#database.inTransaction) this.#begin();
    const result = transaction();
    this.#changes.push(change);
    return result;
  }

  /** Writes the waiting changes in order. Throws if some still wait. */
  write(): void {
    if (this.#changes.length === 0) return;
    // This check costs much less than a failed try, after which all changes are made again.
    const why = whyFull(this.#database.name);
    if (why !== undefined) throw fullDiskError(this.#database.name, why);
    if (this.#database.inTransaction) this.#database.exec('ROLLBACK');
    let written = 0;
    try {
      for (const change of this.#changes) {
        this.#database.transaction(change).immediate();
        written++;
      }
    } finally {
      this.#changes.splice(0, written);
      if (this.#changes.length > 0) this.#begin();
    }
  }

  #begin(): void {
    // Otherwise SQLite would move parts of a large transaction to the disk.
    this.#database.exec('PRAGMA cache_spill = OFF; PRAGMA temp_store = MEMORY; BEGIN IMMEDIATE');
    for (const change of this.#changes) change();
  }
}
