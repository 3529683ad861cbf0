import { refuse } from '../../../shared/job/field-checks.js';
import { outsideCaller } from './outside-caller.js';
import { namesOf, type OutboxCounts, type RelayTable, type RowKey, type WaitingRow } from './relay-table.js';
import { type DialectName, type Statements, statementsOf } from './statements.js';
import type { OutboxRow, OutboxStatus, RefusedRow, RelayOptions } from './types.js';

/** The table lts_outbox, whose jobs the library has encoded. It is read and written through the application's `query`. */
export class OutboxTable implements RelayTable {
  readonly name = 'lts_outbox';
  readonly #statements: Statements;
  readonly #query: RelayOptions['query'];

  constructor(dialect: DialectName, query: RelayOptions['query']) {
    this.#statements = statementsOf(dialect);
    this.#query = query;
  }

  async peek(skippedGroups: readonly string[]): Promise<{ lastSeq: number; ageMs: number }> {
    const row = onlyRow(await this.#run('peek', JSON.stringify(skippedGroups)), 'last_seq');
    return { lastSeq: Number(row['last_seq']), ageMs: Number(row['age']) };
  }

  async page(skippedGroups: readonly string[], lastSeq: number): Promise<readonly WaitingRow[]> {
    type Stored = RowKey & OutboxRow & { job: string };
    const rows = await this.#run<Stored>('page', JSON.stringify(skippedGroups), String(lastSeq));
    return rows.map((row) => ({ ...row, job: Buffer.from(row.job, 'base64') }));
  }

  async remove(rows: readonly RowKey[]): Promise<void> {
    if (rows.length === 0) return;
    const ids = rows.map((row) => row.instance_id);
    await this.#run('remove', JSON.stringify(rows.map(({ seq }) => String(seq))), JSON.stringify(ids));
  }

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

  async counts(): Promise<OutboxCounts> {
    const { waiting, refused, age } = onlyRow(await this.#run('count'), 'waiting');
    return { waiting: Number(waiting), oldestAgeMs: Math.max(0, Number(age)), refused: Number(refused) };
  }

  async status(): Promise<OutboxStatus> {
    const counts = await this.counts();
    const rows = await this.#run<RefusedRow>('listRefused');
    return { ...counts, refusedRows: rows.map((row) => ({ ...namesOf(row), error: row.error })) };
  }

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
