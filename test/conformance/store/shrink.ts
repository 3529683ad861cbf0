import { randomFillSync } from 'node:crypto';
import { beforeEach, expect, it } from 'vitest';
import { partIdOf } from '../../../shared/workflow/part-id.ts';
import { partKey } from '../../../services/job-tracker/store/task-key.ts';
import { idGenerator, timeOfId } from '../../../shared/ids.ts';
import {
  admit,
  allPartitions,
  enroll,
  finish,
  fire,
  fireRun,
  OpenStore,
  owner,
  t0,
  worker,
  type StoreFixture,
} from './fixture.ts';

const minuteMs = 60_000;
const minutes = 20;
const perMinute = 50;
const until = t0 + 1_000 * minuteMs;

/** Tests which rows a limit by size deletes and keeps. */
export function shrinking(fixture: () => StoreFixture): void {
  const idAt = idGenerator(randomFillSync);
  let open: OpenStore;

  beforeEach(async () => {
    open = await OpenStore.of(fixture().connect());
    await fixture().expect?.(t0, t0 + minutes * minuteMs);
  });

  /** Makes a running job whose id and arrival are from the given time. */
  const job = (taskId: string, at: number, values = {}) =>
    admit({
      id: idAt(at),
      taskId,
      createdAt: at,
      dueAt: at,
      start: { worker, fence: 1 },
      job: Buffer.alloc(7_000, taskId),
      ...values,
    });

  /** Runs jobs minute by minute, oldest first, and returns them. Some stay live on request. */
  async function fill(
    values: (n: number) => object = () => ({}),
    lives: (n: number) => boolean = () => false,
  ): Promise<ReturnType<typeof job>[]> {
    const all: ReturnType<typeof job>[] = [];
    for (let minute = 0; minute < minutes; minute++) {
      const at = t0 + minute * minuteMs;
      const jobs = Array.from({ length: perMinute }, (_, i) => {
        const n = minute * perMinute + i;
        return job(`t${n}`, at + i, values(n));
      });
      const outcomes = await open.commit(jobs);
      const seqs = outcomes.map((outcome) => ('seq' in outcome ? outcome.seq : 0));
      await open.commit(
        seqs.flatMap((seq, i) => (lives(minute * perMinute + i) ? [] : [finish(seq, { at: at + minuteMs })])),
      );
      all.push(...jobs);
    }
    return all;
  }

  /** Deletes by size like the tracker. */
  async function shrinkTo(maxBytes: number, before = until): Promise<void> {
    while ((await open.store.shrink(maxBytes, before, 10_000)) > 0);
  }

  /** Returns for each job whether it still exists. */
  async function areKept(jobs: readonly { id: string }[]): Promise<boolean[]> {
    const found = new Set<string>();
    for (let before: number | undefined = Infinity; before !== undefined;) {
      const filter = { nodeGroup: 'group', taskId: '', states: [], limit: 500 };
      const page = await open.store.status.listInstances({
        ...filter,
        before: before === Infinity ? undefined : before,
      });
      for (const { id } of page.rows) found.add(id);
      before = page.nextBefore;
    }
    return jobs.map(({ id }) => found.has(id));
  }

  it('deletes the oldest runs until the rest fits, and not many more', async () => {
    const jobs = await fill();
    const full = await open.store.status.size();
    expect(await open.store.shrink(full, until, 10_000)).toBe(0);
    await shrinkTo(full * 0.6);
    const left = await open.store.status.size();
    expect(left).toBeLessThanOrEqual(full * 0.6);
    expect(left).toBeGreaterThan(full * 0.5);
    const kept = await areKept(jobs);
    const first = kept.indexOf(true);
    expect(first).toBeGreaterThan(0);
    expect(kept.slice(first)).toEqual(kept.slice(first).map(() => true));
    // Freed space is used again.
    await open.one(job('next', t0 + minutes * minuteMs));
  });

  it('refuses only ids that it may have deleted, also when clocks of clients are ahead', async () => {
    const jobs = await fill((n) => ({ id: idAt(t0 + Math.floor(n / perMinute) * minuteMs + 5_000) }));
    await shrinkTo((await open.store.status.size()) * 0.7);
    const kept = await areKept(jobs);
    const first = kept.indexOf(true);
    expect(first).toBeGreaterThan(0);
    expect(kept.slice(first)).toEqual(kept.slice(first).map(() => true));
    expect(await open.one(jobs[0] ?? admit())).toMatchObject({ result: 'forgotten' });
    expect(await open.store.status.knownSince()).toBeGreaterThan(timeOfId(jobs[first - 1]?.id ?? ''));
    const next = jobs[first + 2 * perMinute]?.id ?? '';
    expect(await open.one(job('never seen', until, { id: idAt(timeOfId(next)) }))).toMatchObject({
      result: 'accepted',
    });
  });

  it('keeps live runs, runs with an owed result, dead or not, and young runs', async () => {
    const jobs = await fill(
      (n) => (n % 10 < 2 ? { needFeedback: true, submitNodeGroup: 'clients' } : {}),
      (n) => n % 10 === 2,
    );
    const ofKind = (...kinds: number[]) => jobs.filter((_, n) => kinds.includes(n % 10)).map(({ id }) => id);
    const settle = (ids: readonly string[], dead: boolean) =>
      open.store.settleFeedback({
        taken: dead ? [] : [...ids],
        failed: dead ? ids.map((id) => ({ id, message: 'no', nextAt: 0, dead })) : [],
      });
    await settle(ofKind(1), true);
    const young = jobs.slice(-2 * perMinute);
    await shrinkTo(0, t0 + (minutes - 2) * minuteMs);
    const kept = await areKept(jobs);
    expect(jobs.filter((_, n) => kept[n]).map(({ id }) => id)).toEqual(
      jobs.filter((each, n) => n % 10 < 3 || young.includes(each)).map(({ id }) => id),
    );
    expect(await open.store.readFeedback('clients', allPartitions, 0, until, 1_000)).toHaveLength(100);
    expect(await open.store.resendFeedback([], 'clients', t0)).toBe(100);

    // After their delivery they are deleted, too.
    await settle([...ofKind(0), ...ofKind(1)], false);
    await shrinkTo(0, t0 + (minutes - 2) * minuteMs);
    expect(await open.stateOf(ofKind(0)[0] ?? '')).toBeUndefined();
    expect(await open.stateOf(ofKind(1)[0] ?? '')).toBeUndefined();
    const { executing } = await open.load(0);
    expect(executing.map(({ id }) => id)).toEqual(ofKind(2));
    // Runs that were live are deleted by the time of their end.
    await open.commit(executing.map(({ seq }, i) => finish(seq, { at: i === 0 ? t0 + 2 * minuteMs : until })));
    await shrinkTo(0, t0 + (minutes - 2) * minuteMs);
    expect(await open.stateOf(ofKind(2)[0] ?? '')).toBeUndefined();
    expect(await open.stateOf(ofKind(2)[1] ?? '')).toBe('SUCCEEDED');
  });

  it('keeps the parts of live runs, and accepts further ones', async () => {
    const root = job('root', t0);
    await open.one(root);
    const part = (name: string) => job(partKey(root.id, name), t0, { id: partIdOf(root.id, name) });
    const parts = Array.from({ length: 20 }, (_, i) => part(`${i}`));
    const outcomes = await open.commit(parts);
    await open.commit(outcomes.flatMap((outcome) => ('seq' in outcome ? finish(outcome.seq, { at: t0 + 10 }) : [])));
    const others = await fill();
    await shrinkTo(0);
    expect(await areKept([root, ...parts, others[0] ?? root])).toEqual([root, ...parts].map(() => true).concat(false));
    expect(await open.commit([part('0'), part('next')])).toMatchObject([{ result: 'again' }, { result: 'accepted' }]);
    expect(await open.one(job('unknown', t0 + 5))).toMatchObject({ result: 'forgotten' });
  });

  it('accepts no id any more that it may have forgotten, whoever sends it', async () => {
    const jobs = await fill(undefined, (n) => n === 1);
    const [gone, live] = jobs as [ReturnType<typeof job>, ReturnType<typeof job>];
    const schedule = await open.enrolled({ taskId: 'schedule', id: idAt(t0 + minuteMs) });
    const other = fixture().connect();
    await other.open();
    await shrinkTo(0, t0 + (minutes - 2) * minuteMs);
    expect(await open.stateOf(gone.id)).toBeUndefined();

    const fresh = job('fresh', t0 + minutes * minuteMs);
    const young = jobs.at(-1) ?? fresh;
    const batch = [
      gone,
      live,
      job('never seen', t0 + 5),
      enroll({ taskId: 'old schedule', id: idAt(t0 + 5) }),
      fire(schedule, { from: undefined, runs: [fireRun(t0, { id: idAt(t0 + 5), counts: false })] }),
      young,
      fresh,
    ];
    const outcomes = [
      { kind: 'admit', result: 'forgotten' },
      { result: 'again', first: 'accepted' },
      { kind: 'admit', result: 'forgotten' },
      { kind: 'enroll', result: 'forgotten' },
      { kind: 'fire', applied: false, again: false, forgotten: true, runs: [] },
      { result: 'again', first: 'accepted' },
    ];
    expect(await open.commit(batch)).toMatchObject([...outcomes, { result: 'accepted' }]);
    // First a tracker that was running before and was never informed, then one that starts later.
    open = await takenBy(other);
    expect(await open.commit(batch)).toMatchObject([...outcomes, { result: 'again' }]);
    await open.store.close();
    open = await takenBy(fixture().connect());
    expect(await open.commit(batch)).toMatchObject([...outcomes, { result: 'again' }]);
  });

  const takenBy = (store: OpenStore['store']): Promise<OpenStore> =>
    OpenStore.of(store, { ...owner, nodeId: 'tracker-2', incarnation: 'incarnation-2' });
}
