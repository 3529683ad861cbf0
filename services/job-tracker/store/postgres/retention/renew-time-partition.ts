import type { Connection } from '../connections/connection.ts';
import { partsOf, stayIn } from './kept-parts.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import {
  hasLargeJournals,
  isTransient,
  lockHistories,
  lockTimeout,
  maxMovedRuns,
  type TimePartition,
  tables,
} from './time-partitions.ts';

/** The histories in which waiting instances have no rows, unless they have a state. */
const ofBegun = tables.filter((table) => table !== 'instance');

/**
 * Replaces a time partition by a copy without its ended instances, when too many live ones would have to be moved. Most
 * of those wait and have one row that never changes, so these are copied before the lock, which is held only for the
 * few others. The copy also keeps what ended at `before` or later or, without a time, what owes a result, and the parts
 * of runs that it keeps. Returns the number of deleted instances, or why the time partition was left as it is.
 */
export async function renewTimePartition(
  connection: Pick<Connection, 'query' | 'isLost'>,
  partition: TimePartition,
  before?: number,
): Promise<number | 'alive' | 'busy'> {
  const { name, from, to } = partition;
  const inPartition = `id >= lts.least_id(${from}) AND id < lts.least_id(${to})`;
  const query: RunStatement = (text, values) => connection.query(text, values);
  const run = async <R extends Record<string, unknown>>(text: string, values?: unknown[]): Promise<R[]> =>
    (await query<R>(text, values)).rows;
  const last = async (): Promise<number | null> =>
    (await run<{ last: number | null }>(`SELECT max(seq) AS last FROM lts.instance_${name}`))[0]?.last ?? null;
  try {
    const [counts] = await run<{ ended: number; all: number; staying: number }>(
      `SELECT (SELECT count(*) FROM lts.ended_${name}) AS ended, (SELECT count(*) FROM lts.instance_${name}) AS all, (SELECT count(*) FROM ${stayIn(partition, before)}) AS staying`,
    );
    const { ended = 0, all = 0, staying = 0 } = counts ?? {};
    if (2 * ended < all) return 'alive';
    if (staying > maxMovedRuns) return before === undefined ? 'alive' : 'busy';
    await run('BEGIN');
    const seen = await last();
    for (const table of tables) await run(copyOf(table, partition));
    await copyInstances(query, partition, before);
    await run(`ANALYZE lts.instance_${name}_new`);
    await run(`SET LOCAL lock_timeout = '${lockTimeout}'`);
    await run(lockHistories);
    const begun = await run<{ id: string }>(
      `SELECT n.id FROM lts.instance_${name}_new n LEFT JOIN lts.live l ON l.seq = n.seq WHERE l.attempts IS DISTINCT FROM 0 OR l.signals IS NOT NULL LIMIT ${maxMovedRuns + 1}`,
    );
    const ids: [string[]] = [begun.map(({ id }) => id)];
    const isTooMuch = begun.length > maxMovedRuns || (await hasLargeJournals(connection, partition, ...ids));
    if (isTooMuch || (await last()) !== seen) {
      await run('ROLLBACK');
      return isTooMuch ? 'alive' : 'busy';
    }
    // A run may have been erased or cancelled since it was copied.
    await run(
      `UPDATE lts.instance_${name}_new n SET job = i.job, policy = i.policy, is_erased = i.is_erased, skips_handlers = i.skips_handlers
      FROM lts.instance_${name} i WHERE i.id = ANY ($1::uuid[]) AND n.id = i.id AND (n.policy IS DISTINCT FROM i.policy OR i.skips_handlers)`,
      ids,
    );
    for (const table of ofBegun)
      await run(
        `INSERT INTO lts.${table}_${name}_new SELECT * FROM lts.${table}_${name} WHERE id = ANY ($1::uuid[])`,
        ids,
      );
    const [left] = await run<{ ended: number }>(`SELECT count(*) AS ended FROM lts.ended_${name}_new`);
    for (const table of tables) await run(swap(table, partition));
    if (before !== undefined)
      await run(
        `DELETE FROM lts.feedback f WHERE ${inPartition} AND NOT EXISTS (SELECT FROM lts.instance_${name} i WHERE i.id = f.id)`,
      );
    await run('COMMIT');
    return ended - (left?.ended ?? 0);
  } catch (error) {
    if (connection.isLost || !isTransient(error)) throw error;
    await run('ROLLBACK');
    return 'busy';
  }
}

/**
 * Copies live instances and those that stay, then the parts of these: one that ends in between is among either. The caller
 * notices if there are too many.
 */
async function copyInstances(query: RunStatement, partition: TimePartition, before: number | undefined): Promise<void> {
  const { name } = partition;
  await query(`INSERT INTO lts.instance_${name}_new SELECT i.* FROM lts.instance_${name} i
    WHERE EXISTS (SELECT FROM lts.live l WHERE l.seq = i.seq) OR i.id IN (SELECT id FROM ${stayIn(partition, before)})`);
  await query(
    `INSERT INTO lts.instance_${name}_new SELECT * FROM lts.instance_${name} WHERE id = ANY ($1::uuid[]) ON CONFLICT DO NOTHING`,
    [await partsOf(query, partition, before, maxMovedRuns)],
  );
}

/** Creates a table that can replace one of the time partition without a check of its rows. */
function copyOf(table: string, { name, from, to }: TimePartition): string {
  return `DO $$ BEGIN
    CREATE TABLE lts.${table}_${name}_new (LIKE lts.${table}_${name} INCLUDING DEFAULTS INCLUDING STORAGE INCLUDING INDEXES);
    ALTER TABLE lts.${table}_${name}_new SET (${table === 'instance' ? 'toast_tuple_target = 8160, ' : ''}autovacuum_enabled = false);
    EXECUTE format('ALTER TABLE lts.${table}_${name}_new ADD CONSTRAINT in_stretch CHECK (id >= %L AND id < %L)', lts.least_id(${from}), lts.least_id(${to}));
  END $$`;
}

function swap(table: string, { name, from, to }: TimePartition): string {
  return `DO $$ BEGIN
    DROP TABLE lts.${table}_${name};
    ALTER TABLE lts.${table}_${name}_new RENAME TO ${table}_${name};
    EXECUTE format('ALTER TABLE lts.${table} ATTACH PARTITION lts.${table}_${name} FOR VALUES FROM (%L) TO (%L)', lts.least_id(${from}), lts.least_id(${to}));
  END $$`;
}
