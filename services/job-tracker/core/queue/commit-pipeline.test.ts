import { describe, expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { settle } from '../../../../test/kit/virtual-clock.ts';
import { CommitPipeline } from './commit-pipeline.ts';
import { CommitFailed } from '../../store/commit-failed.ts';
import type { CommitBatch, QueueStore } from '../../store/queue-store.ts';
import type { Outcome, Transition } from '../../store/transitions.ts';

const promote = (partition: number, limit = 1): Transition => ({ kind: 'promote', partition, now: 0, limit });

class Fixture {
  readonly batches: CommitBatch[] = [];
  readonly answers: ((error?: Error, outcomes?: Outcome[]) => void)[] = [];
  readonly unknown: number[][] = [];
  readonly fenced: number[][] = [];
  readonly rolledBack: string[] = [];
  readonly epochs = new Map([
    [0, 5],
    [1, 7],
  ]);
  /** The partitions whose epoch is outdated by the store. An error means that the store does not answer. */
  stale: number[] | Error = [];
  readonly pipeline: CommitPipeline;
  committed = 0;

  constructor() {
    const store = {
      commit: (batch: CommitBatch): Promise<Outcome[]> =>
        new Promise((resolve, reject) => {
          this.batches.push(batch);
          this.answers.push((error, outcomes) =>
            error
              ? reject(error)
              : resolve(
                  outcomes ?? batch.transitions.map(() => ({ kind: 'promote', ready: [], nextDueAt: undefined })),
                ),
          );
        }),
      fenced: async (): Promise<number[]> => {
        if (this.stale instanceof Error) throw this.stale;
        return this.stale;
      },
    } as unknown as QueueStore;
    this.pipeline = new CommitPipeline(
      store,
      {
        epochOf: (partition) => this.epochs.get(partition),
        notOwning: (partition) => new LtsError('NOT_OWNER', `partition ${partition}`, { owner: 'there:1' }),
        onUnknown: (partitions) => {
          this.unknown.push([...partitions]);
          for (const partition of partitions) this.epochs.delete(partition);
        },
        onFenced: (partitions) => {
          this.fenced.push([...partitions]);
          for (const partition of partitions) this.epochs.delete(partition);
        },
        onRolledBack: (error) => this.rolledBack.push(error.reason),
        onCommitted: () => this.committed++,
      },
      systemClock,
    );
  }

  add(partition: number): { error?: LtsError | undefined; done: boolean } {
    const result: { error?: LtsError | undefined; done: boolean } = { done: false };
    this.pipeline.add(promote(partition), (_outcome, error) => Object.assign(result, { error, done: true }));
    return result;
  }
}

describe('CommitPipeline', () => {
  it('puts all changes of one turn into one commit, under the epochs in order', async () => {
    const fixture = new Fixture();
    for (const partition of [1, 0, 1]) fixture.add(partition);
    await settle();
    expect(fixture.batches).toHaveLength(1);
    expect(fixture.batches[0]?.epochs).toEqual([
      { partition: 0, epoch: 5 },
      { partition: 1, epoch: 7 },
    ]);
    expect(fixture.batches[0]?.transitions.map((each) => each.partition)).toEqual([1, 0, 1]);
  });

  it('collects changes while a commit runs', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    for (let i = 0; i < 10; i++) fixture.add(0);
    await settle();
    expect(fixture.batches).toHaveLength(1);
    fixture.answers[0]?.();
    await settle();
    expect(fixture.batches[1]?.transitions).toHaveLength(10);
  });

  it('sends the next commit before callers get the outcomes of the last one, so their changes go into the one after it', async () => {
    const fixture = new Fixture();
    const sizes: number[][] = [];
    fixture.pipeline.add(promote(0), () => {
      sizes.push(fixture.batches.map(({ transitions }) => transitions.length));
      fixture.add(0);
    });
    await settle();
    for (let i = 0; i < 3; i++) fixture.add(0);
    fixture.answers[0]?.();
    await settle();
    expect(sizes).toEqual([[1, 3]]);
    fixture.answers[1]?.();
    await settle();
    expect(fixture.batches.map(({ transitions }) => transitions.length)).toEqual([1, 3, 1]);
  });

  it('limits the size of a commit', async () => {
    const fixture = new Fixture();
    for (let i = 0; i < 1_001; i++) fixture.add(0);
    await settle();
    expect(fixture.batches.map(({ transitions }) => transitions.length)).toEqual([1_000]);
  });

  it('sends a second commit while the first one runs if enough changes wait, and never a third', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    for (let i = 0; i < 99; i++) fixture.add(0);
    await settle();
    expect(fixture.batches).toHaveLength(1);
    fixture.add(1);
    await settle();
    expect(fixture.batches.map(({ transitions }) => transitions.length)).toEqual([1, 100]);
    for (let i = 0; i < 200; i++) fixture.add(0);
    await settle();
    expect(fixture.batches).toHaveLength(2);
    fixture.answers[0]?.();
    await settle();
    expect(fixture.batches.map(({ transitions }) => transitions.length)).toEqual([1, 100, 200]);
  });

  it('reports an unknown commit only for partitions that were not taken again since it was sent', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    for (let i = 0; i < 100; i++) fixture.add(i % 2);
    await settle();
    expect(fixture.batches).toHaveLength(2);
    fixture.answers[0]?.(new Error('the connection was lost'));
    await settle();
    expect(fixture.unknown).toEqual([[0]]);
    fixture.epochs.set(0, 6);
    fixture.answers[1]?.(new Error('the connection was lost'));
    await settle();
    expect(fixture.unknown).toEqual([[0], [1]]);
    expect(fixture.epochs).toEqual(new Map([[0, 6]]));
  });

  it('sends the rest of a fenced commit before all changes that came after the commit behind it', async () => {
    const fixture = new Fixture();
    fixture.add(1);
    fixture.add(0);
    await settle();
    for (let i = 0; i < 100; i++) fixture.add(1);
    await settle();
    expect(fixture.batches).toHaveLength(2);
    fixture.stale = [0];
    fixture.answers[0]?.(new CommitFailed('STALE_EPOCH', 'another owner', true));
    for (let i = 0; i < 300; i++) fixture.add(1);
    await settle();
    fixture.answers[1]?.();
    await settle();
    expect(fixture.fenced).toEqual([[0]]);
    expect(fixture.batches.map(({ transitions }) => transitions.length)).toEqual([2, 100, 1, 300]);
    expect(fixture.pipeline.fencedCommits).toBe(1);
  });

  it('takes all partitions again if a part of a fenced commit is stored, and repeats none of its changes', async () => {
    const fixture = new Fixture();
    const results = [fixture.add(0), fixture.add(1)];
    await settle();
    fixture.stale = [0];
    fixture.answers[0]?.(new CommitFailed('STALE_EPOCH', 'another owner', false));
    await settle();
    expect(results.map(({ error }) => error?.reason)).toEqual(['STALE_EPOCH', 'STALE_EPOCH']);
    expect({ unknown: fixture.unknown, fenced: fixture.fenced, commits: fixture.batches.length }).toEqual({
      unknown: [[0, 1]],
      fenced: [],
      commits: 1,
    });
  });

  it('passes a barrier when the changes before it are refused and nothing follows', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    const refused = fixture.add(0);
    let passed = false;
    void fixture.pipeline.barrier().then(() => (passed = true));
    fixture.answers[0]?.(new Error('the connection was lost'));
    await settle();
    expect({ refused: refused.done, passed }).toEqual({ refused: true, passed: true });
  });

  it('reports a failed commit to all its callers and continues', async () => {
    const fixture = new Fixture();
    const first = fixture.add(0);
    await settle();
    const second = fixture.add(0);
    fixture.answers[0]?.(new CommitFailed('DISK_LOW', 'the disk is full', true));
    await settle();
    expect(first.error?.reason).toBe('DISK_LOW');
    expect(fixture.unknown).toEqual([]);
    expect(fixture.rolledBack).toEqual(['DISK_LOW']);
    fixture.answers[1]?.();
    await settle();
    expect(second).toEqual({ done: true, error: undefined });
  });

  it('asks for a reload when the outcome is unknown, and stores nothing under the old epoch afterwards', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    const behind = fixture.add(0);
    const other = fixture.add(1);
    fixture.answers[0]?.(new Error('the thread died'));
    await settle();
    expect(fixture.unknown).toEqual([[0]]);
    expect(behind.error).toMatchObject({ reason: 'NOT_OWNER', owner: 'there:1' });
    expect(fixture.batches[1]?.transitions.map((each) => each.partition)).toEqual([1]);
    expect(other.done).toBe(false);
  });

  it('refuses the changes of a fenced commit, so that callers look for the new owner', async () => {
    const fixture = new Fixture();
    const result = fixture.add(0);
    await settle();
    fixture.answers[0]?.(new CommitFailed('STALE_EPOCH', 'another owner', true));
    await settle();
    expect(fixture.fenced).toEqual([[0]]);
    expect(result.error?.reason).toBe('NOT_OWNER');
  });

  it('repeats changes of partitions that are still owned, in their order and before later ones', async () => {
    const fixture = new Fixture();
    const [kept, lost, alsoKept] = [fixture.add(1), fixture.add(0), fixture.add(1)];
    await settle();
    const later = fixture.add(1);
    fixture.stale = [0];
    fixture.answers[0]?.(new CommitFailed('STALE_EPOCH', 'another owner', true));
    await settle();
    expect(fixture.fenced).toEqual([[0]]);
    expect(lost.error?.reason).toBe('NOT_OWNER');
    expect(fixture.batches[1]?.epochs).toEqual([{ partition: 1, epoch: 7 }]);
    fixture.answers[1]?.();
    await settle();
    expect([kept, alsoKept]).toEqual([
      { done: true, error: undefined },
      { done: true, error: undefined },
    ]);
    expect(later.done).toBe(false);
    expect(fixture.batches.map(({ transitions }) => transitions.length)).toEqual([3, 2, 1]);
  });

  it('refuses a whole fenced commit when the store does not answer which partitions were taken over', async () => {
    const fixture = new Fixture();
    const results = [fixture.add(0), fixture.add(1)];
    await settle();
    fixture.stale = new Error('away');
    fixture.answers[0]?.(new CommitFailed('STALE_EPOCH', 'another owner', true));
    await settle();
    expect(fixture.fenced).toEqual([[0, 1]]);
    expect(results.map(({ error }) => error?.reason)).toEqual(['NOT_OWNER', 'NOT_OWNER']);
  });

  it('passes a barrier when all earlier changes are settled, while more come in', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    fixture.add(0);
    let passed = false;
    void fixture.pipeline.barrier().then(() => (passed = true));
    const later = fixture.add(0);
    fixture.answers[0]?.();
    await settle();
    expect(passed).toBe(false);
    fixture.add(0);
    fixture.answers[1]?.();
    await settle();
    expect(passed).toBe(true);
    expect(later.done).toBe(true);
    expect(fixture.batches).toHaveLength(3);
  });

  it('reports when the outcomes of all sent commits were applied, even if one failed, without waiting for later ones', async () => {
    const fixture = new Fixture();
    fixture.add(0);
    await settle();
    const behind = fixture.add(1);
    for (let i = 0; i < 99; i++) fixture.add(1);
    await settle();
    let applied = false;
    void fixture.pipeline.outcomesApplied().then(() => (applied = true));
    fixture.add(1);
    fixture.answers[1]?.();
    await settle();
    expect([behind.done, applied]).toEqual([false, false]);
    fixture.answers[0]?.(new Error('the connection was lost'));
    await settle();
    expect([behind.done, applied, fixture.batches.length]).toEqual([true, true, 3]);
  });

  it('lets groups take turns, so that no group waits for the flood of another', async () => {
    const fixture = new Fixture();
    const order: string[] = [];
    const add = (nodeGroup: string, taskId: string, partition = 0): void => {
      fixture.pipeline.add({ kind: 'cancel', partition, nodeGroup, taskId, at: 0 }, () =>
        order.push(`${nodeGroup} ${taskId}`),
      );
    };
    for (let i = 0; i < 20_000; i++) add('flood', `${i}`);
    await settle();
    for (let i = 0; i < 20_000; i++) add('flood', `${20_000 + i}`);
    add('small', 'first', 1);
    add('small', 'second', 1);
    fixture.answers[0]?.();
    await settle();
    // The group has its turn in the next commit that is sent, whatever waited before.
    expect(
      fixture.batches[2]?.transitions.filter((each) => 'nodeGroup' in each && each.nodeGroup === 'small'),
    ).toMatchObject([{ taskId: 'first' }, { taskId: 'second' }]);
    expect(fixture.batches[2]?.transitions).toHaveLength(1_000);
    for (let commit = 1; fixture.pipeline.depth > 0 || order.length < 40_002; commit++) {
      fixture.answers[commit]?.();
      await settle();
    }
    expect(order.filter((each) => each.startsWith('flood'))).toEqual(
      Array.from({ length: 40_000 }, (_, i) => `flood ${i}`),
    );
    expect(fixture.batches).toHaveLength(41);
  });

  it('commits the change of a group after at most one commit of each waiting group, even if all commits are full', async () => {
    const fixture = new Fixture();
    const mib = 1024 * 1024;
    const full = (nodeGroup: string): void =>
      fixture.pipeline.add({ kind: 'cancel', partition: 0, nodeGroup, taskId: 't', at: 0 }, () => undefined, 3 * mib);
    for (let i = 0; i < 100; i++) for (const nodeGroup of ['a', 'b', 'c']) full(nodeGroup);
    await settle();
    full('small');
    const groups = (): string[] =>
      fixture.batches.flatMap(({ transitions }) =>
        transitions.map((each) => ('nodeGroup' in each ? each.nodeGroup : '')),
      );
    for (let commit = 0; commit < 4; commit++) {
      fixture.answers[commit]?.();
      await settle();
    }
    // Two commits were sent before the small group came.
    expect(groups().slice(2, 6).toSorted()).toEqual(['a', 'b', 'c', 'small']);
  });

  it('knows which group fills it, and waits at a barrier only for earlier changes', async () => {
    const fixture = new Fixture();
    const add = (nodeGroup: string): void =>
      fixture.pipeline.add({ kind: 'cancel', partition: 0, nodeGroup, taskId: 't', at: 0 }, () => undefined);
    for (let i = 0; i < 1_500; i++) add('flood');
    for (let i = 0; i < 10; i++) add('small');
    expect([
      fixture.pipeline.isCrowdedBy('flood'),
      fixture.pipeline.isCrowdedBy('small'),
      fixture.pipeline.isCrowdedBy('other'),
    ]).toEqual([true, false, false]);
    let passed = false;
    void fixture.pipeline.barrier().then(() => (passed = true));
    for (let i = 0; i < 2_500; i++) add('later');
    await settle();
    for (let commit = 0; commit < 5; commit++) {
      expect({ commit, passed }).toEqual({ commit, passed: commit > 2 });
      fixture.answers[commit]?.();
      await settle();
    }
    expect(fixture.pipeline.depth).toBe(0);
  });

  it('names the reason while nothing can be stored', async () => {
    const fixture = new Fixture();
    expect(fixture.pipeline.trouble).toBeUndefined();
    fixture.add(0);
    await settle();
    fixture.answers.shift()?.(new CommitFailed('DISK_LOW', 'the disk is full', true));
    await settle();
    expect(fixture.pipeline.trouble?.message).toBe('the disk is full');
    fixture.add(0);
    await settle();
    fixture.answers.shift()?.();
    await settle();
    expect(fixture.pipeline.trouble).toBeUndefined();
  });

  it('reports a refused change only to its caller, and takes no partition again', async () => {
    const fixture = new Fixture();
    const [first, second] = [fixture.add(0), fixture.add(0)];
    await settle();
    fixture.answers.shift()?.(undefined, [
      { kind: 'refused', message: 'no finish' },
      { kind: 'promote', ready: [], nextDueAt: undefined },
    ]);
    await settle();
    expect([first.error?.message, second.error, first.done && second.done]).toEqual(['no finish', undefined, true]);
    expect([fixture.unknown, fixture.rolledBack]).toEqual([[], ['STORE_FAILED']]);
  });
});

it('stores all or none of the jobs that one batch has for a key', async () => {
  const { pipeline, answers } = new Fixture();
  const stored: string[] = [];
  const submit = (keys: string[]): void => {
    pipeline.endBundles();
    for (const limitKey of keys) {
      const admit = { kind: 'admit', partition: 0, nodeGroup: 'g', job: Buffer.alloc(1), policy: { limitKey } };
      pipeline.add(admit as Transition, (_outcome, error) => {
        if (error === undefined) stored.push(limitKey);
      });
    }
  };
  submit(Array.from({ length: 998 }, () => 'c'));
  submit(['a', 'b', 'a', 'b', 'c', 'd']);
  for (const error of [new CommitFailed('STORE_FAILED', 'away', true), undefined]) {
    await settle();
    answers.shift()?.(error);
  }
  await pipeline.idle();
  expect(stored).toEqual(['c', 'd']);
});
