import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Row, rowBytes, type RowType } from '../../../../services/job-tracker/store/postgres/commit/row-bytes.ts';
import * as rowTypes from '../../../../services/job-tracker/store/postgres/commit/rows.ts';
import { own } from '../../../../services/job-tracker/store/postgres/function-sets.ts';
import { type PostgresFixture, SharedPostgres } from './fixture.ts';

const server = new SharedPostgres();
let fixture: PostgresFixture;
beforeAll(async () => {
  fixture = await server.prepared();
});
afterAll(() => server.stop());

/** `attemptEndRow` describes the type `own.attempt_end`. */
const sqlNames = new Map<RowType, string>(
  Object.entries(rowTypes).map(([name, type]) => [
    type,
    own + name.replace(/Row$/, '').replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
  ]),
);

it.each([...sqlNames].map(([type, name]) => [name.slice(own.length), type] as const))(
  'lists the fields of %s as the server has them',
  async (name, type) => {
    const fields = await fixture.sql<{ name: string; type: string }>(
      `SELECT attname AS name, format_type(atttypid, NULL) AS type FROM pg_attribute
       WHERE attrelid = $1::regclass AND attnum > 0 ORDER BY attnum`,
      [own + name],
    );
    expect(fields).toEqual(
      Object.entries(type).map(([field, of]) => ({
        name: field,
        type: typeof of === 'string' ? of : `${sqlNames.get(of)}[]`,
      })),
    );
  },
);

const inner = { small: 'smallint', whole: 'integer', large: 'bigint', id: 'uuid' } as const;
const outer = { flag: 'boolean', inners: inner, note: 'text', bytes: 'bytea', args: 'jsonb' } as const;

it('writes rows that the server reads back unchanged', async () => {
  await fixture.sql(`CREATE TYPE inner_row AS (small smallint, whole integer, large bigint, id uuid);
    CREATE TYPE outer_row AS (flag boolean, inners inner_row[], note text, bytes bytea, args jsonb)`);
  const orNull = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> => fc.option(value, { nil: undefined });
  const text = fc.string({ unit: 'grapheme', maxLength: 400, size: 'max' });
  const innerRows = fc.record({
    small: orNull(fc.integer({ min: -32_768, max: 32_767 })),
    whole: orNull(fc.integer()),
    large: orNull(fc.maxSafeInteger()),
    id: orNull(fc.uuid()),
  });
  const outerRows = fc.record({
    flag: orNull(fc.boolean()),
    inners: fc.array(innerRows),
    note: orNull(text),
    bytes: orNull(fc.uint8Array().map((bytes) => Buffer.from(bytes))),
    args: orNull(fc.record({ text })),
  });
  const rows: Row<typeof outer>[] = await fc.sample(outerRows, { seed: 1, numRuns: 200 });
  const [read] = await fixture.sql<{ rows: unknown }>('SELECT json_strip_nulls(to_json($1::outer_row[])) AS rows', [
    rowBytes(outer, rows),
  ]);
  expect(read?.rows).toEqual(rows.map((row) => ({ ...row, bytes: row.bytes && `\\x${row.bytes.toString('hex')}` })));
});

it.each([
  ['small', 32_768],
  ['whole', 2 ** 31],
  ['whole', Number.NaN],
  ['large', 1.5],
  ['large', 2 ** 53],
  ['id', 'not-a-uuid'],
  ['id', '0123456z-89ab-cdef-0123-456789abcdef'],
])('refuses a row whose field %s cannot hold %s', (field, value) => {
  const row = { small: -32_768, whole: 2 ** 31 - 1, large: 2 ** 53 - 1, id: '01234567-89ab-cdef-0123-456789abcdef' };
  expect(() => rowBytes(inner, [row])).not.toThrow();
  expect(() => rowBytes(inner, [{ ...row, [field]: value }])).toThrow(`${field} is ${value}, which is not a valid`);
});
