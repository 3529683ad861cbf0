import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

function findRoot(): string {
  const here = dirname(fileURLToPath(import.meta.url));
  let folder = here;
  while (!existsSync(join(folder, 'package.json'))) {
    if (folder === dirname(folder))
      throw new Error(`no package.json above ${here}: keep it, with proto/, beside what was built`);
    folder = dirname(folder);
  }
  return folder;
}

/** The root folder of this package, with proto/ and package.json, also when installed from npm. */
export const packageRoot = findRoot();
