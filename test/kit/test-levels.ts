// The test files of each level, by their path from the root. Vitest's configuration loads this file from the source.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { neededParts, sourcesOf } from './needed-parts.ts';
import { withSlashes } from './slashes.ts';

/**
 * The level of a test file. Its name ends in `.LEVEL.test.ts`, or only in `.test.ts` for a unit test.
 *
 * - `unit` runs from the source, and all other levels as compiled.
 * - `system` uses a whole scheduler or real servers, and runs in `npm test -- --all`.
 * - `main` is a system test of a main path, which also runs in `npm test`.
 * - `long` runs only in `npm run test:long`.
 */
export type Level = 'unit' | 'main' | 'system' | 'long';

const suffixes: readonly Level[] = ['main', 'system', 'long'];

export function levelOf(file: string): Level {
  return suffixes.find((suffix) => file.endsWith(`.${suffix}.test.ts`)) ?? 'unit';
}

function everyFile(root: string): string[] {
  return ['services', 'shared', 'test']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
        withSlashes(join(folder, name)),
      ),
    )
    .filter((path) => path.endsWith('.test.ts'))
    .toSorted();
}

/** Lists the test files that have one of the levels. */
export function filesOf(root: string, levels: readonly Level[]): string[] {
  return everyFile(root).filter((file) => levels.includes(levelOf(file)));
}

/** Lists the files of `npm test -- --all`. A new file is among them without an entry anywhere. */
export function ciFiles(root: string): string[] {
  return everyFile(root).filter((file) => levelOf(file) !== 'long');
}

/** Lists the files of `npm test`, which need only Node.js. */
export function shortFiles(root: string): string[] {
  return filesOf(root, ['unit', 'main']).filter((file) => neededParts(root, file).length === 0);
}

/** Lists the files of `npm run test:long`: the long ones, and those that have a larger size there. */
export function longFiles(root: string): string[] {
  const hasTwoSizes = (file: string): boolean => sourcesOf(root, file).has(join(root, 'test/kit/sized.ts'));
  return everyFile(root).filter((file) => levelOf(file) === 'long' || hasTwoSizes(file));
}

/** Returns slice K of N for the text "K/N", or undefined for any other text. Neighbouring files go to different slices. */
export function sliceOf(files: readonly string[], slice: string): string[] | undefined {
  const [k = 0, n = 0] = /^(\d+)\/(\d+)$/.exec(slice)?.slice(1).map(Number) ?? [];
  return k >= 1 && k <= n && n <= files.length ? files.filter((_, at) => at % n === k - 1) : undefined;
}

/** Returns the filter for vitest that fits a file both as source and as compiled. */
export const filterOf = (file: string): string => file.replace(/ts$/, '');
