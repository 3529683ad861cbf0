import { expect, it } from 'vitest';
import { admit, limit, OpenStore, owner, type StoreFixture, t0 } from './fixture.ts';

/** The limits of a group. */
export function limits(fixture: () => StoreFixture): void {
  const opened = () => OpenStore.of(fixture().connect());
  const all = { backlog: 2_147_483_648, maxRunning: 0, startsPerSecond: 0.1 };

  it('gives the next owner the newest limits', async () => {
    const open = await opened();
    await open.admitted();
    expect((await open.load(0)).groups).toEqual([{ nodeGroup: 'group', waiting: 0, ready: 1 }]);
    expect(await open.one(limit({ backlog: 5 }))).toEqual({ kind: 'limit' });
    await open.one(limit(all));
    await open.store.close();
    const next = await opened();
    expect((await next.load(0)).groups).toEqual([{ nodeGroup: 'group', waiting: 0, ready: 1, limits: all }]);
    await next.one(limit({ startsPerSecond: 1_000 }));
    expect((await next.load(0)).groups).toEqual([
      { nodeGroup: 'group', waiting: 0, ready: 1, limits: { startsPerSecond: 1_000 } },
    ]);
    await next.one(limit({}));
    expect((await next.load(0)).groups).toEqual([{ nodeGroup: 'group', waiting: 0, ready: 1 }]);
  });

  it('stores limits for each group, also for one without a job', async () => {
    const open = await opened();
    await open.commit([limit(all), limit({ maxRunning: 1 }, { nodeGroup: 'second' }), admit({ nodeGroup: 'third' })]);
    expect((await open.load(0)).groups).toEqual([
      { nodeGroup: 'group', waiting: 0, ready: 0, limits: all },
      { nodeGroup: 'second', waiting: 0, ready: 0, limits: { maxRunning: 1 } },
      { nodeGroup: 'third', waiting: 0, ready: 1 },
    ]);
  });

  it('changes nothing under an older epoch', async () => {
    const open = await opened();
    await open.store.take([0], owner, t0);
    await expect(open.one(limit(all))).rejects.toMatchObject({ reason: 'STALE_EPOCH' });
    expect((await open.load(0)).groups).toEqual([]);
  });
}
