import { expect, it } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import { partIdOf } from '../../../../shared/workflow/part-id.ts';
import type { IdPage, IdRange, InstanceRow } from '../../store/status-store.ts';
import { hasParts } from './part-pages.ts';

it('finds a failed part behind pages without any', async () => {
  const run = { id: newId(), nodeGroup: 'g' };
  const ends = [partIdOf(run.id, '20000'), partIdOf(run.id, '10000')];
  const asked: string[] = [];
  const storeWith = (last: IdPage) => ({
    status: {
      listByIds: async (_filter: object, { before }: IdRange): Promise<IdPage> => {
        asked.push(before);
        const nextBefore = ends[asked.length - 1];
        return nextBefore === undefined ? last : { rows: [], nextBefore };
      },
    },
  });
  const failed = { id: partIdOf(run.id, '7') } as InstanceRow;
  expect(await hasParts(storeWith({ rows: [failed], nextBefore: undefined }), run, ['FAILED'])).toBe(true);
  expect(asked.slice(1)).toEqual(ends);
  asked.length = 0;
  expect(await hasParts(storeWith({ rows: [], nextBefore: undefined }), run, ['FAILED'])).toBe(false);
});
