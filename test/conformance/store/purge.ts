import { randomFillSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { partIdOf } from '../../../shared/workflow/part-id.ts';
import { partKey } from '../../../services/job-tracker/store/task-key.ts';
import { idGenerator } from '../../../shared/ids.ts';
import { admit, allPartitions, cancel, finish, OpenStore, t0, worker, type StoreFixture } from './fixture.ts';

/** Tests which rows retention deletes and keeps. */
export function purging(fixture: () => StoreFixture): void {
  const opened = () => OpenStore.of(fixture().connect());
  const owing = (taskId: string, values = {}) =>
    admit({ taskId, needFeedback: true, submitNodeGroup: 'clients', ...values });
  /** Ids contain the time at which purged jobs were made. */
  const oldId = idGenerator(randomFillSync);

  it('purges only runs that ended before a time, with all that belongs to them', async () => {
    const open = await opened();
    const jobs = ['old', 'new', 'live'].map((taskId) => owing(taskId, { id: oldId(t0) }));
    const [gone, young, live] = jobs.map((job) => job.id) as [string, string, string];
    const seqs: number[] = [];
    for (const job of jobs) seqs.push(await open.running(job));
    await open.one(finish(seqs[0] ?? 0, { at: t0 + 10 }));
    await open.one(finish(seqs[1] ?? 0, { at: t0 + 20 }));
    const ignored = admit({ taskId: 'live', nodeGroup: 'group' });
    await open.store.appendLogs(
      'group',
      [gone, young].flatMap((id) => {
        const line = { id, attempt: 1, at: t0, level: 'INFO', text: 'x', truncated: false } as const;
        return [line, { ...line, emitted: 1 }];
      }),
    );
    expect(await open.one({ ...ignored, taskId: 'ready' })).toMatchObject({ result: 'accepted' });
    expect(await open.store.purge(t0 + 20, 100)).toBe(1);
    expect(await open.store.status.findInstance({ id: gone })).toBeUndefined();
    expect(await open.store.status.listAttempts(gone)).toEqual([]);
    expect((await open.store.status.listLogs(gone, 0, 0, 10)).rows).toEqual([]);
    expect((await open.store.status.listLogs(young, 0, 0, 10)).rows).toHaveLength(1);
    expect((await open.store.status.listFeed(gone, 1, 0, 9)).rows).toEqual([]);
    expect((await open.store.status.listFeed(young, 1, 0, 9)).rows).toHaveLength(1);
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 99, 10)).toMatchObject([{ id: young }]);
    expect(await open.stateOf(young)).toBe('SUCCEEDED');
    expect(await open.stateOf(live)).toBe('EXECUTING');
    expect(await open.store.purge(t0 + 20, 100)).toBe(0);
    expect(await open.one(jobs[0] ?? admit())).toMatchObject({ result: 'accepted' });
  });

  it('purges up to its limit, oldest arrivals first, also ignored duplicates', async () => {
    const open = await opened();
    await open.commit(
      Array.from({ length: 350 }, (_, i) =>
        admit({ id: oldId(t0), taskId: `t${i}`, start: { worker: { nodeId: 'w', incarnation: 'w' }, fence: 1 } }),
      ),
    );
    await open.commit((await open.load(0)).executing.map(({ seq }) => finish(seq)));
    await open.admitted({ taskId: 'waits', dueAt: t0 + 1_000 });
    await open.one(admit({ id: oldId(t0), taskId: 'waits' }));
    expect(await open.store.purge(t0 + 1_000, 120)).toBe(120);
    const { rows } = await open.store.status.listInstances({
      nodeGroup: 'group',
      taskId: '',
      states: ['SUCCEEDED'],
      before: undefined,
      limit: 1_000,
    });
    expect(rows.map((row) => row.taskId)).toEqual(Array.from({ length: 230 }, (_, i) => `t${349 - i}`));
    expect(await open.store.purge(t0 + 1_000, 1_000)).toBe(231);
    expect(await open.load(0)).toMatchObject({ groups: [{ waiting: 1, ready: 0 }] });
  });

  it('never gives an arrival number again after a purge', async () => {
    const open = await opened();
    const seq = await open.running({ id: oldId(t0) });
    await open.one(finish(seq));
    expect(await open.store.purge(t0 + 1_000, 10)).toBe(1);
    expect(await open.admitted()).toBeGreaterThan(seq);
  });

  it('deletes ended runs between long waiting ones, and those by the time of their own end', async () => {
    let open = await opened();
    const arrive = async (count: number, name: string, at: number): Promise<string[]> => {
      const jobs = Array.from({ length: count }, (_, i) => {
        const waits = i % 5 === 0;
        const when = waits ? { dueAt: t0 + 9_000_000 } : { dueAt: at, start: { worker, fence: 1 } };
        return owing(`${name}${i}`, { id: oldId(at), createdAt: at, ...when });
      });
      for (let i = 0; i < count; i += 500) await open.commit(jobs.slice(i, i + 500));
      for (const { executing } = await open.load(0); executing.length > 0;)
        await open.commit(executing.splice(0, 500).map(({ seq }) => finish(seq, { at: at + 10 })));
      return jobs.filter(({ dueAt }) => dueAt !== at).map(({ id }) => id);
    };
    expect(await open.store.status.oldestArrival()).toBeUndefined();
    const waiting = await arrive(2_500, 'a', t0);
    expect(await open.store.status.oldestArrival()).toBe(t0);
    expect(await open.store.purge(t0 + 20, 10_000)).toBe(2_000);
    await arrive(1_000, 'b', t0 + 100);
    const late = owing('late', { id: oldId(t0 + 100), createdAt: t0 + 100 });
    const seq = await open.running(late);
    await open.one(finish(seq, { at: t0 + 900 }));

    // Another process continues.
    await open.store.close();
    open = await opened();
    expect(await open.store.purge(t0 + 200, 10_000)).toBe(800);
    expect(await open.stateOf(late.id)).toBe('SUCCEEDED');
    expect(await open.load(0)).toMatchObject({ groups: [{ waiting: 700 }] });
    const [first, ...others] = waiting as [string, ...string[]];
    await open.commit(others.map((id) => cancel({ id }, { at: t0 + 500 })));
    await open.one(cancel({ id: first }, { at: t0 + 300 }));
    expect(await open.store.purge(t0 + 301, 10_000)).toBe(1);
    expect(await open.stateOf(first)).toBeUndefined();
    expect(await open.store.purge(t0 + 500, 10_000)).toBe(0);
    expect(await open.store.purge(t0 + 900, 10_000)).toBe(499);
    expect(await open.store.purge(t0 + 901, 10_000)).toBe(1);
    expect(await open.load(0)).toMatchObject({ groups: [{ waiting: 200 }] });
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 9_999, 10)).toEqual([]);
  });

  it.each([
    ['rows', t0 + 2_000],
    ['a time partition', t0 + 40 * 86_400_000],
  ])('deletes %s, but no step in another group whose workflow lives', async (_what, before) => {
    const open = await opened();
    if (before > t0 + 2_000) await fixture().expect?.(t0, t0 + 1_000);
    const run = (taskId: string, id: string): Promise<number> =>
      open.running(admit({ id, taskId, start: { worker, fence: 1 } }));
    const [flow = '', step = '', circle = '', alike = ''] = [0, 1, 2, 3].map(() => oldId(t0));
    const live = await run('flow', flow);
    const tasks = {
      [step]: `${flow}/pay`,
      [partIdOf(step, '1')]: partKey(step, '1'),
      [circle]: `${circle}/x`,
      [alike]: `${'-'.repeat(36)}/x`,
    };
    for (const [id, task] of Object.entries(tasks)) await open.one(finish(await run(task, id), { at: t0 + 10 }));
    const left = (): Promise<unknown[]> => Promise.all(Object.keys(tasks).map((id) => open.stateOf(id)));
    await open.store.purge(before, 100);
    expect(await left()).toEqual(['SUCCEEDED', 'SUCCEEDED', undefined, undefined]);
    await open.one(finish(live, { at: t0 + 3_000 }));
    await open.store.purge(Math.max(before, Date.now()) + 1_000, 100);
    expect(await left()).toEqual([undefined, undefined, undefined, undefined]);
  });

  it('keeps the parts of a run, and theirs, until the run itself is deleted', async () => {
    const open = await opened();
    const run = async (taskId: string, id: string): Promise<number> =>
      open.running(admit({ id, taskId, start: { worker, fence: 1 } }));
    const part = async (parent: string, name: string): Promise<string> => {
      const id = partIdOf(parent, name);
      await open.one(finish(await run(partKey(parent, name), id), { at: t0 + 10 }));
      return id;
    };
    const [lives, over, plain] = ['lives', 'over', 'plain'].map(() => oldId(t0)) as [string, string, string];
    const live = await run('lives', lives);
    const step = await part(lives, 'step');
    const kept = [step, await part(step, 'deep'), await part(lives, '1')];
    await open.one(finish(await run('over', over), { at: t0 + 1_000 }));
    const young = await part(over, '1');
    await open.one(finish(await run('plain', plain), { at: t0 + 10 }));
    const left = (): Promise<(string | undefined)[]> =>
      Promise.all([...kept, young, over, plain].map((id) => open.stateOf(id)));

    const all = Array.from({ length: 5 }, () => 'SUCCEEDED');
    await open.store.purge(t0 + 900, 100);
    expect(await left()).toEqual([...all, undefined]);
    await open.store.purge(t0 + 2_000, 100);
    expect(await left()).toEqual([...all.slice(2), undefined, undefined, undefined]);
    await open.one(finish(live, { at: t0 + 3_000 }));
    await open.store.purge(Date.now() + 1_000, 100);
    expect(await left()).toEqual(all.map(() => undefined).concat(undefined));
  });
}
