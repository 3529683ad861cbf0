import type { Database } from 'better-sqlite3';
import type { CatalogRow } from '../catalog/catalog-store.ts';
import type { HeldEpoch } from '../queue-store.ts';

const columns = 'kind, name, revision, body, changed_at AS changedAt';

/** The reads of a CatalogStore, for the thread that reads. */
export const catalogReads = {
  listStamps: (db: Database): { kind: string; stamp: string }[] => {
    const text = `SELECT kind, count(*) || ' ' || sum(revision) || ' ' || sum(changed_at) AS stamp FROM catalog GROUP BY kind`;
    return db.prepare<[], { kind: string; stamp: string }>(text).all();
  },
  listEntries: (db: Database, kind: string): CatalogRow[] =>
    db.prepare<[string], CatalogRow>(`SELECT ${columns} FROM catalog WHERE kind = ?`).all(kind),
  findEntry: (db: Database, kind: string, name: string): CatalogRow | undefined =>
    db
      .prepare<[string, string], CatalogRow>(`SELECT ${columns} FROM catalog WHERE kind = ? AND name = ?`)
      .get(kind, name),
};

/** The writes of a CatalogStore, each for one transaction. */
export const catalogWrites = {
  putEntry: (db: Database, row: CatalogRow, fence: HeldEpoch | null): boolean => {
    if (fence && db.prepare('SELECT epoch FROM ownership WHERE part = ?').pluck().get(fence.partition) !== fence.epoch)
      return false;
    const text =
      row.revision === 1
        ? 'INSERT OR IGNORE INTO catalog (kind, name, revision, changed_at, body) VALUES (@kind, @name, @revision, @changedAt, @body)'
        : `UPDATE catalog SET revision = @revision, changed_at = @changedAt, body = @body
             WHERE kind = @kind AND name = @name AND revision = @revision - 1`;
    return db.prepare(text).run(row).changes === 1;
  },
  deleteEntry: (db: Database, kind: string, name: string, revision: number): boolean =>
    db.prepare('DELETE FROM catalog WHERE kind = ? AND name = ? AND revision = ?').run(kind, name, revision).changes ===
    1,
};
