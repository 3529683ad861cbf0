import { expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { RepairLocks } from './repair-locks.ts';

/** Returns the starts of holders that each fail after 10 ms. A list is a filter that locks these tasks in turn. */
async function startsOf(...holders: (string | string[])[]): Promise<number[]> {
  const [locks, clock] = [new RepairLocks(), new VirtualClock()];
  const [began, starts] = [clock.now(), [] as number[]];
  for (const [i, tasks] of holders.entries()) {
    const work = async (): Promise<void> => {
      starts[i] = clock.now() - began;
      await clock.sleep(10);
      throw new Error('refused');
    };
    const held = Array.isArray(tasks)
      ? locks.runForFilter({ nodeGroup: 'g', taskId: '' }, async (lock) => {
          for (const task of tasks) await lock(task);
          return work();
        })
      : locks.run({ nodeGroup: 'g', taskId: tasks }, work);
    held.catch(() => undefined);
    await clock.advance(0);
  }
  await clock.advance(100);
  return starts;
}

it('orders the holders of one task, also after a failure', async () => {
  expect(await startsOf('a', 'b', 'a', 'a')).toEqual([0, 0, 10, 20]);
});

it('lets a filter hold up only the tasks that it has found', async () => {
  expect(await startsOf('a', ['b', 'a', 'b'], 'b', 'c')).toEqual([0, 10, 20, 0]);
});

it('has no deadlock of filters that lock in opposite orders', async () => {
  expect(await startsOf('c', ['a', 'c', 'b'], ['b', 'a'])).toEqual([0, 10, 20]);
});
