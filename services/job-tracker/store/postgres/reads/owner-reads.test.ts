import { expect, it } from 'vitest';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { load } from './owner-reads.ts';
import { PgFailure } from '../pg-errors.ts';

it('loads partitions in parts if all together take too long', async () => {
  const asked = new Set<string>();
  const query = (async (_text: string, [partitions]: string[]) => {
    asked.add(partitions ?? '');
    if (partitions === '{1,2,3}' || partitions === '{2,3}')
      throw new PgFailure('STORE_LOCKED', 'it took too long', { rolledBack: true, kind: 'busy' });
    return { rows: [] };
  }) as unknown as RunStatement;
  expect(await load(query, [1, 2, 3])).toHaveLength(3);
  expect([...asked]).toEqual(['{1,2,3}', '{1}', '{2,3}', '{2}', '{3}']);
});
