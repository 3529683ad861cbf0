import type { LtsError } from '../../../shared/errors/lts-error.js';
import type { OutboxRow, OutboxStatus } from './types.js';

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

/** A table whose rows a relay submits. Each row must yield the same id and the same bytes whenever it is read. */
export interface RelayTable {
  /** Returns the last waiting `seq` outside some groups (0 if there is none), and the age of the first waiting row. */
  peek(skippedGroups: readonly string[]): Promise<{ lastSeq: number; ageMs: number }>;
  /** Returns the first waiting rows outside some groups. There is no cursor, because a lower `seq` may commit later. */
  page(skippedGroups: readonly string[], lastSeq: number): Promise<readonly WaitingRow[]>;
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
