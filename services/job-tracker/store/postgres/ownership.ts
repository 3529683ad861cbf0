import type { HeldEpoch, OwnerIdentity, StoredOwner } from '../queue-store.ts';
import { numbersText } from './commit/array-text.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import type { Mark } from './write-marks.ts';
import { own } from './function-sets.ts';

/**
 * Raises the epochs of partitions for this owner. functions/ownership/take.sql describes how it ends a commit that blocks it.
 * Refused like a commit after a rewind, whose record must name the former holders.
 */
export async function take(
  query: RunStatement,
  partitions: readonly number[],
  owner: OwnerIdentity,
  now: number,
  mark: Mark,
): Promise<HeldEpoch[]> {
  const values = [numbersText(partitions), owner.nodeId, owner.incarnation, owner.pid, now, ...mark];
  const { rows } = await query<{ part: number; epoch: number }>(
    `SELECT part, epoch FROM ${own}take_at($1, $2, $3, $4, CASE WHEN lts.mark_write($6, $7, $8) THEN $5::bigint END)`,
    values,
  );
  const epochs = new Map(rows.map(({ part, epoch }) => [part, epoch]));
  return partitions.map((partition) => ({ partition, epoch: epochs.get(partition) ?? 0 }));
}

/** Releases partitions, unless their epoch is higher by now. */
export async function release(query: RunStatement, held: readonly HeldEpoch[]): Promise<void> {
  const sorted = held.toSorted((a, b) => a.partition - b.partition);
  await query(`SELECT ${own}release($1, $2)`, [
    numbersText(sorted.map(({ partition }) => partition)),
    numbersText(sorted.map(({ epoch }) => epoch)),
  ]);
}

/** Returns the owner of each partition. */
export async function owners(query: RunStatement): Promise<StoredOwner[]> {
  const { rows } = await query<StoredOwner & Record<string, unknown>>(
    `SELECT part AS partition, epoch, coalesce(node_id, '') AS "nodeId", coalesce(incarnation, '') AS incarnation FROM lts.ownership ORDER BY part`,
  );
  return rows;
}

/** Returns the partitions whose held epoch is no longer current. */
export async function fenced(query: RunStatement, held: readonly HeldEpoch[]): Promise<number[]> {
  const { rows } = await query<{ part: number; epoch: number }>(
    'SELECT part, epoch FROM lts.ownership WHERE part = ANY ($1)',
    [numbersText(held.map(({ partition }) => partition))],
  );
  const current = new Map(rows.map(({ part, epoch }) => [part, epoch]));
  return held.filter(({ partition, epoch }) => current.get(partition) !== epoch).map(({ partition }) => partition);
}
