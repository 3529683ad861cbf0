import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { functionFiles, functionSet, isShared, prefixOf } from './function-sets.ts';
import { migrations } from './migrate.ts';

const statementsIn = (sql: string): string[] => sql.match(/(?<=^ *)CREATE( OR REPLACE)? FUNCTION [\w.]+/gm) ?? [];
const nameOf = (file: string): string => basename(file, '.sql');

it('has one file for each function, and replaces only the shared ones', () => {
  expect(functionFiles.length).toBeGreaterThan(50);
  for (const file of functionFiles) {
    const start = isShared(file) ? 'CREATE OR REPLACE FUNCTION lts.' : 'CREATE FUNCTION own.';
    expect(statementsIn(readFileSync(file, 'utf8'))).toEqual([start + nameOf(file)]);
  }
});

it('has no function in a migration, except those that a trigger needs at once', () => {
  expect(migrations.flatMap(({ sql }) => statementsIn(sql))).toEqual([
    'CREATE FUNCTION lts.note_late',
    'CREATE FUNCTION lts.keep_version',
  ]);
});

it('has no shared function that calls one of a set', () => {
  expect(functionSet.sharedSql).not.toMatch(/\bown\.\w/);
});

it('gives other texts another prefix, but not the same texts with CRLF line ends', () => {
  const prefix = (ownSql: string): string => prefixOf({ release: '1.2.3-rc.1', ownSql, sharedSql: '' });
  // The first digits of `printf 'SELECT\n1' | sha256sum`.
  expect(prefix('SELECT\n1')).toBe('lts.r1_2_97c53097_');
  expect(prefix('SELECT\r\n1')).toBe(prefix('SELECT\n1'));
  expect(prefix('SELECT\n2')).not.toBe(prefix('SELECT\n1'));
});
