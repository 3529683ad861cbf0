import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { withSlashes } from '../kit/slashes.ts';

/** Every page of the documentation, by its path from the root of the repository, in reading order. */
export const pageNames: readonly string[] = [
  'README.md',
  ...readdirSync(join(packageRoot, 'docs'), { recursive: true, encoding: 'utf8' })
    .map(withSlashes)
    .filter((name) => name.endsWith('.md') && !name.startsWith('site/'))
    .toSorted()
    .map((name) => `docs/${name}`),
  'CONTRIBUTING.md',
  'ARCHITECTURE.md',
  'SECURITY.md',
];

export const readPage = (name: string): string => readFileSync(join(packageRoot, name), 'utf8');
