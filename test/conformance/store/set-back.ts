import { expect, it } from 'vitest';
import { admit, alter, enroll, finish, fire, fireRun, OpenStore, owner, retry, start, t0 } from './fixture.ts';
import type { StoreFixture } from './fixture.ts';

const hour = 3_600_000;

/** A clock that was an hour ahead and is set back before the partitions are taken again. */
export function setBack(fixture: () => StoreFixture): void {
  const ahead = async (): Promise<OpenStore> => {
    const open = await OpenStore.of(fixture().connect());
    open.held = await open.store.take([0, 1, 2, 3], owner, t0 + hour);
    return open;
  };
  const takenAt = async (open: OpenStore, now: number): Promise<void> => {
    open.held = await open.store.take([0, 1, 2, 3], owner, now);
  };

  it('keeps the delay of a retry, and the trigger time of a job', async () => {
    const open = await ahead();
    const seq = await open.running({ createdAt: t0 + hour, dueAt: t0 + hour });
    await open.one(retry(seq, t0 + hour + 5_000, { at: t0 + hour + 1_000 }));
    await open.admitted({ taskId: 'timed', createdAt: t0 + hour, dueAt: t0 + 2 * hour });
    const early = await open.running({ taskId: 'early' });
    await open.one(retry(early, t0 + hour / 2));
    await takenAt(open, t0 + 100);
    expect(await open.store.nextDue(0)).toBe(t0 + 100 + 4_000);
    const promoted = await open.one({ kind: 'promote', partition: 0, now: t0 + 4_100, limit: 10 });
    expect(promoted).toMatchObject({ ready: [{ seq, dueAt: t0 + 4_100 }], nextDueAt: t0 + hour / 2 });
    expect(await open.one(start(seq, { attempt: 2 }))).toMatchObject({ started: true });
    const later = await open.one({ kind: 'promote', partition: 0, now: t0 + hour, limit: 10 });
    expect(later).toMatchObject({ ready: [{ seq: early }], nextDueAt: t0 + 2 * hour });
  });

  it('orders jobs that were due at once before later ones, also behind a run of the same task', async () => {
    const open = await ahead();
    const first = await open.admitted({ taskId: 'first', createdAt: t0 + hour, dueAt: t0 + hour });
    const running = await open.running({ createdAt: t0 + hour, dueAt: t0 + hour });
    const behind = await open.one(admit({ createdAt: t0 + hour, dueAt: t0 + hour }));
    expect(behind).toMatchObject({ placement: 'blocked' });
    await takenAt(open, t0 + 100);
    const second = await open.admitted({ taskId: 'second', createdAt: t0 + 101, dueAt: t0 + 101 });
    expect((await open.store.readReady('group', undefined, 10)).map(({ seq }) => seq)).toEqual([first, second]);
    expect(await open.one(start(first))).toMatchObject({ started: true });
    expect(await open.one(finish(running, { at: t0 + 200 }))).toMatchObject({
      applied: true,
      ready: { type: 'default' },
    });
  });

  it('delivers results whose next delivery was postponed', async () => {
    const open = await ahead();
    const job = admit({ needFeedback: true, submitNodeGroup: 'clients' });
    await open.one(job);
    const [row] = await open.store.readReady('group', undefined, 1);
    await open.one(start(row?.seq ?? 0));
    await open.one(finish(row?.seq ?? 0));
    const nextAt = t0 + hour + 1_000;
    await open.store.settleFeedback({ taken: [], failed: [{ id: job.id, message: 'busy', nextAt, dead: false }] });
    const due = async (): Promise<string[]> =>
      (await open.store.readFeedback('clients', [0], 0, t0 + 200, 10)).map(({ id }) => id);
    expect(await due()).toEqual([]);
    await takenAt(open, t0 + 100);
    expect(await due()).toEqual([job.id]);
  });

  it('lets schedules that skipped times or were changed while the clock was ahead compute their next time again', async () => {
    const open = await ahead();
    const record = { ran: `${t0 + 1_000}:${t0 + hour}-`, lastAt: t0 + hour };
    const late = await open.enrolled({ createdAt: t0 });
    const at = t0 + hour + 1;
    await open.one(fire(late, { at, runs: [fireRun(t0 + hour)], nextAt: t0 + hour + 1_000, record }));
    expect(await open.store.readSchedule('group', 'task')).toMatchObject({ ...record, nextAt: t0 + hour + 1_000 });
    await open.enrolled({ taskId: 'young', createdAt: t0 + hour, nextAt: t0 + hour + 9 });
    await open.enrolled({ taskId: 'steady', createdAt: t0, nextAt: t0 + 3 * hour });
    await open.enrolled({ taskId: 'resting', createdAt: t0 + hour, nextAt: undefined });
    await open.enrolled({ taskId: 'stopped', createdAt: t0 });
    await open.one(alter('suspend', { taskId: 'stopped', at }));
    const now = t0 + 100;
    await takenAt(open, now);
    const due = await open.store.readSchedules(0, undefined, now, 10);
    expect(due.map(({ taskId, nextAt, ran, lastAt }) => [taskId, nextAt, ran, lastAt])).toEqual([
      ['task', now, `${t0 + 1_000}:${t0 + hour}-${t0 + hour},${now}:${now}-?`, undefined],
      ['young', now, `${now}:${now}-?`, undefined],
    ]);
    expect(await open.store.readSchedule('group', 'steady')).toMatchObject({ nextAt: t0 + 3 * hour });
    expect((await open.load(0)).schedules.resting.map(({ taskId }) => taskId)).toEqual(['resting']);
    expect(await open.store.readSchedule('group', 'stopped')).toMatchObject({ state: 'SUSPENDED', updatedAt: now });
  });

  it('remembers which times have run after a replace and a resume', async () => {
    const open = await ahead();
    const schedule = await open.enrolled({ createdAt: t0 });
    await open.one(fire(schedule, { runs: [fireRun(t0 + 1_000)] }));
    const createdAt = t0 + 1_500;
    const replaced = await open.one(enroll({ createdAt, replaceOnExist: true, nextAt: t0 + 2_000 }));
    const ran = `${t0}-${t0 + 1_000},${createdAt}-`;
    expect(replaced).toMatchObject({ result: 'replaced', lastAt: t0 + 1_000, ran });
    expect(await open.store.readSchedule('group', 'task')).toMatchObject({ ran, lastAt: t0 + 1_000 });
    const { version } = await open.one(alter('suspend', { at: t0 + 500 }));
    await open.one(alter('resume', { at: t0 + 500, version, nextAt: t0 + 3_000 }));
    expect(await open.store.readSchedule('group', 'task')).toMatchObject({
      ran: `${ran}${t0 + 1_000},${t0 + 500}-`,
      lastAt: undefined,
    });
  });

  it('remembers the interval by which times have run when a replace changes it', async () => {
    const open = await ahead();
    const every = (interval: number): string =>
      interval === 700
        ? '{"times":{"kind":"cron","zone":"é"}}'
        : `{"times":{"interval":${interval},"fixedDelay":false}}`;
    const schedule = await open.enrolled({ createdAt: t0, plan: every(1_000) });
    await open.one(fire(schedule, { runs: [fireRun(t0 + 1_000)] }));
    for (const [at, interval] of [
      [1_500, 1_000],
      [1_600, 700],
      [1_700, 300],
    ] as const) {
      const change = { createdAt: t0 + at, nextAt: t0 + 2_000, plan: every(interval) };
      expect(await open.one(enroll({ ...change, replaceOnExist: true }))).toMatchObject({ result: 'replaced' });
    }
    const ran = `${t0}-${t0 + 1_000}/1000,${t0 + 1_500}-${t0 + 1_000}/1000,${t0 + 1_600}-${t0 + 1_000}/x${Buffer.from('{"kind":"cron","zone":"é"}').toString('hex')},${t0 + 1_700}-`;
    expect(await open.store.readSchedule('group', 'task')).toMatchObject({ ran, lastAt: t0 + 1_000 });
  });

  it('changes nothing when the clock was not set back', async () => {
    const open = await OpenStore.of(fixture().connect());
    const seq = await open.running();
    await open.one(retry(seq, t0 + hour));
    await open.enrolled({ taskId: 'other' });
    const before = [await open.load(0), await open.store.readSchedule('group', 'other')];
    await takenAt(open, t0 + 1);
    expect([await open.load(0), await open.store.readSchedule('group', 'other')]).toEqual(before);
  });
}
