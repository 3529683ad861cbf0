import { expect, it } from 'vitest';
import { isId, newId, timeOfId } from '../../../shared/ids.js';
import { retryIdOf } from './retry-id.js';

it('gives each ended run one id for its retry, of the time at which it ended', () => {
  const runs = Array.from({ length: 1_000 }, (_, i) => ({ id: newId(), endedAt: 1_800_000_000_000 + i }));
  const ids = runs.map(retryIdOf);
  expect(ids.every(isId)).toBe(true);
  expect(ids.map(timeOfId)).toEqual(runs.map(({ endedAt }) => endedAt));
  expect(runs.map(retryIdOf)).toEqual(ids);
  const rests = new Set(ids.map((id) => id.slice(14)));
  expect(rests.size).toBe(1_000);
});
