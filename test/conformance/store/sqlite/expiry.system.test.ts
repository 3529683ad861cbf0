import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Admit } from '../../../../services/job-tracker/store/transitions.ts';
import { partKey } from '../../../../services/job-tracker/store/task-key.ts';
import { newId } from '../../../../shared/ids.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { admit, allPartitions, finish, OpenStore, t0, worker } from '../fixture.ts';
import { SqliteFixture } from './fixture.ts';

const hourMs = 3_600_000;
const later = { createdAt: t0 + hourMs };

let fixture: SqliteFixture;
let open: OpenStore;
beforeEach(async () => {
  fixture = new SqliteFixture();
  open = await OpenStore.of(fixture.connect());
});
afterEach(() => fixture.destroy());

const admits = (length: number, values: Partial<Admit> = {}): Admit[] =>
  Array.from({ length }, () => admit({ taskId: newId(), start: { worker, fence: 1 }, ...values }));

/** Stores runs that end at a time. */
async function ended(count: number, at: number, values: Partial<Admit> = {}): Promise<Admit[]> {
  const jobs = admits(count, values);
  const outcomes = await open.commit(jobs);
  await open.commit(outcomes.map((outcome) => finish((outcome as { seq: number }).seq, { at })));
  return jobs;
}

async function countKept(jobs: readonly Admit[]): Promise<number> {
  const states = await Promise.all(jobs.map(({ id }) => open.stateOf(id)));
  return states.filter((state) => state !== undefined).length;
}

describe('a large commit on SQLite', () => {
  it('deletes a little more than it adds, with the results, and a purge deletes the rest', async () => {
    const old = await ended(500, t0 + 10, { needFeedback: true, submitNodeGroup: 'clients' });
    await open.commit(admits(200, later));
    await open.store.expire?.(t0 + 20);
    await open.commit(admits(1, later));
    expect(await countKept(old)).toBe(500);
    await open.commit(admits(200, later));
    expect(await countKept(old)).toBe(275);
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 99, 1_000)).toHaveLength(275);
    expect(await open.store.purge(t0 + 20, 1_000)).toBe(275);
  });

  it('keeps live and young runs, also one that it ends itself, until their own end is old', async () => {
    const seq = await open.running();
    const young = await ended(3, t0 + 20);
    const old = await ended(221, t0 + 10);
    await open.store.expire?.(t0 + 20);
    const [outcome] = await open.commit([finish(seq, { at: t0 + 30 }), ...admits(200, later)]);
    expect(outcome).toMatchObject({ applied: true });
    expect([await countKept(old), await countKept(young)]).toEqual([0, 3]);
    expect(await open.store.purge(t0 + 30, 1_000)).toBe(3);
    expect(await open.store.purge(t0 + 31, 1_000)).toBe(1);
  });

  it('does not delete a part before its run', async () => {
    const id = newId();
    const seq = await open.running({ id });
    await open.store.purge(t0 + 1, 1_000);
    const parts = await ended(1, t0 + 5, { taskId: partKey(id, 'step') });
    await open.one(finish(seq, { at: t0 + 10 }));
    await open.store.expire?.(t0 + 20);
    await open.commit(admits(200, later));
    expect([await open.stateOf(id), await countKept(parts)]).toEqual(['SUCCEEDED', 1]);
    expect(await open.store.purge(t0 + 20, 1_000)).toBe(2);
  });

  it('deletes nothing if it is refused', async () => {
    const old = await ended(300, t0 + 10);
    await open.store.expire?.(t0 + 20);
    await open.store.release(open.held);
    await expect(open.commit(admits(200, later))).rejects.toMatchObject({ reason: 'STALE_EPOCH' });
    expect(await countKept(old)).toBe(300);
  });

  it('deletes nothing by the time of a clock that was set back since', async () => {
    await open.store.expire?.(systemClock.now() + hourMs);
    const young = await ended(300, systemClock.now());
    await open.commit(admits(200));
    expect(await countKept(young)).toBe(300);
  });
});

describe('a range of arrivals on SQLite', () => {
  it('waits for many runs that ended a little later', async () => {
    await ended(100, t0 + 10);
    await ended(400, t0 + 5_000);
    await open.store.expire?.(t0 + 20, hourMs);
    await open.commit(admits(200, later));
    expect(await open.store.purge(t0 + 20, 1_000, hourMs)).toBe(0);
    expect(await open.store.purge(t0 + 5_001, 1_000, hourMs)).toBe(500);
  });

  it.each([
    ['for a few runs', 10, 5_000],
    ['longer than it may', 400, hourMs],
  ])('does not wait %s', async (_what, count, tookMs) => {
    await ended(100, t0 + 10);
    await ended(count, t0 + tookMs);
    expect(await open.store.purge(t0 + 20, 1_000, hourMs)).toBe(100);
    expect(await open.store.purge(t0 + tookMs + 1, 1_000, hourMs)).toBe(count);
  });
});
