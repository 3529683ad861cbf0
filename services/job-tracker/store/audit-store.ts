import type { CallRecord } from '../../../shared/access/call-records.ts';
import type { Revocation } from '../../../shared/access/tokens/revocations.ts';
import type { GroupChoice } from './group-choice.ts';

/** A record of a change that a caller made or tried to make. */
export interface AuditRow extends CallRecord {
  /** Order of the records. */
  seq: number;
  /** A JSON text. Empty if unknown. */
  oldValue: string;
  /** The tasks of the runs that the call has changed. Lists have only the first `maxListedTasks`. */
  taskIds: readonly string[];
  runCount: number;
}

/** Selects records. Empty texts and 0 select all. */
export interface AuditFilter {
  caller: string;
  method: string;
  nodeGroup: GroupChoice;
  /** The target, or one of the tasks. */
  target: string;
  /** Start of the time range, inclusive, and its end, exclusive. */
  from: number;
  until: number;
  /** Lists only records before this one. */
  before: number | undefined;
  limit: number;
}

/** The audit records and the revoked tokens. All calls run beside the commits. */
export interface AuditStore {
  /** Appends records. They never change. */
  appendAudit(rows: readonly Omit<AuditRow, 'seq'>[]): Promise<void>;
  /**
   * Lists records, newest first. A page may be short although there is a next one, because it scans a bounded number of
   * records.
   */
  listAudit(filter: AuditFilter): Promise<{ rows: AuditRow[]; nextBefore: number | undefined }>;
  /** Deletes some of the records that are older than `before`, or have `keep` newer ones. Returns their number. */
  forgetAudit(before: number, keep: number): Promise<number>;
  /** Stores that tokens are revoked. */
  revoke(revocation: Revocation): Promise<void>;
  /** Returns all revocations, the newest first. */
  listRevocations(): Promise<Revocation[]>;
}

/** A store with some calls of its audit facet. */
export type WithAudit<K extends keyof AuditStore> = { readonly audit: Pick<AuditStore, K> };

/** Maximum number of records that one page scans. */
export const maxAuditScan = 20_000;
/** Number of records that are deleted at once. */
export const auditStep = 1_000;
/** Maximum number of tasks of a listed record. */
export const maxListedTasks = 5;
