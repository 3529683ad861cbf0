#!/usr/bin/env node
// The command `lts`. It is no output of the build, because npm links only a command whose file exists, and npx keeps
// that result. In a new clone, it builds first.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

if (!existsSync(join(import.meta.dirname, '../../dist/services/cli/main.js'))) {
  const ensureBuilt = join(import.meta.dirname, '../ensure-built.mjs');
  if (!existsSync(ensureBuilt)) await import('./not-built.js');
  if (spawnSync(process.execPath, [ensureBuilt], { stdio: ['ignore', 2, 2] }).status !== 0) process.exit(1);
}
await import('../../dist/services/cli/main.js');
