// System parts: none.
import { cpSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { version } from '../../../shared/version.ts';
import { runTool } from '../deploy/tools/run-tool.ts';
import { testFolder } from '../deploy/tools/test-folder.ts';
import { installCommands } from './install-steps.ts';

/** Makes a project that has the package with these further files, and without any output of the build. */
function projectWith(...files: string[]): { cwd: string; installed: string } {
  const cwd = realpathSync(testFolder());
  const installed = join(cwd, 'node_modules/light-task-scheduler');
  const filter = (path: string): boolean => !/entries.(built|package\.json)/.test(path);
  for (const name of ['package.json', 'deploy/entries', ...files])
    cpSync(join(packageRoot, name), join(installed, name), { recursive: true, filter });
  return { cwd, installed };
}

it.each(['client', 'worker', 'job-type', 'testing', 'embedded'])(
  'a clone that is not built says so at the import of each name of %s',
  async (library) => {
    const { cwd, installed } = projectWith('deploy/build.mjs');
    const name = `light-task-scheduler/${library}`;
    const names = await runTool(process.execPath, ['-p', `Object.keys(require('${name}')).join()`]);
    const message = `Error: light-task-scheduler is not built. Run \`npm ci\` in ${installed}.`;
    for (const input of [`import { ${names} } from '${name}';`, `require('${name}');`])
      await expect(runTool(process.execPath, [], { cwd, input })).rejects.toThrow(message);
  },
);

it('the command of a package that was packed without a build says how to get a whole one', async () => {
  const { installed } = projectWith();
  await expect(runTool(join(installed, 'deploy/entries/lts.js'), ['--version'])).rejects.toThrow(
    /light-task-scheduler is not built\..*Run `npm pack` in a clone/,
  );
});

it.each(['deploy/entries/lts.js', 'dist/services/cli/main.js'])('%s runs in a built clone', async (file) => {
  expect(await runTool(join(packageRoot, file), ['--version'])).toBe(`${version}\n`);
});

it.each(['npm', 'pnpm', 'Yarn', 'Yarn 1'])('Getting started names the file of this version for %s', (manager) => {
  expect(installCommands(manager)).toContain(`./light-task-scheduler-${version}.tgz`);
});
