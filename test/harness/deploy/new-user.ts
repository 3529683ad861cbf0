import { chmodSync, existsSync, mkdtempSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { npmEnv } from './outside-project.ts';

/** The standard utilities of a shell that git and the scripts in the tests use. */
const utilities =
  'base64 basename cat cmp env fold getent head id ls mkfifo rm sed seq setpriv setsid sleep touch tr true uname wc';
const programs = ['node', 'npm', 'npx', 'git', 'sh', 'bash', ...utilities.split(' ')];

/** Variables that npm and the test runner have set for the present run. */
const ofThisRun = /^(npm_(?!config_registry$)|VITEST|TESTS?_|INIT_CWD$|NODE_ENV$|CI$)/;

/**
 * Returns the environment of a user who has no Python, make or compiler. Its PATH has `firstFolders`, and a new folder
 * in `parent` with links to the programs above.
 */
export function newUserEnv(parent: string, ...firstFolders: string[]): NodeJS.ProcessEnv {
  const bin = mkdtempSync(join(parent, 'bin-'));
  // Some tests run scripts as another user.
  for (const folder of [parent, bin]) chmodSync(folder, 0o755);
  const places = process.env['PATH']?.split(delimiter) ?? [];
  for (const name of programs) {
    const program = places.map((place) => join(place, name)).find((path) => existsSync(path));
    if (program === undefined) throw new Error(`${name} is not on the PATH`);
    symlinkSync(program, join(bin, name));
  }
  const kept = Object.entries(npmEnv).filter(([name]) => !ofThisRun.test(name));
  return { ...Object.fromEntries(kept), PATH: [...firstFolders, bin].join(delimiter) };
}
