import type { CatalogRow, CatalogStore } from '../catalog/catalog-store.ts';
import type { HeldEpoch } from '../queue-store.ts';
import type { RunStatement } from './connections/ordered-calls.ts';

type Row = CatalogRow & Record<string, unknown>;

const selectText = 'SELECT kind, name, revision, body, changed_at AS "changedAt" FROM lts.catalog WHERE kind = $1';
const stampsText = `SELECT kind, concat_ws(' ', count(*), sum(revision), sum(changed_at)) AS stamp FROM lts.catalog GROUP BY kind`;
/** The lock makes a takeover wait for the write, or the write see the new epoch. */
const isHeld = '($6::int IS NULL OR EXISTS (SELECT 1 FROM lts.ownership WHERE part = $6 AND epoch = $7 FOR SHARE))';
const createText = `INSERT INTO lts.catalog (kind, name, revision, changed_at, body) SELECT $1, $2, $3, $4, $5
  WHERE ${isHeld} ON CONFLICT DO NOTHING`;
const changeText = `UPDATE lts.catalog SET revision = $3, changed_at = $4, body = $5
  WHERE kind = $1 AND name = $2 AND revision = $3::bigint - 1 AND ${isHeld}`;

/** The catalog in PostgreSQL. */
export class PostgresCatalog implements CatalogStore {
  readonly #read: RunStatement;
  readonly #background: RunStatement;

  constructor(read: RunStatement, background: RunStatement) {
    this.#read = read;
    this.#background = background;
  }

  async listStamps(): Promise<{ kind: string; stamp: string }[]> {
    return (await this.#read<{ kind: string; stamp: string }>(stampsText)).rows;
  }

  async listEntries(kind: string): Promise<CatalogRow[]> {
    return (await this.#read<Row>(selectText, [kind])).rows;
  }

  async findEntry(kind: string, name: string): Promise<CatalogRow | undefined> {
    return (await this.#read<Row>(`${selectText} AND name = $2`, [kind, name])).rows[0];
  }

  async putEntry({ kind, name, revision, changedAt, body }: CatalogRow, fence: HeldEpoch | null): Promise<boolean> {
    const values = [kind, name, revision, changedAt, body, fence?.partition ?? null, fence?.epoch ?? null];
    return (await this.#background(revision === 1 ? createText : changeText, values)).rowCount === 1;
  }

  async deleteEntry(kind: string, name: string, revision: number): Promise<boolean> {
    const text = 'DELETE FROM lts.catalog WHERE kind = $1 AND name = $2 AND revision = $3';
    return (await this.#background(text, [kind, name, revision])).rowCount === 1;
  }
}
