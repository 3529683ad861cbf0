import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { protocol } from '../../shared/protocol.ts';

// The library for Node.js imports the number.
it.each([
  ['clients/python/light_task_scheduler/_version.py', `\nPROTOCOL = ${protocol}\n`],
  ['clients/go/protocol.go', `\nconst protocol = ${protocol}\n`],
  ['clients/java/core/src/main/java/lts/Protocol.java', ` int NUMBER = ${protocol};`],
])('%s has the number of the protocol', (file, line) => {
  expect(readFileSync(join(packageRoot, file), 'utf8')).toContain(line);
});
