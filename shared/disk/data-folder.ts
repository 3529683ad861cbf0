import { writeFileSync } from 'node:fs';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { makePrivateFolder } from './private-files.ts';

/**
 * Creates the data folder if it is missing. Inside the folder where the process was started, often a user's project, it
 * gets a .gitignore, because services use `./data` by default. An existing folder stays as it is. Never throws: the
 * code that uses the folder reports its problems.
 */
export function makeDataFolder(dataDir: string, startedIn = process.cwd()): void {
  try {
    const folder = resolve(startedIn, dataDir);
    const path = relative(startedIn, folder);
    const isWithin = path !== '' && path.split(sep)[0] !== '..' && !isAbsolute(path);
    if (makePrivateFolder(folder) !== undefined && isWithin)
      writeFileSync(join(folder, '.gitignore'), '# Made by lts, with all that is here: its data.\n*\n');
  } catch {
    // The code that uses the folder reports the problem.
  }
}
