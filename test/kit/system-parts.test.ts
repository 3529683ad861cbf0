// System parts: none.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { readModules } from '../rules/modules.ts';
import { neededParts } from './needed-parts.ts';
import { findPart, howToGet, partNames, systemPart, variableOf } from './system-parts.ts';

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-parts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

it('finds a part on the PATH, or only in the folder of its variable', () => {
  const [folder, empty] = [folderWith({ nginx: '', 'lib/zookeeper-3.9.3.jar': '' }), folderWith({})];
  expect(findPart('nginx', { PATH: folder })).toBe(join(folder, 'nginx'));
  expect(findPart('zookeeper', { TEST_ZOOKEEPER_DIR: folder })).toBe(join(folder, 'lib/*'));
  expect(partNames.filter((name) => findPart(name, { PATH: folder, [variableOf(name)]: empty }))).toEqual([]);
});

it('says how to get a part with the tools of the system', () => {
  expect(howToGet('postgres', 'dnf', {})).toMatch(/^sudo dnf install postgresql-server .*TEST_POSTGRES_DIR/);
  expect(howToGet('nginx', 'brew', {})).toMatch(/^brew install nginx /);
  expect(howToGet('zookeeper', 'dnf', {})).toMatch(/^unpack a release/);
  expect(howToGet('strace', 'brew', {})).toBe('run the tests on Linux');
});

it('follows imports to the parts of a test file, unless the file declares them', () => {
  const root = folderWith({
    'test/kit.ts': `export const start = () => system${'Part'}('nginx');`,
    'test/helper.ts': "import {\n  start,\n} from './kit.ts';",
    'test/a.test.ts': "import { x } from './helper.ts';",
    'test/b.test.ts': "import type { X } from './helper.ts';",
    'test/c.test.ts': "// System parts: java.\nimport { x } from './helper.ts';",
  });
  expect(['a', 'b', 'c'].map((name) => neededParts(root, `test/${name}.test.ts`))).toEqual([['nginx'], [], ['java']]);
});

it('refuses a part that the file has not declared', () => {
  expect(() => systemPart('nginx')).toThrow('lacks nginx');
});

it('is the only way by which tests start these programs', () => {
  const programs = 'java|initdb|pg_dump|pgbouncer|nginx|haproxy|protoc|systemd-analyze|prlimit|strace|mount|python3';
  const direct = new RegExp(`\\b(spawn|execFile|run)(Sync)?\\(\\s*'(/usr/s?bin/)?(${programs})'`);
  const tests = readModules().filter(({ path }) => /^test\/|\.test\.ts$/.test(path));
  expect(tests.filter(({ source }) => direct.test(source)).map(({ path }) => path)).toEqual([]);
});

it('is listed in CONTRIBUTING.md', () => {
  const page = readFileSync(join(packageRoot, 'CONTRIBUTING.md'), 'utf8');
  expect(partNames.filter((name) => !page.includes(`\`${name.toUpperCase()}\``))).toEqual([]);
});

it.each([
  ['', 0, /Left out[^]*units\.system\.test\.ts needs systemd\nTo get the missing parts:\n {2}systemd .*\n$/],
  ['true', 1, /With CI=true[^]*units\.system\.test\.ts needs systemd/],
])('with CI=%j, a run without a part ends with %i and names it', (CI, code, lastLines) => {
  const chosen = 'test/features/deploy/units.';
  const env = { ...process.env, CI, TEST_SYSTEMD_DIR: folderWith({}), TEST_FILTERS: JSON.stringify([chosen]) };
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.mjs'];
  const options = { cwd: packageRoot, env, encoding: 'utf8' } as const;
  const { status, stderr } = spawnSync(process.execPath, [...vitest, '--project', 'unit', chosen], options);
  expect({ status, stderr }).toEqual({ status: code, stderr: expect.stringMatching(lastLines) });
});
