import { execFileSync } from 'node:child_process';
import { mkdtempSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { npmEnv } from './outside-project.js';

/** Node.js, git and a shell. The scripts of git need the last three. */
const programs = ['node', 'npm', 'npx', 'sh', 'bash', 'git', 'basename', 'sed', 'uname'];

/** Variables that npm and the test runner have set for the present run. */
const ofThisRun = /^(npm_(?!config_registry$)|VITEST|TESTS?_|INIT_CWD$|NODE_ENV$|CI$)/;

/**
 * Returns the environment of a user who has no Python, make or compiler. Its PATH has `firstFolders`, and a new folder
 * in `parent` with links to the programs above.
 */
export function newUserEnv(parent: string, ...firstFolders: string[]): NodeJS.ProcessEnv {
  const bin = mkdtempSync(join(parent, 'bin-'));
  for (const name of programs) {
    const program = execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim();
    symlinkSync(program, join(bin, name));
  }
  const kept = Object.entries(npmEnv).filter(([name]) => !ofThisRun.test(name));
  return { ...Object.fromEntries(kept), PATH: [...firstFolders, bin].join(delimiter) };
}
