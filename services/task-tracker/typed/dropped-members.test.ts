import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { droppedMembers, isRemoved, unreadMembers } from './dropped-members.ts';
import { Checker, type PayloadSchema } from './schema.ts';
import { sentPayload } from './sent-payload.ts';

const checkerOf = (schema: PayloadSchema): Checker<unknown> => new Checker('purge', 'payload', schema);
const id = z.object({ id: z.int() });
/** A strict schema that quotes the value of an unknown member. */
const quoting: PayloadSchema = {
  '~standard': {
    validate(value) {
      const given = value as Record<string, unknown>;
      const unknown = 'id' in given ? Object.keys(given).filter((name) => name !== 'id') : [];
      return { issues: unknown.map((name) => ({ message: `received ${String(given[name])}`, path: [name] })) };
    },
  },
};
const renaming = z.preprocess(
  (old: { days?: number }) => ({ keep_days: old.days, ...old }),
  z.object({ keep_days: z.int() }),
);

it.each<[string, z.ZodType, object, string[]]>([
  ['an object', id, { id: 1, dry_run: true, options: { deep: 1 } }, ['dry_run', 'options']],
  ['a loose object', id.loose(), { id: 1, dry_run: true }, []],
  ['rows', z.object({ rows: z.array(id) }), { rows: [{ id: 1 }, { id: 2, note: null }] }, ['rows.note']],
  ['a record', z.record(z.string(), id), { ann: { id: 1, note: '' } }, ['ann.note']],
  ['any value', z.object({ data: z.unknown() }), { data: { free: 1 } }, []],
  [
    'a transform',
    z.object({ user: id }).transform(({ user }) => user.id),
    { user: { id: 1, vip: true }, x: 0 },
    ['user.vip', 'x'],
  ],
  ['a transform that ignores a member', id.transform(() => 1), { id: 1 }, []],
  ['a renamed member', renaming, { days: 3, dry_run: true }, ['dry_run']],
  ['a generated default', id.extend({ key: z.string().default(randomUUID) }), { id: 1, x: 0 }, ['x']],
  ['a date', z.object({ at: z.date() }), { at: '2026-01-01T00:00:00.000Z', x: 0 }, ['x']],
  ['a name that objects inherit', id, { id: 1, constructor: 'Bau AG' }, ['constructor']],
])('finds what a schema drops: %s', (_name, schema, json, expected) => {
  const checker = checkerOf(schema);
  const { input, value } = checker.accept(json);
  expect(droppedMembers(checker, input, value).toSorted()).toEqual(expected);
});

it.each<[PayloadSchema, object, string[]]>([
  [quoting, { id: 1, dry_run: true }, ['dry_run']],
  [z.object({ keep_days: z.int() }), { days: 3 }, ['days']],
  [id.strict(), { id: 1, dry_run: true }, ['dry_run']],
  [id.extend({ data: z.unknown(), tags: z.record(z.string(), z.any()) }), { data: { a: 1 }, tags: { b: 1 } }, []],
  [z.object({ rows: z.array(id) }), { rows: [{ number: 1 }] }, ['rows.number']],
])('finds what a schema that refuses a payload has not read: %#', (schema, json, expected) => {
  expect(unreadMembers(checkerOf(schema), json)).toEqual(expected);
});

it('a submit sends only what the schema reads, and transforms get their input', () => {
  const user = z.object({ id: z.bigint(), at: z.date(), cents: z.string().transform(Number) });
  const given = { id: 7n, at: new Date(0), cents: '1250', password_hash: 'x', team: { token: 'y' } };
  expect(sentPayload(checkerOf(user), given)).toMatchObject({
    json: '{"id":"7","at":"1970-01-01T00:00:00.000Z","cents":"1250"}',
    isWhole: true,
  });
});

it('a removed member covers those inside it, and a star any name', () => {
  const removed = ['legacy', 'users.*.note'];
  const paths = ['legacy', 'legacy.id', 'users.ann.note', 'legacy_id', 'users.ann', 'users.note'];
  expect(paths.map((path) => isRemoved(path, removed))).toEqual([true, true, true, false, false, false]);
});
