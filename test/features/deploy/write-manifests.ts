// `npm run manifests`: writes the files of deploy/ that are generated from the chart. Needs Helm.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { generatedFiles } from './chart.ts';

for (const [name, text] of Object.entries(generatedFiles())) writeFileSync(join(packageRoot, 'deploy', name), text);
