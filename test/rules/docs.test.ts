import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loadClientCommands } from '../../services/cli/commands/client-commands.ts';
import { serviceCommands } from '../../services/cli/commands/service/commands.ts';
import { storeCommands } from '../../services/cli/commands/store/commands.ts';
import { mayFollow } from '../../services/job-tracker/store/instance-state.ts';
import { runStates } from '../../shared/job/run-states.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { withSlashes } from '../kit/slashes.ts';
import { allBlocks, pictures } from './blocks.ts';
import { definitionsSchema, schemaFile } from './definitions-schema.ts';
import { tables, tablesIn, withTables } from './doc-tables.ts';
import { linksIn, prose } from './markdown.ts';
import { deadLinks, pageNames, readPage } from './pages.ts';

const { clientCommands } = await loadClientCommands();

const read = (name: string): string => readFileSync(join(packageRoot, name), 'utf8');
const pages = [...pageNames, 'CHANGELOG.md'].map((name): [name: string, text: string] => [name, read(name)]);
const everything = pageNames.map(readPage).join('\n');

const folders = ['.ci', '.github', 'clients', 'deploy', 'docs', 'proto', 'services', 'shared', 'test'];
/** All files and folders of the repository. Folders end with a slash. */
const entries = [
  ...readdirSync(packageRoot),
  ...folders.flatMap((folder) => [
    `${folder}/`,
    ...readdirSync(join(packageRoot, folder), { withFileTypes: true, recursive: true }).map(
      (entry) =>
        `${withSlashes(relative(packageRoot, join(entry.parentPath, entry.name)))}${entry.isDirectory() ? '/' : ''}`,
    ),
  ]),
].filter((entry) => !entry.includes('/node_modules/'));
const withSlash = entries.map((entry) => `/${entry}`);

const all = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1] ?? '');

const filesNamedIn = (text: string): string[] =>
  all(prose(text), /`([\w./-]+(?:\.(?:ts|mjs|py|proto|sql|md|json|binpb)|\/))`/g);

describe('the pages', () => {
  it('have links and paths for the tests below', () => {
    expect(linksIn(everything).length).toBeGreaterThan(50);
    expect(filesNamedIn(everything).length).toBeGreaterThan(100);
  });

  it('are all listed in docs/README.md, to which README.md leads', () => {
    const index = 'docs/README.md';
    const listed = new Set(linksIn(readPage(index)).map((link) => withSlashes(join('docs', link))));
    expect(pageNames.filter((name) => ![index, 'README.md'].includes(name) && !listed.has(name))).toEqual([]);
    expect(linksIn(readPage('README.md'))).toContain(index);
  });
});

/** The maps of single folders, which are no part of the manual. */
const readmes = globSync(['services/*/README.md', 'services/job-tracker/*/README.md', 'shared/README.md'], {
  cwd: packageRoot,
}).map((name): [string, string] => [withSlashes(name), readPage(name)]);

describe.each([...pages, ...readmes])('%s', (name, text) => {
  it('links to files and headings that exist', () => {
    expect(deadLinks(name, text)).toEqual([]);
  });

  it('names files and folders that exist, by the end of their paths', () => {
    const named = filesNamedIn(text);
    const users = new Set([
      'report.py',
      'runners.mjs',
      './runners.mjs',
      'client.mjs',
      './data/',
      'stubs/',
      'identity.json',
    ]);
    const unknown = named.filter((name) => !users.has(name) && !withSlash.some((entry) => entry.endsWith(`/${name}`)));
    expect(unknown).toEqual([]);
  });

  it('names files in its commands that exist', () => {
    const named = all(text, /(?<![\w/])((?:deploy|proto|services|shared|test)\/[\w./-]*\w\.\w+)/g);
    expect(named.filter((name) => !entries.includes(name))).toEqual([]);
  });
});

describe('the tables that follow from the code', () => {
  it('all exist, each once', () => {
    expect(pageNames.flatMap((name) => tablesIn(readPage(name))).toSorted()).toEqual([...tables.keys()].toSorted());
  });

  it.each(pageNames)('equal what the code says in %s; after a change: npm run docs', (name) => {
    expect(readPage(name)).toBe(withTables(readPage(name)));
  });
});

