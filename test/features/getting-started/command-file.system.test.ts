// System parts: none.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.js';
import { version } from '../../../shared/version.js';

it('the built command is executable, since npx makes it so only at its first call in a folder', () => {
  const command = join(packageRoot, 'dist/services/cli/main.js');
  expect(execFileSync(command, ['--version'], { encoding: 'utf8' })).toContain(version);
});
