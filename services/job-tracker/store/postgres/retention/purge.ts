import type { Clock } from '../../../../../shared/time/clock.ts';
import { partIds, partPrefixOf } from '../../../../../shared/workflow/part-id.ts';
import type { Connection } from '../connections/connection.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import type { PartitionMaker } from './partition-maker.ts';
import { keptParts } from './kept-parts.ts';
import { renewTimePartition } from './renew-time-partition.ts';
import { dayMs, dropTimePartition, readTimePartitions } from './time-partitions.ts';
import { purgeRequests } from '../requests.ts';
import { sqlCodes } from '../sql-codes.ts';
import { keptRuns, maxKeptRuns } from './kept-runs.ts';
import { longestKeepSql } from '../../common/kept-runs.ts';

/** Maximum number of instances that one statement deletes. */
const stepInstances = 500;
/** Additional time before the name of an unused worker is deleted, so that no kept record still needs it. */
const workerGraceMs = 2 * dayMs;
/** Interval between checks of a time partition that still has many live runs. */
export const recheckMs = 10 * 60_000;

/**
 * Finds ended instances in one partition of the tables. Time partitions that can be dropped as a whole are not
 * searched.
 */
const findIn = (name: string): string =>
  `SELECT id FROM lts.ended_${name} WHERE id > $1 AND id < lts.least_id($2) AND ended_at < $2 ORDER BY id LIMIT $3`;
/**
 * Name of the default partitions, for runs that outlive their time partition and for ids outside all time partitions.
 */
const defaultPartition = 'other';
const minId = '00000000-0000-0000-0000-000000000000';

/** Deletes ended runs. Their rows no longer change, so the tables can be cleaned one after the other. */
export const deleteSql = `WITH feedback AS (DELETE FROM lts.feedback WHERE id = ANY ($1::uuid[])), log AS (DELETE FROM lts.log WHERE id = ANY ($1::uuid[])),
    chunk AS (DELETE FROM lts.chunk WHERE id = ANY ($1)), message AS (DELETE FROM lts.message WHERE id = ANY ($1)),
    attempt AS (DELETE FROM lts.attempt WHERE id = ANY ($1::uuid[])), instance AS (DELETE FROM lts.instance WHERE id = ANY ($1::uuid[])),
    ended AS (DELETE FROM lts.ended WHERE id = ANY ($1::uuid[]) RETURNING 1)
  SELECT count(*) AS gone FROM ended`;

/** Runs long work on a connection of its own, so that background writes do not wait for it. */
export type OnConnection = <T>(work: (connection: Connection) => Promise<T>) => Promise<T>;

/** Finds the runs that their group keeps longer. */
type FindKept = (run: RunStatement, name: string, ids?: readonly string[]) => Promise<string[]>;

export interface PurgeOptions {
  background: RunStatement;
  onConnection: OnConnection;
  clock: Clock;
  partitionMaker: PartitionMaker;
}

/**
 * Deletes instances that ended before a time. Ids contain their time, so a time partition that is over by then is
 * dropped as a whole, after the instances that are live or ended later, and the parts of these, have moved to the
 * default partitions. There, and in time partitions with very many such instances, rows are deleted one by one.
 */
export class Purge {
  readonly #background: RunStatement;
  readonly #onConnection: OnConnection;
  readonly #clock: Clock;
  readonly #partitionMaker: PartitionMaker;
  /** Time partitions with very many live instances, and when they were checked. */
  readonly #kept = new Map<string, number>();
  /** Where and when the search goes on, in partitions with so many runs of a longer retention that it is costly. */
  readonly #searches = new Map<string, { after: string; at: number; passed: number }>();

  constructor({ background, onConnection, clock, partitionMaker }: PurgeOptions) {
    this.#background = background;
    this.#onConnection = onConnection;
    this.#clock = clock;
    this.#partitionMaker = partitionMaker;
  }

