import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { shellWord } from '../../shared/text/shell-word.ts';

/** Returns the path of a program that runs the `lts` of this checkout, as a value for LTS_BIN. */
export function ltsLauncher(): string {
  const path = join(packageRoot, 'dist/lts');
  const words = [process.execPath, join(packageRoot, 'dist/services/cli/main.js')].map((word) => shellWord(word));
  // Other test files may be running the program.
  const draft = `${path}.${process.pid}`;
  writeFileSync(draft, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
  renameSync(draft, path);
  return path;
}
