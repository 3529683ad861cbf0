import { beforeEach, expect, it } from 'vitest';
import { policyText } from '../../../services/job-tracker/store/common/policy-text.ts';
import { allKeys, type KeyLimits } from '../../../services/job-tracker/store/key-store.ts';
import type { Admit, PromoteOutcome, TurnSlot } from '../../../services/job-tracker/store/transitions.ts';
import {
  admit,
  defaultPolicy,
  finish,
  limitKey,
  OpenStore,
  otherWorker,
  promote,
  start,
  type StoreFixture,
  t0,
} from './fixture.ts';

const policyOf = (key: string): Admit['policy'] => ({ ...defaultPolicy, limitKey: key });
const keyed = (key: string, taskId: string, values: Partial<Admit> = {}): Admit =>
  admit({ taskId, type: 'bill', policy: policyOf(key), ...values });
const slot = (key: string, fence: number): TurnSlot => ({
  nodeGroup: 'group',
  type: 'bill',
  policy: policyText(policyOf(key)),
  worker: otherWorker,
  fence,
});

/** Tests for the runs that start in the turn of their key. */
export function turnStarts(fixture: () => StoreFixture): void {
  let open: OpenStore;
  beforeEach(async () => {
    open = await OpenStore.of(fixture().connect());
  });

  /** Starts what the limits allow. One commit then ends those runs, and gives the turns with these slots. */
  async function afterEnds(limits: KeyLimits, jobs: Admit[], slots: TurnSlot[]): Promise<PromoteOutcome> {
    const { ready } = (await open.commit([limitKey(allKeys, limits), ...jobs, promote(t0)])).at(-1) as PromoteOutcome;
    await open.commit(ready.map(({ seq }) => start(seq)));
    const ends = ready.map(({ seq }) => finish(seq));
    return (await open.commit([...ends, promote(t0 + 5_000, { slots })])).at(-1) as PromoteOutcome;
  }
  const running = async (): Promise<string[]> =>
    (await open.load(0)).executing.map(({ taskId, fence }) => `${taskId} ${fence}`).toSorted();
  const ready = async (): Promise<string[]> =>
    (await open.store.readReady('group', undefined, 100)).map(({ taskId = '' }) => taskId).toSorted();

  it('starts the first released runs of each key in its slots, and leaves the others ready', async () => {
    const jobs = ['a', 'b', 'c'].flatMap((key) => [1, 2, 3, 4, 5].map((at) => keyed(key, `${key}${at}`)));
    const slots = [slot('b', 11), slot('a', 12), slot('b', 13), slot('b', 14)];
    const outcome = await afterEnds({ maxRunning: 2 }, jobs, slots);
    expect(await running()).toEqual(['a3 12', 'b3 11', 'b4 13']);
    expect(await ready()).toEqual(['a4', 'c3', 'c4']);

    const { executing } = await open.load(0);
    expect(executing[0]).toMatchObject({ attempt: 1, worker: otherWorker, assignedAt: t0 + 5_000, isAhead: false });
    expect(new Set(outcome.started)).toEqual(new Set(executing.map(({ seq, fence }) => ({ seq, fence }))));
    expect([outcome.ready.length, outcome.nextDueAt]).toEqual([6, undefined]);
    // The owner follows each start from the row as it was before.
    expect(outcome.ready.map(({ attempts }) => attempts)).toEqual([0, 0, 0, 0, 0, 0]);
  });

  it.each<[string, Partial<Admit>]>([
    ['another type', { type: 'refund' }],
    ['other rules', { policy: { ...policyOf('a'), timeoutMs: 1_234 } }],
    ['a large job', { job: Buffer.alloc(5_000, 1) }],
    ['a checkpoint', { runState: { checkpoint: 'page 7', signals: {} } }],
  ])('gives no slot to a run with %s', async (_, values) => {
    const outcome = await afterEnds({ inOrder: true }, [keyed('a', 'a1'), keyed('a', 'a2', values)], [slot('a', 11)]);
    expect([outcome.started, await running(), await ready()]).toEqual([undefined, [], ['a2']]);
  });

  it('spends a start of the rate, and asks for the turn that plans the next', async () => {
    const jobs = [1, 2, 3].map((at) => keyed('a', `a${at}`));
    const outcome = await afterEnds({ startsPerSecond: 1 }, jobs, [slot('a', 11), slot('a', 12)]);
    expect([await running(), outcome.nextDueAt]).toEqual([['a2 11'], 0]);
    expect(await open.one(promote(t0 + 5_001))).toMatchObject({ ready: [], nextDueAt: t0 + 6_000 });
  });
}
