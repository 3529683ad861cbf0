import { execFileSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { contractPage } from './contract-page.ts';
import { optionsPage } from './doc-tables.ts';
import { commonJobFields } from './field-order.ts';
import { libraryPages } from './library-pages.ts';
import { linksIn } from './markdown.ts';
import { deadLinks, pageNames, readPage, releasesIn } from './pages.ts';

const libraries = ['client', 'worker', 'job-type', 'testing', 'embedded'];
const { index, full } = libraryPages();
/** The pages that only the site has, by their paths. */
const sitePages = new Map([contractPage(), optionsPage(), ...full]);
const read = (name: string): string => sitePages.get(`docs/site/${name}.md`) ?? readPage(`docs/reference/${name}.md`);
const rowsOf = (text: string): string[] => text.match(/^\| `.*/gm) ?? [];
const repeated = (texts: readonly string[]): string[] => texts.filter((text, at) => texts.indexOf(text) !== at);
const sectionOf = (page: string, name: string): string =>
  read(page).split(`\n### ${name}\n`)[1]?.split('\n### ')[0] ?? '';

describe('the generated pages', () => {
  it('include the index of the libraries as the code has it; after a change: npm run docs', () => {
    expect(full).toHaveLength(libraries.length);
    expect(readPage(index[0])).toBe(index[1]);
  });

  it.each([...sitePages.keys()])('have no dead link and name no release in %s', (name) => {
    const text = sitePages.get(name) ?? '';
    expect(deadLinks(name, text, sitePages)).toEqual([]);
    expect(releasesIn(text)).toEqual([]);
  });

  it('have one row for a member that several types share', () => {
    const described = libraries.flatMap((name) => rowsOf(read(name))).filter((row) => !/(\| |above\.) \|$/.test(row));
    expect(described.length).toBeGreaterThan(100);
    expect(repeated(described)).toEqual([]);
  });

  it('describe a field of the contract on its page, and link to it from the libraries', () => {
    const meaning = /^\| `secrets` \|.* \| (.+) \|$/m.exec(sectionOf('contract', 'Job'))?.[1] ?? '';
    expect(libraries.filter((name) => read(name).includes(meaning))).toEqual([]);
    expect(sectionOf('job-type', 'JobOptions')).toMatch(/^Described under \[Job\]\(contract\.md#job\): .*`secrets`/m);
  });

  it.each(['commands', 'settings'])('have one row in %s.md for an option that several commands share', (name) => {
    const options = rowsOf(read(name)).filter((row) => row.startsWith('| `--'));
    expect(options.length).toBeGreaterThan(50);
    expect(repeated(options)).toEqual([]);
  });

  it('show the common fields of a job first, and those that the server sets last', () => {
    const rows = rowsOf(sectionOf('contract', 'Job'));
    expect(rows.slice(0, commonJobFields.length).map((row) => row.split('`')[1])).toEqual(commonJobFields);
    const isOutput = rows.map((row) => row.includes('| Output only'));
    expect(isOutput.lastIndexOf(false)).toBe(isOutput.indexOf(true) - 1);
    expect(sectionOf('job-type', 'JobOptions')).toMatch(/`execution_timeout`.*`ext_params`/s);
  });

  it('keep internal fields apart', () => {
    const internal = /`(known_result|warn_other_type)\b|\| Internal\b/;
    expect(
      [...libraries, 'contract'].filter((name) => rowsOf(read(name)).some((row) => row.includes('| Internal'))),
    ).toEqual([]);
    expect(sectionOf('job-type', 'JobOptions')).not.toMatch(internal);
    expect(sectionOf('job-type', 'JobOptions')).not.toContain('`pin`');
    expect(read('contract').split('\n## Internal calls and fields\n')[1]).toContain('| `Job.known_result` |');
  });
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
