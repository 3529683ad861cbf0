import { beforeEach, expect, it } from 'vitest';
import { allKeys, type KeyLimits, stepKeyOf } from '../../../services/job-tracker/store/key-store.ts';
import type { Admit, Transition } from '../../../services/job-tracker/store/transitions.ts';
import {
  admit,
  cancel,
  defaultPolicy,
  finish,
  limitKey,
  OpenStore,
  promote,
  retry,
  type StoreFixture,
  t0,
  worker,
} from './fixture.ts';

const withSlot = (key: string, taskId: string, values: Partial<Admit> = {}): Admit =>
  admit({ taskId, policy: { ...defaultPolicy, limitKey: key }, start: { worker, fence: 1 }, ...values });

/** Keyed admits that bring a slot. */
export function keyedStarts(fixture: () => StoreFixture): void {
  let open: OpenStore;
  beforeEach(async () => {
    open = await OpenStore.of(fixture().connect());
  });

  /** Commits as an owner does, and returns the placements of the admits. */
  const placed = async (transitions: Transition[], now = t0): Promise<string[]> =>
    (await open.commit([...transitions, promote(now)])).flatMap((each) => ('placement' in each ? each.placement : []));
  const at = (key: string, taskId: string, now: number): Promise<string[]> =>
    placed([withSlot(key, taskId, { dueAt: now, createdAt: now })], now);
  const seqOf = async (taskId: string): Promise<number> =>
    (await open.store.status.findInstance({ nodeGroup: 'group', taskId }))?.seq ?? -1;
  const running = async (): Promise<string[]> => (await open.load(0)).executing.map(({ taskId }) => taskId).toSorted();
  const ready = async (): Promise<string[]> =>
    (await open.store.readReady('group', undefined, 1_000)).map(({ taskId = '' }) => taskId);
  const limitAll = (limits: KeyLimits): Promise<unknown> => placed([limitKey(allKeys, limits)]);

  it('start while their key has room, count towards its limit, and free their place at their end', async () => {
    await limitAll({ maxRunning: 2 });
    const first = Array.from({ length: 12 }, (_, i) => withSlot(`key${i % 6}`, `job${i}`));
    expect(await placed(first)).toEqual(first.map(() => 'started'));
    expect(await placed([withSlot('key0', 'third'), withSlot('other', 'other')])).toEqual(['heldByKey', 'started']);
    expect(await ready()).toEqual([]);
    await placed([finish(await seqOf('job0'))]);
    expect(await ready()).toEqual(['third']);
  });

  it.each([3, 20])('never exceed the limit of their key, and keep their order, when %i come at once', async (count) => {
    await limitAll({ maxRunning: 2 });
    await placed(Array.from({ length: count }, (_, i) => withSlot('a', `a${i}`)));
    expect([...(await running()), ...(await ready())]).toEqual(['a0', 'a1']);
  });

  it('pass no run of their key that is ready, or earlier in the batch, or due', async () => {
    await placed([withSlot('a', 'no-slot', { start: undefined })]);
    expect(await placed([withSlot('a', 'behind-ready')])).toEqual(['heldByKey']);
    const batch = [withSlot('b', 'first', { start: undefined }), withSlot('b', 'second')];
    expect(await placed(batch)).toEqual(['heldByKey', 'heldByKey']);
    await placed([withSlot('c', 'delayed', { dueAt: t0 + 100 })]);
    expect(await at('c', 'before-its-time', t0 + 99)).toEqual(['started']);
    expect(await at('c', 'after-its-time', t0 + 100)).toEqual(['heldByKey']);
  });

  it('do not pass an earlier job of a key in order whose task was in use', async () => {
    await limitAll({ inOrder: true });
    await placed([withSlot('a', 'old', { dueAt: t0 + 5_000 })]);
    await placed([withSlot('a', 'old', { replaceOnExist: true }), withSlot('a', 'new')]);
    expect([...(await running()), ...(await ready())]).toEqual(['old']);
  });

  it('start in the place of a job that they replace', async () => {
    await limitAll({ maxRunning: 1 });
    await placed([withSlot('a', 'task', { dueAt: t0 + 5_000 })]);
    expect(await placed([withSlot('a', 'task', { replaceOnExist: true })])).toEqual(['started']);
    expect(await placed([withSlot('a', 'next')])).toEqual(['heldByKey']);
  });

  it('wait for a retry only in a key in order', async () => {
    await placed([limitKey('ordered', { inOrder: true }), limitKey('single', { maxRunning: 1 })]);
    await placed([withSlot('ordered', 'o1'), withSlot('single', 's1')]);
    await placed([retry(await seqOf('o1'), t0 + 1_000), retry(await seqOf('s1'), t0 + 1_000)]);
    expect(await placed([withSlot('ordered', 'o2'), withSlot('single', 's2')])).toEqual(['heldByKey', 'started']);
  });

  it('follow the pause and the rest of their key, also as its steps', async () => {
    const rest = { kind: 'rest', partition: 0, nodeGroup: 'group', key: 'resting', until: t0 + 500 } as const;
    await placed([limitKey('paused', { isPaused: true }), rest, limitKey(allKeys, { maxRunning: 1 })]);
    const keys = ['paused', stepKeyOf('paused'), 'resting', stepKeyOf('resting')];
    expect(await placed(keys.map((key, i) => withSlot(key, `job${i}`)))).toEqual(keys.map(() => 'heldByKey'));
    const steps = ['step1', 'step2'].map((task) => withSlot(stepKeyOf('free'), task));
    expect(await placed(steps)).toEqual(['started', 'started']);
  });

  it('keep the rate of their key, also if a stalled store has gathered them over seconds', async () => {
    await placed([limitKey('a', { startsPerSecond: 1 })]);
    const sentAt = (now: number): Admit => withSlot('a', `a${now - t0}`, { dueAt: now, createdAt: now });
    for (const now of [t0, t0 + 1_100, t0 + 2_200]) await placed([sentAt(now)], now);
    expect([...(await running()), ...(await ready())]).toEqual(['a0']);
    expect(await at('without-rate', 'other', t0 + 2_200)).toEqual(['started']);
  });

  it('wait for the hold of a cancelled run', async () => {
    await limitAll({ maxRunning: 1 });
    const job = withSlot('a', 'cancelled');
    await placed([job]);
    await placed([cancel({ id: job.id }), finish(await seqOf('cancelled'), { next: { state: 'CANCELLED' } })]);
    expect(await placed([withSlot('a', 'next')])).toEqual(['heldByKey']);
  });

  it('tell the next owner that their group has keys', async () => {
    await placed([withSlot('a', 'job')]);
    expect((await open.load(0)).groups).toMatchObject([{ keys: { held: 0 } }]);
  });
}
