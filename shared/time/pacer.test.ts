import { expect, it } from 'vitest';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { Pacer } from './pacer.ts';

it('lets a burst pass, then one action per interval, and a burst again after a pause', async () => {
  const clock = new VirtualClock();
  const times: number[] = [];
  const act = (): void => {
    if (pacer.allows()) times.push(clock.monotonic());
  };
  const pacer = new Pacer(clock, 50, act);
  for (let i = 0; i < 120; i++, await clock.advance(1)) act();
  await clock.advance(40);
  expect(times.splice(0)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 50, 100, 150]);
  expect(pacer.isIdle).toBe(false);
  await clock.advance(500);
  expect(pacer.isIdle).toBe(true);
  for (let i = 0; i < 11; i++) act();
  expect(times).toHaveLength(10);
});
