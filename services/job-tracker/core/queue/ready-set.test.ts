import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ReadyRow } from '../../store/queue-rows.ts';
import { compareReady } from '../../store/ready-key.ts';
import { ReadySet } from './ready-set.ts';

const row = (seq: number, priority = 100, dueAt = 0, type = 'default'): ReadyRow => ({
  seq,
  id: String(seq),
  type,
  priority,
  dueAt,
  scheduledAt: dueAt,
  attempts: 0,
  retryTimes: 0,
  lostTimes: 0,
  policy: { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false },
});

const drain = (set: ReadySet): number[] => {
  const seqs: number[] = [];
  for (let next = set.shift(); next !== undefined; next = set.shift()) seqs.push(next.seq);
  return seqs;
};

describe('ReadySet', () => {
  it('knows the earliest due time over all priorities', async () => {
    const keys = fc.array(fc.tuple(fc.integer({ min: -3, max: 3 }), fc.nat(50)), { maxLength: 30 });
    await fc.assert(
      fc.property(keys, fc.nat(5), (all, taken) => {
        const set = new ReadySet(100, true);
        const rows = all.map(([priority, dueAt], seq) => row(seq, priority, dueAt));
        for (const each of rows) set.insert(each);
        for (let i = 0; i < taken; i++) set.shift();
        const left = rows.toSorted(compareReady).slice(taken);
        expect(set.oldestDueAt()).toBe(left.map(({ dueAt }) => dueAt).toSorted((a, b) => a - b)[0]);
      }),
    );
  });

  it('returns rows by priority, then time, then arrival', () => {
    const set = new ReadySet(10, true);
    for (const each of [row(1, 100, 5), row(2, 10, 9), row(3, 100, 4), row(4, 100, 4), row(5, 10, 9)]) set.insert(each);
    expect(drain(set)).toEqual([2, 5, 3, 4, 1]);
  });

  it('drops its last rows when it is full, and then rejects later arrivals', () => {
    const set = new ReadySet(2, true);
    set.insert(row(1));
    set.insert(row(2));
    set.insert(row(3));
    expect(set.size).toBe(2);
    expect(set.whole).toBe(false);
    set.insert(row(4));
    set.insert(row(5, 1));
    expect(drain(set)).toEqual([5, 1]);
  });

  it('ignores a read that began before a reset', () => {
    const set = new ReadySet(8, false);
    const { generation } = set;
    set.reset();
    set.refill([row(1)], 1, generation);
    expect(set.size).toBe(0);
    expect(set.boundary).toBeUndefined();
  });

  it('ignores a read that began before its last rows were dropped', () => {
    const set = new ReadySet(2, false);
    set.refill([row(5, 2), row(6, 2)], 2, set.generation);
    set.shift();
    set.shift();
    const { generation, boundary } = set;
    for (const seq of [7, 8, 9]) set.insert(row(seq, 1));
    set.refill([row(10, 3)], 2, generation);
    expect([boundary?.seq, set.whole, drain(set)]).toEqual([6, false, [7, 8]]);
  });

  it('returns every row exactly once and in order, whatever stays in the store', async () => {
    const operation = fc.oneof(
      fc.record({
        kind: fc.constant('arrive' as const),
        priority: fc.integer({ min: 0, max: 3 }),
        dueAt: fc.integer({ min: 0, max: 3 }),
      }),
      fc.record({ kind: fc.constant('take' as const) }),
      fc.record({ kind: fc.constant('reset' as const) }),
    );
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 200 }), (operations) => {
        const set = new ReadySet(4, true);
        const stored: ReadyRow[] = [];
        let seq = 0;
        const refill = (): void => {
          while (set.wanted > 0) {
            const { boundary, wanted } = set;
            const found = stored
              .filter((each) => boundary === undefined || compareReady(each, boundary) > 0)
              .sort(compareReady);
            set.refill(found.slice(0, wanted), wanted, set.generation);
          }
        };
        for (const each of operations) {
          if (each.kind === 'arrive') {
            const arrived = row(++seq, each.priority, each.dueAt);
            stored.push(arrived);
            set.insert(arrived);
          } else if (each.kind === 'reset') set.reset();
          else {
            refill();
            const taken = set.shift();
            const first = [...stored].sort(compareReady)[0];
            expect(taken?.seq).toBe(first?.seq);
            if (first !== undefined) stored.splice(stored.indexOf(first), 1);
          }
        }
      }),
    );
  });
});
