// System parts: none.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { filesForOtherSystems } from './needed-system.ts';
import { shortFiles } from './test-levels.ts';

const files = shortFiles(packageRoot).filter((file) => file !== 'test/kit/needed-system.test.ts');

it('leaves out nothing on Linux', () => {
  expect(filesForOtherSystems(packageRoot, files, 'linux').size).toBe(0);
});

it.each([
  ['darwin', /\bsetsid |['`]\/proc\/|= '127\.0\.0\.2'/],
  ['win32', /'mkfifo'|Sync\('sh'|kill\('SIG(?!KILL)|\/run-script\.js'|\/service-process\.js'/],
])('on %s, leaves out each file of the short run that matches %s', (platform, pattern) => {
  const matching = files.filter((file) => pattern.test(readFileSync(join(packageRoot, file), 'utf8')));
  const leftOut = filesForOtherSystems(packageRoot, matching, platform);
  expect(matching.length).toBeGreaterThan(0);
  expect(matching.filter((file) => !leftOut.has(file))).toEqual([]);
});

it.each([
  ['darwin', /1 of 2 test files:\n {2}shared\/grpc\/options\.test\.ts needs Linux: .*\n$/, []],
  [
    'win32',
    /2 of 3 test files:\n.*why-full\.test\.ts needs Linux or macOS: .*\n.*options\.test\.ts.*\n$/,
    ['shared/disk/why-full.'],
  ],
])('on %s with CI=true, a run passes and names the files that it has left out', (platform, lastLines, more) => {
  const chosen = ['shared/disk/data-folder.', 'shared/grpc/options.', ...more];
  const settings = { CI: 'true', NO_COLOR: '1', TEST_PLATFORM: platform, TEST_FILTERS: JSON.stringify(chosen) };
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.mjs', '--project', 'unit'];
  const options = { cwd: packageRoot, env: { ...process.env, ...settings }, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [...vitest, ...chosen], options);
  expect({ status, stdout, stderr }).toEqual({
    status: 0,
    stdout: expect.stringMatching(/Test Files {2}1 passed \(1\)/),
    stderr: expect.stringMatching(lastLines),
  });
});
