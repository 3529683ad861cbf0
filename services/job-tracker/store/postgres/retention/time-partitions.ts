import type { Connection } from '../connections/connection.ts';
import { partsOf, stayIn } from './kept-parts.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { PgFailure } from '../pg-errors.ts';

/** The part of a connection that is used here. */
type Session = Pick<Connection, 'query' | 'isLost'>;

const minuteMs = 60_000;
export const dayMs = 86_400_000;

/** Possible lengths of time partitions: whole minutes that divide a day. */
const partitionLengths = [dayMs, 6 * 60 * minuteMs, 60 * minuteMs, 10 * minuteMs, minuteMs];
/** Minimum number of time partitions within the retention, where possible. Many more would make every commit slower. */
const minPartitions = 4;
/** Maximum number of time partitions within the retention, and within a limit by size at the greatest pace. */
const maxPartitions = 200;
const minPartitionsInLimit = 20;
/** Time partitions are created in advance for at least this time, and then two more. */
const minAheadMs = 5 * minuteMs;

/** The histories. Each is partitioned into time partitions by id. */
export const tables = ['chunk', 'message', 'log', 'attempt', 'ended', 'instance'] as const;
/**
 * Maximum number of instances that move from a time partition to the default partitions. With more the time partition
 * stays.
 */
export const maxMovedRuns = 5_000;
const maxMovedBytes = 64 * 1024 * 1024;
/** Maximum time that dropping a time partition waits for the lock of the histories, since commits wait behind it. */
export const lockTimeout = '200ms';
export const lockHistories = `LOCK TABLE ${tables.map((table) => `ONLY lts.${table}`).join(', ')} IN ACCESS EXCLUSIVE MODE`;

/** A part of the histories, with the ids that were made from one time up to another. */
export interface TimePartition {
  /** Suffix of the names of its tables. */
  name: string;
  from: number;
  to: number;
}

/** Limits of the history by time and, if set, by size. */
export interface RetentionLimits {
  retentionMs: number;
  maxBytes?: number | undefined;
}

/**
 * Length of a time partition. With a limit by size, a full store drops whole time partitions, so each may take only a
 * small part of the limit at the greatest pace so far, even while there is little to do.
 */
export function partitionMs({ retentionMs, maxBytes }: RetentionLimits, bytesPerMs = Infinity): number {
  const wanted = partitionLengths.filter((length) => length * minPartitions <= retentionMs);
  if (maxBytes === undefined) return wanted[0] ?? minuteMs;
  const short = wanted.findLast((length) => length * maxPartitions >= retentionMs) ?? minuteMs;
  return (
    partitionLengths.find((length) => length <= short && length * bytesPerMs <= maxBytes / minPartitionsInLimit) ??
    minuteMs
  );
}

/**
 * Creates the time partitions around this moment, starting with the one before it, because jobs with ids from then may
 * still arrive. Time partitions on which another tracker works are left to that one and to the next call. Returns their
 * length.
 * @param bytesPerMs how fast the store grows, as far as that is known
 */
