// The `prepare` script of npm. It builds after `npm ci` here, before packing, and when another project installs this
// folder or a git address. Never calls ensure-built.mjs, which runs `npm ci` under a lock that this script would wait for.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { build, canBuild, isBuilt, npmCommand, root } from './build.mjs';

/** Whether npm works for another project, which has this folder as a dependency. */
function isDependency() {
  const path = relative(root, process.env.INIT_CWD ?? root);
  return path.startsWith('..') || isAbsolute(path);
}

/** Installs the dependencies, which npm omits when it packs or links a folder. The `prepare` of that install then builds. */
function installAll() {
  const [command, first] = npmCommand();
  // Overrides the options that the outer npm passes down in the environment.
  const args = ['ci', '--no-audit', '--no-fund', '--include=dev', '--no-global', '--no-dry-run', '--no-install-links'];
  const env = { ...process.env, INIT_CWD: root };
  return spawnSync(command, [...first, ...args], { cwd: root, env, stdio: ['ignore', 2, 2] }).status === 0;
}

function prepare() {
  const hasSources = ['services', 'shared', 'proto', 'tsconfig.json'].every((name) => existsSync(join(root, name)));
  if (!hasSources || isBuilt()) return true;
  if (canBuild()) return build();
  if (process.env.npm_command === 'pack') return installAll();
  return !isDependency() || existsSync(join(root, 'dist/services/cli/main.js')) || installAll();
}

if (!prepare()) {
  process.stderr.write('light-task-scheduler could not be built; the reason is above.\n');
  process.exitCode = 1;
}
