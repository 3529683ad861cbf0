import type { EntryInfo, EntryTry, FailStoreCounts, ListOptions, NewEntry, StoredEntry } from './entry.ts';
import type { FailStore } from './fail-store.ts';
import type { TakeOverStep } from './take-over.ts';

const noCounts: FailStoreCounts = { entries: 0, dead: 0, bytes: 0 };
const noPredecessors: readonly string[] = [];

/**
 * Stands in for a FailStore whose files cannot be created, because the disk is full. It is empty and holds no lock. Each
 * put and each takeover step tries to open the real store, which then gets all calls.
 */
export class UnopenedStore implements FailStore {
  readonly #folder: string;
  readonly #open: () => FailStore;
  #store: FailStore | undefined;
  /** Number of entries that the real store had when it was opened. The next takeover step reports them. */
  #found = 0;

  constructor(folder: string, open: () => FailStore) {
    this.#folder = folder;
    this.#open = open;
  }

  get folder(): string {
    return this.#store?.folder ?? this.#folder;
  }

  get predecessors(): readonly string[] {
    return this.#store?.predecessors ?? noPredecessors;
  }

  get counts(): Readonly<FailStoreCounts> {
    return this.#store?.counts ?? noCounts;
  }

  put(entries: readonly NewEntry[]): void {
    this.#opened().put(entries);
  }

  pending(afterSeq: number, limit: number, maxBytes?: number): StoredEntry[] {
    return this.#store?.pending(afterSeq, limit, maxBytes) ?? [];
  }

  get(id: string): StoredEntry | undefined {
    return this.#store?.get(id);
  }

  remove(ids: readonly string[]): void {
    this.#store?.remove(ids);
  }

  recordTry(id: string, error: string, dead: boolean): void {
    this.#store?.recordTry(id, error, dead);
  }

  recordTries(tries: readonly EntryTry[]): void {
    this.#store?.recordTries(tries);
  }

  list(options: ListOptions): EntryInfo[] {
    return this.#store?.list(options) ?? [];
  }

  revive(ids: readonly string[] | 'all'): number {
    return this.#store?.revive(ids) ?? 0;
  }

  behind(entry: StoredEntry, kind: string): StoredEntry[] {
    return this.#store?.behind(entry, kind) ?? [];
  }

  findContaining(bytes: Buffer, test: (entry: StoredEntry) => boolean): StoredEntry | undefined {
    return this.#store?.findContaining(bytes, test);
  }

  hasKey(key: string): boolean {
    return this.#store?.hasKey(key) ?? false;
  }

  hasOrderKey(orderKey: string): boolean {
    return this.#store?.hasOrderKey(orderKey) ?? false;
  }

  takeOver(): TakeOverStep {
    let store: FailStore;
    try {
      store = this.#opened();
    } catch {
      // The next put reports the error.
      return { moved: 0, afterSeq: 0, more: false };
    }
    const moved = this.#found;
    this.#found = 0;
    return moved > 0 ? { moved, afterSeq: 0, more: true } : store.takeOver();
  }

  close(): void {
    this.#store?.close();
  }

  #opened(): FailStore {
    if (this.#store === undefined) {
      this.#store = this.#open();
      this.#found = this.#store.counts.entries;
    }
    return this.#store;
  }
}
