import { expect, it } from 'vitest';
import type { AttemptEnd } from '../../../services/job-tracker/store/transitions.ts';
import { admit, finish, OpenStore, type StoreFixture, t0 } from './fixture.ts';

const later = t0 + 3_600_000;
const end = { message: '', truncated: false, startedAt: t0 } as const;

export function failureStates(fixture: () => StoreFixture): void {
  it('keeps the first dismissal of an ended run, also through its erasure', async () => {
    const open = await OpenStore.of(fixture().connect());
    const { store } = open;
    const [run, live] = [admit(), admit({ taskId: 'live' })];
    await open.one(finish(await open.running(run), { end: { ...end, outcome: 'FAILED' }, next: { state: 'FAILED' } }));
    await open.one(live);
    const dismissal = { at: later, by: '张伟', note: 'it\'s "gone"\n\0' };
    await store.dismiss([run.id, live.id], dismissal);
    await store.dismiss([run.id], { ...dismissal, note: 'again' });
    await store.erase([run.id]);

    const { rows } = await store.status.listInstances({
      nodeGroup: '',
      taskId: '',
      states: [],
      before: undefined,
      limit: 9,
    });
    expect(rows.map((row) => row.dismissal)).toEqual([undefined, dismissal]);
    expect((await store.status.findInstance({ id: run.id }))?.dismissal).toEqual(dismissal);
    await store.dismiss([run.id], undefined);
    expect((await store.status.findInstance({ id: run.id }))?.dismissal).toBeUndefined();
  });

  it('counts and lists the runs in a backoff, and no run that is delayed, sleeps or is due', async () => {
    const open = await OpenStore.of(fixture().connect());
    const { status } = open.store;
    const waitAfter = async (
      taskId: string,
      how: Pick<AttemptEnd, 'outcome' | 'endCause'>,
      dueAt = later,
    ): Promise<string> => {
      const run = admit({ taskId });
      await open.one(
        finish(await open.running(run), { end: { ...end, ...how }, next: { dueAt, retryTimes: 1, lostTimes: 0 } }),
      );
      return run.id;
    };
    const threw = await waitAfter('threw', { outcome: 'EXCEPTION' });
    await waitAfter('asked', { outcome: 'LATER' });
    await waitAfter('step', { outcome: 'SLEEPS', endCause: 'END_CAUSE_STEP_BACKOFF' });
    await waitAfter('sleeps', { outcome: 'SLEEPS' });
    await waitAfter('due', { outcome: 'EXCEPTION' }, t0);
    await open.one(admit({ taskId: 'delayed', dueAt: later }));
    const listed = async (nodeGroup: string, limit = 9, before?: number): Promise<[string[], number | undefined]> => {
      const page = await status.listInstances({ nodeGroup, taskId: '', states: [], inBackoff: true, before, limit });
      return [page.rows.map(({ taskId }) => taskId), page.nextBefore];
    };

    expect(await status.countBackoffs()).toEqual([{ nodeGroup: 'group', runs: 3 }]);
    const [firstPage, next] = await listed('', 2);
    expect([firstPage, (await listed('gr*', 9, next))[0], (await listed('other'))[0]]).toEqual([
      ['step', 'asked'],
      ['threw'],
      [],
    ]);
    expect((await status.findInstance({ id: threw }))?.inBackoff).toBe(true);

    await open.one({ kind: 'hurry', partition: 0, nodeGroup: 'group', id: threw, at: t0 });
    expect(await status.countBackoffs()).toEqual([{ nodeGroup: 'group', runs: 2 }]);
    expect((await status.findInstance({ id: threw }))?.inBackoff).toBeUndefined();
  });
}
