import { expect, it } from 'vitest';
import { isId, newId, timeOfId } from '../../../shared/ids.ts';
import { rerunIdOf } from './rerun-id.ts';

it('gives each ended run one id for its retry, of the time at which it ended', () => {
  const runs = Array.from({ length: 1_000 }, (_, i) => ({ id: newId(), endedAt: 1_800_000_000_000 + i }));
  const ids = runs.map(rerunIdOf);
  expect(ids.every(isId)).toBe(true);
  expect(ids.map(timeOfId)).toEqual(runs.map(({ endedAt }) => endedAt));
  expect(runs.map(rerunIdOf)).toEqual(ids);
  const rests = new Set(ids.map((id) => id.slice(14)));
  expect(rests.size).toBe(1_000);
});
