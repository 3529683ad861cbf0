import { expect, it } from 'vitest';
import type { Admit } from '../store/transitions.js';
import { withoutUnfairStarts } from './keyed-starts.js';

const start = { worker: { nodeId: 'w', incarnation: 'i' }, fence: 1 };
const admit = (taskId: string, limitKey: string, createdAt: number): Admit =>
  ({ kind: 'admit', nodeGroup: 'g', taskId, priority: 100, dueAt: 0, createdAt, policy: { limitKey }, start }) as Admit;
const keepSlots = (admits: Admit[]): boolean[] =>
  withoutUnfairStarts(admits).map((each) => (each as Admit).start !== undefined);

it('leaves their slots to admits of a key that came together', () => {
  expect(keepSlots([admit('a', 'acme', 0), admit('b', 'acme', 20)])).toEqual([true, true]);
});

it('takes the slots from admits of a key that a stalled store has gathered over seconds, and only from that key', () => {
  const admits = [admit('a', 'acme', 0), admit('b', 'other', 500), admit('c', 'acme', 1_000)];
  expect(keepSlots(admits)).toEqual([false, true, false]);
});
