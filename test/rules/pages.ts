import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { withSlashes } from '../kit/slashes.ts';
import { linksIn, prose, slug } from './markdown.ts';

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

/** Returns the releases of the changelog that a text names outside of its blocks of code and the name of the packed file. */
export function releasesIn(text: string): string[] {
  const releases = new Set(readPage('CHANGELOG.md').match(/(?<=^## )[\d.]+/gm));
  return (
    prose(text)
      .replaceAll(/[\d.]+\.tgz/g, '')
      .match(/\d+(\.\d+)+/g) ?? []
  ).filter((each) => releases.has(each));
}

/** Returns the links of a page that lead to no file or no heading. `unwritten` has pages that are not on disk, by their paths. */
export function deadLinks(name: string, text: string, unwritten: ReadonlyMap<string, string> = new Map()): string[] {
  return linksIn(text).filter((link) => {
    const [file = '', anchor] = link.split('#');
    const path = file === '' ? name : posix.join(posix.dirname(name), file);
    if (!unwritten.has(path) && !existsSync(join(packageRoot, path))) return true;
    if (anchor === undefined) return false;
    const headings = (unwritten.get(path) ?? readPage(path)).match(/(?<=^#+ ).+$/gm) ?? [];
    return !headings.some((heading) => slug(heading) === anchor);
  });
}
