// System parts: none.
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { withSlashes } from '../kit/slashes.ts';
import { mutants } from '../mutations/mutants.ts';

/** Returns the source of a file, which may be a compiled one. */
const sourceOf = (path: string): string => path.replace(/^dist\/(.*)\.js$/, '$1.ts');

/** Asks vitest for the files of all its projects, and returns their sources. */
async function listedFiles(): Promise<{ project: string; source: string }[]> {
  const vitest = ['node_modules/vitest/vitest.mjs', 'list', '--config', 'test/vitest.config.mjs'];
  const options = { cwd: packageRoot, env: { ...process.env, TEST_FILTERS: '[]' } };
  const { stdout } = await promisify(execFile)(process.execPath, [...vitest, '--filesOnly', '--json'], options);
  return (JSON.parse(stdout) as { file: string; projectName: string }[]).map(({ file, projectName }) => ({
    project: projectName,
    source: sourceOf(withSlashes(relative(packageRoot, file))),
  }));
}

const listed = await listedFiles();

it('`npm test -- --all` runs each test file once, except the long ones, which the project long has', () => {
  const onDisk = ['services', 'shared', 'test']
    .flatMap((folder) =>
      readdirSync(join(packageRoot, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
    )
    .map(withSlashes)
    .filter((path) => /\.test\.\w+$/.test(path));
  const run = listed.filter(({ project, source }) => project !== 'long' || source.endsWith('.long.test.ts'));
  expect(run.map(({ source }) => source).toSorted()).toEqual(onDisk.toSorted());
  expect(run.filter(({ project, source }) => project !== 'long' && source.endsWith('.long.test.ts'))).toEqual([]);
});

it('the test that catches a mutant is in the project that the mutant names', () => {
  const withoutTest = mutants.filter(
    ({ proof }) =>
      !listed.some(({ project, source }) => project === proof.project && source.includes(sourceOf(proof.test))),
  );
  expect(withoutTest.map(({ proof }) => proof)).toEqual([]);
});
