import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { catalogKinds } from '../../shared/catalog/kinds.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { problemKind, problemKinds } from '../../shared/problems/problem-kinds.ts';
import { parseDuration } from '../../shared/time/duration.ts';

const page = readFileSync(join(packageRoot, 'docs/operations/alerts.md'), 'utf8');

it('the page on alerts has each kind of problem with its severity and its delay', () => {
  const documented = [...page.matchAll(/^\| ([A-Z_, ]+) \| (\w+) \| (\w+) \|/gm)].flatMap(
    ([, kinds = '', severity, after = '']) => kinds.split(', ').map((kind) => [kind, [severity, parseDuration(after)]]),
  );
  const rows = Object.keys(problemKinds).map((kind) => [
    kind,
    [problemKind(kind).severity, problemKind(kind).alarmAfterMs],
  ]);
  expect(Object.fromEntries(documented)).toEqual(Object.fromEntries(rows));
});

it.each(catalogKinds.filter(({ name }) => page.includes(`lts ${name} list\`,`)))(
  'the page has the role and the limit of $plural',
  (kind) => {
    const row = page.split('\n').find((line) => line.includes(`lts ${kind.name} list\`,`));
    expect(row).toMatch(new RegExp(`\`${kind.write.join()}\`.* \\| ${kind.maxEntries.toLocaleString('en-US')} \\|$`));
  },
);
