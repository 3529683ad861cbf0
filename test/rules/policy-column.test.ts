import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';

/** The column, or a parameter that holds it. */
const policy = String.raw`(?:\w+\.)?(?:[pv]_)?policy\b`;
const textFunctions =
  'instr|strpos|position|split_part|substr|substring|left|right|starts_with|replace|regexp_\\w+|jsonb?(?:_\\w+)?';
const searches = [
  new RegExp(String.raw`\b(?:${textFunctions})\((?:[^()]* IN |(?:\w+\()*)${policy}`),
  new RegExp(String.raw`\b${policy} ?(?:::json|->|#>|!?~|(?:NOT )?(?:I?LIKE|GLOB|REGEXP|SIMILAR)\b)`),
];
const searchesPolicy = (line: string): boolean => searches.some((search) => search.test(line));

it.each([
  `strpos(p_policy, '{"erased":true}') > 0`,
  "json_extract(i.policy, '$[#-1]')",
  'i.policy::json ->> -1',
  "policy NOT LIKE '%]'",
  "position('x' IN policy)",
  "instr(lower(policy), 'x')",
])('finds the search in %s', (sql) => expect(searchesPolicy(sql)).toBe(true));

it('no SQL outside the migrations searches the text of a policy; a fact that SQL reads has a column', () => {
  const files = globSync('services/job-tracker/store/**/*.{sql,ts}', { cwd: packageRoot });
  expect(files.length).toBeGreaterThan(100);
  const found = files
    .filter((file) => !file.includes('migrations'))
    .flatMap((file) =>
      readFileSync(join(packageRoot, file), 'utf8')
        .split('\n')
        .flatMap((line, at) => (searchesPolicy(line) ? `${file}:${at + 1}` : [])),
    );
  expect(found).toEqual([]);
});
