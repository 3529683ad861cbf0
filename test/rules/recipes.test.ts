import { expect, it } from 'vitest';
import { allBlocks } from './blocks.ts';
import { readPage } from './pages.ts';

it('the recipes for frameworks are the code of the tested applications', () => {
  const recipes = allBlocks.flatMap(({ notRun = '', text }) =>
    (/test\/features\/(?:bundlers\/ne[sx]t|outbox\/orms)\/\S+/.exec(notRun) ?? []).map((file) => ({ file, text })),
  );
  expect(recipes).toHaveLength(8);
  for (const { file, text } of recipes) expect(readPage(file)).toContain(text);
});

it('the lines for ORMs are the code of the tested applications', () => {
  const rows = [...readPage('docs/guides/outbox.md').matchAll(/^\| ([\w .]+) \| `(.+)` \| `(.+)` \|$/gm)];
  expect(rows).toHaveLength(8);
  for (const [, library = '', insert, query] of rows) {
    const name = library.toLowerCase().replace('.js', '').replace(' on ', '-');
    const code = readPage(`test/features/outbox/orms/${name}.mjs`);
    expect(code).toContain(`insert: (tx, sql, values) => ${insert},\n`);
    expect(code).toContain(`(sql, values) => ${query},\n`);
  }
});

it('the lines for lts_submit are the code of the tested application', () => {
  const lines = readPage('docs/guides/outbox.md').match(/(?<=`)await client\.submit[^`]+/g) ?? [];
  expect(lines).toHaveLength(2);
  for (const line of lines) expect(readPage('test/features/outbox/orms/submit.mts')).toContain(`${line};\n`);
});
