import type { Clock } from '../../../shared/time/clock.ts';
import { insertTime } from '../submit/test-time.ts';
import {
  namesOf,
  type OutboxCounts,
  type RelayTable,
  type SkippedRows,
  type WaitingRow,
} from '../transactional/relay-table.ts';
import type { RefusedRow } from '../transactional/types.ts';
import type { Statements } from './database/connection.ts';
import { requireAllRows, requireLiveTable } from './live-table.ts';
import { countOldRows } from './old-outbox.ts';
import { readRowJob, type StoredRow } from './row-job.ts';
import { maxErrorLength, type SubmitStatements, submitStatements } from './submit-sql.ts';
import { countRows } from './tables.ts';

type SubmitRow = WaitingRow & { stored: Pick<StoredRow, 'nonce' | 'instance_id'> };

const valuesOf = ({ groups, seqs }: SkippedRows): string[] => [JSON.stringify(groups), JSON.stringify(seqs)];

/** The table lts_submit, into which any SQL can insert a job as JSON. */
export class SubmitTable implements RelayTable {
  readonly #database: Statements;
  readonly #sql: SubmitStatements;
  readonly #clock: Clock;

  constructor(database: Statements, clock: Clock) {
    this.#database = database;
    this.#clock = clock;
    this.#sql = submitStatements(database.dialect);
  }

  requireLive(): Promise<void> {
    return requireLiveTable(this.#database);
  }

  /** Throws OUTBOX_FAILED if counts and lists may miss rows. */
  requireAllRows(): Promise<void> {
    return requireAllRows(this.#database);
  }

  async peek(skipped: SkippedRows): Promise<{ lastSeq: number; ageMs: number }> {
    const [row] = await this.#database.rows<Record<string, unknown>>(this.#sql.peek, valuesOf(skipped));
    return { lastSeq: Number(row?.['last_seq']), ageMs: Number(row?.['age']) };
  }

  async page(skipped: SkippedRows, lastSeq: number): Promise<SubmitRow[]> {
    const rows = await this.#database.rows<StoredRow>(this.#sql.page, [...valuesOf(skipped), String(lastSeq)]);
    return rows
      .toSorted((a, b) => Number(a.seq) - Number(b.seq))
      .map((row) => ({ ...row, created_at: insertTime(row.created_at, this.#clock) }))
      .map((row) => ({ ...readRowJob(row), seq: row.seq, node_group: row.node_group, stored: row }));
  }

  async remove(rows: readonly SubmitRow[]): Promise<void> {
    if (rows.length === 0) return;
    const keys = rows.map(({ seq, stored }) => [Number(seq), stored.nonce] as const);
    // Two relays that lock rows in the same order cannot deadlock.
    await this.#database.change(this.#sql.remove, [JSON.stringify(keys.toSorted(([a], [b]) => a - b))]);
  }

  async refuse({ seq, stored }: SubmitRow, error: string): Promise<boolean> {
    const key = [String(seq), stored.nonce, stored.instance_id ?? ''];
    const store = (text: string): Promise<number> =>
      this.#database.change(this.#sql.refuse, [text.slice(0, maxErrorLength).toWellFormed(), ...key]);
    // A database in LATIN1 cannot store every character that the error quotes from the job.
    return (await store(error).catch(() => store(error.replaceAll(/\P{ASCII}/gu, '?')))) > 0;
  }

  counts(): Promise<OutboxCounts> {
    return countRows(this.#database);
  }

  countOldRows(): Promise<number> {
    return countOldRows(this.#database);
  }

  /** Yields the refused rows with the ids of their jobs, oldest first. A job that cannot be read has none. */
  async *refusedRows(): AsyncGenerator<RefusedRow & { seq: string }> {
    for (let after = '0'; ;) {
      const rows = await this.#database.rows<StoredRow & { error: string }>(this.#sql.pageRefused, [after]);
      if (rows.length === 0) return;
      for (const row of rows) {
        after = String(row.seq);
        yield { ...namesOf({ ...readRowJob(row), node_group: row.node_group }), error: row.error, seq: after };
      }
    }
  }

  /** Lets a refused row wait again under an id. Returns false if it is no longer refused. */
  async resend(seq: string, id: string): Promise<boolean> {
    return (await this.#database.change(this.#sql.resend, [id, seq])) > 0;
  }

  async lease(holder: string): Promise<boolean> {
    if ((await this.#database.change(this.#sql.renewLease, [holder, holder])) > 0) return true;
    return (await this.#database.change(this.#sql.takeLease, [holder])) > 0;
  }

  async release(holder: string): Promise<void> {
    await this.#database.change(this.#sql.release, [holder]);
  }
}
