import type { CatalogRow } from '../../../services/job-tracker/store/catalog/catalog-store.ts';
import type { HeldEpoch } from '../../../services/job-tracker/store/queue-store.ts';

/** The catalog, in memory. */
export class MemoryCatalog {
  #rows = new Map<string, CatalogRow>();
  #stamps = new Map<string, number>();
  readonly #isFenced: (fence: HeldEpoch) => boolean;

  constructor(isFenced: (fence: HeldEpoch) => boolean) {
    this.#isFenced = isFenced;
  }

  listStamps(): { kind: string; stamp: string }[] {
    const kinds = new Set(Array.from(this.#rows.values(), ({ kind }) => kind));
    return Array.from(kinds, (kind) => ({ kind, stamp: String(this.#stamps.get(kind)) }));
  }

  listEntries(kind: string): CatalogRow[] {
    return [...this.#rows.values()].filter((row) => row.kind === kind);
  }

  findEntry(kind: string, name: string): CatalogRow | undefined {
    return this.#rows.get(`${kind} ${name}`);
  }

  putEntry(row: CatalogRow, fence: HeldEpoch | null): boolean {
    const { kind, name, revision } = row;
    if ((fence && this.#isFenced(fence)) || (this.findEntry(kind, name)?.revision ?? 0) !== revision - 1) return false;
    this.#rows.set(`${kind} ${name}`, row);
    this.#changed(kind);
    return true;
  }

  deleteEntry(kind: string, name: string, revision: number): boolean {
    if (this.findEntry(kind, name)?.revision !== revision) return false;
    this.#changed(kind);
    return this.#rows.delete(`${kind} ${name}`);
  }

  /** Returns a function that brings back the present entries. */
  snapshot(): () => void {
    const [rows, stamps] = [new Map(this.#rows), new Map(this.#stamps)];
    return () => void ([this.#rows, this.#stamps] = [rows, stamps]);
  }

  #changed(kind: string): void {
    this.#stamps.set(kind, (this.#stamps.get(kind) ?? 0) + 1);
  }
}
