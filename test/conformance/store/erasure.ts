import { randomFillSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { partKey } from '../../../services/job-tracker/store/task-key.ts';
import type { Admit } from '../../../services/job-tracker/store/transitions.ts';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { idGenerator } from '../../../shared/ids.ts';
import { partIdOf } from '../../../shared/workflow/part-id.ts';
import { admit, finish, limit, OpenStore, save, signal, type StoreFixture, t0, worker } from './fixture.ts';

const dayMs = 86_400_000;

export function erasure(fixture: () => StoreFixture): void {
  it('erases only ended runs, keeps their facts, and drops the texts that come later', async () => {
    const open = await OpenStore.of(fixture().connect());
    const { store } = open;
    const [run, live] = [admit({ needFeedback: true, submitNodeGroup: 'clients' }), admit({ taskId: 'live' })];
    const { id } = run;
    const line = { id, attempt: 1, at: t0, level: 'INFO', text: 'secret', truncated: false } as const;
    const endCause = 'END_CAUSE_TIMED_OUT';
    const end = { outcome: 'EXCEPTION', message: 'secret', endCause, truncated: false, startedAt: t0 } as const;
    const seq = await open.running(run);
    await open.commit([live, save(id, 1, 'secret'), signal(id, 'paid', 'secret')]);
    await open.one(finish(seq, { end, next: { state: 'FAILED' } }));
    const lines = [line, { ...line, emitted: 1 }];
    await store.appendLogs('group', lines);
    expect((await store.status.listFeed(id, 1, 0, 9)).rows).toHaveLength(1);
    expect(await store.status.findOwed([id, live.id])).toEqual([id]);
    await store.erase([id, live.id]);
    await store.erase([id]);
    await store.appendLogs('group', lines);
    expect((await store.status.listFeed(id, 1, 0, 9)).rows).toEqual([]);
    await open.one({
      kind: 'late',
      partition: 0,
      nodeGroup: 'group',
      id,
      attempt: 1,
      outcome: 'SUCCESS',
      message: 'secret',
    });

    const row = await store.status.findInstance({ id });
    expect(row).toMatchObject({ erased: true, state: 'FAILED', message: '', endCause });
    expect(row?.runState).toEqual({ checkpoint: '"erased"', signals: {} });
    expect(decodeJob(row?.job ?? run.job).payload).toHaveLength(0);
    expect(await store.status.listAttempts(id)).toMatchObject([
      { message: '', lateOutcome: 'SUCCESS', lateMessage: '' },
    ]);
    expect([(await store.status.listLogs(id, 0, 0, 9)).rows, await store.status.findOwed([id])]).toEqual([[], []]);
    expect(await store.status.findJobs([live.id])).toEqual([live.job]);
    expect(await open.one(run)).toMatchObject({ result: 'again' });
    const job = encodeJob({ ...decodeJob(run.job), payload: Buffer.from('other') });
    expect(await open.one({ ...run, job })).toMatchObject({ result: 'conflict' });
  });
}

export function groupRetention(fixture: () => StoreFixture): void {
  const oldId = idGenerator(randomFillSync);

  it('the size limit deletes runs that their group keeps longer', async () => {
    const open = await OpenStore.of(fixture().connect());
    await fixture().expect?.(t0, t0 + 1);
    await open.one(limit({ keepMs: 10 * dayMs }));
    await open.one(finish(await open.running({ id: oldId(t0) })));
    expect(await open.store.purge(t0 + dayMs, 100, 0, dayMs)).toBe(0);
    await fixture().expect?.(t0 + dayMs, t0 + dayMs + 1);
    const shrink = (): Promise<number> => open.store.shrink(1, t0 + 9.5 * dayMs, 100);
    expect((await shrink()) + (await shrink())).toBe(1);
  });

  it.each([true, false])('keeps the runs or failures of a group longer, with parts; partitioned: %s', async (isCut) => {
    const open = await OpenStore.of(fixture().connect());
    if (isCut) await fixture().expect?.(t0, t0 + 1);
    const limits = { keepFailedMs: 20 * dayMs, eraseAfterMs: dayMs };
    await open.commit([limit(limits), limit({ keepMs: 10 * dayMs }, { nodeGroup: 'all' })]);
    expect((await open.load(0)).groups.find(({ nodeGroup }) => nodeGroup === 'group')?.limits).toEqual(limits);
    const ids = new Map<string, string>();
    const ended = async (name: string, state: 'FAILED' | 'SUCCEEDED', values: Partial<Admit> = {}): Promise<string> => {
      const run = admit({ id: oldId(t0), taskId: name, ...values });
      await open.one(finish(await open.running(run), { next: { state } }));
      ids.set(name, run.id);
      return run.id;
    };
    const partOf = (id: string): Partial<Admit> => ({ id: partIdOf(id, 'p'), taskId: partKey(id, 'p') });
    const failed = await ended('failed', 'FAILED');
    await ended('part', 'SUCCEEDED', partOf(failed));
    const step = await ended('step', 'SUCCEEDED', { nodeGroup: 'other', taskId: `${failed}/step` });
    await ended('inner', 'SUCCEEDED', { nodeGroup: 'other', ...partOf(step) });
    await ended('handled', 'FAILED', partOf(await ended('succeeded', 'SUCCEEDED')));
    await ended('foreign', 'FAILED', { nodeGroup: 'other' });
    await ended('any', 'SUCCEEDED', { nodeGroup: 'all' });
    const keptOn = async (day: number): Promise<string> => {
      await open.store.purge(t0 + (day - 2) * dayMs, 1_000, 0, 2 * dayMs);
      const stored = await open.store.status.findStates([...ids.values()]);
      return [...ids].flatMap(([name, id]) => (stored.some((row) => row.id === id) ? name : [])).join(' ');
    };
    expect(await keptOn(9)).toBe('failed part step inner any');
    expect(await keptOn(11)).toBe('failed part step inner');
    const filter = { nodeGroup: 'group', taskId: '', states: ['FAILED'], before: undefined, limit: 9 } as const;
    expect((await open.store.status.listInstances(filter)).rows).toMatchObject([
      { lastAttempt: { worker: worker.nodeId } },
    ]);
    expect(await keptOn(19)).toBe('failed part step inner');
    expect(await keptOn(21)).toBe('');
  });
}
