// `npm run docs`: writes the tables and pages of the documentation that follow from the code.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { definitionsSchema, schemaFile } from './definitions-schema.ts';
import { withTables } from './doc-tables.ts';
import { libraryPages } from './library-pages.ts';
import { pageNames } from './pages.ts';

for (const name of pageNames) {
  const path = join(packageRoot, name);
  const before = readFileSync(path, 'utf8');
  const after = withTables(before);
  if (after !== before) writeFileSync(path, after);
}

writeFileSync(join(packageRoot, schemaFile), definitionsSchema());
const [indexName, indexText] = libraryPages().index;
writeFileSync(join(packageRoot, indexName), indexText);
