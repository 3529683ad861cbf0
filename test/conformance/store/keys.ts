import { beforeEach, expect, it } from 'vitest';
import { isStuck } from '../../../services/job-tracker/core/recover/check-keys.ts';
import {
  allKeys,
  type FreeKey,
  heldByKeyUntil,
  type KeyLimits,
  counterOf,
  maxKeyDepth,
  stepKeyOf,
  storedKeyOf,
} from '../../../services/job-tracker/store/key-store.ts';
import { partKey, partsTask } from '../../../services/job-tracker/store/task-key.ts';
import type { Admit, PromoteOutcome, Transition } from '../../../services/job-tracker/store/transitions.ts';
import {
  admit,
  cancel,
  defaultPolicy,
  finish,
  fireRun,
  handOver,
  hurry,
  limit,
  limitKey,
  OpenStore,
  owner,
  promote,
  retry,
  sleep,
  start,
  type StoreFixture,
  t0,
} from './fixture.ts';

const keyed = (key: string, taskId: string, values: Partial<Admit> = {}): Admit =>
  admit({ taskId, policy: { ...defaultPolicy, limitKey: key }, ...values });
const many = (key: string, count: number): Admit[] => Array.from({ length: count }, (_, i) => keyed(key, `${key}${i}`));

/** Limits per key, and hurried runs. */
export function keys(fixture: () => StoreFixture): void {
  let open: OpenStore;
  beforeEach(async () => {
    open = await OpenStore.of(fixture().connect());
  });

  /** Commits as an owner does, with a promote at the end. */
  const turn = async (transitions: Transition[], now = t0): Promise<PromoteOutcome> =>
    (await open.commit([...transitions, promote(now)])).at(-1) as PromoteOutcome;
  const ready = async (): Promise<string[]> =>
    (await open.store.readReady('group', undefined, 1_000)).map(({ taskId = '' }) => taskId);
  const seqOf = async (taskId: string): Promise<number> =>
    (await open.store.status.findInstance({ nodeGroup: 'group', taskId }))?.seq ?? -1;
  const startAll = async (at: number): Promise<Transition[]> =>
    (await open.store.readReady('group', undefined, 1_000)).map(({ seq, attempts }) =>
      start(seq, { at, attempt: attempts + 1 }),
    );
  const limited = (limits: KeyLimits, jobs: Admit[]): Promise<PromoteOutcome> =>
    turn([limitKey(allKeys, limits), ...jobs]);

  it('lets a small key pass all but 32 jobs of a large one', async () => {
    await turn(many('large', 100));
    await turn([keyed('small', 'small')], t0 + 1);
    await turn((await startAll(t0 + 2)).slice(0, 10), t0 + 2);
    const order = await ready();
    expect([order.length, order.indexOf('small')]).toEqual([33, 22]);
    expect((await open.load(0)).groups).toMatchObject([{ waiting: 58, ready: 33, keys: { held: 58 } }]);
  });

  it('gives a key as many ready runs as there is room, but only while it is alone and within its limit', async () => {
    const readyAfter = async (transitions: Transition[], room: number): Promise<number> => {
      await open.commit([...transitions, { ...promote(t0), room }]);
      return (await ready()).length;
    };
    expect(await readyAfter(many('large', 100), 80)).toBe(80);
    expect(await readyAfter([keyed('large', 'next'), keyed('small', 'small')], 80)).toBe(33);
    expect(await readyAfter([limitKey('large', { maxRunning: 50 })], 0)).toBe(33);
    expect(await readyAfter([keyed('large', 'last')], 80)).toBe(51);
  });

  it('frees the place of a key on every way out', async () => {
    const jobs = many('a', 6);
    await limited({ maxRunning: 1 }, jobs);
    expect(await ready()).toEqual(['a0']);
    await turn([cancel({ id: jobs[0]?.id ?? '' })]);
    expect(await ready()).toEqual(['a1']);
    await turn([admit({ taskId: 'a1', replaceOnExist: true, dueAt: t0 + 500 })]);
    expect(await ready()).toEqual(['a2']);
    await turn(await startAll(t0));
    expect(await ready()).toEqual([]);
    await turn([retry(await seqOf('a2'), t0 + 1_000)]);
    expect(await ready()).toEqual(['a3']);
    await turn([...(await startAll(t0)), finish(await seqOf('a3'), { next: { state: 'LOST' } })]);
    expect(await ready()).toEqual(['a4']);
  });

  it('keeps the place of a key in order for a retry, and has priorities go first', async () => {
    await limited({ inOrder: true }, many('a', 2));
    await turn([keyed('a', 'urgent', { priority: 1 })]);
    expect(await ready()).toEqual(['urgent']);
    await turn([...(await startAll(t0)), finish(await seqOf('urgent'))]);
    await turn(await startAll(t0));
    expect((await turn([retry(await seqOf('a0'), t0 + 1_000)])).nextDueAt).toBe(t0 + 1_000);
    expect(await ready()).toEqual([]);
    await turn([], t0 + 1_000);
    expect(await ready()).toEqual(['a0']);
  });

  it('counts a run between two workers as running, and spends no start on it', async () => {
    await limited({ maxRunning: 1, startsPerSecond: 1 }, many('a', 1));
    const seq = await seqOf('a0');
    await turn([start(seq, { at: t0 }), keyed('a', 'urgent', { priority: 1 }), handOver(seq)]);
    await turn([limitKey('a', { isPaused: true })]);
    expect(await ready()).toEqual(['a0']);
    expect(await open.one(admit({ taskId: 'a0', ignoreOnExist: true }))).toMatchObject({ result: 'duplicate' });
    expect(await open.one(keyed('a', 'a0', { replaceOnExist: true }))).toMatchObject({ placement: 'blocked' });
    await turn([limitKey('a', {}), ...(await startAll(t0 + 999)), finish(seq, { attempt: 2 })], t0 + 1_000);
    expect(await ready()).toEqual(['urgent']);
  });

  it('has a run that has begun go first in its key', async () => {
    await limited({ inOrder: true }, many('a', 1));
    await turn([...(await startAll(t0)), keyed('a', 'urgent', { priority: 1 }), retry(await seqOf('a0'), t0)]);
    expect(await ready()).toEqual(['a0']);
  });

  it('holds the steps under a key by its pause and its rest, but not by its limits', async () => {
    const key = storedKeyOf('"#;上');
    const rest = (until: number): Transition => ({ kind: 'rest', partition: 0, nodeGroup: 'group', key, until });
    const all = ['job', 's0', 's1'];
    await limited({ maxRunning: 1 }, [keyed(key, 'job'), keyed(stepKeyOf(key), 's0'), keyed(stepKeyOf(key), 's1')]);
    const after = (transitions: Transition[], now = t0): Promise<string[]> => turn(transitions, now).then(ready);
    expect(await after([limitKey(key, { isPaused: true })])).toEqual([]);
    expect(await after([limitKey(key, {})])).toEqual(all);
    expect(await after([rest(t0 + 50), rest(t0 + 10), limitKey(key, {})], t0 + 49)).toEqual([]);
    expect(await after([], t0 + 50)).toEqual(all);
    expect(await after([rest(t0 + 99), limitKey(key, {}, { endsRest: true })], t0 + 50)).toEqual(all);
  });

  /** Two runs of the key a at each of these depths, named by the depth and a letter. */
  const atDepths = (...depths: number[]): Admit[] =>
    depths.flatMap((depth) => ['x', 'y'].map((name) => keyed(counterOf('a', depth), `${depth}${name}`)));
  const readyNames = (transitions: Transition[], now = t0): Promise<string> =>
    turn(transitions, now).then(async () => (await ready()).toSorted().join());

  it('applies the limits of a key, and their changes, at each depth', async () => {
    await limited({ maxRunning: 1 }, atDepths(0, 1, maxKeyDepth));
    expect(await readyNames([])).toBe('0x,1x,8x');
    expect(await readyNames([limitKey('a', { maxRunning: 2 })])).toBe('0x,0y,1x,1y,8x,8y');
    expect(await readyNames([limitKey('a', { inOrder: true })])).toBe('0x,1x,8x');
    expect(await readyNames([limitKey('a', {}), ...(await startAll(t0))])).toBe('');
    expect(await readyNames([finish(await seqOf('1x'))])).toBe('1y');
    expect(await readyNames([limitKey(allKeys, {})])).toBe('0y,1y,8y');
    expect(await open.store.status.listKeys('group', 'limits', '', 10)).toEqual([]);
  });

  it('gives each depth the rate of its key', async () => {
    await turn([limitKey('a', { startsPerSecond: 1 }), ...atDepths(0, 1)]);
    expect(await readyNames([])).toBe('0x,1x');
    expect(await readyNames(await startAll(t0))).toBe('');
    expect(await readyNames([], t0 + 999)).toBe('');
    expect(await readyNames([], t0 + 1_000)).toBe('0y,1y');
  });

  it('holds all depths by the pause and the rest of their key', async () => {
    const rest = (until: number): Transition => ({ kind: 'rest', partition: 0, nodeGroup: 'group', key: 'a', until });
    const all = '1x,1y,8x,8y';
    expect(await readyNames(atDepths(1))).toBe('1x,1y');
    expect(await readyNames([limitKey('a', { isPaused: true })])).toBe('');
    expect(await readyNames(atDepths(maxKeyDepth))).toBe('');
    expect((await open.store.status.findKeys('group', [counterOf('a', 1)], 10)).map(isStuck)).toEqual([false]);
    expect(await readyNames([limitKey('a', {})])).toBe(all);
    expect(await readyNames([rest(t0 + 50)], t0 + 49)).toBe('');
    expect(await readyNames([], t0 + 50)).toBe(all);
    expect(await readyNames([rest(t0 + 99)], t0 + 50)).toBe('');
    expect(await readyNames([limitKey('a', {}, { endsRest: true })], t0 + 50)).toBe(all);
  });

  it('keeps the place of a cancelled run at its depth', async () => {
    const jobs = atDepths(1);
    const hold = { nodeGroup: 'group', key: counterOf('a', 1), id: jobs[0]?.id ?? '' };
    await limited({ maxRunning: 1 }, jobs);
    await turn(await startAll(t0));
    const end = finish(await seqOf('1x'), { next: { state: 'CANCELLED' } });
    expect(await readyNames([end, ...atDepths(0)])).toBe('0x');
    expect(await open.store.status.listKeyHolds()).toEqual([hold]);
    expect(await readyNames([{ kind: 'freeKey', partition: 0, ...hold }])).toBe('0x,1y');
  });

  it.each<[string, (seq: number) => Transition[]]>([
    ['on its worker', (seq) => [cancel({ taskId: 'a0' }), finish(seq, { next: { state: 'CANCELLED' } })]],
    ['between two workers', (seq) => [handOver(seq), cancel({ taskId: 'a0' })]],
    ['while it sleeps', (seq) => [sleep(seq, t0 + 1_000), cancel({ taskId: 'a0' })]],
    ['before its retry', (seq) => [retry(seq, t0 + 1_000), cancel({ taskId: 'a0' })]],
  ])('keeps the place of a run that is cancelled %s, until it is freed', async (_how, end) => {
    const jobs = many('a', 2);
    const hold = { nodeGroup: 'group', key: 'a', id: jobs[0]?.id ?? '' };
    const free: Transition = { kind: 'freeKey', partition: 0, ...hold };
    await limited({ maxRunning: 1 }, jobs);
    await turn(await startAll(t0));
    await turn(end(await seqOf('a0')), t0 + 5);
    expect(await ready()).toEqual([]);
    expect(await open.store.status.listKeyHolds()).toEqual([hold]);
    expect(await open.store.status.findKeys('group', ['a'], 10)).toMatchObject([
      { running: 1, held: 1, holder: hold.id, endedHolder: hold.id },
    ]);

    await turn([free, free], t0 + 6);
    expect(await ready()).toEqual(['a1']);
    expect(await open.store.status.listKeyHolds()).toEqual([]);
  });

  it('stores a hold for each of many runs that end CANCELLED in one commit', async () => {
    const jobs = many('a', 20);
    await turn(jobs);
    const seqs = (await open.store.readReady('group', undefined, 1_000)).map(({ seq }) => seq);
    await turn(await startAll(t0));
    await turn(seqs.map((seq) => finish(seq, { next: { state: 'CANCELLED' } })));
    expect((await open.store.status.listKeyHolds()).map(({ id }) => id)).toEqual(jobs.map(({ id }) => id).toSorted());
  });

  it('stores no hold for a run that has not begun, has failed, or is a step under a key', async () => {
    await turn([keyed('a', 'fails'), keyed(stepKeyOf('a'), 'step')]);
    await turn([...(await startAll(t0)), keyed('a', 'new')]);
    await turn([
      finish(await seqOf('fails'), { next: { state: 'FAILED' } }),
      finish(await seqOf('step'), { next: { state: 'CANCELLED' } }),
      cancel({ taskId: 'new' }),
    ]);
    expect(await open.store.status.listKeyHolds()).toEqual([]);
  });

  /** Starts the ready runs, and gives this one a part that is not due. Returns the transitions that may follow. */
  const withPart = async (run: Admit): Promise<{ free: FreeKey; failed: Transition; endPart: Transition }> => {
    const policy = { ...defaultPolicy, parent: run.id };
    await turn([...(await startAll(t0)), admit({ taskId: partKey(run.id, 'part'), dueAt: t0 + 99_000, policy })]);
    return {
      free: { kind: 'freeKey', partition: 0, nodeGroup: 'group', key: 'a', id: run.id, ifOutlivesParts: true },
      failed: retry(await seqOf(run.taskId), t0 + 1_000),
      endPart: cancel({ taskId: partsTask(run.id) }),
    };
  };

  it('keeps the place of a run that waits for its retry, until its parts have ended', async () => {
    const run = keyed('a', 'run');
    await limited({ maxRunning: 1 }, [run, keyed('a', 'next')]);
    const { free, failed, endPart } = await withPart(run);
    expect(await open.one(failed)).toMatchObject({ applied: true, holdsKey: true });
    await turn([free]);
    expect(await ready()).toEqual([]);
    expect(await open.store.status.findKeys('group', ['a'], 10)).toMatchObject([
      { running: 1, retrying: 1, held: 1, holder: run.id, waitingHolder: run.id, endedHolder: undefined },
    ]);

    await turn([endPart, free]);
    expect(await ready()).toEqual(['next']);
  });

  it('gives a turn to a key that has only a hold when the limits for all keys are raised', async () => {
    const run = keyed('a', 'run');
    await limited({ maxRunning: 1 }, [run, keyed('a', 'next')]);
    await turn([(await withPart(run)).failed]);
    await turn([limitKey(allKeys, { maxRunning: 2 })]);
    expect(await ready()).toEqual(['next']);
  });

  it('gives the kept place to its run before older retries, within the rate, and removes the hold at the start', async () => {
    const run = keyed('a', 'run');
    await turn([keyed('a', 'older0'), keyed('a', 'older1'), run]);
    const { failed } = await withPart(run);
    const older = [retry(await seqOf('older0'), t0 + 500), retry(await seqOf('older1'), t0 + 500)];
    await turn([...older, failed, limitKey('a', { maxRunning: 1, isPaused: true })]);
    await turn([], t0 + 1_000);
    expect(await ready()).toEqual([]);
    expect(await open.store.status.findKeys('group', ['a'], 10)).toMatchObject([{ running: 0, held: 3 }]);

    await turn([limitKey('a', { maxRunning: 1 })], t0 + 1_000);
    expect(await ready()).toEqual(['run']);
    await turn([limitKey('a', { maxRunning: 2 })], t0 + 1_001);
    expect(await ready()).toEqual(['run', 'older0']);
    await turn([limitKey('a', { maxRunning: 2, startsPerSecond: 1 })], t0 + 1_002);
    expect(await ready()).toEqual(['run']);
    await turn(await startAll(t0 + 1_003), t0 + 1_003);
    expect(await open.store.status.listKeyHolds()).toEqual([]);
  });

  it.each<[string, Transition]>([
    ['cancelled', cancel({ taskId: 'run' })],
    ['replaced', admit({ taskId: 'run', replaceOnExist: true, dueAt: t0 + 99_000 })],
  ])('leaves it to the owner to free the place of a run with parts that is %s before its retry', async (_how, end) => {
    const run = keyed('a', 'run');
    await limited({ maxRunning: 1 }, [run, keyed('a', 'next')]);
    const { free, failed, endPart } = await withPart(run);
    await turn([failed]);
    await turn([end, endPart, free]);
    expect(await ready()).toEqual([]);
    await turn([{ ...free, ifOutlivesParts: undefined }]);
    expect(await ready()).toEqual(['next']);
  });

  it('saves starts only for the time that the group says', async () => {
    await open.one(limit({ burstMs: 20, maxRunning: -2, pausedUntil: t0 }));
    expect((await open.load(0)).groups).toMatchObject([{ limits: { burstMs: 20, maxRunning: -2, pausedUntil: t0 } }]);
    await limited({ startsPerSecond: 10 }, many('a', 5));
    expect(await ready()).toEqual(['a0']);
    expect(await turn(await startAll(t0))).toMatchObject({ ready: [], nextDueAt: t0 + 100 });
  });

  it('spends starts when they happen, and saves those of one second if the group says so', async () => {
    await open.one(limit({ burstMs: 1_000 }));
    await limited({ startsPerSecond: 2 }, many('a', 5));
    const later = t0 + 30_000;
    expect((await turn([], later)).ready).toEqual([]);
    expect(await ready()).toEqual(['a0', 'a1']);
    expect(await turn(await startAll(later), later)).toMatchObject({ ready: [], nextDueAt: later + 500 });
    expect((await turn([], later + 499)).ready).toEqual([]);
    await turn([], later + 500);
    expect(await ready()).toEqual(['a2']);
  });

  it('follows a rate that was raised within about a second, and keeps nothing of an idle key', async () => {
    await limited({ startsPerSecond: 0.001 }, many('a', 2));
    expect((await turn(await startAll(t0))).nextDueAt).toBe(t0 + 1_000_000);
    expect((await turn([limitKey(allKeys, { startsPerSecond: 10 })])).nextDueAt).toBe(t0 + 1_100);
    await turn([], t0 + 1_100);
    await turn(await startAll(t0 + 1_100), t0 + 1_100);
    expect((await turn([limitKey(allKeys, {})], t0 + 1_100)).nextDueAt).toBeUndefined();
    await turn([finish(await seqOf('a0')), finish(await seqOf('a1'))], t0 + 1_100);
    expect((await open.load(0)).groups).toEqual([{ nodeGroup: 'group', waiting: 0, ready: 0 }]);
  });

  it('takes ready runs back for a pause or a lower limit, and prefers the own limits of a key', async () => {
    await turn([...many('a', 3), ...many('b', 3)]);
    const { held } = await turn([limitKey('a', { isPaused: true }), limitKey(allKeys, { maxRunning: 1 })]);
    expect([held?.length, await ready()]).toEqual([5, ['b0']]);
    await turn([limitKey('a', { maxRunning: 2 })], t0 + 1);
    expect(await ready()).toEqual(['b0', 'a0', 'a1']);
    const { status } = open.store;
    expect(await status.listKeys('group', 'limits', '', 10)).toEqual(['a']);
    expect(await status.listKeys('group', 'runs', '', 10)).toEqual(['a', 'b']);
    expect(await status.listKeys('group', 'runs', '', 1)).toEqual(['a']);
    expect(await status.listKeys('group', 'runs', 'a', 10)).toEqual(['b']);
    expect(await status.findKeys('group', ['b', 'a'], 1)).toMatchObject([
      { key: 'b', held: 1, ready: 1, running: 0, ownLimits: {} },
      { key: 'a', ownLimits: { maxRunning: 2 } },
    ]);
  });

  it('leaves the turn of a key to the next owner if a commit has no promote', async () => {
    const job = keyed('a', 'a0');
    expect(await open.one(job)).toMatchObject({ placement: 'heldByKey' });
    expect(await open.store.status.findInstance(job)).toMatchObject({ state: 'WAITING', waitsFor: 'key', dueAt: t0 });
    open.held = await open.store.take([0], owner, t0);
    expect((await open.load(0)).nextDueAt).toBeLessThanOrEqual(t0);
    expect((await turn([])).ready).toMatchObject([{ id: job.id, policy: { limitKey: 'a' } }]);
  });

  it('serves only the keys of the partition of a promote', async () => {
    await turn([keyed('a', 'a0', { partition: 1, nodeGroup: 'other' }), keyed('a', 'a0')]);
    expect((await open.one(promote(t0, { partition: 1 }))).ready).toMatchObject([{ nodeGroup: 'other' }]);
  });

  it('wakes a key at once when the clock was set back', async () => {
    await open.store.take([0], owner, t0 + 60_000).then((held) => (open.held = held));
    await limited({ startsPerSecond: 1 }, many('a', 2));
    await turn(await startAll(t0 + 60_000), t0 + 60_000);
    open.held = await open.store.take([0], owner, t0);
    expect((await turn([])).nextDueAt).toBe(t0 + 2_000);
  });

  it('loads a run of a schedule that its key holds as active', async () => {
    const schedule = await open.enrolled({ policy: { ...defaultPolicy, limitKey: 'a' } });
    await open.made(schedule, [fireRun(t0)]);
    expect((await open.load(0)).schedules.guarded).toMatchObject([{ phase: 'active', dueAt: heldByKeyUntil }]);
  });

  it('hurries a run past its time, the queue and the limit of its key, once', async () => {
    const [plain, second] = [admit({ taskId: 'plain', dueAt: t0 + 9_000 }), keyed('a', 'second')];
    await limited({ maxRunning: 1 }, [admit({ priority: 1 }), keyed('a', 'first'), second, plain]);
    await turn([start(await seqOf('first')), hurry(plain.id), hurry(second.id, { at: t0 + 6 })]);
    expect(await ready()).toEqual(['plain', 'second', 'task']);
    expect(await open.commit([hurry(plain.id), hurry(plain.id, { nodeGroup: 'other' })])).toEqual([
      { kind: 'hurry' },
      { kind: 'hurry' },
    ]);
    expect(await open.one(start(await seqOf('plain')))).toMatchObject({ started: true });
  });

  it('wakes a run without passing the queue or the limit of its key', async () => {
    const later = { dueAt: t0 + 9_000 };
    const [plain, second] = [admit({ taskId: 'plain', ...later }), keyed('a', 'second', later)];
    await limited({ maxRunning: 1 }, [admit({ priority: 1 }), keyed('a', 'first'), second, plain]);
    await turn([start(await seqOf('first')), ...[plain, second].map(({ id }) => hurry(id, { onlyWakes: true }))]);
    expect(await ready()).toEqual(['task', 'plain']);
    expect(await open.one(hurry(plain.id, { onlyWakes: true }))).toEqual({ kind: 'hurry' });
    await turn([finish(await seqOf('first'))]);
    expect(await ready()).toContain('second');
  });

  it('keeps one run of a key in order ready when two retries are hurried', async () => {
    const jobs = many('a', 2);
    await turn(jobs);
    await turn(await startAll(t0));
    await turn([
      retry(await seqOf('a0'), t0),
      retry(await seqOf('a1'), t0),
      limitKey('a', { inOrder: true, isPaused: true }),
    ]);
    await turn([limitKey('a', { inOrder: true }), hurry(jobs[1]?.id ?? '')]);
    expect(await ready()).toEqual(['a1']);
    await turn([hurry(jobs[0]?.id ?? '')]);
    expect(await ready()).toEqual(['a0']);
  });

  it('hurries no run past a pause or the order of its key', async () => {
    const [inOrder, paused] = [keyed('a', 'second', { dueAt: t0 + 9_000 }), keyed('b', 'paused')];
    await turn([
      limitKey('a', { inOrder: true }),
      limitKey('b', { isPaused: true }),
      keyed('a', 'first'),
      inOrder,
      paused,
    ]);
    await turn([hurry(inOrder.id), hurry(paused.id)]);
    expect(await ready()).toEqual(['first']);
    await turn([...(await startAll(t0)), finish(await seqOf('first')), limitKey('b', {})]);
    expect(await ready()).toEqual(['paused', 'second']);
  });
}
