import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { QueueStore } from '../../../../services/job-tracker/store/queue-store.ts';
import {
  createSqliteStore,
  type SqliteStoreOptions,
} from '../../../../services/job-tracker/store/sqlite/sqlite-store.ts';
import type { StoreFixture } from '../fixture.ts';
import { reusedThreads } from './reused-threads.ts';

/** A folder of its own with one database file. */
export class SqliteFixture implements StoreFixture {
  readonly folder: string;
  readonly file: string;
  readonly #stores: QueueStore[] = [];

  constructor(folder = mkdtempSync(join(tmpdir(), 'lts-store-'))) {
    this.folder = folder;
    this.file = join(folder, 'queue.db');
  }

  connect(options: Partial<SqliteStoreOptions> = {}): QueueStore {
    // A fault may stall or end the thread.
    const threads = options.faults === undefined ? reusedThreads : {};
    const store = createSqliteStore({
      file: this.file,
      cluster: 'test',
      partitions: 4,
      lockWaitMs: 5_000,
      ...threads,
      ...options,
    });
    this.#stores.push(store);
    return store;
  }

  async close(): Promise<void> {
    await Promise.all(this.#stores.map((store) => store.close()));
  }

  async destroy(): Promise<void> {
    await this.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