export async function makeTimePartitions(run: RunStatement, keeps: RetentionLimits, bytesPerMs = 0): Promise<number> {
  const length = partitionMs(keeps, keeps.maxBytes === undefined ? 0 : Math.max(bytesPerMs, await greatestPace(run)));
  const now = '(extract(epoch FROM clock_timestamp()) * 1000)::bigint';
  const ahead = Math.max(minAheadMs, 2 * length);
  const unlessBusy = async (text: string, values: number[]): Promise<void> => {
    try {
      await run(text, values);
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  };
  await unlessBusy(`SELECT lts.drop_unbegun(${now}, $1)`, [length]);
  await unlessBusy(`SELECT lts.make_stretches(${now} - $1::bigint, ${now} + $2::bigint, $1::bigint)`, [length, ahead]);
  return length;
}

/** Bytes per millisecond of the time partition that has filled fastest. Infinite when there is none. */
async function greatestPace(run: RunStatement): Promise<number> {
  const begun = (await readSizes(run)).filter(({ heldMs }) => heldMs > 0);
  return begun.length === 0 ? Infinity : Math.max(...begun.map(({ bytes, heldMs }) => bytes / Math.max(heldMs, 1_000)));
}

/** Returns the existing time partitions, oldest first. */
export async function readTimePartitions(run: RunStatement): Promise<TimePartition[]> {
  const { rows } = await run<TimePartition & Record<string, unknown>>(
    'SELECT name, from_at AS "from", to_at AS "to" FROM lts.stretches()',
  );
  return rows;
}

/** Returns the time partitions with their sizes, oldest first. */
export async function readSizes(run: RunStatement): Promise<(TimePartition & { bytes: number; heldMs: number })[]> {
  const { rows } = await run<TimePartition & { bytes: number; heldMs: number } & Record<string, unknown>>(
    `SELECT name, from_at AS "from", to_at AS "to", least(to_at, (extract(epoch FROM clock_timestamp()) * 1000)::bigint) - from_at AS "heldMs",
       (SELECT coalesce(sum(pg_total_relation_size(to_regclass('lts.' || t || '_' || name))), 0)::bigint FROM unnest($1::text[]) t) AS bytes
     FROM lts.stretches()`,
    [tables],
  );
  return rows;
}

/**
 * Drops a time partition when only few of its instances must be kept: live ones, those that ended at `before` or later
 * or, without a time, those whose results are owed, and the parts of all these. Returns the number of deleted
 * instances, or why the time partition stays: because too many must be kept, or because it is in use and can be tried
 * again soon.
 *
 * @param kept further ended instances that move
 */
export async function dropTimePartition(
  connection: Session,
  partition: TimePartition,
  before: number | undefined,
  kept: readonly string[] = [],
): Promise<number | 'alive' | 'busy'> {
  try {
    const seen = await inspect(connection, partition, before);
    if (seen.wanted.length > maxMovedRuns) return seen.alive > maxMovedRuns || before === undefined ? 'alive' : 'busy';
    const wanted = [...new Set([...seen.wanted, ...kept])];
    if (await hasLargeJournals(connection, partition, wanted)) return 'alive';
    await connection.query(`BEGIN; SET LOCAL lock_timeout = '${lockTimeout}'`, undefined);
    const isDropped = await drop(connection, partition, { ...seen, wanted });
    await connection.query(isDropped ? 'COMMIT' : 'ROLLBACK', undefined);
    return isDropped ? seen.ended - seen.keptCount - (wanted.length - seen.wanted.length) : 'busy';
  } catch (error) {
    if (connection.isLost || !isTransient(error)) throw error;
    await connection.query('ROLLBACK', undefined);
    return 'busy';
  }
}

/** Whether commits would wait too long for a move of the chunks and messages of these runs. */
export async function hasLargeJournals(
  connection: Session,
  { name }: TimePartition,
  ids: readonly string[],
): Promise<boolean> {
  const { rows } = await connection.query<{ bytes: number | null }>(
    `SELECT sum(bytes) AS bytes FROM (
       SELECT octet_length(records) + octet_length(results) AS bytes FROM lts.chunk_${name} WHERE id = ANY ($1::uuid[])
       UNION ALL SELECT 100 + coalesce(octet_length(value), 0) FROM lts.message_${name} WHERE id = ANY ($1)) r`,
    [ids],
  );
  return (rows[0]?.bytes ?? 0) > maxMovedBytes;
}

interface Seen {
  /** Ids that must be kept: all of them, or one more than may move. */
  wanted: string[];
  /** Number of live instances, and of parts that must be kept. */
  alive: number;
  ended: number;
  /** Number of ended instances that must be kept. */
  keptCount: number;
  /** The last arrival of the time partition. While it is the same, nothing was added. */
  last: number | null;
}

async function inspect(connection: Session, partition: TimePartition, before: number | undefined): Promise<Seen> {
  const { name, from, to } = partition;
  const { rows: counts } = await connection.query<{ last: number | null; ended: number }>(
    `SELECT (SELECT max(seq) FROM lts.instance_${name}) AS last, count(*) AS ended FROM lts.ended_${name}`,
    undefined,
  );
  const ids = async (text: string, values: unknown[]): Promise<string[]> =>
    (await connection.query<{ id: string }>(`${text} LIMIT ${maxMovedRuns + 1}`, values)).rows.map(({ id }) => id);
  // Live instances are read first, so that one that ends in between is found among the ended ones.
  const inPartition = 'id >= lts.least_id($1) AND id < lts.least_id($2)';
  const alive = await ids(`SELECT id FROM lts.live WHERE ${inPartition}`, [from, to]);
  const keptIds = await ids(`SELECT id FROM ${stayIn(partition, before)}`, []);
  const run: RunStatement = (text, values) => connection.query(text, values);
  const parts = await partsOf(run, partition, before, maxMovedRuns);
  return {
    wanted: [...new Set([...alive, ...keptIds, ...parts])],
    alive: new Set([...alive, ...parts]).size,
    keptCount: new Set([...keptIds, ...parts]).size,
    ...(counts[0] ?? { last: null, ended: 0 }),
  };
}

/** Under the lock nothing is added. A live instance may have ended, but then it still counts as one to keep. */
async function drop(connection: Session, { name, from, to }: TimePartition, { wanted, last }: Seen): Promise<boolean> {
  await connection.query(lockHistories, undefined);
  const { rows } = await connection.query<{ last: number | null }>(
    `SELECT max(seq) AS last FROM lts.instance_${name}`,
    undefined,
  );
  if (rows[0]?.last !== last) return false;
  for (const table of tables) {
    await connection.query(`ALTER TABLE lts.${table} DETACH PARTITION lts.${table}_${name}`, undefined);
    if (wanted.length > 0)
      await connection.query(
        `INSERT INTO lts.${table} SELECT * FROM lts.${table}_${name} WHERE id = ANY ($1::uuid[])`,
        [wanted],
      );
  }
  await connection.query(`DROP TABLE ${tables.map((table) => `lts.${table}_${name}`).join(', ')}`, undefined);
  await connection.query(
    'DELETE FROM lts.feedback WHERE id >= lts.least_id($1) AND id < lts.least_id($2) AND id <> ALL ($3::uuid[])',
    [from, to, wanted],
  );
  return true;
}

/** Whether the error only means that the table is in use, or that another tracker was faster. */
export function isTransient(error: unknown): boolean {
  const code = error instanceof PgFailure ? error.sqlState : (error as { code?: unknown }).code;
  return code === '55P03' || code === '40P01' || code === '42P01';
}
