// Follows the manual word for word, with each package manager, and without Python, make or a compiler.
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { version } from '../../../shared/version.ts';
import { newUserEnv } from '../../harness/deploy/new-user.ts';
import { cloneInto, npmEnv, outsideProject } from '../../harness/deploy/outside-project.ts';
import { runTool } from '../deploy/tools/run-tool.ts';
import { testFolder } from '../deploy/tools/test-folder.ts';
import { commandsWith, firstProgram, installCommands } from './install-steps.ts';

const sources = outsideProject();
const tarball = join(sources.folder, `light-task-scheduler-${version}.tgz`);
afterAll(() => sources.remove());

type Shell = (line: string) => Promise<string>;

/** Makes a project with the first program, and a shell in it that has the package manager of this npm package. */
async function newProject(manager: string): Promise<{ folder: string; sh: Shell }> {
  const [folder, tools] = [join(testFolder(), 'shop'), testFolder()];
  writeFileSync(join(tools, 'package.json'), '{}');
  await runTool('npm', ['install', manager], { cwd: tools, env: npmEnv });
  // The cache of Yarn 1 would return an earlier file of the same version.
  const env = { ...newUserEnv(tools, join(tools, 'node_modules/.bin')), YARN_CACHE_FOLDER: join(tools, 'cache') };
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), '{ "name": "shop" }');
  writeFileSync(join(folder, 'hello.mjs'), firstProgram.text);
  return { folder, sh: (line) => runTool('sh', ['-ec', line], { cwd: folder, env }) };
}

function removeInstalled(folder: string): void {
  for (const name of readdirSync(folder))
    if (/^(node_modules|\.pnp\..*|\.yarn|data)$/.test(name)) rmSync(join(folder, name), { recursive: true });
}

describe('the file that npm pack makes in a new clone', () => {
  beforeAll(async () => {
    const cwd = join(sources.folder, 'clone');
    cloneInto(cwd);
    await runTool('npm', ['pack', '--pack-destination', sources.folder], { cwd, env: newUserEnv(sources.folder) });
  }, 1_800_000);

  it.each([
    ['npm@11', 'npm', 'npm ci', 'node', 'npx lts'],
    ['npm@latest', 'npm', 'npm ci', 'node', 'npx lts'],
    ['pnpm@latest', 'pnpm', 'pnpm install --frozen-lockfile', 'node', 'pnpm lts'],
    ['@yarnpkg/cli-dist@latest', 'Yarn', 'yarn install --immutable', 'yarn node', 'yarn lts'],
    ['yarn@1', 'Yarn 1', 'yarn install --frozen-lockfile --ignore-scripts', 'node', 'yarn lts'],
  ])('installs with %s, again from the lock file, and runs', async (manager, row, installFromLock, node, lts) => {
    const { folder, sh } = await newProject(manager);
    cpSync(tarball, join(folder, `light-task-scheduler-${version}.tgz`));
    // npm warns of each install script that the project has neither allowed nor denied.
    expect(await sh(`exec 2>&1; ${installCommands(row)}`)).not.toContain('npm warn');
    expect(await sh(`${node} hello.mjs`)).toBe(firstProgram.output);

    removeInstalled(folder);
    await sh(installFromLock);
    expect(await sh(`${node} hello.mjs`)).toBe(firstProgram.output);
    // Yarn is strict about the dependencies of the packages that make certificates.
    await sh(`${lts} access init --dir access`);
    expect(existsSync(join(folder, 'access/tracker/tls.crt'))).toBe(true);
  });
});

describe.each(['npm@11', 'npm@latest'])('%s', (manager) => {
  it.each([
    ['a clone', 'npm install ../'],
    ['a git URL', 'npm install git+'],
  ])('installs %s, again from the lock file, and runs', async (_source, command) => {
    const { folder, sh } = await newProject(manager);
    const clone = join(folder, '../light-task-scheduler');
    cloneInto(clone);
    await sh(installCommands('npm').replace(/^npm install .*\n/m, ''));
    await sh(commandsWith('docs/operations/install.md', command).replace(/git\+https:\S+/, `git+file://${clone}`));
    expect(await sh('node hello.mjs')).toBe(firstProgram.output);

    removeInstalled(folder);
    await sh('npm ci');
    expect(await sh('node hello.mjs')).toBe(firstProgram.output);
    expect(await sh('npx lts --version')).toBe(`${version}\n`);
  });
});
