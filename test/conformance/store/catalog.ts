import { expect, it } from 'vitest';
import type { CatalogRow } from '../../../services/job-tracker/store/catalog/catalog-store.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { OpenStore, type StoreFixture, t0 } from './fixture.ts';

const ops: CatalogRow = { kind: 'channel', name: 'ops', revision: 1, body: '{"text":"告警 \\u0000"}', changedAt: t0 };

/** Tests the catalog. */
export function catalog(fixture: () => StoreFixture): void {
  const open = async (): Promise<QueueStore> => (await OpenStore.of(fixture().connect())).store;

  it('stores and deletes an entry only at the expected revision', async () => {
    const { catalog: store } = await open();
    const second = { ...ops, revision: 2, body: '2', changedAt: t0 + 1 };
    expect(await store.putEntry(second, null)).toBe(false);
    expect(await store.putEntry(ops, null)).toBe(true);
    expect(await store.putEntry({ ...ops, body: 'other' }, null)).toBe(false);
    expect(await store.putEntry({ ...ops, kind: 'alert' }, null)).toBe(true);
    expect(await store.listEntries('channel')).toEqual([ops]);
    const racing = await Promise.all([store.putEntry(second, null), store.putEntry(second, null)]);
    expect(racing.filter(Boolean)).toHaveLength(1);
    expect(await store.findEntry('channel', 'ops')).toEqual(second);
    expect(await store.deleteEntry('channel', 'ops', 1)).toBe(false);
    expect(await store.deleteEntry('channel', 'ops', 2)).toBe(true);
    expect(await store.findEntry('channel', 'ops')).toBeUndefined();
    expect(await store.listEntries('alert')).toHaveLength(1);
  });

  it('changes the stamp of a kind with each change, also if an entry is deleted and made again', async () => {
    const { catalog: store } = await open();
    const stamps = [await store.listStamps()];
    for (const change of [
      () => store.putEntry(ops, null),
      () => store.deleteEntry('channel', 'ops', 1).then(() => store.putEntry({ ...ops, changedAt: t0 + 1 }, null)),
      () => store.putEntry({ ...ops, revision: 2, changedAt: t0 + 1 }, null),
      () => store.putEntry({ ...ops, name: 'dev' }, null),
    ]) {
      await change();
      stamps.push(await store.listStamps());
    }
    expect(stamps.map((each) => each.map(({ kind }) => kind).join())).toEqual(['', ...Array(4).fill('channel')]);
    expect(new Set(stamps.map((each) => each[0]?.stamp)).size).toBe(5);
  });

  it('refuses the write of a former owner', async () => {
    const store = await open();
    const owner = { nodeId: 'a', incarnation: 'a1', pid: 1 };
    const [former = null] = await store.take([0], owner, t0);
    expect(await store.catalog.putEntry(ops, former)).toBe(true);
    const [present = null] = await store.take([0], owner, t0);
    expect(await store.catalog.putEntry({ ...ops, revision: 2 }, former)).toBe(false);
    expect(await store.catalog.putEntry({ ...ops, name: 'dev' }, former)).toBe(false);
    expect(await store.catalog.putEntry({ ...ops, revision: 2 }, present)).toBe(true);
  });
}