it('the schema for the files of lts apply is that of the contract; after a change: npm run docs', () => {
  expect(read(schemaFile)).toBe(definitionsSchema());
});

describe('the states in docs/guides/concepts.md', () => {
  it('are those of the code', () => {
    const section = /^## States of a run$([\s\S]*?)^##/m.exec(readPage('docs/guides/concepts.md'))?.[1] ?? '';
    expect(all(section, /^\| ([A-Z]+) \|/gm).toSorted()).toEqual(runStates.toSorted());
  });
});

describe('the measured figures', () => {
  it('stand in docs/reference/benchmarks.md, of which README.md repeats at most five ratios', () => {
    const section = /^## Speed$([\s\S]*?)^##/m.exec(readPage('README.md'))?.[1] ?? '';
    expect(section).toContain('(docs/reference/benchmarks.md)');
    const ratio = /([\d.]+ \([\d.]+ to [\d.]+\))/g;
    const [ratios, measured] = [all(section, ratio), all(readPage('docs/reference/benchmarks.md'), ratio)];
    expect(measured).toEqual(expect.arrayContaining(ratios));
    expect(ratios.length).toBeLessThanOrEqual(5);
    expect(section.replaceAll(ratio, '')).not.toMatch(/\d/);
  });
});

describe('the examples', () => {
  // test/features/getting-started/examples.main.test.ts runs them.
  const runnable = ['sh', 'js', 'python'];
  const files = ['js', 'python', 'json', 'csv', 'yaml'];

  it('are run, or have the reason above them: <!-- not run: why -->', () => {
    expect(allBlocks.length).toBeGreaterThan(30);
    const silent = allBlocks.filter(
      ({ language, file, notRun }) =>
        notRun === undefined &&
        !pictures.includes(language) &&
        !(files.includes(language) ? file !== undefined : runnable.includes(language)),
    );
    expect(silent.map(({ page, line, language }) => `${page}:${line} ${language}`)).toEqual([]);
  });

  it('have no comments in commands, since the default shell of macOS passes them on as arguments', () => {
    const commented = allBlocks.filter(({ language, text }) => language === 'sh' && /(^|\s)#\s/m.test(text));
    expect(commented.map(({ page, line }) => `${page}:${line}`)).toEqual([]);
  });
});

describe('the commands in the pages', () => {
  it('are commands of lts', () => {
    const used = all(everything, /(?:^|`)(?:npx )?lts ([a-z-]+(?: [a-z][a-z-]*)?)/gm);
    expect(used.length).toBeGreaterThan(30);
    const known = new Set([
      ...clientCommands.map(({ path }) => path.join(' ')),
      ...storeCommands.map(({ name }) => `store ${name}`),
      ...serviceCommands.map(({ name }) => name),
      'config',
      'test-server',
    ]);
    const unknown = used.filter((command) => !known.has(command) && !known.has(command.split(' ')[0] ?? ''));
    expect(unknown).toEqual([]);
  });

  it('are scripts of package.json', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    const used = all(everything, /npm run ([a-z:]+)/g);
    expect(used.length).toBeGreaterThan(3);
    expect(used.filter((script) => scripts[script] === undefined)).toEqual([]);
  });
});

describe('the state machine in ARCHITECTURE.md', () => {
  it('is that of the code', () => {
    const diagram = /```mermaid\nstateDiagram-v2\n([\s\S]*?)```/.exec(readPage('ARCHITECTURE.md'))?.[1] ?? '';
    const drawn = [...diagram.matchAll(/^ *([A-Z]+) --> ([A-Z]+)/gm)].map(([, from, to]) => `${from} ${to}`);
    const coded = runStates.flatMap((from) =>
      runStates.filter((to) => mayFollow(from, to)).map((to) => `${from} ${to}`),
    );
    expect(drawn.toSorted()).toEqual(coded.toSorted());
  });
});
