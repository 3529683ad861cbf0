import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { fillCodes } from './sql-codes.ts';

it('fills in the numbers of the contract, and leaves the dollar signs of SQL', () => {
  expect(fillCodes("$$ $1 = ANY ('{${SUCCEEDED},${FAILED}}') $$", 'a.sql')).toBe("$$ $1 = ANY ('{5,6}') $$");
});

it.each(['RUNNING', 'toString', ''])('refuses the unknown name "%s"', (name) => {
  expect(() => fillCodes(`state = \${${name}}`, 'a.sql')).toThrow(`a.sql uses the unknown code ${name}`);
});

it('finds no state, answer or flag that is compared with a bare number', () => {
  const folder = join(packageRoot, 'services/job-tracker/store/postgres');
  const bare = /(state|answer|outcome|flags)( \+ 0)? (:?=|[<>]=?|<>|&|(NOT )?IN) \(?\d/;
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (name) => /\.(sql|ts)$/.test(name) && !/^migrations|\.test\./.test(name),
  );
  expect(files.length).toBeGreaterThan(100);
  expect(files.filter((name) => bare.test(readFileSync(join(folder, name), 'utf8')))).toEqual([]);
});
