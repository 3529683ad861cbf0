import type { LtsError } from '../../../shared/errors/lts-error.ts';
import type { OutboxRow, OutboxStatus } from './types.ts';

/** Identifies a row. Drivers return a `bigint` column as number, string or BigInt. */
export interface RowKey {
  seq: number | string | bigint;
  instance_id: string;
}

/** A row that waits for a relay. */
export interface WaitingRow extends RowKey, OutboxRow {
  /** The encoded job, or the reason why the row must be refused. */
  job: Buffer | LtsError;
}

export type OutboxCounts = Omit<OutboxStatus, 'refusedRows'>;

/** The rows that a read leaves out: those of some groups, and those with some numbers. */
export interface SkippedRows {
  groups: readonly string[];
  seqs: readonly number[];
}

/** A table whose rows a relay submits. Each row must yield the same id and the same bytes whenever it is read. */
export interface RelayTable {
  /** Throws OUTBOX_FAILED unless this is the table into which the application inserts, with all its rows. */
  requireLive(): Promise<void>;
  /** Returns the last waiting `seq` that is not skipped (0 if there is none), and the age of the first waiting row. */
  peek(skipped: SkippedRows): Promise<{ lastSeq: number; ageMs: number }>;
  /** Returns the first waiting rows that are not skipped. There is no cursor, because a lower `seq` may commit later. */
  page(skipped: SkippedRows, lastSeq: number): Promise<readonly WaitingRow[]>;
  /** Deletes rows of `page`. */
  remove(rows: readonly WaitingRow[]): Promise<void>;
  /** Marks a row of `page` as refused. Returns false if another relay has marked or deleted it. */
  refuse(row: WaitingRow, error: string): Promise<boolean>;
  counts(): Promise<OutboxCounts>;
  /** Counts the rows that are left in lts_outbox. */
  countOldRows(): Promise<number>;
  /** Takes or renews the lease. Returns false if another relay has it. */
  lease(holder: string): Promise<boolean>;
  release(holder: string): Promise<void>;
}

/** Returns the members of a row that applications see. */
export function namesOf({ instance_id, node_group, task_id }: OutboxRow): OutboxRow {
  return { instance_id, node_group, task_id };
}