  /** Returns the number of deleted instances: those of whole time partitions, or up to `limit` rows. */
  async run(before: number, limit: number, retentionMs: number): Promise<number> {
    await this.#partitionMaker.ahead();
    await purgeRequests(this.#background, before, this.#clock.now());
    const { rows } = await this.#background<{ ms: number }>(longestKeepSql('lts.'));
    const longerMs = Math.max(0, (rows[0]?.ms ?? 0) - retentionMs);
    const findKept: FindKept = async (run, name, ids) =>
      longerMs > 0 ? keptRuns(run, name, before + retentionMs, ids) : [];
    const dropped = await this.#dropTimePartitions(before, findKept);
    let deleted = dropped;
    for (const name of [defaultPartition, ...this.#kept.keys()])
      if (deleted < limit) deleted += await this.#deleteRows(name, before, limit - deleted, findKept);
    if (dropped > 0 || (deleted > 0 && deleted < limit)) await this.#forgetWorkers(before - longerMs);
    return deleted;
  }

  async #dropTimePartitions(before: number, findKept: FindKept): Promise<number> {
    const now = this.#clock.monotonic();
    const all = await readTimePartitions(this.#background);
    // Another tracker may have dropped the time partition.
    for (const name of this.#kept.keys())
      if (!all.some((partition) => partition.name === name)) this.#kept.delete(name);
    const over = all.filter(({ name, to }) => to <= before && now - (this.#kept.get(name) ?? -Infinity) > recheckMs);
    if (this.#partitionMaker.isSchemaFixed) {
      for (const { name } of over) this.#kept.set(name, now);
      return 0;
    }
    let dropped = 0;
    for (const partition of over) {
      const gone = await this.#onConnection(async (connection) => {
        const kept = await findKept((text, values) => connection.query(text, values), partition.name);
        if (kept.length > maxKeptRuns) return 'alive';
        const dropped = await dropTimePartition(connection, partition, before, kept);
        return dropped === 'alive' && kept.length === 0 ? renewTimePartition(connection, partition, before) : dropped;
      });
      if (gone === 'alive') this.#kept.set(partition.name, now);
      else this.#kept.delete(partition.name);
      if (typeof gone === 'number') dropped += gone;
    }
    return dropped;
  }

  async #deleteRows(name: string, before: number, limit: number, findKept: FindKept): Promise<number> {
    const search = this.#searches.get(name) ?? { after: minId, at: -Infinity, passed: 0 };
    if (this.#clock.monotonic() < search.at) return 0;
    this.#searches.delete(name);
    let deleted = 0;
    let { after, passed } = search;
    while (deleted < limit) {
      const step = Math.min(stepInstances, limit - deleted);
      const { rows } = await this.#background<{ id: string }>(findIn(name), [after, before, step]);
      const last = rows.at(-1);
      if (last === undefined) break;
      const kept = await keptParts(this.#background, rows, before);
      const ids = rows.map(({ id }) => id);
      const longer = new Set(await findKept(this.#background, name, ids));
      passed += longer.size;
      const old = ids.filter((id) => !kept.has(id) && !longer.has(id));
      if (old.length > 0) deleted += (await this.#background<{ gone: number }>(deleteSql, [old])).rows[0]?.gone ?? 0;
      if (rows.length < step) break;
      // Continues after the deleted rows, and after all parts of a run that keeps them.
      const run = kept.get(last.id);
      after = run === undefined || !last.id.startsWith(partPrefixOf(run)) ? last.id : partIds(run).before;
    }
    const next =
      deleted < limit
        ? { after: minId, at: this.#clock.monotonic() + recheckMs, passed: 0 }
        : { ...search, after, passed };
    if (passed > stepInstances) this.#searches.set(name, next);
    return deleted;
  }

  /**
   * Deletes the names of unused workers. Those with a running attempt count as used now, so that their names are kept
   * as long as the record of that attempt.
   */
  async #forgetWorkers(before: number): Promise<void> {
    const now = this.#clock.now();
    await this.#background(
      `UPDATE lts.worker SET used_at = $1 WHERE used_at < $1 - $2::bigint AND worker_id = ANY (ARRAY(SELECT worker_id FROM lts.live WHERE state >= ${sqlCodes.EXECUTING}))`,
      [now, dayMs],
    );
    await this.#background('DELETE FROM lts.worker WHERE used_at < $1', [before - workerGraceMs]);
  }
}
