import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { missing } from '../acked.ts';
import { admit, OpenStore, owner, t0 } from '../fixture.ts';
import { SqliteFixture } from './fixture.ts';
import { StoreProcess } from '../process.ts';

describe('processes on one SQLite file', () => {
  let fixture: SqliteFixture;
  beforeEach(() => {
    fixture = new SqliteFixture();
  });
  afterEach(() => fixture.destroy());

  function spawned(mode: 'loop' | 'hold'): StoreProcess {
    const child = new StoreProcess(mode, fixture.file, []);
    onTestFinished(() => child.kill());
    return child;
  }

  /** Starts a process that stalls in a transaction, and waits until it has the write lock. */
  async function lockHolder(): Promise<StoreProcess> {
    const probe = fixture.connect({ lockWaitMs: 100 });
    await probe.open();
    const holder = spawned('hold');
    await holder.said(1);
    await eventually(
      () =>
        probe.release([]).then(
          () => false,
          () => true,
        ),
      { what: 'the lock is held' },
    );
    return holder;
  }

  it('a killed process loses nothing that it has acked', async () => {
    const acked: StoreProcess['acked'] = [];
    for (const batches of [1, 7, 23, 40]) {
      const child = spawned('loop');
      await child.said(batches);
      await child.kill();
      acked.push(...child.acked);
    }
    expect(await missing(fixture, acked)).toEqual({ lost: [], unfinished: [], unowed: [] });
  });

  it('a paused process keeps the lock and is named, and the next one continues after it was killed', async () => {
    const open = await OpenStore.of(fixture.connect({ lockWaitMs: 400 }));
    const holder = await lockHolder();
    holder.signal('SIGSTOP');
    const locked = { reason: 'STORE_LOCKED', message: expect.stringContaining(`process ${holder.pid} `) };
    await expect(open.store.take([0], owner, t0)).rejects.toMatchObject(locked);
    await expect(
      open.store.commit({ epochs: [{ partition: 0, epoch: 3 }], transitions: [admit()] }),
    ).rejects.toMatchObject({ ...locked, rolledBack: true });
    const waiting = open.store.take([0], owner, t0).catch((error: unknown) => error);
    await eventually(async () => (await open.store.health()).state === 'LOCKED', { everyMs: 5 });
    expect((await open.store.health()).message).toContain(`process ${holder.pid} `);
    expect(await waiting).toMatchObject(locked);
    await expect(fixture.connect({ lockWaitMs: 200 }).open()).rejects.toMatchObject(locked);
    await holder.kill();
    expect(await open.store.take([0], owner, t0)).toMatchObject([{ partition: 0 }]);
    expect(await open.store.health()).toMatchObject({ state: 'OK', message: '' });
  });

  it('a take waits for a lock that is released in time', async () => {
    const open = await OpenStore.of(fixture.connect({ lockWaitMs: 200_000 }));
    const holder = await lockHolder();
    const taking = open.store.take([0], owner, t0);
    await eventually(async () => (await open.store.health()).state === 'LOCKED');
    await holder.kill();
    expect(await taking).toMatchObject([{ partition: 0 }]);
  });
});
