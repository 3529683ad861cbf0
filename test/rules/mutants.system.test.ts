import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { mutants } from '../mutations/mutants.ts';

it('the text of each guard that `npm run mutations` removes occurs exactly once in its file', () => {
  const times = ({ file, from }: (typeof mutants)[number]): number =>
    readFileSync(join(packageRoot, file), 'utf8').split(from).length - 1;
  expect(mutants.length).toBeGreaterThan(0);
  expect(mutants.filter((mutant) => times(mutant) !== 1).map(({ guard }) => guard)).toEqual([]);
});
