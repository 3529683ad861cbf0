import { refuse } from '../../../shared/job/field-checks.js';
import { outsideCaller } from './outside-caller.js';
import { type DialectName, type Statements, statementsOf } from './statements.js';
import type { OutboxRow, OutboxStatus, RefusedRow, RelayOptions } from './types.js';

/** Identifies a row. Drivers return a `bigint` column as number, string or BigInt. */
export interface RowKey {
  seq: number | string | bigint;
  instance_id: string;
}

/** A row that waits for a relay. */
export interface WaitingRow extends RowKey, OutboxRow {
  /** The encoded job, in base64. */
  job: string;
}

/** Returns the members of a row that applications see. */
export function namesOf({ instance_id, node_group, task_id }: OutboxRow): OutboxRow {
  return { instance_id, node_group, task_id };
}

/** The tables of an outbox, read and written through the application's `query`. */
export class OutboxTable {
  readonly #statements: Statements;
  readonly #query: RelayOptions['query'];

  constructor(dialect: DialectName, query: RelayOptions['query']) {
    this.#statements = statementsOf(dialect);
    this.#query = query;
  }

  /** Returns the last waiting `seq` outside some groups (0 if there is none), and the age of the first waiting row. */
  async peek(skippedGroups: readonly string[]): Promise<{ lastSeq: number; ageMs: number }> {
    const row = onlyRow(await this.#run('peek', JSON.stringify(skippedGroups)), 'last_seq');
    return { lastSeq: Number(row['last_seq']), ageMs: Number(row['age']) };
  }

  /** Returns the first waiting rows outside some groups. There is no cursor, because a lower `seq` may commit later. */
  page(skippedGroups: readonly string[], lastSeq: number): Promise<readonly WaitingRow[]> {
    return this.#run('page', JSON.stringify(skippedGroups), String(lastSeq));
  }

  async remove(rows: readonly RowKey[]): Promise<void> {
    if (rows.length === 0) return;
    const ids = rows.map((row) => row.instance_id);
    await this.#run('remove', JSON.stringify(rows.map(({ seq }) => String(seq))), JSON.stringify(ids));
  }

  /** Marks a row as refused. Returns false if another relay has marked or deleted it. */
  async refuse({ seq, instance_id }: RowKey, error: string): Promise<boolean> {
    return (await this.#run('refuse', error, String(seq), instance_id)).length > 0;
  }

  /** Lets a refused row wait again under an id. Returns false if it is no longer refused. */
  async resend({ seq, instance_id }: RowKey, id: string): Promise<boolean> {
    return (await this.#run('resend', id, String(seq), instance_id)).length > 0;
  }

  findRefused(ids: readonly string[]): Promise<readonly (RowKey & RefusedRow)[]> {
    return this.#run('findRefused', JSON.stringify(ids));
  }

  async counts(): Promise<Omit<OutboxStatus, 'refusedRows'>> {
    const { waiting, refused, age } = onlyRow(await this.#run('count'), 'waiting');
    return { waiting: Number(waiting), oldestAgeMs: Math.max(0, Number(age)), refused: Number(refused) };
  }

  async status(): Promise<OutboxStatus> {
    const counts = await this.counts();
    const rows = await this.#run<RefusedRow>('listRefused');
    return { ...counts, refusedRows: rows.map((row) => ({ ...namesOf(row), error: row.error })) };
  }

  /** Takes or renews the lease. Returns false if another relay has it. */
  async lease(holder: string): Promise<boolean> {
    return (await this.#run('lease', holder)).length > 0;
  }

  async release(holder: string): Promise<void> {
    await this.#run('release', holder);
  }

  async #run<Row>(name: keyof Statements, ...values: string[]): Promise<readonly Row[]> {
    return rowsOf(await outsideCaller(() => this.#query(this.#statements[name], values))) as Row[];
  }
}

/** Returns the rows in a result of `query`, with the column names of the statements. Throws INVALID_ARGUMENT. */
function rowsOf(result: unknown): object[] {
  if (!Array.isArray(result))
    refuse('the result of query', result, 'return the array of rows, such as result.rows of pg');
  // Sequelize returns [rows, metadata], and so does TypeORM for UPDATE and DELETE.
  const isPair = result.length === 2 && Array.isArray(result[0]) && !Array.isArray(result[1]);
  return ((isPair ? result[0] : result) as unknown[]).map((row) =>
    Object.fromEntries(Object.entries(row ?? {}).map(([name, value]) => [toSnakeCase(name), value])),
  );
}

/** Undoes a driver's renaming of a column, such as `taskId`, `TaskId` or `task-id`. */
function toSnakeCase(name: string): string {
  return name.replaceAll(/(?<=[a-z])(?=[A-Z])|-/g, '_').toLowerCase();
}

/** Returns the row of a statement that always has one. Throws INVALID_ARGUMENT if it lacks the column. */
function onlyRow([row]: readonly Record<string, unknown>[], column: string): Record<string, unknown> {
  if (row?.[column] === undefined)
    refuse(`the column ${column} in the result of query`, undefined, 'return objects with the names of the columns');
  return row;
}
