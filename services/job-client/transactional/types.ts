/* The public types of the transactional outbox. */
import type { OpenTelemetryApi } from '../../../shared/trace/open-telemetry.ts';

/** Options of `outboxRow`. */
export interface SubmitRowOptions {
  /** Namespace of the job. Default: none. */
  namespace?: string | undefined;
  /** Your `@opentelemetry/api` module. Each row then has a span, whose trace its job continues. Default: no spans. */
  tracing?: OpenTelemetryApi | undefined;
}

/** The columns that an application fills in a row of the table `lts_submit`. */
export interface SubmitRow {
  node_group: string;
  /** The job as JSON, with its `instance_id`. */
  job: string;
}

/**
 * An open transaction: a client of `pg`, a connection of `mysql2/promise`, a database of `better-sqlite3` or `node:sqlite`,
 * a transaction of Prisma, or a function that inserts the row in one.
 */
export type Transaction =
  | { escapeLiteral: unknown; query(sql: string, values: string[]): Promise<unknown> }
  | { beginTransaction: unknown; unprepare: unknown; execute(sql: string, values: string[]): Promise<unknown> }
  | { exec: unknown; prepare(sql: string): { run(...values: string[]): unknown } }
  | { $executeRaw(sql: TemplateStringsArray, ...values: string[]): PromiseLike<unknown> }
  | ((row: SubmitRow) => unknown);

/** Options of `client.relay`. */
export interface RelayOptions {
  /** Database of the application. */
  dialect: 'postgres' | 'sqlite';
  /**
   * Runs one statement and returns its rows as objects. All statements return rows, and all values are strings. It must
   * not use a connection on which a transaction is open, or it would submit rows that are then rolled back. It is called
   * in an empty async context.
   */
  query: (sql: string, values: string[]) => readonly unknown[] | PromiseLike<readonly unknown[]>;
  /** Called once a row is marked as refused. It is not awaited, and its errors are logged. */
  onRefused?: ((row: RefusedRow) => unknown) | undefined;
  /**
   * Called for a row that made no run, because a job of its task was waiting. It is not awaited, and its errors are
   * logged. It may be called twice for a row.
   */
  onDuplicate?: ((row: DuplicateRow) => unknown) | undefined;
}

/** The job of a row. */
export interface OutboxRow {
  instance_id: string;
  node_group: string;
  task_id: string;
}

/** A row that was refused permanently. It stays in the table until it is resent or deleted. */
export interface RefusedRow extends OutboxRow {
  /** Reason and message, such as "INSTANCE_ID_CONFLICT: …". */
  error: string;
}

/** A row with the outcome DUPLICATE_IGNORED. */
export interface DuplicateRow extends OutboxRow {
  /** The waiting run or the schedule, which stays. */
  existing_instance_id: string;
}

/** Outcome of a flush. Rows that another relay has submitted meanwhile may be missing from its counts. */
export interface FlushResult {
  /** Number of rows that the scheduler has accepted. */
  submitted: number;
  /** Number of rows that made no run, because a job of their task was waiting. */
  duplicates: number;
  /** Number of rows that were refused permanently. */
  refused: number;
  /** Groups whose rows could not be submitted now. The relay tries them again. */
  postponed: string[];
}

/** Content of an outbox. */
export interface OutboxStatus {
  /** Number of rows that wait for a relay. */
  waiting: number;
  /** Age of the oldest of them in milliseconds, by the clock of the database. 0 if none waits. */
  oldestAgeMs: number;
  /** Number of refused rows. */
  refused: number;
  /** The first 1,000 of them. */
  refusedRows: RefusedRow[];
}

/** Submits the committed rows of an outbox, and deletes them. Its methods reject with the errors of `query`. */
export interface Relay extends AsyncDisposable {
  /**
   * Submits the rows that are committed now, without waiting for the next poll, a back-off or the lease. Resolves when
   * each is submitted, refused or postponed. Rejects with CANCELLED if the relay is closed first.
   */
  flush(): Promise<FlushResult>;
  /** Counts the waiting and the refused rows. */
  status(): Promise<OutboxStatus>;
  /**
   * Lets refused rows wait again, and returns their ids from now on, by the given ones. A row whose id was the problem
   * gets a new one, and so runs even if it has run before. Ids without a refused row are left out.
   */
  resend(ids: readonly string[]): Promise<Map<string, string>>;
  /** Stops after the jobs in flight, and frees the lease. Other rows stay for the next relay. Never rejects. */
  close(): Promise<void>;
}
