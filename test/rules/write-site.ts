// `npm run docs:site`: writes the pages that only the site has. The manual has an index of each.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { contractPage } from './contract-page.ts';
import { optionsPage } from './doc-tables.ts';
import { libraryPages } from './library-pages.ts';

for (const [name, text] of [contractPage(), optionsPage(), ...libraryPages().full])
  writeFileSync(join(packageRoot, name), text);
