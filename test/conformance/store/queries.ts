import { expect, it } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { partIdOf, partIds } from '../../../shared/workflow/part-id.ts';
import type { InstanceFilter } from '../../../services/job-tracker/store/status-store.ts';
import { partKey } from '../../../services/job-tracker/store/task-key.ts';
import { admit, cancel, finish, OpenStore, retry, t0, type StoreFixture, worker } from './fixture.ts';

/** Tests the status reads. */
export function queries(fixture: () => StoreFixture): void {
  const opened = () => OpenStore.of(fixture().connect());
  const all: InstanceFilter = { nodeGroup: '', taskId: '', states: [], before: undefined, limit: 100 };

  it('finds an instance by its id with all its fields', async () => {
    const open = await opened();
    const job = admit({ type: 'mail', priority: -5, dueAt: t0 + 9 });
    const seq = await open.admitted(job);
    expect(await open.store.status.findInstance({ id: job.id })).toEqual({
      seq,
      id: job.id,
      nodeGroup: 'group',
      taskId: 'task',
      type: 'mail',
      priority: -5,
      state: 'WAITING',
      blocked: false,
      createdAt: t0,
      dueAt: t0 + 9,
      scheduledAt: 0,
      endedAt: 0,
      attempts: 0,
      retryTimes: 0,
      lostTimes: 0,
      worker: '',
      message: '',
      job: job.job,
    });
    expect(await open.store.status.findInstance({ id: newId() })).toBeUndefined();
  });

  it('names the worker of a running instance', async () => {
    const open = await opened();
    const job = admit();
    await open.running(job);
    expect(await open.store.status.findInstance({ id: job.id })).toMatchObject({
      state: 'EXECUTING',
      worker: 'worker-1',
      attempts: 1,
    });
    expect(await open.store.status.listAttempts(job.id)).toMatchObject([
      { attempt: 1, worker: 'worker-1', endedAt: 0, startedAt: 0, outcome: undefined, fence: 1 },
    ]);
  });

  it('finds the newest instance of a task: the next one, else the current one, else the last that ended', async () => {
    const open = await opened();
    const target = { taskId: 'task', nodeGroup: 'group' };
    const [first, second] = [admit(), admit()];
    expect(await open.store.status.findInstance(target)).toBeUndefined();
    const seq = await open.running(first);
    await open.admitted({ nodeGroup: 'second' });
    expect(await open.store.status.findInstance(target)).toMatchObject({ id: first.id });
    await open.one(second);
    expect(await open.store.status.findInstance(target)).toMatchObject({ id: second.id, blocked: true });
    await open.one(finish(seq));
    await open.one(cancel({ id: second.id }));
    await open.admitted({ taskId: 'other' });
    expect(await open.store.status.findInstance(target)).toMatchObject({
      id: second.id,
      state: 'CANCELLED',
      job: second.job,
    });
  });

  it('lists instances newest first, by group, task and state', async () => {
    const open = await opened();
    await open.one(finish(await open.running({ taskId: 'a' })));
    await open.running({ taskId: 'a' });
    await open.admitted({ taskId: 'a' });
    await open.one(admit({ taskId: 'a' }));
    await open.admitted({ taskId: 'b' });
    await open.admitted({ taskId: 'c', dueAt: t0 + 10 });
    await open.admitted({ nodeGroup: 'second', taskId: 'a' });
    const list = async (filter: Partial<InstanceFilter>) =>
      (await open.store.status.listInstances({ ...all, ...filter })).rows.map(
        (row) => `${row.nodeGroup}/${row.taskId} ${row.state}${row.blocked ? ' blocked' : ''}`,
      );
    expect(await list({})).toEqual([
      'second/a READY',
      'group/c WAITING',
      'group/b READY',
      'group/a WAITING blocked',
      'group/a EXECUTING',
      'group/a SUCCEEDED',
    ]);
    expect(await list({ nodeGroup: 'second' })).toEqual(['second/a READY']);
    expect(await list({ nodeGroup: 'group', taskId: 'a', states: ['EXECUTING', 'SUCCEEDED'] })).toEqual([
      'group/a EXECUTING',
      'group/a SUCCEEDED',
    ]);
    expect(await list({ states: ['WAITING'] })).toEqual(['group/c WAITING', 'group/a WAITING blocked']);
    expect(await list({ states: ['LOST'] })).toEqual([]);
  });

  it('lists page by page without jobs', async () => {
    const open = await opened();
    await open.commit(Array.from({ length: 25 }, (_, i) => admit({ taskId: `t${i}` })));
    const seen: string[] = [];
    let before: number | undefined;
    for (let page = 0; page < 10; page++) {
      const { rows, nextBefore } = await open.store.status.listInstances({ ...all, before, limit: 10 });
      seen.push(...rows.map((row) => row.taskId));
      expect(rows.every((row) => row.job === undefined)).toBe(true);
      before = nextBefore;
      if (before === undefined) break;
    }
    expect(seen).toEqual(Array.from({ length: 25 }, (_, i) => `t${24 - i}`));
    expect(before).toBeUndefined();
  });

  it('lists running or waiting instances page by page, even if some have ended since', async () => {
    const open = await opened();
    for (let i = 0; i < 5; i++) await open.running({ taskId: `runs${i}` });
    await open.admitted({ taskId: 'waits', dueAt: t0 + 10 });
    await open.commit(Array.from({ length: 30 }, (_, i) => admit({ taskId: `over${i}`, start: { worker, fence: 1 } })));
    const { executing } = await open.load(0);
    await open.commit(executing.slice(5).map(({ seq }) => finish(seq)));
    const first = await open.store.status.listInstances({ ...all, states: ['EXECUTING', 'CANCELLING'], limit: 3 });
    const then = await open.store.status.listInstances({
      ...all,
      states: ['EXECUTING'],
      before: first.nextBefore,
      limit: 3,
    });
    expect([...first.rows, ...then.rows].map(({ taskId }) => taskId)).toEqual([4, 3, 2, 1, 0].map((i) => `runs${i}`));
    expect(then.nextBefore).toBeUndefined();
    const waits = await open.store.status.listInstances({ ...all, states: ['WAITING', 'EXECUTING'], taskId: 'waits' });
    expect(waits.rows).toMatchObject([{ taskId: 'waits', state: 'WAITING' }]);
  });

  it('lists the instances of a range of ids page by page, the highest first', async () => {
    const open = await opened();
    const run = newId(t0);
    const { from, before } = partIds(run);
    const names = ['7', 'Berlin', '300', '12'];
    const parts = names.map((name) => admit({ id: partIdOf(run, name), taskId: partKey(run, name) }));
    await open.commit(parts);
    // More than one search by arrival reads.
    for (const half of ['a', 'b'])
      await open.commit(Array.from({ length: 2_500 }, (_, i) => admit({ taskId: `${half}${i}` })));
    const { rows: all50 } = await open.store.status.listByIds({ ...all, limit: 50 }, { from, before });
    expect(all50.map(({ id }) => id)).toEqual(
      parts
        .map(({ id }) => id)
        .toSorted()
        .reverse(),
    );
    expect(all50.map(({ taskId }) => taskId).filter((name) => name !== 'Berlin')).toEqual(['300', '12', '7']);
    expect(all50.every(({ parent }) => parent === run)).toBe(true);
    const first = await open.store.status.listByIds({ ...all, limit: 3 }, { from, before });
    const second = await open.store.status.listByIds({ ...all, limit: 3 }, { from, before: first.nextBefore ?? '' });
    expect([...first.rows, ...second.rows].map(({ id }) => id)).toEqual(all50.map(({ id }) => id));
    expect(second.nextBefore).toBeUndefined();
    const seq = await open.running({ id: partIdOf(run, '8'), taskId: partKey(run, '8') });
    await open.one(finish(seq));
    const ended = await open.store.status.listByIds(
      { ...all, states: ['SUCCEEDED', 'LOST'], limit: 3 },
      { from, before },
    );
    expect(ended.rows.map(({ taskId }) => taskId)).toEqual(['8']);
    const none = await open.store.status.listByIds({ ...all, states: ['FAILED'], limit: 3 }, { from, before });
    expect(none).toEqual({ rows: [], nextBefore: undefined });
  });

  it('lists the live instances of a group task by task, with those that wait behind others', async () => {
    const open = await opened();
    await open.running({ taskId: 'b' });
    await open.admitted({ taskId: 'b' });
    await open.admitted({ taskId: 'c', dueAt: t0 + 10 });
    await open.admitted({ taskId: 'a' });
    await open.admitted({ nodeGroup: 'second', taskId: 'a' });
    await open.one(finish(await open.running({ taskId: 'over' })));
    const shown = async (after: string, limit: number, before?: string): Promise<unknown[]> => {
      const { rows, nextAfter } = await open.store.status.listLive('group', after, limit, before);
      return [
        ...rows.map(({ taskId, state, job }) => `${taskId} ${state}${job === undefined ? '' : ' with its job'}`),
        nextAfter,
      ];
    };
    const first = await shown('', 2);
    expect(first).toEqual(['a READY', 'b EXECUTING', 'b WAITING', expect.any(String)]);
    expect(await shown(String(first.at(-1)), 2)).toEqual(['c WAITING', undefined]);
    expect(await shown('', 2, 'b')).toEqual(['a READY', undefined]);
    expect(await open.store.status.listLive('nobody', '', 2)).toEqual({ rows: [], nextAfter: undefined });
  });

  it('finds rare instances behind many rows', async () => {
    const open = await opened();
    await open.admitted({ taskId: 'rare' });
    for (let batch = 0; batch < 6; batch++) {
      await open.commit(
        Array.from({ length: 1_000 }, (_, i) => admit({ taskId: `t${batch}-${i}`, job: Buffer.from('x') })),
      );
    }
    let found: string[] = [];
    for (let before: number | undefined = Number.MAX_SAFE_INTEGER; before !== undefined && found.length === 0;) {
      const page: Awaited<ReturnType<typeof open.store.status.listInstances>> = await open.store.status.listInstances({
        ...all,
        taskId: 'rare',
        before,
      });
      found = page.rows.map((row) => row.taskId);
      before = page.nextBefore;
    }
    expect(found).toEqual(['rare']);
  });

  it('returns the last message and the counters of a live instance', async () => {
    const open = await opened();
    const job = admit();
    await open.one(retry(await open.running(job), t0 + 99));
    const { rows } = await open.store.status.listInstances({ ...all, states: ['WAITING'] });
    expect(rows).toMatchObject([{ id: job.id, message: 'not now', attempts: 1, retryTimes: 1, dueAt: t0 + 99 }]);
  });

  it('counts the rows before a key, up to a bound', async () => {
    const open = await opened();
    await open.commit([1, 2, 2, 3].map((priority, i) => admit({ taskId: `t${i}`, priority })));
    const rows = await open.store.readReady('group', undefined, 10);
    const before = (i: number, max = 10) =>
      open.store.status.countBefore('group', rows[i] ?? { priority: 0, dueAt: 0, seq: 0 }, max);
    expect(await Promise.all([before(0), before(1), before(2), before(3), before(3, 2)])).toEqual([0, 1, 2, 3, 2]);
    expect(await open.store.status.countBefore('nobody', { priority: 1_000, dueAt: t0, seq: 1 }, 10)).toBe(0);
  });

  it('finds the oldest ready row of a group among a number of its last priorities', async () => {
    const open = await opened();
    const ages = [
      [-5, 90],
      [-5, 10],
      [0, 20],
      [7, 30],
      [7, 50],
      [2 ** 31 - 1, 40],
    ] as const;
    await open.commit([
      ...ages.map(([priority, age], i) => admit({ taskId: `t${i}`, priority, dueAt: t0 - age })),
      admit({ taskId: 'not due', priority: 7, dueAt: t0 + 1_000 }),
      admit({ taskId: 'elsewhere', nodeGroup: 'other', priority: 7, dueAt: t0 - 1_000 }),
    ]);
    const found = await Promise.all([1, 2, 3, 4, 100].map((max) => open.store.status.oldestReady('group', max)));
    expect(found.map((key) => key && [key.priority, t0 - key.dueAt])).toEqual([5, 4, 4, 0, 0].map((i) => ages[i]));
    expect(await open.store.status.oldestReady('nobody', 100)).toBeUndefined();
  });

  it('answers during a commit, with the state before or after it', async () => {
    const open = await opened();
    const job = admit({ taskId: 'first' });
    const [, state] = await Promise.all([
      open.commit([job, ...Array.from({ length: 900 }, (_, i) => admit({ taskId: `t${i}` }))]),
      open.stateOf(job.id),
    ]);
    expect([undefined, 'READY']).toContain(state);
    expect(await open.stateOf(job.id)).toBe('READY');
  });
}
