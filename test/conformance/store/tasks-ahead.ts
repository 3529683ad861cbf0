import { expect, it } from 'vitest';
import { endLinesOf, endLinesText } from '../../../services/job-tracker/store/common/end-lines.ts';
import type { Finish } from '../../../services/job-tracker/store/transitions.ts';
import {
  admit,
  cancel,
  finish,
  OpenStore,
  otherWorker,
  retry,
  start,
  type StoreFixture,
  t0,
  worker,
} from './fixture.ts';

const notBegun = { outcome: 'INTERRUPTED', message: 'not begun', truncated: false, startedAt: 0 } as const;

function returned(seq: number, attempt = 1): Finish {
  const next = { dueAt: t0, retryTimes: attempt - 1, lostTimes: 0, isReturned: true } as const;
  return finish(seq, { attempt, end: notBegun, next });
}

/** The bulk path of SQLite needs at least eight transitions. */
const counts = [1, 10];

/** Tests for attempts that are sent ahead, and for the log of a short run. */
export function tasksAhead(fixture: () => StoreFixture): void {
  it.each(counts)(
    'tells a new owner which of %i attempts were sent ahead, and times them from their starts',
    async (count) => {
      const open = await OpenStore.of(fixture().connect());
      const some = (name: string): string[] => Array.from({ length: count }, (_, at) => `${name}-${at}`);
      const ahead = { worker, fence: 1, isAhead: true } as const;
      await open.commit(some('admitted').map((taskId) => admit({ taskId, start: ahead })));
      const seqs: number[] = [];
      for (const taskId of some('started')) seqs.push(await open.admitted({ taskId }));
      await open.commit(seqs.map((seq) => start(seq, { isAhead: true })));
      await open.running({ taskId: 'in-a-slot' });

      const { executing } = await open.load(0);
      expect(executing.map(({ isAhead }) => isAhead)).toEqual([...Array<boolean>(2 * count).fill(true), false]);
      await open.commit(executing.map(({ seq }) => finish(seq)));
      const attempts = await Promise.all(executing.map(({ id }) => open.store.status.listAttempts(id)));
      expect(attempts.flat().map(({ assignedAt }) => assignedAt)).toEqual([
        ...Array<number>(2 * count).fill(t0 + 2),
        t0,
      ]);
    },
  );

  it('leaves no trace of a returned attempt, and gives its number again', async () => {
    const open = await OpenStore.of(fixture().connect());
    const { status } = open.store;
    const run = admit();
    const seq = await open.admitted(run);
    const before = await status.findInstance({ id: run.id });
    await open.one(start(seq, { isAhead: true }));

    expect((await open.one(returned(seq))).ready).toMatchObject({ seq, attempts: 0, dueAt: t0 });
    expect(await status.findInstance({ id: run.id })).toEqual(before);
    expect(await status.listAttempts(run.id)).toEqual([]);
    expect(await open.one(start(seq, { fence: 2 }))).toMatchObject({ started: true });
    expect((await open.load(0)).executing).toMatchObject([{ attempt: 1, fence: 2, isAhead: false }]);
  });

  it('keeps the attempt before a returned retry as the last one', async () => {
    const open = await OpenStore.of(fixture().connect());
    const { status } = open.store;
    const run = admit();
    const seq = await open.running(run);
    await open.one(retry(seq, t0));
    const before = await status.findInstance({ id: run.id });
    await open.one(start(seq, { attempt: 2, fence: 2, worker: otherWorker, isAhead: true }));

    expect((await open.one(returned(seq, 2))).ready).toMatchObject({ attempts: 1, retryTimes: 1 });
    expect(await status.findInstance({ id: run.id })).toEqual(before);
    expect(await status.listAttempts(run.id)).toMatchObject([{ attempt: 1, outcome: 'LATER' }]);
  });

  it('returns no attempt of a run that is being cancelled', async () => {
    const open = await OpenStore.of(fixture().connect());
    const run = admit();
    const seq = await open.admitted(run);
    await open.commit([start(seq, { isAhead: true }), cancel({ id: run.id })]);
    expect(await open.one(returned(seq))).toMatchObject({ applied: false });
    expect(await open.stateOf(run.id)).toBe('CANCELLING');
  });

  it.each(counts)('keeps the log lines of %i short runs with their ends, until they are erased', async (count) => {
    const open = await OpenStore.of(fixture().connect());
    const runs = Array.from({ length: count }, (_, at) => admit({ taskId: `task-${at}` }));
    const ends: Finish[] = [];
    for (const run of runs) {
      const lines = endLinesText([
        { id: '', attempt: 1, at: t0, level: 'WARN', text: `发票 "${run.id}"`, truncated: false },
      ]);
      ends.push(finish(await open.running(run), { end: { ...notBegun, outcome: 'SUCCESS', lines } }));
    }
    await open.commit(ends);

    const { id } = runs.at(-1) ?? admit();
    const stored = endLinesOf(id, await open.store.status.readEndLines(id));
    expect(stored).toMatchObject([{ at: t0, level: 'WARN', text: `发票 "${id}"` }]);
    await open.store.erase([id]);
    expect(await open.store.status.readEndLines(id)).toBeUndefined();
  });
}
