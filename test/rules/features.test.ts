// Compares the guides, the folders of test/features/ and what CONTRIBUTING.md says about them.
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.js';
import { blocksOf } from './blocks.js';
import { pageNames, readPage } from './pages.js';

const featuresFolder = join(packageRoot, 'test/features');
const features = readdirSync(featuresFolder);
const guides = pageNames.filter((page) => /^docs\/(guides|operations)\//.test(page));
const nameOf = (page: string): string => basename(page, '.md');

/** The table of the pages whose tests are in a folder of another name. */
const table = [...readPage('CONTRIBUTING.md').matchAll(/^\| (\[.+\)) \| `(test\/[\w/-]+)\/` \|$/gm)].flatMap(
  ([, links = '', folder = '']) => Array.from(links.matchAll(/\]\((.+?)\)/g), ([, page = '']) => ({ page, folder })),
);

it('each guide has either a folder of its name or one row in the table', () => {
  const withOwnFolder = guides.filter((page) => features.includes(nameOf(page)));
  expect([...withOwnFolder, ...table.map(({ page }) => page)].toSorted()).toEqual(guides);
});

it('the folders in the table exist', () => {
  expect(table.filter(({ folder }) => !existsSync(join(packageRoot, folder)))).toEqual([]);
});

it('each feature is named after a page of the manual', () => {
  const names = pageNames.map(nameOf);
  expect(features.filter((feature) => !names.includes(feature))).toEqual([]);
});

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
