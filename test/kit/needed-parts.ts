// Finds the test files that need system parts. Like system-parts.ts, vitest's configuration loads it from the source.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { howToGet, type PartName, partNames, systemParts } from './system-parts.js';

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

/** Returns the declared parts of a test file, or else all that it and its imports from test/ ask `systemPart` for. */
export function neededParts(root: string, file: string): PartName[] {
  const sources = new Set([join(root, file)]);
  const names: string[] = [];
  for (const path of sources) {
    const text = readFileSync(path, 'utf8');
    for (const [, name = ''] of text.matchAll(/\bsystemPart\('(\w+)'\)/g)) names.push(name);
    for (const [, specifier] of text.matchAll(/^import (?!type )[^;]*?'(\.[^']*)\.js';/gm)) {
      const imported = join(dirname(path), `${specifier}.ts`);
      if (imported.startsWith(join(root, 'test/')) && existsSync(imported)) sources.add(imported);
    }
  }
  return declaredParts(join(root, file)) ?? checked(names, file);
}

/** Lists the test files of `npm test` by their path from the root. */
export function testFiles(root: string): string[] {
  return ['services', 'shared', 'test']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
    )
    .filter((path) => path.endsWith('.test.ts') && !path.endsWith('.long.test.ts'))
    .toSorted();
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
