// Lets node-gyp compile SQLite with the headers of the running Node.js, which it would otherwise download. As a
// program, prints the value for npm_config_nodedir, or nothing.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const prefix = join(process.execPath, '../..');

export const nodeDir =
  process.env.npm_config_nodedir || (existsSync(join(prefix, 'include/node/common.gypi')) ? prefix : undefined);

if (process.argv[1] === fileURLToPath(import.meta.url)) process.stdout.write(nodeDir ?? '');
