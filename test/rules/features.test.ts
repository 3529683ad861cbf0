import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { blocksOf } from './blocks.ts';
import { readPage } from './pages.ts';

const features = readdirSync(join(packageRoot, 'test/features'));

it('no name of a feature begins with that of another, so that `npm test -- features/NAME` runs only one', () => {
  expect(features.filter((name) => features.some((other) => other !== name && name.startsWith(other)))).toEqual([]);
});

it('CONTRIBUTING.md shows each test of test/examples/ as it runs', () => {
  const shown = blocksOf('CONTRIBUTING.md').flatMap(({ notRun = '', text }) =>
    (/test\/examples\/\S+/.exec(notRun) ?? []).map((file) => ({ file, text })),
  );
  const files = readdirSync(join(packageRoot, 'test/examples')).map((name) => `test/examples/${name}`);
  expect(shown).toEqual(files.map((file) => ({ file, text: readPage(file) })));
});
