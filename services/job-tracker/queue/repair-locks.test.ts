import { expect, it } from 'vitest';
import { VirtualClock } from '../../../test/kit/virtual-clock.js';
import { RepairLocks } from './repair-locks.js';

it('orders the holders of a task and of its group, also after a failure, and lets others overlap', async () => {
  const [locks, clock] = [new RepairLocks(), new VirtualClock()];
  const [began, starts] = [clock.now(), [] as number[]];
  const holders = ['g/a', 'g/b', 'g/a', 'g/', 'g/c', 'h/a'].map((name, i) => {
    const [nodeGroup = '', taskId = ''] = name.split('/');
    return locks.run({ nodeGroup, taskId }, async () => {
      starts[i] = clock.now() - began;
      await clock.sleep(10);
      throw new Error('refused');
    });
  });
  await Promise.all([Promise.allSettled(holders), clock.advance(100)]);
  expect(starts).toEqual([0, 0, 10, 20, 30, 0]);
});
