import { expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { Execution } from '../queue/owned-groups.ts';
import { GroupWorkers } from './group-workers.ts';
import type { Worker } from './worker.ts';

/** A group of idle workers of eight slots that has just ended this many jobs of the type `light`. */
async function groupAfter(workerCount: number, ends: number) {
  const clock = new VirtualClock();
  const group = new GroupWorkers(clock);
  for (let i = 0; i < workerCount; i++)
    group.add({
      types: new Set(),
      declared: new Map(),
      runsEveryType: true,
      offer: new Map(),
      credits: 8,
    } as unknown as Worker);
  for (let i = 0; i < ends; i++) group.passed({ id: `run-${i}`, type: 'light' } as Execution);
  await clock.advance(200);
  const workersFor = (type: string, jobs: number): number =>
    new Set(Array.from({ length: jobs }, () => group.take({ type, policy: {} })?.worker)).size;
  return { clock, workersFor };
}

it('gives a worker of a large group as many jobs in a row as each has just ended', async () => {
  const { workersFor } = await groupAfter(40, 160);
  expect(workersFor('light', 40)).toBe(10);
});

it('spreads the jobs of another type over all workers meanwhile', async () => {
  const { workersFor } = await groupAfter(40, 160);
  expect(workersFor('heavy', 40)).toBe(40);
});

it('spreads jobs of which a worker has ended no more than one', async () => {
  const { workersFor } = await groupAfter(40, 40);
  expect(workersFor('light', 40)).toBe(40);
});

it('spreads jobs again after a quiet moment', async () => {
  const { clock, workersFor } = await groupAfter(40, 160);
  await clock.advance(400);
  expect(workersFor('light', 40)).toBe(40);
});

it('always spreads the jobs of a small group', async () => {
  const { workersFor } = await groupAfter(4, 1_000);
  expect(workersFor('light', 4)).toBe(4);
});
