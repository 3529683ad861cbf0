import { expect, it } from 'vitest';
import { timeSlices } from './time-slices.ts';

it('lets other work run once in each 20 ms of a loop', async () => {
  let now = 0;
  const pauses: number[] = [];
  const giveWay = timeSlices({
    monotonic: () => now,
    soon: (work) => {
      pauses.push(now);
      work();
    },
  });
  for (; now < 50; now += 7) await giveWay();
  expect(pauses).toEqual([21, 42]);
});
