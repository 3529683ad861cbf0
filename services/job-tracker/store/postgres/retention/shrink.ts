import type { Clock } from '../../../../../shared/time/clock.ts';
import { heldUntil } from '../../schedule-store.ts';
import type { PartitionMaker } from './partition-maker.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { keptParts } from './kept-parts.ts';
import { deleteSql, recheckMs, type OnConnection } from './purge.ts';
import { renewTimePartition } from './renew-time-partition.ts';
import { dropTimePartition, isTransient, readSizes, type TimePartition } from './time-partitions.ts';
import { own } from '../function-sets.ts';

/** Maximum number of rows of the default partitions that one statement reads. */
const stepInstances = 500;
const minId = '00000000-0000-0000-0000-000000000000';

/**
 * Ended instances in the default partitions, where they were moved when they were live or owed a result. They are
 * deleted by the time of their end.
 */
const oldSql = `SELECT e.id, e.ended_at >= m.known_since OR (SELECT 1 FROM lts.feedback f WHERE f.id = e.id) IS NOT NULL AS stays
  FROM lts.meta m, LATERAL (SELECT id, ended_at FROM lts.ended_other WHERE id > $1 AND id < lts.least_id(m.known_since) ORDER BY id LIMIT $2) e`;

/** Returns the size of the store's tables and indexes in bytes. */
export async function sizeOf(run: RunStatement): Promise<number> {
  const { rows } = await run<{ bytes: number }>(
    `SELECT sum(pg_total_relation_size(oid))::bigint AS bytes FROM pg_class WHERE relnamespace = 'lts'::regnamespace AND relkind = 'r'`,
  );
  return rows[0]?.bytes ?? 0;
}

export interface ShrinkOptions {
  background: RunStatement;
  onConnection: OnConnection;
  clock: Clock;
  partitionMaker: PartitionMaker;
}

/**
 * Drops the oldest time partitions while the store is larger than its limit. The bound of the known ids moves past them
 * first: 0008_known_since.sql says why no commit misses it. Instances that are live or owe a result move to the default
 * partitions.
 */
export class Shrinking {
  readonly #parts: ShrinkOptions;
  /** Time partitions with too many rows to keep, and when they were checked. */
  readonly #kept = new Map<string, number>();
  /** Position from which the search in the default partitions continues. */
  #after = minId;

  constructor(parts: ShrinkOptions) {
    this.#parts = parts;
  }

  /** Drops only time partitions that are over at `until`. Returns the number of deleted instances. */
  async run(maxBytes: number, until: number, limit: number): Promise<number> {
    const { background, partitionMaker } = this.#parts;
    await partitionMaker.ahead();
    const tooMuch = (await sizeOf(background)) - maxBytes;
    if (tooMuch <= 0) return 0;
    const deleted = await this.#deleteOthers(limit);
    const oldest = await this.#oldest(tooMuch, until);
    const last = oldest.at(-1);
    if (last === undefined || !(await this.#forgetBefore(last.to))) return deleted;
    return deleted + (await this.#drop(oldest));
  }

  /** Returns the oldest time partitions that have this size together. */
  async #oldest(bytes: number, until: number): Promise<TimePartition[]> {
    const { background, clock } = this.#parts;
    const now = clock.monotonic();
    const found: TimePartition[] = [];
    let left = bytes;
    for (const partition of await readSizes(background)) {
      if (left <= 0 || partition.to > until) break;
      if (now - (this.#kept.get(partition.name) ?? -Infinity) < recheckMs) continue;
      found.push(partition);
      left -= partition.bytes;
    }
    return found;
  }

  async #forgetBefore(time: number): Promise<boolean> {
    try {
      await this.#parts.background(`SELECT ${own}forget_before($1)`, [time]);
      return true;
    } catch (error) {
      if (isTransient(error)) return false;
      throw error;
    }
  }

  async #drop(partitions: readonly TimePartition[]): Promise<number> {
    const { onConnection, clock } = this.#parts;
    let dropped = 0;
    for (const partition of partitions) {
      const gone = await onConnection(async (connection) => {
        const dropped = await dropTimePartition(connection, partition, undefined);
        return dropped === 'alive' ? renewTimePartition(connection, partition) : dropped;
      });
      this.#kept.delete(partition.name);
      if (gone === 'alive') this.#kept.set(partition.name, clock.monotonic());
      else if (gone !== 'busy') dropped += gone;
    }
    return dropped;
  }

  async #deleteOthers(limit: number): Promise<number> {
    const { background } = this.#parts;
    let deleted = 0;
    for (let scanned = 0; scanned < limit; scanned += stepInstances) {
      const { rows } = await background<{ id: string; stays: boolean }>(oldSql, [this.#after, stepInstances]);
      const free = rows.filter(({ stays }) => !stays);
      const kept = await keptParts(background, free, heldUntil);
      const old = free.filter(({ id }) => !kept.has(id)).map(({ id }) => id);
      if (old.length > 0) deleted += (await background<{ gone: number }>(deleteSql, [old])).rows[0]?.gone ?? 0;
      this.#after = rows.length < stepInstances ? minId : (rows.at(-1)?.id ?? minId);
      if (rows.length < stepInstances) break;
    }
    return deleted;
  }
}
