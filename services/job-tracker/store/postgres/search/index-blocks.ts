import type { RunStatement } from '../connections/ordered-calls.ts';
import { own } from '../function-sets.ts';

/** Maximum number of blocks that one call indexes. A large store of a former release has many. */
const maxNewBlocks = 64;
/** Number of calls between two searches for blocks to index again. */
const callsBetween = 30;
/** Number of late ends from which on a block is indexed again. */
const lateEnds = 512;
/** Maximum number of late ends that are counted at once, newest first. Their total grows with the history. */
const countedAtOnce = 200_000;
/** Number of blocks that are checked at once for remaining runs. */
const blocksPerCheck = 1_000;

const countSql = `SELECT coalesce(array_agg(block) FILTER (WHERE ends >= ${lateEnds}), '{}') AS blocks, coalesce(sum(ends), 0)::int AS seen, min(block) AS last
  FROM (SELECT seq / 4096 AS block, count(*) AS ends FROM (SELECT seq FROM lts.ended_late WHERE seq < $1 ORDER BY seq DESC LIMIT ${countedAtOnce}) l GROUP BY 1) b`;

const nextSql = `SELECT block FROM lts.block WHERE block > $1 ORDER BY block LIMIT ${blocksPerCheck}`;

/**
 * Builds the search index of arrivals, in blocks and chapters: see 0009_blocks.sql and 0010_chapters.sql.
 *
 * This index is tuned for speed: add no filter or column without a measurement (`npm run bench -- growth`).
 */
export class BlockIndexer {
  readonly #background: RunStatement;
  #calls = 0;
  #checked = -1;
  #counted = Number.MAX_SAFE_INTEGER;

  constructor(background: RunStatement) {
    this.#background = background;
  }

  async index(): Promise<void> {
    await this.#background(`SELECT ${own}note_arrivals($1)`, [maxNewBlocks]);
    await this.#background(`SELECT ${own}note_chapter()`, []);
    if (this.#calls++ % callsBetween > 0) return;
    await this.#reindex();
    await this.#forget();
  }

  async #reindex(): Promise<void> {
    const { rows } = await this.#background<{ blocks: number[]; seen: number; last: number | null }>(countSql, [
      this.#counted,
    ]);
    const { blocks = [], seen = 0, last = null } = rows[0] ?? {};
    // The last block may not have been counted to its end.
    this.#counted = seen < countedAtOnce || last === null ? Number.MAX_SAFE_INTEGER : (last + 1) * 4_096;
    for (const block of blocks) await this.#background(`SELECT ${own}note_block($1, true)`, [block]);
  }

  /** Deletes the index entries of blocks whose runs are gone, since the retention deletes only the runs. */
  async #forget(): Promise<void> {
    const { rows } = await this.#background<{ block: number }>(nextSql, [this.#checked]);
    this.#checked = rows.length < blocksPerCheck ? -1 : (rows.at(-1)?.block ?? -1);
    if (rows.length > 0) await this.#background(`SELECT ${own}forget_blocks($1)`, [rows.map(({ block }) => block)]);
  }
}
