import { randomUUID } from 'node:crypto';
import type { CatalogRow } from '../catalog/catalog-store.ts';
import type { Discontinuity } from '../rewinds.ts';
import type { RunStatement } from './connections/ordered-calls.ts';

type ProbeRow = Omit<Discontinuity, 'ownWrite'> & { hasMark: boolean };

const probeText = `SELECT has_moved AS "hasMoved", has_mark AS "hasMark", was_safe AS "wasSafe", last_commit_at AS "lastCommitAt",
  is_restored AS "isRestored" FROM lts.probe($1, $2, $3, $4)`;

/** The first arguments of lts.mark_write. */
export type Mark = [writer: string, confirmed: number, next: number];

/** Numbers the writes of one process, and remembers the last that the server has confirmed. See functions/shared/continuity/. */
export class WriteMarks {
  readonly #writer = randomUUID();
  #last = 0;
  #confirmed = 0;
  /** Lowest number that may still be stored. */
  #oldest = 0;

  next(): Mark {
    return [this.#writer, this.#confirmed, ++this.#last];
  }

  confirm([, , number]: Mark): void {
    this.#confirmed = Math.max(this.#confirmed, number);
  }

  async probe(query: RunStatement): Promise<Discontinuity | undefined> {
    const mark = this.next();
    const [, confirmed] = mark;
    const [refusal] = (await query<ProbeRow>(probeText, [...mark, this.#oldest])).rows;
    if (refusal === undefined) {
      this.confirm(mark);
      this.#oldest = confirmed;
      return undefined;
    }
    const { hasMark, ...found } = refusal;
    return { ...found, ownWrite: confirmed === 0 ? 'none' : hasMark ? 'kept' : 'lost' };
  }

  async accept(query: RunStatement, record: CatalogRow, epoch: number): Promise<boolean> {
    const isAccepted = await acceptRewind(query, record, epoch);
    if (isAccepted) this.#confirmed = 0;
    return isAccepted;
  }
}

export async function acceptRewind(query: RunStatement, record: CatalogRow, epoch: number): Promise<boolean> {
  const values = [record.kind, record.name, record.revision, record.changedAt, record.body, epoch];
  const { rows } = await query<{ done: boolean }>('SELECT lts.accept_rewind($1, $2, $3, $4, $5, $6) AS done', values);
  return rows[0]?.done === true;
}
