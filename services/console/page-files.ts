import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The files of Vite's build, by the path of their source. */
type Manifest = Record<string, { file: string; imports?: string[]; css?: string[] } | undefined>;

/** The lists that load on demand, by the pattern of their address. People often open these by a link. */
const lists: readonly (readonly [RegExp, string])[] = [
  [/^runs\/?$/, 'pages/runs.tsx'],
  [/^failures\/?$/, 'pages/failures.tsx'],
  [/^types(\/|$)/, 'pages/types.tsx'],
];

/** Returns the source of the list at an address. Empty for any other page. */
export function listSourceOf(path: string): string {
  return lists.find(([pattern]) => pattern.test(path))?.[1] ?? '';
}

/** Returns the links that preload the scripts and styles of a source, unless the document names them already. */
export function preloadLinks(folder: string, source: string, document: string): string[] {
  const manifest = JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8')) as Manifest;
  const needed = new Set([source]);
  const links: string[] = [];
  for (const name of needed) {
    const chunk = manifest[name];
    if (chunk === undefined || document.includes(chunk.file)) continue;
    links.push(`<link rel="modulepreload" href="./${chunk.file}" />`);
    for (const style of chunk.css ?? []) links.push(`<link rel="preload" href="./${style}" as="style" crossorigin />`);
    for (const each of chunk.imports ?? []) needed.add(each);
  }
  return links;
}
