import { expect, it } from 'vitest';
import { Clashes } from './commit.ts';
import type { OutcomeRow } from './outcomes.ts';

const row = (kind: OutcomeRow['kind']): OutcomeRow => ({ kind, ord: 1 }) as OutcomeRow;

it('expects clashes for a while after one, and then no more', () => {
  const clashes = new Clashes();
  clashes.record([row('admitted'), row('setEach'), row('cancelled')]);
  expect(clashes.areLikely).toBe(false);
  for (const kind of ['admittedBeside', 'duplicate', 'otherType', 'repeated'] as const) {
    clashes.record([row('admitted'), row(kind)]);
    expect(clashes.areLikely).toBe(true);
    for (let commit = 0; commit < 100; commit++) clashes.record([row('admitted')]);
    expect(clashes.areLikely).toBe(false);
  }
});
