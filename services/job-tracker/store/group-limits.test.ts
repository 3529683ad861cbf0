import { expect, it } from 'vitest';
import { pausedLimit, splitPause } from './group-limits.ts';

it.each([undefined, 0, 1, 2_147_483_647])('a paused group remembers its limit of %s', (maxRunning) => {
  const paused = pausedLimit(maxRunning);
  expect(paused).toBeLessThan(-1);
  expect(splitPause({ maxRunning: paused })).toEqual({ isPaused: true, maxRunning });
  expect(splitPause({ maxRunning })).toEqual({ isPaused: false, maxRunning });
});
