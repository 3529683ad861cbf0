import type { HeldEpoch } from '../queue-store.ts';

/** A small, named object. */
export interface CatalogRow {
  kind: string;
  name: string;
  /** Number of the stored version, from 1. */
  revision: number;
  /** The content as JSON. The store does not interpret it. */
  body: string;
  changedAt: number;
}

/** The catalog. All calls run beside the commits. */
export interface CatalogStore {
  /** Returns a text for each kind that has entries. It changes whenever one of them does. */
  listStamps(): Promise<{ kind: string; stamp: string }[]>;
  /** Returns the entries of a kind, in no order. */
  listEntries(kind: string): Promise<CatalogRow[]>;
  findEntry(kind: string, name: string): Promise<CatalogRow | undefined>;
  /**
   * Stores the next revision of an entry; revision 1 creates it. Returns false, and changes nothing, if the stored
   * revision is not the one before, or if the partition of the fence has another epoch. A takeover waits for the write.
   */
  putEntry(row: CatalogRow, fence: HeldEpoch | null): Promise<boolean>;
  /** Deletes exactly this revision. Returns false if it is not the stored one. */
  deleteEntry(kind: string, name: string, revision: number): Promise<boolean>;
}
