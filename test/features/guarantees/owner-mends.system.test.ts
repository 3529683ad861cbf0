import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RepairFixture } from '../../harness/tracker/repair-fixture.ts';

describe('the owner mends', () => {
  let fixture: RepairFixture;

  beforeEach(async () => {
    fixture = await RepairFixture.start();
  });

  afterEach(() => fixture.stop());

  const group = (): ReturnType<typeof fixture.parts.groups.group> => fixture.parts.groups.group('g', 0);

  it('an attempt that only memory has: it is dropped, and its slot is free again', async () => {
    const worker = fixture.worker(1);
    const id = await fixture.submit();
    await fixture.until(() => worker.has.has(id), 'it runs');
    fixture.damage.prepare('DELETE FROM executing WHERE seq = ?').run(fixture.seqOf(id));
    await fixture.until(() => !fixture.parts.groups.executions.has(id), 'it is dropped');
    expect(group().executing).toBe(0);
    expect(worker.worker.executions.size).toBe(0);
    expect(await fixture.repairs()).toEqual({ EXECUTION_DROPPED: 1 });
    expect(fixture.lines).toContainEqual([
      'repair.done',
      expect.objectContaining({ kind: 'EXECUTION_DROPPED', instanceId: id, attempt: 1 }),
    ]);
  });

  it('such an attempt also after its result was refused', async () => {
    const worker = fixture.worker(2);
    const id = await fixture.submit();
    await fixture.until(() => worker.has.has(id), 'it runs');
    fixture.damage.prepare('DELETE FROM executing WHERE seq = ?').run(fixture.seqOf(id));
    worker.finish([id]);
    await fixture.until(() => !fixture.parts.groups.executions.has(id), 'it is dropped');
    expect(await fixture.repairs()).toEqual({ EXECUTION_DROPPED: 1 });
  });

  it('a key that holds a run for nothing: it gets a turn', async () => {
    await fixture.parts.limits.setKey('g', 'acme', { isPaused: true });
    const worker = fixture.worker(1);
    const id = await fixture.submit({ limit_key: 'acme' });
    await fixture.ticks(2);
    fixture.damage.prepare('DELETE FROM limit_key').run();
    await fixture.until(() => worker.has.has(id), 'it runs');
    expect(await fixture.repairs()).toEqual({ STUCK_KEY: 1 });
  });

  it('an attempt that only the store has: its worker is asked, and ends it', async () => {
    const worker = fixture.worker();
    const id = await fixture.submit();
    await fixture.until(() => worker.has.has(id), 'it runs');
    const execution = fixture.parts.groups.executions.get(id);
    fixture.parts.groups.executions.delete(id);
    if (execution !== undefined) worker.worker.executions.delete(execution);
    group().executing--;
    await fixture.until(() => fixture.parts.groups.executions.has(id), 'it is adopted');
    expect(await fixture.repairs()).toEqual({ EXECUTION_ADOPTED: 1 });
    expect(group().executing).toBe(1);
    await fixture.ticks(2);
    expect(worker.got).toEqual([id]);
    worker.finish([id]);
    await fixture.until(() => group().executing === 0, 'it ends');
    expect((await fixture.store.status.findInstance({ id }))?.state).toBe('SUCCEEDED');
  });

  it('an attempt whose worker is gone: it is lost after the grace time, and the job runs again', async () => {
    const worker = fixture.worker();
    const id = await fixture.submit();
    await fixture.until(() => worker.has.has(id), 'it runs');
    // Removes the worker with its attempts from the memory of the tracker.
    const [execution] = worker.worker.executions;
    if (execution !== undefined) worker.worker.executions.delete(execution);
    fixture.parts.groups.executions.delete(id);
    group().executing--;
    fixture.parts.directory.closed(worker.worker, worker.session, true);
    const next = fixture.worker();
    await fixture.until(() => next.has.get(id) === 2, 'it runs again');
    expect(await fixture.repairs()).toEqual({ EXECUTION_ADOPTED: 1 });
  });

  it('an attempt that a connected worker has lost: it is sent again under its number', async () => {
    const worker = fixture.worker();
    const ids = [await fixture.submit(), await fixture.submit()];
    await fixture.until(() => worker.has.size === 2, 'both run');
    worker.has.delete(ids[0] ?? '');
    await fixture.until(() => worker.got.length === 3, 'it comes again');
    expect(worker.has.get(ids[0] ?? '')).toBe(1);
    expect(await fixture.repairs()).toEqual({ ATTEMPT_RESENT: 1 });
    worker.finish(ids);
    await fixture.until(() => group().executing === 0, 'both end');
    expect(await fixture.store.status.listAttempts(ids[0] ?? '')).toMatchObject([{ attempt: 1, outcome: 'SUCCESS' }]);
  });

  it('a timer that is set too late', async () => {
    const worker = fixture.worker();
    const id = await fixture.submit({ trigger_time: fixture.clock.now() + 30_000 });
    const owned = fixture.parts.groups.partitions.get(0);
    if (owned !== undefined) owned.nextDueAt = undefined;
    await fixture.until(() => worker.has.has(id), 'it runs');
    expect(await fixture.repairs()).toEqual({ TIMER: 1 });
  });

  it('counts that differ from the store', async () => {
    await fixture.submit({ trigger_time: fixture.clock.now() + 3_600_000 });
    group().waiting += 7;
    await fixture.until(() => group().waiting === 1, 'waiting is right');
    group().readyCount += 3;
    await fixture.until(() => group().readyCount === 0, 'ready is right');
    group().executing -= 2;
    await fixture.until(() => group().executing === 0, 'executing is right');
    expect(await fixture.repairs()).toMatchObject({ WAITING_COUNT: 1, READY_COUNT: 1, EXECUTING_COUNT: 1 });
  });

  it('ready rows that are missing in memory', async () => {
    const ids = [await fixture.submit(), await fixture.submit()];
    group().ready.remove(fixture.seqOf(ids[0] ?? ''));
    const worker = fixture.worker();
    await fixture.until(() => worker.has.size === 2, 'both run');
    expect(await fixture.repairs()).toEqual({ READY_ROWS: 1 });
  });

  it('a ready row that somebody else has written to the store', async () => {
    const worker = fixture.worker(4);
    const [first, second] = [
      await fixture.submit({ trigger_time: fixture.clock.now() + 3_600_000 }),
      await fixture.submit(),
    ];
    await fixture.until(() => worker.has.has(second), 'the second runs');
    fixture.damage.exec(
      "INSERT INTO ready SELECT group_id, 100, due_at, seq, attempts, retry_times, lost_times, 'default', NULL FROM waiting; DELETE FROM waiting",
    );
    await fixture.until(() => worker.has.has(first), 'the first runs');
    expect(await fixture.repairs()).toMatchObject({ READY_COUNT: 1, WAITING_COUNT: 1 });
  });

  it('nothing when a busy owner is right', async () => {
    const workers = [fixture.worker(8), fixture.worker(8)];
    let ended = 0;
    for (let round = 0; round < 60; round++) {
      await Promise.all(
        Array.from({ length: 20 }, (_, i) =>
          fixture.submit({ trigger_time: i % 4 === 0 ? fixture.clock.now() + i * 200 : 0, max_retry_times: 1 }),
        ),
      );
      if (round % 10 === 5)
        await fixture.parts.cancellation.cancel({ instance_id: await fixture.submit(), task_id: '', node_group: 'g' });
      for (const worker of workers) {
        const ids = [...worker.has.keys()].slice(0, 6);
        ended += ids.length;
        if (ids.length > 0) worker.finish(ids);
      }
      await fixture.ticks(1 + (round % 3));
    }
    expect(ended).toBeGreaterThan(500);
    expect(await fixture.repairs()).toEqual({});
    for (let round = 0; group().readyCount + group().executing > 0 && round < 400; round++) {
      for (const worker of workers) worker.finish([...worker.has.keys()]);
      await fixture.ticks(1);
    }
    await fixture.ticks(90);
    expect(await fixture.repairs()).toEqual({});
    expect(group()).toMatchObject({ readyCount: 0, executing: 0 });
    expect(workers.flatMap(({ got }) => got).length).toBe(new Set(workers.flatMap(({ got }) => got)).size);
  }, 60_000);
});
