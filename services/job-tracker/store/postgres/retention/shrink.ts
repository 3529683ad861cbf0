import type { Clock } from '../../../../../shared/time/clock.js';
import { heldUntil } from '../../schedule-store.js';
import type { Cutting } from './cutting.js';
import type { RunStatement } from '../connections/ordered-calls.js';
import { keptParts } from './kept-parts.js';
import { deleteSql, lookAgainMs, type OnConnection } from './purge.js';
import { renewStretch } from './renew-time-partition.js';
import { dropStretch, isPassing, readSizes, type Stretch } from './time-partitions.js';

/** Maximum number of rows of the default partitions that one statement reads. */
const stepInstances = 500;
const leastId = '00000000-0000-0000-0000-000000000000';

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
  low: RunStatement;
  onConnection: OnConnection;
  clock: Clock;
  cutting: Cutting;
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
  #after = leastId;

  constructor(parts: ShrinkOptions) {
    this.#parts = parts;
  }

  /** Drops only time partitions that are over at `until`. Returns the number of deleted instances. */
  async run(maxBytes: number, until: number, limit: number): Promise<number> {
    const { low, cutting } = this.#parts;
    await cutting.ahead();
    const tooMuch = (await sizeOf(low)) - maxBytes;
    if (tooMuch <= 0) return 0;
    const deleted = await this.#deleteOthers(limit);
    const oldest = await this.#oldest(tooMuch, until);
    const last = oldest.at(-1);
    if (last === undefined || !(await this.#forgetBefore(last.to))) return deleted;
    return deleted + (await this.#drop(oldest));
  }

  /** Returns the oldest time partitions that have this size together. */
  async #oldest(bytes: number, until: number): Promise<Stretch[]> {
    const { low, clock } = this.#parts;
    const now = clock.monotonic();
    const found: Stretch[] = [];
    let left = bytes;
    for (const stretch of await readSizes(low)) {
      if (left <= 0 || stretch.to > until) break;
      if (now - (this.#kept.get(stretch.name) ?? -Infinity) < lookAgainMs) continue;
      found.push(stretch);
      left -= stretch.bytes;
    }
    return found;
  }

  async #forgetBefore(time: number): Promise<boolean> {
    try {
      await this.#parts.low('SELECT lts.forget_before($1)', [time]);
      return true;
    } catch (error) {
      if (isPassing(error)) return false;
      throw error;
    }
  }

  async #drop(stretches: readonly Stretch[]): Promise<number> {
    const { onConnection, clock } = this.#parts;
    let dropped = 0;
    for (const stretch of stretches) {
      const gone = await onConnection(async (connection) => {
        const dropped = await dropStretch(connection, stretch, undefined);
        return dropped === 'alive' ? renewStretch(connection, stretch) : dropped;
      });
      this.#kept.delete(stretch.name);
      if (gone === 'alive') this.#kept.set(stretch.name, clock.monotonic());
      else if (gone !== 'busy') dropped += gone;
    }
    return dropped;
  }

  async #deleteOthers(limit: number): Promise<number> {
    const { low } = this.#parts;
    let deleted = 0;
    for (let looked = 0; looked < limit; looked += stepInstances) {
      const { rows } = await low<{ id: string; stays: boolean }>(oldSql, [this.#after, stepInstances]);
      const free = rows.filter(({ stays }) => !stays);
      const kept = await keptParts(low, free, heldUntil);
      const old = free.filter(({ id }) => !kept.has(id)).map(({ id }) => id);
      if (old.length > 0) deleted += (await low<{ gone: number }>(deleteSql, [old])).rows[0]?.gone ?? 0;
      this.#after = rows.length < stepInstances ? leastId : (rows.at(-1)?.id ?? leastId);
      if (rows.length < stepInstances) break;
    }
    return deleted;
  }
}
