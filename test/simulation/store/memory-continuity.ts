import { CommitFailed } from '../../../services/job-tracker/store/commit-failed.ts';
import type { CatalogRow } from '../../../services/job-tracker/store/catalog/catalog-store.ts';
import type { Continuity, Discontinuity } from '../../../services/job-tracker/store/rewinds.ts';
import type { MemoryDatabase } from './memory-database.ts';

type Run = <T>(name: string, statement: (db: MemoryDatabase) => T) => Promise<T>;

/** The marks of one connection's writes, as PostgreSQL keeps them. */
export class MemoryContinuity implements Continuity {
  readonly #run: Run;
  readonly #writer: number;
  #last = 0;
  #confirmed = 0;

  constructor(db: MemoryDatabase, run: Run) {
    this.#run = run;
    this.#writer = ++db.writers;
  }

  write<T>(name: 'commit' | 'take', apply: (db: MemoryDatabase) => T): Promise<T> {
    return this.#write(name, apply, () => {
      throw new CommitFailed('STORE_FAILED', 'the store was restored, or has moved to another server', false);
    });
  }

  probe(): Promise<Discontinuity | undefined> {
    return this.#write<Discontinuity | undefined>(
      'probe',
      () => undefined,
      (found) => found,
    );
  }

  async accept(record: CatalogRow, epoch: number): Promise<boolean> {
    const isAccepted = await this.#run('accept', (db) => {
      if (!db.catalog.putEntry(record, null)) return false;
      db.raiseEpochs(epoch);
      db.tables.hasMoved = false;
      return true;
    });
    if (isAccepted) this.#confirmed = 0;
    return isAccepted;
  }

  #write<T>(name: string, apply: (db: MemoryDatabase) => T, refuse: (found: Discontinuity) => T): Promise<T> {
    const [confirmed, number] = [this.#confirmed, ++this.#last];
    let isMarked = false;
    const written = this.#run(name, (db) => {
      const { marks, hasMoved, lastCommitAt } = db.tables;
      const stored = marks.get(this.#writer) ?? 0;
      const ownWrite = confirmed === 0 ? 'none' : stored < confirmed ? 'lost' : 'kept';
      if (hasMoved || ownWrite === 'lost') return refuse({ hasMoved, ownWrite, wasSafe: false, lastCommitAt });
      const result = apply(db);
      marks.set(this.#writer, Math.max(stored, number));
      db.tables.lastCommitAt = db.now();
      isMarked = true;
      return result;
    });
    written.then(
      () => isMarked && (this.#confirmed = Math.max(this.#confirmed, number)),
      () => undefined,
    );
    return written;
  }
}
