import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import type { RequestKey } from '../../../services/job-tracker/store/request-store.ts';
import { derivedId } from '../../../shared/ids.ts';
import { admit, enroll, finish, OpenStore, type StoreFixture, t0 } from './fixture.ts';

const requested = (taskId: string): { taskId: string; id: string; request: RequestKey } => ({
  taskId,
  id: derivedId(randomUUID(), t0),
  request: { key: randomUUID(), content: -7 },
});

async function knownTasks({ store }: OpenStore, jobs: readonly ReturnType<typeof requested>[]): Promise<string[]> {
  const rows = await store.status.findRequests(jobs.map(({ request }) => request.key));
  return jobs.filter(({ id }) => rows.some((row) => row.id === id)).map(({ taskId }) => taskId);
}

/** Tests the record of request ids. */
export function requests(fixture: () => StoreFixture): void {
  const opened = (): Promise<OpenStore> => OpenStore.of(fixture().connect());

  it.each([admit, enroll])('keeps the first answer of each request: %o', async (submit) => {
    const open = await opened();
    const [first, duplicate, replacing] = [requested('t'), requested('t'), requested('t')];
    await open.commit([submit(first), submit(duplicate), submit({ ...replacing, replaceOnExist: true })]);
    for (const [{ id, request }, answer, existingId] of [
      [first, 'accepted', ''],
      [duplicate, 'duplicate', first.id],
      [replacing, 'replaced', first.id],
    ] as const)
      expect(await open.store.status.findRequests([randomUUID(), request.key])).toEqual([
        { ...request, id, type: 'default', first: answer, existingId },
      ]);
  });

  it('finds the tasks of a group that have a live job or a schedule', async () => {
    const open = await opened();
    const { nodeGroup } = admit({ taskId: '订单' });
    await open.commit([
      admit({ taskId: '订单' }),
      enroll({ taskId: 'daily' }),
      admit({ taskId: 'far', nodeGroup: 'other' }),
    ]);
    const found = await open.store.status.findLiveTasks(nodeGroup, ['daily', 'far', 'none', '订单']);
    expect(found.toSorted()).toEqual(['daily', '订单']);
  });

  it('refuses a second job under one key, and accepts the others of its commit', async () => {
    const open = await opened();
    const [first, others] = [requested('first'), Array.from({ length: 20 }, (_, i) => requested(`t${i}`))];
    await open.one(admit(first));
    const second = admit({ taskId: 'second', request: first.request });
    expect(await open.commit([second, ...others.map(admit)])).toMatchObject([
      { result: 'refused' },
      ...others.map(() => ({ result: 'accepted' })),
    ]);
    expect(await open.stateOf(second.id)).toBeUndefined();
    expect(await knownTasks(open, [first, ...others])).toHaveLength(21);
  });

  it('records no request whose id belongs to another job', async () => {
    const open = await opened();
    const clashing = requested('clashing');
    expect(await open.commit([admit({ id: clashing.id }), admit(clashing)])).toMatchObject([
      {},
      { result: 'conflict' },
    ]);
    expect(await knownTasks(open, [clashing])).toEqual([]);
  });

  it('keeps a request until the retention has passed after its end', async () => {
    const open = await opened();
    const jobs = [requested('early'), requested('late'), requested('live'), requested('schedule')] as const;
    await open.one(finish(await open.running(jobs[0]), { at: t0 + 10 }));
    await open.one(finish(await open.running(jobs[1]), { at: t0 + 30 }));
    await open.commit([admit(jobs[2]), enroll(jobs[3])]);
    await open.store.purge(t0 + 20, 100);
    expect(await knownTasks(open, jobs)).toEqual(['late', 'live', 'schedule']);
    await open.store.purge(t0 + 40, 100);
    expect(await knownTasks(open, jobs)).toEqual(['live', 'schedule']);
    expect(await open.one(admit({ request: jobs[0].request }))).toMatchObject({ result: 'accepted' });
  });

  it('keeps a request whose run the size limit has removed', async () => {
    const open = await opened();
    await fixture().expect?.(t0, t0 + 60_000);
    const job = requested('removed');
    await open.one(finish(await open.running(job)));
    await open.store.shrink(0, t0 + 3_600_000, 100);
    await open.store.purge(t0, 100);
    expect([await open.stateOf(job.id), await knownTasks(open, [job])]).toEqual([undefined, ['removed']]);
  });
}
