import type { Database } from 'better-sqlite3';

/** Returns the size of the tables and indexes, without free pages, because these are used again. */
export function sizeOf(db: Database): number {
  const [pages, free, pageBytes] = ['page_count', 'freelist_count', 'page_size'].map((name) =>
    Number(db.pragma(name, { simple: true })),
  ) as [number, number, number];
  return (pages - free) * pageBytes;
}
