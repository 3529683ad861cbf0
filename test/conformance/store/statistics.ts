import { expect, it } from 'vitest';
import {
  type CountedRuns,
  type CountsFilter,
  hourMs,
  minuteMs,
} from '../../../services/job-tracker/store/statistics-store.ts';
import { OpenStore, type StoreFixture } from './fixture.ts';

const at = 1_700_000_000_000 - (1_700_000_000_000 % hourMs);

const row = (change: Partial<CountedRuns>): CountedRuns => ({
  ...{ nodeGroup: 'billing', type: 'invoice', bucket: minuteMs, at, counts: '[[1],[],[]]' },
  ...change,
});

/** Numbers of runs, and releases of workers. */
export function statistics(fixture: () => StoreFixture): void {
  it('keeps the latest numbers of each process, and finds them by group, type and time', async () => {
    const store = (await OpenStore.of(fixture().connect())).store.statistics;
    await store.writeCounts(1, [row({}), row({ type: undefined }), row({ nodeGroup: '', type: undefined })]);
    await store.writeCounts(1, [row({ counts: '[[2],[],[]]' }), row({ bucket: hourMs })]);
    await store.writeCounts(2, [row({}), row({ type: '' }), row({ nodeGroup: 'etl-1', at: at + minuteMs })]);
    const read = async (change: Partial<CountsFilter>): Promise<string[]> => {
      const filter = { of: 'types', nodeGroup: '', bucket: minuteMs, from: at, until: at + hourMs } as const;
      const rows = await store.readCounts({ ...filter, ...change });
      return rows
        .map((each) => `${each.nodeGroup}/${each.type} ${each.counts.slice(2, 3)} +${each.at - at}`)
        .toSorted();
    };
    const invoices = ['billing/invoice 1 +0', 'billing/invoice 2 +0'];
    expect(await read({})).toEqual(['billing/ 1 +0', ...invoices, 'etl-1/invoice 1 +60000']);
    expect(await read({ type: 'invoice', nodeGroup: 'bill*,x' })).toEqual(invoices);
    expect(await read({ type: '' })).toEqual(['billing/ 1 +0']);
    expect(await read({ from: at + 1 })).toEqual(['etl-1/invoice 1 +60000']);
    expect(await read({ of: 'groups' })).toEqual(['billing/undefined 1 +0']);
    expect(await read({ of: 'everything' })).toEqual(['/undefined 1 +0']);
    expect(await read({ bucket: hourMs })).toEqual(['billing/invoice 1 +0']);

    expect(await store.forgetCounts(minuteMs, at + 1)).toBe(5);
    expect(await read({})).toEqual(['etl-1/invoice 1 +60000']);
    expect(await store.forgetCounts(hourMs, at)).toBe(0);
    expect(await read({ bucket: hourMs })).toEqual(['billing/invoice 1 +0']);
  });

  it('keeps when a release was first seen in a group', async () => {
    const store = (await OpenStore.of(fixture().connect())).store.statistics;
    const release = (nodeGroup: string, name: string, firstAt: number) => ({ nodeGroup, name, firstAt });
    const [first, second, other] = [release('g', '1.0', at), release('g', '1.1', at + 5), release('h', '1.0', at + 3)];
    for (const each of [first, second, other, release('g', '1.0', at + 9)]) await store.saveRelease(each);
    expect(await store.listReleases('', at + 100, 10)).toEqual([second, other, first]);
    expect(await store.listReleases('g', at + 5, 10)).toEqual([first]);
    expect(await store.listReleases('', at + 100, 1)).toEqual([second]);
  });
}
