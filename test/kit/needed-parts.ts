// Finds the test files that need system parts. Like system-parts.ts, vitest's configuration loads it from the source.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { howToGet, type PartName, partNames, systemParts } from './system-parts.ts';

function checked(names: string[], file: string): PartName[] {
  const unknown = names.find((name) => !Object.hasOwn(systemParts, name));
  if (unknown !== undefined) throw new Error(`${file}: there is no system part ${unknown}`);
  return partNames.filter((name) => names.includes(name));
}

/**
 * Returns the parts in a line such as `// System parts: java, zookeeper.` or `// System parts: none.`, by which a test
 * file says that `npm test` uses fewer than its imports could. `systemPart` refuses all others to that file.
 */
export function declaredParts(file: string): PartName[] | undefined {
  const list = /^\/\/ System parts: (.*)\.$/m.exec(readFileSync(file, 'utf8'))?.[1];
  return list === undefined ? undefined : checked(list === 'none' ? [] : list.split(', '), file);
}

/** Returns the texts of a test file and of all that it imports from test/, by their absolute paths. */
export function sourcesOf(root: string, file: string): Map<string, string> {
  const sources = new Map([[join(root, file), readFileSync(join(root, file), 'utf8')]]);
  for (const [path, text] of sources) {
    for (const [, specifier = ''] of text.matchAll(/^import (?!type )[^;]*?'(\.[^']*\.ts)';/gm)) {
      const imported = join(dirname(path), specifier);
      if (!sources.has(imported) && imported.startsWith(join(root, 'test/')) && existsSync(imported))
        sources.set(imported, readFileSync(imported, 'utf8'));
    }
  }
  return sources;
}

/** Returns the declared parts of a test file, or else all that it and its imports from test/ ask `systemPart` for. */
export function neededParts(root: string, file: string): PartName[] {
  const names = [...sourcesOf(root, file).values()].flatMap((text) =>
    Array.from(text.matchAll(/\bsystemPart\('(\w+)'\)/g), ([, name = '']) => name),
  );
  return declaredParts(join(root, file)) ?? checked(names, file);
}

/** Returns the missing parts of each file that has some. */
export function missingByFile(
  root: string,
  files: readonly string[],
  isThere: (name: PartName) => boolean,
): Map<string, PartName[]> {
  const needs = files.map((file) => [file, neededParts(root, file)] as const);
  const missing = [...new Set(needs.flatMap(([, parts]) => parts))].filter((name) => !isThere(name));
  return new Map(
    needs
      .map(([file, parts]) => [file, parts.filter((name) => missing.includes(name))] as const)
      .filter(([, parts]) => parts.length > 0),
  );
}

/** Names the files that cannot run, and says how to get each part. */
export function describeMissing(missing: ReadonlyMap<string, PartName[]>): string {
  const parts = partNames.filter((name) => [...missing.values()].flat().includes(name));
  return [
    ...[...missing].map(([file, names]) => `  ${file} needs ${names.join(', ')}`),
    'To get the missing parts:',
    ...parts.map((name) => `  ${name} (${systemParts[name].title}): ${howToGet(name)}`),
  ].join('\n');
}
