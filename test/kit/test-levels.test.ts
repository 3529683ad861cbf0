// System parts: none.
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { ciFiles, filesOf, filterOf, levelOf, longFiles, shortFiles, sliceOf } from './test-levels.ts';

const [short, long] = [shortFiles(packageRoot), longFiles(packageRoot)];

it.each([
  ['services/cli/main.test.ts', 'unit'],
  ['test/features/keys/long.test.ts', 'unit'],
  ['test/features/keys/a.main.test.ts', 'main'],
  ['test/features/keys/a.system.test.ts', 'system'],
  ['test/features/keys/a.long.test.ts', 'long'],
])('gives %s the level %s', (file, level) => {
  expect(levelOf(file)).toBe(level);
});

it('has every main path in the short run, so none needs a system part', () => {
  const mainPaths = filesOf(packageRoot, ['main']);
  expect(mainPaths.length).toBeGreaterThan(0);
  expect(mainPaths.filter((file) => !short.includes(file))).toEqual([]);
});

it('chooses no other file by the filters of the short run', () => {
  expect(ciFiles(packageRoot).filter((file) => short.some((each) => file.includes(filterOf(each))))).toEqual(short);
});

it('runs a file at full size if it or one of its imports has two sizes', () => {
  expect(long).toContain('test/simulation/failure-handlers.system.test.ts');
  expect(long).toContain('test/conformance/store/postgres.system.test.ts');
  expect(long).not.toContain('test/kit/test-levels.test.ts');
});

it('puts each long file into exactly one slice', () => {
  const slices = [1, 2, 3, 4, 5, 6, 7, 8].flatMap((k) => sliceOf(long, `${k}/8`) ?? []);
  expect(slices.toSorted()).toEqual(long);
});

it.each(['0/8', '9/8', '1', '1/0', 'a/b', '1/100000'])('has no slice %s', (slice) => {
  expect(sliceOf(long, slice)).toBeUndefined();
});
