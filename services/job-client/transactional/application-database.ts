import { refuse } from '../../../shared/job/field-checks.ts';
import type { Statements } from '../relay/database/connection.ts';
import { outsideCaller } from './outside-caller.ts';
import type { RelayOptions } from './types.ts';

/** Runs the statements of a relay through the `query` of an application, which returns rows and nothing else. */
export function applicationDatabase({ dialect, query }: RelayOptions): Statements {
  const rows = async <Row>(sql: string, values: readonly string[] = []): Promise<Row[]> =>
    rowsOf(await outsideCaller(() => query(sql, [...values]))) as Row[];
  return { dialect, rows, change: async (sql, values) => (await rows(`${sql} RETURNING 1 AS changed`, values)).length };
}

/** Returns the rows in a result of `query`, with the column names of the statements. Throws INVALID_ARGUMENT. */
function rowsOf(result: unknown): object[] {
  if (!Array.isArray(result))
    refuse('the result of query', result, 'return the array of rows, such as result.rows of pg');
  // Sequelize returns [rows, metadata], and so does TypeORM for UPDATE and DELETE.
  const isPair = result.length === 2 && Array.isArray(result[0]) && !Array.isArray(result[1]);
  return ((isPair ? result[0] : result) as unknown[]).map((row) => {
    if (typeof row !== 'object' || row === null || Array.isArray(row))
      return refuse('a row in the result of query', row, 'return objects with the names of the columns');
    return Object.fromEntries(Object.entries(row).map(([name, value]) => [toSnakeCase(name), value]));
  });
}

/** Undoes a driver's renaming of a column, such as `taskId`, `TaskId` or `task-id`. */
function toSnakeCase(name: string): string {
  return name.replaceAll(/(?<=[a-z])(?=[A-Z])|-/g, '_').toLowerCase();
}
