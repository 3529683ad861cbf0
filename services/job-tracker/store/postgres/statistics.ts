import type { GroupChoice } from '../group-choice.ts';
import {
  type CountedRuns,
  type CountsFilter,
  hourMs,
  type SeenRelease,
  type StatisticsStore,
  statisticsStep,
  type Bucket,
  typeKey,
  typeOfKey,
} from '../statistics-store.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { own } from './function-sets.ts';

const writeText = `WITH given AS (
    SELECT * FROM unnest($2::text[], $3::text[], $4::int[], $5::bigint[], $6::text[]) AS g(node_group, type, stretch, at, counts)),
  used AS (
    INSERT INTO lts.counted (node_group, type, used_at) SELECT node_group, type, max(at) FROM given GROUP BY 1, 2 ORDER BY 1, 2
    ON CONFLICT (node_group, type) DO UPDATE SET used_at = greatest(lts.counted.used_at, excluded.used_at) RETURNING counted_id, node_group, type)
  INSERT INTO lts.run_count (counted_id, stretch, at, process, counts)
  SELECT counted_id, stretch, at, $1::bigint, counts FROM given JOIN used USING (node_group, type)
  ON CONFLICT (counted_id, stretch, at, process) DO UPDATE SET counts = excluded.counts`;

const which = {
  everything: "c.node_group = '' AND c.type = ''",
  groups: `c.node_group <> '' AND c.type = '' AND ${own}is_chosen(c.node_group, $1)`,
  types: `c.node_group <> '' AND c.type <> '' AND ($2 = '' OR c.type = $2) AND ${own}is_chosen(c.node_group, $1)`,
};

const readText = (of: CountsFilter['of']): string =>
  `SELECT c.node_group AS "nodeGroup", c.type, n.stretch AS bucket, n.at, n.counts FROM lts.counted c CROSS JOIN LATERAL (
      SELECT * FROM lts.run_count WHERE counted_id = c.counted_id AND stretch = $3 AND at >= $4 AND at < $5 OFFSET 0) n
    WHERE $1::text IS NOT NULL AND $2::text IS NOT NULL AND ${which[of]} ORDER BY n.at`;

const forgetText = `DELETE FROM lts.run_count WHERE (counted_id, stretch, at, process) IN (
    SELECT n.counted_id, n.stretch, n.at, n.process FROM lts.counted c CROSS JOIN LATERAL (
      SELECT * FROM lts.run_count WHERE counted_id = c.counted_id AND stretch = $1 AND at < $2 OFFSET 0) n LIMIT ${statisticsStep})`;

/** The statistics in PostgreSQL. */
export class PostgresStatistics implements StatisticsStore {
  readonly #read: RunStatement;
  readonly #background: RunStatement;

  constructor(read: RunStatement, background: RunStatement) {
    this.#read = read;
    this.#background = background;
  }

  async writeCounts(process: number, rows: readonly CountedRuns[]): Promise<void> {
    for (let from = 0; from < rows.length; from += statisticsStep) {
      const step = rows.slice(from, from + statisticsStep);
      await this.#background(writeText, [
        process,
        step.map(({ nodeGroup }) => nodeGroup),
        step.map(({ type }) => typeKey(type)),
        step.map(({ bucket }) => bucket),
        step.map(({ at }) => at),
        step.map(({ counts }) => counts),
      ]);
    }
  }

  async readCounts({ of, nodeGroup, type, bucket, from, until }: CountsFilter): Promise<CountedRuns[]> {
    type Row = Omit<CountedRuns, 'type'> & { type: string };
    const { rows } = await this.#read<Row>(readText(of), [nodeGroup, typeKey(type), bucket, from, until]);
    return rows.map((row) => ({ ...row, type: typeOfKey(row.type) }));
  }

  async forgetCounts(bucket: Bucket, before: number): Promise<number> {
    const forgotten = (await this.#background(forgetText, [bucket, before])).rowCount ?? 0;
    // Its last numbers were those of an hour, so none are left.
    if (forgotten === 0 && bucket === hourMs)
      await this.#background('DELETE FROM lts.counted WHERE used_at < $1', [before - hourMs]);
    return forgotten;
  }

  async saveRelease({ nodeGroup, name, firstAt }: SeenRelease): Promise<void> {
    const text = 'INSERT INTO lts.release (node_group, name, first_at) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING';
    await this.#background(text, [nodeGroup, name, firstAt]);
  }

  async listReleases(nodeGroup: GroupChoice, until: number, limit: number): Promise<SeenRelease[]> {
    const text = `SELECT node_group AS "nodeGroup", name, first_at AS "firstAt" FROM lts.release
      WHERE first_at < $2 AND ${own}is_chosen(node_group, $1) ORDER BY first_at DESC, node_group, name LIMIT $3`;
    return (await this.#read<SeenRelease & Record<string, unknown>>(text, [nodeGroup, until, limit])).rows;
  }
}
