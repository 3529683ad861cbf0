import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { InstanceRow } from '../../store/status-store.ts';
import { type ReadPage, RerunOrder, tokenForm } from './rerun-order.ts';

it('yields each run once and oldest first, wherever a call ends, and none that arrives meanwhile', async () => {
  const small = fc.integer({ min: 1, max: 7 });
  const runs = fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(runs, small, small, small, async (given, scanned, max, perCall) => {
      const stored = given.toSorted((a, b) => b - a);
      const read: ReadPage = async (before = (stored[0] ?? 0) + 1) => ({
        rows: stored.filter((seq) => seq < before && seq >= before - scanned).map((seq) => ({ seq }) as InstanceRow),
        nextBefore: before > scanned ? before - scanned : undefined,
      });
      const got: number[] = [];
      let token = '';
      do {
        const order = new RerunOrder(read, token);
        for (let i = 0; i < perCall; i++)
          for (const { seq } of await order.next(max)) stored.unshift(100 + got.push(seq));
        token = order.token;
        expect(token).toMatch(tokenForm);
      } while (token !== '');
      expect(got).toEqual(given.toSorted((a, b) => a - b));
    }),
  );
});
