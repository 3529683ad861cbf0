import { execFileSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { contractPage } from './contract-page.ts';
import { libraryPages } from './library-pages.ts';
import { linksIn } from './markdown.ts';
import { pageNames, readPage } from './pages.ts';

it('the reference of the libraries and of the contract equals what the code says; after a change: npm run docs', () => {
  const pages = [contractPage(), ...libraryPages()];
  expect(pages).toHaveLength(6);
  for (const [name, text] of pages) expect(readPage(name)).toBe(text);
});

it('the package has all pages and what they link to, but no site, source map, or declaration that is internal or lacks types', () => {
  const json = execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: packageRoot,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    maxBuffer: Infinity,
  });
  const [{ files }] = JSON.parse(json) as [{ files: { path: string }[] }];
  const isPacked = (wanted: string): boolean => files.some(({ path }) => `${path}/`.startsWith(`${wanted}/`));
  const pages = [...pageNames, 'CHANGELOG.md'];
  const targets = pages.flatMap((page) =>
    linksIn(readPage(page))
      .filter((link) => !link.startsWith('#'))
      .map((link) => join(dirname(page), link.replace(/\/?(#.*)?$/, ''))),
  );
  expect(targets.length).toBeGreaterThan(100);
  expect([...new Set([...pages, ...targets])].filter((path) => !isPacked(path))).toEqual([]);

  const paths = files.map(({ path }) => path);
  expect(paths).toContain('dist/services/job-client/index.d.ts');
  const unneeded = /^docs\/site\/|\.map$|^dist\/services\/cli\/.*\.d\.ts$/;
  expect(paths.filter((path) => unneeded.test(path))).toEqual([]);
  const scripts = paths.filter((path) => /^dist\/.*\.js$/.test(path));
  expect(scripts.filter((path) => /^\/\/# sourceMappingURL=/m.test(readPage(path)))).toEqual([]);

  // Applications lack the types that only this checkout installs.
  const { devDependencies } = JSON.parse(readPage('package.json')) as { devDependencies: object };
  const untyped = Object.keys(devDependencies).map((name) => name.replace('@types/', ''));
  const needsThem = (path: string): boolean =>
    [...readPage(path).matchAll(/(?:^\w.* from |import\()['"]([^'"]+)/gm)].some(([, name = '']) =>
      untyped.includes(name),
    );
  expect(paths.filter((path) => /\.d\.c?ts$/.test(path)).filter(needsThem)).toEqual([]);
});
