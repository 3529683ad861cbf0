import { expect, it } from 'vitest';
import { History } from './history.ts';
import { MemoryDatabase } from './store/memory-database.ts';

const fencesPerEpoch = 2 ** 32;
const older = { id: 'a', attempt: 1, fence: 7 * fencesPerEpoch + 1 };
const newer = { id: 'b', attempt: 3, fence: 9 * fencesPerEpoch + 1 };

/**
 * Returns the broken promises when a worker first runs the attempt of the newer epoch. The older one was sent by the
 * owner of this epoch.
 */
function runNewerFirst(epochOfOlder: number): number[] {
  const history = new History(1_000, () => true);
  history.taskSent(newer, 11, 0);
  history.taskSent(older, epochOfOlder, 0);
  for (const { id, attempt, fence } of [newer, older]) {
    history.began(id, attempt, fence, 1, false);
    history.ended(id, attempt, 'SUCCESS', 1, false);
  }
  history.check(new MemoryDatabase('sim', 1, '').tables, false);
  return history.violations.map(({ promise }) => promise);
}

it('allows a worker to start attempts of several former owners in any order once a later owner has sent them again', () => {
  expect(runNewerFirst(11)).toEqual([]);
});

it('finds a worker that starts an attempt from the former owner itself after one of a later epoch', () => {
  expect(runNewerFirst(7)).toEqual([3]);
});
