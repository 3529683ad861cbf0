import { catalogKinds } from '../../../../shared/catalog/kinds.ts';
import { withDefaults } from '../../../../shared/catalog/entries.ts';
import type { KindName, ValueOf } from '../../../../shared/catalog/kind.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { CatalogRow, CatalogStore } from './catalog-store.ts';
import type { HeldEpoch } from '../queue-store.ts';

/** An entry in memory. Its value is shared, and must not be changed. */
export interface Entry<Value> extends CatalogRow {
  value: Value;
}

/** A kind that only trackers write and read, with the type of its values. */
export type DocumentKind<Value> = string & { readonly value?: Value };

const noEntries: ReadonlyMap<string, Entry<never>> = new Map();

/**
 * A tracker's copy of the catalog. Reads come from memory, so they cost nothing and work while the store is away. The
 * copy may be behind the store; every write names the revision that it builds on, so an outdated one changes nothing.
 */
export class Catalog {
  readonly #store: CatalogStore;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #kinds = new Map<string, { stamp: string; entries: Map<string, Entry<unknown>> }>();
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(store: CatalogStore, clock: Pick<Clock, 'now'>) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Returns the entries of a kind of users, by name. */
  entries<Name extends KindName>(kind: Name): ReadonlyMap<string, Entry<ValueOf<Name>>> {
    return this.documents<ValueOf<Name>>(kind);
  }

  /** Returns the entries of a kind of trackers, by name. */
  documents<Value>(kind: DocumentKind<Value>): ReadonlyMap<string, Entry<Value>> {
    return (this.#kinds.get(kind)?.entries ?? noEntries) as ReadonlyMap<string, Entry<Value>>;
  }

  /** Resolves when the copy has all changes that were stored before the call. Rejects if the store fails. */
  refresh(): Promise<void> {
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      const reading = this.#read();
      this.#running = reading.catch(() => undefined);
      return reading;
    }));
  }

  /** Makes the next refresh read all entries. After a rewind, the same stamp can stand for other ones. */
  invalidate(): void {
    for (const known of this.#kinds.values()) known.stamp = '';
  }

  /** Reads one entry from the store. */
  async find<Value>(kind: DocumentKind<Value>, name: string): Promise<Entry<Value> | undefined> {
    const row = await this.#store.findEntry(kind, name);
    return row && (toEntry(row) as Entry<Value>);
  }

  /** Reads the entries of one kind from the store. */
  async list<Value>(kind: DocumentKind<Value>): Promise<Entry<Value>[]> {
    return (await this.#store.listEntries(kind)).map((row) => toEntry(row) as Entry<Value>);
  }

  /**
   * Stores the revision after `before`, unless the value is the same. Returns undefined if the entry has changed since,
   * or the fence is outdated.
   */
  async put<Value>(
    kind: DocumentKind<Value>,
    name: string,
    value: Value,
    before: Entry<Value> | undefined,
    fence: HeldEpoch | null = null,
  ): Promise<Entry<Value> | undefined> {
    const body = JSON.stringify(value);
    if (body === before?.body) return before;
    const row = { kind, name, body, revision: (before?.revision ?? 0) + 1, changedAt: this.#clock.now() };
    const isStored = await this.#store.putEntry(row, fence && { partition: fence.partition, epoch: fence.epoch });
    const entries = this.#written(kind);
    if (!isStored) return undefined;
    const entry = { ...row, value };
    entries.set(name, entry);
    return entry;
  }

  /** Deletes an entry. Returns false if it has changed since. */
  async delete({ kind, name, revision }: CatalogRow): Promise<boolean> {
    const isDeleted = await this.#store.deleteEntry(kind, name, revision);
    const entries = this.#written(kind);
    if (isDeleted) entries.delete(name);
    return isDeleted;
  }

  /** Returns the entries of a kind after a write. Whether that was stored or refused, their stamp does not describe them. */
  #written(kind: string): Map<string, Entry<unknown>> {
    const entries = this.#kinds.get(kind)?.entries ?? new Map<string, Entry<unknown>>();
    this.#kinds.set(kind, { stamp: '', entries });
    return entries;
  }

  async #read(): Promise<void> {
    const stamps = await this.#store.listStamps();
    for (const kind of this.#kinds.keys()) if (!stamps.some((each) => each.kind === kind)) this.#kinds.delete(kind);
    for (const { kind, stamp } of stamps) {
      const known = this.#kinds.get(kind);
      if (known?.stamp === stamp) continue;
      const entries = (await this.#store.listEntries(kind)).map((row) => {
        const same = known?.entries.get(row.name);
        return [row.name, same?.body === row.body ? { ...row, value: same.value } : toEntry(row)] as const;
      });
      this.#kinds.set(kind, { stamp, entries: new Map(entries) });
    }
  }
}

/** An entry that an earlier release has stored gets the fields of this one. */
function toEntry(row: CatalogRow): Entry<unknown> {
  const kind = catalogKinds.find(({ name }) => name === row.kind);
  const value = JSON.parse(row.body) as Record<string, unknown>;
  return { ...row, value: kind === undefined ? value : withDefaults(kind, value) };
}
