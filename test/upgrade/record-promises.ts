// Adds the names that users of a release rely on to those of former ones: see fixtures/README.md.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { packageRoot } from '../../shared/package-root.js';
import { factsOf } from './promises-of.js';
import { readFacts, writeFacts } from './promises.js';

const [root] = process.argv.slice(2);
if (root === undefined) {
  process.stderr.write('usage: node dist/test/upgrade/record-promises.js CHECKOUT\n');
  process.exit(2);
}
const file = join(packageRoot, 'test/upgrade/fixtures/promises.txt');
const facts = readFacts(readFileSync(file, 'utf8'));
for (const [subject, names] of Object.entries(await factsOf(resolve(root))))
  facts[subject] = [...new Set([...(facts[subject] ?? []), ...names])];
writeFileSync(file, writeFacts(facts));
