import type { CatalogRow } from './catalog-store.ts';

/** The place in the catalog of the store's last adoption. Copies that were made before it lack it. */
export const adoptionEntry = { kind: 'adoption', name: 'store' } as const;

export function adoptionBody(at: number): string {
  return JSON.stringify({ at });
}

/** Returns the time of the adoption, or 0 if none is stored. */
export function adoptedAt(row: CatalogRow | undefined): number {
  return row === undefined ? 0 : ((JSON.parse(row.body) as { at?: number }).at ?? 0);
}
