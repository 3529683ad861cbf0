import { beforeEach, describe, expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { type Logger, silentLogger } from '../../../../shared/log/logger.ts';
import { partitionOf } from '../../../../shared/partition.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { extendTask, type PolledDeps } from '../complete/polled-attempts.ts';
import { OwnedGroups } from '../queue/owned-groups.ts';
import type { HeldEpoch, LoadedPartition, OwnerIdentity, QueueStore, StoredOwner } from '../../store/queue-store.ts';
import { Ownership } from './ownership.ts';

const displaceAfterMs = 3_000;

/** The ownership of partitions as a store keeps it; loads can be held back. */
class Epochs {
  readonly rows: StoredOwner[];
  readonly takes: number[][] = [];
  /** Partitions whose row somebody has deleted. */
  readonly gone = new Set<number>();
  loading: Promise<unknown> = Promise.resolve();
  failingReleases = 0;
  checks = 0;
  /** How long the way to the store and back takes. */
  answer: () => Promise<void> = async () => undefined;

  constructor(partitions = 4) {
    this.rows = Array.from({ length: partitions }, (_, partition) => ({
      partition,
      epoch: 0,
      nodeId: '',
      incarnation: '',
    }));
  }

  open = async (): Promise<unknown> => ({ storeId: 's', cluster: 'c', partitions: this.rows.length });
  owners = async (): Promise<StoredOwner[]> => {
    await this.answer();
    return this.rows.filter(({ partition }) => !this.gone.has(partition)).map((row) => ({ ...row }));
  };
  take = async (partitions: readonly number[], owner: OwnerIdentity): Promise<HeldEpoch[]> => {
    await this.answer();
    this.takes.push([...partitions]);
    if (partitions.some((partition) => this.gone.has(partition)))
      throw new LtsError('CONFIG_INVALID', 'the store has no such partition');
    return partitions.map((partition) => {
      const row = this.rows[partition] as StoredOwner;
      Object.assign(row, { epoch: row.epoch + 1, nodeId: owner.nodeId, incarnation: owner.incarnation });
      return { partition, epoch: row.epoch };
    });
  };
  release = async (held: readonly HeldEpoch[]): Promise<void> => {
    await this.answer();
    if (this.failingReleases-- > 0) throw new LtsError('STORE_FAILED', 'the store is away');
    for (const { partition, epoch } of held) {
      const row = this.rows[partition];
      if (row?.epoch === epoch) Object.assign(row, { nodeId: '', incarnation: '' });
    }
  };
  fenced = async (held: readonly HeldEpoch[]): Promise<number[]> => {
    this.checks++;
    await this.loading;
    return held
      .filter(({ partition, epoch }) => this.rows[partition]?.epoch !== epoch)
      .map(({ partition }) => partition);
  };
  load = async (partitions: readonly number[]): Promise<LoadedPartition[]> => {
    await this.loading;
    await this.answer();
    return partitions.map(() => ({
      groups: [],
      executing: [],
      nextDueAt: undefined,
      schedules: { guarded: [], resting: [], left: [] },
    }));
  };

  get holders(): string[] {
    return this.rows.map(({ incarnation }) => incarnation);
  }
}

class Node {
  readonly groups = new OwnedGroups(100);
  readonly dropped: number[][] = [];
  readonly warnings: [string, unknown][] = [];
  readonly ownership: Ownership;
  flushing: Promise<void> = Promise.resolve();
  telling: Promise<void> = Promise.resolve();
  hears = true;

  constructor(name: string, epochs: Epochs, live: ReadonlySet<string>, clock: VirtualClock) {
    const log: Logger = { ...silentLogger, warn: (event, fields) => void this.warnings.push([event, fields]) };
    this.ownership = new Ownership({
      store: epochs as unknown as QueueStore,
      groups: this.groups,
      identity: { incarnation: name, pid: 1 },
      ownerOf: () => 'there:1',
      isLive: (incarnation) => live.has(incarnation),
      reachesRegistry: () => this.hears,
      flushed: () => this.flushing,
      outcomesApplied: () => this.telling,
      checkRewind: () => Promise.resolve(),
      events: {
        adopted: () => undefined,
        dropped: (partitions) => this.dropped.push([...partitions]),
        fenced: () => undefined,
      },
      displaceAfterMs,
      clock,
      log,
    });
    this.ownership.standAs(name);
  }

  get owned(): number[] {
    return [...this.groups.partitions.keys()].sort((x, y) => x - y);
  }
}

/** A group of each partition. */
const groupOf = (partition: number): string =>
  Array.from({ length: 100 }, (_, i) => `g${i}`).find((name) => partitionOf(name, 4) === partition) ?? '';

describe('Ownership', () => {
  let clock: VirtualClock;
  let epochs: Epochs;
  let live: Set<string>;
  let [a, b]: [Node, Node] = [undefined as never, undefined as never];

  beforeEach(async () => {
    clock = new VirtualClock();
    epochs = new Epochs();
    live = new Set(['a', 'b']);
    [a, b] = [new Node('a', epochs, live, clock), new Node('b', epochs, live, clock)];
    a.ownership.assign([0, 1, 2, 3]);
    await clock.advance(0);
  });

  it('takes all assigned partitions in one step', () => {
    expect(epochs.takes).toEqual([[0, 1, 2, 3]]);
    expect(a.owned).toEqual([0, 1, 2, 3]);
  });

  it('flushes and releases a partition before the next owner takes it', async () => {
    let flushed = (): void => undefined;
    a.flushing = new Promise((resolve) => (flushed = resolve));
    b.ownership.assign([2, 3]);
    a.ownership.assign([0, 1]);
    await clock.advance(200);
    expect([a.owned, b.owned]).toEqual([[0, 1, 2, 3], []]);
    expect(() => a.ownership.require(groupOf(2))).toThrow(
      expect.objectContaining({ reason: 'NOT_OWNER', owner: 'there:1' }),
    );
    expect(a.ownership.require(groupOf(1))).toBe(1);
    expect(() => b.ownership.require(groupOf(2))).toThrow(expect.objectContaining({ reason: 'LOADING' }));
    flushed();
    await clock.advance(100);
    expect([a.owned, b.owned]).toEqual([
      [0, 1],
      [2, 3],
    ]);
    expect(a.dropped).toEqual([[2, 3]]);
    expect(epochs.rows.map(({ epoch }) => epoch)).toEqual([1, 1, 2, 2]);
    expect(b.ownership.require(groupOf(2))).toBe(2);
  });

  it('hands over many partitions with a few calls of the store', async () => {
    epochs = new Epochs(64);
    [a, b] = [new Node('a', epochs, live, clock), new Node('b', epochs, live, clock)];
    const all = epochs.rows.map(({ partition }) => partition);
    a.ownership.assign(all);
    await clock.advance(0);
    epochs.answer = () => clock.sleep(20);
    a.ownership.assign([]);
    b.ownership.assign(all);
    await clock.advance(150);
    expect(b.owned).toEqual(all);
  });

  it('accepts workers before it has taken the partition, and sends them away when another tracker gets it', async () => {
    b.ownership.assign([2, 3]);
    await clock.advance(100);
    expect(b.owned).toEqual([]);
    expect(() => b.ownership.requireAssigned(groupOf(2))).not.toThrow();
    expect(() => b.ownership.requireAssigned(groupOf(1))).toThrow(expect.objectContaining({ reason: 'NOT_OWNER' }));
    b.ownership.assign([3]);
    expect(b.dropped).toEqual([[2]]);
    expect(() => b.ownership.requireAssigned(groupOf(2))).toThrow(expect.objectContaining({ reason: 'NOT_OWNER' }));
    expect(() => b.ownership.requireAssigned(groupOf(3))).not.toThrow();
  });

  it('uses what it has loaded only after the outcomes of earlier commits were applied', async () => {
    let told = (): void => undefined;
    a.telling = new Promise((resolve) => (told = resolve));
    a.ownership.reload([1], new LtsError('STORE_FAILED', 'unknown'));
    await clock.advance(500);
    expect(a.owned).toEqual([0, 2, 3]);
    told();
    await clock.advance(0);
    expect(a.owned).toEqual([0, 1, 2, 3]);
  });

  it('repeats a release that has failed, so that the next owner need not wait for the session time', async () => {
    epochs.failingReleases = 3;
    a.ownership.assign([0, 1]);
    b.ownership.assign([2, 3]);
    await clock.advance(2_000);
    expect([a.owned, b.owned, epochs.holders]).toEqual([
      [0, 1],
      [2, 3],
      ['a', 'a', 'b', 'b'],
    ]);
    expect([a.ownership.trouble, a.dropped]).toEqual([undefined, [[2, 3]]]);
  });

  it('releases a partition after a while although not everything could be flushed', async () => {
    a.flushing = new Promise(() => undefined);
    a.ownership.assign([0, 1]);
    b.ownership.assign([2, 3]);
    await clock.advance(1_200);
    expect(b.owned).toEqual([2, 3]);
  });

  it('takes the partitions of a dead tracker at once', async () => {
    live.delete('a');
    b.ownership.assign([2, 3]);
    await clock.advance(0);
    expect(b.owned).toEqual([2, 3]);
  });

  it('takes free partitions while it waits for others, and displaces a live holder after the session time', async () => {
    await epochs.release([{ partition: 1, epoch: 1 }]);
    b.ownership.assign([1, 2]);
    await clock.advance(displaceAfterMs - 100);
    expect(b.owned).toEqual([1]);
    await clock.advance(200);
    expect(b.owned).toEqual([1, 2]);
  });

  it('takes partitions that are released while it loads others', async () => {
    let loaded = (): void => undefined;
    epochs.loading = new Promise<void>((resolve) => (loaded = resolve));
    await epochs.release([{ partition: 1, epoch: 1 }]);
    b.ownership.assign([1, 2]);
    await clock.advance(100);
    a.ownership.assign([0, 3]);
    await clock.advance(100);
    expect(epochs.takes).toEqual([[0, 1, 2, 3], [1], [2]]);
    loaded();
    await clock.advance(0);
    expect(b.owned).toEqual([1, 2]);
  });

  it('takes partitions that are assigned to it while it loads others', async () => {
    let loaded = (): void => undefined;
    epochs.loading = new Promise<void>((resolve) => (loaded = resolve));
    a.ownership.assign([0]);
    b.ownership.assign([1]);
    await clock.advance(100);
    b.ownership.assign([1, 2]);
    await clock.advance(100);
    expect(epochs.holders).toEqual(['a', 'b', 'b', '']);
    a.ownership.assign([0, 3]);
    await clock.advance(100);
    a.ownership.assign([3]);
    await clock.advance(100);
    expect(epochs.holders).toEqual(['', 'b', 'b', 'a']);
    loaded();
    await clock.advance(0);
    expect([a.owned, b.owned]).toEqual([[3], [1, 2]]);
  });

  it('tries to load a partition again after growing pauses while it waits for others', async () => {
    const failing = Promise.reject(new LtsError('STORE_FAILED', 'too much to count'));
    failing.catch(() => undefined);
    epochs.loading = failing;
    await epochs.release([{ partition: 1, epoch: 1 }]);
    b.ownership.assign([1, 2]);
    await clock.advance(2_000);
    expect([b.owned, b.ownership.trouble?.message]).toEqual([[], 'too much to count']);
    expect(epochs.takes.length).toBeLessThan(10);
    epochs.loading = Promise.resolve();
    a.ownership.assign([0, 3]);
    await clock.advance(3_000);
    expect([b.owned, b.ownership.trouble]).toEqual([[1, 2], undefined]);
  });

  it('displaces nobody while the registry is away, however long that lasts', async () => {
    b.hears = false;
    b.ownership.assign([0, 1]);
    await clock.advance(10 * displaceAfterMs);
    live.delete('a');
    await clock.advance(10 * displaceAfterMs);
    expect([b.owned, epochs.holders]).toEqual([[], ['a', 'a', 'a', 'a']]);
    b.hears = true;
    await clock.advance(1_000);
    expect(b.owned).toEqual([0, 1]);
  });

  it('releases a partition that is assigned to another tracker before it was loaded', async () => {
    let loaded = (): void => undefined;
    epochs.loading = new Promise<void>((resolve) => (loaded = resolve));
    live.delete('a');
    b.ownership.assign([2]);
    await clock.advance(0);
    expect(epochs.holders[2]).toBe('b');
    b.ownership.assign([]);
    loaded();
    await clock.advance(100);
    expect([b.owned, epochs.holders[2]]).toEqual([[], '']);
    // Its workers may have come ahead.
    expect(b.dropped).toEqual([[2]]);
  });

  it('follows an assignment that arrives while it releases partitions', async () => {
    let flushed = (): void => undefined;
    a.flushing = new Promise((resolve) => (flushed = resolve));
    a.ownership.assign([0, 1]);
    await clock.advance(10);
    a.ownership.assign([0, 3]);
    flushed();
    await clock.advance(100);
    expect(a.owned).toEqual([0, 3]);
    expect(epochs.holders).toEqual(['a', '', '', 'a']);
  });

  it('takes a partition again after a commit of unknown outcome, without waiting for itself', async () => {
    a.ownership.reload([1], new LtsError('STORE_FAILED', 'unknown'));
    await clock.advance(0);
    expect([a.owned, a.ownership.epochOf(1)]).toEqual([[0, 1, 2, 3], 2]);
  });

  it('takes a partition again that was being loaded when all were to be taken again', async () => {
    let loaded = (): void => undefined;
    epochs.loading = new Promise<void>((resolve) => (loaded = resolve));
    a.ownership.reload([1], new LtsError('STORE_FAILED', 'unknown'));
    await clock.advance(0);
    a.ownership.takeAgain();
    loaded();
    await clock.advance(1_000);
    expect([a.owned, epochs.rows.map(({ epoch }) => epoch)]).toEqual([
      [0, 1, 2, 3],
      [2, 3, 2, 2],
    ]);
  });

  it('takes a partition again at most twice a second when that keeps failing', async () => {
    for (let time = 0; time < 100; time++) {
      if (a.groups.partitions.has(1)) a.ownership.reload([1], new LtsError('STORE_FAILED', 'unknown'));
      await clock.advance(20);
    }
    expect(epochs.takes.length).toBeLessThanOrEqual(5);
    await clock.advance(1_000);
    expect(a.owned).toEqual([0, 1, 2, 3]);
  });

  it('reports the loss of a partition that is assigned to another tracker while it is taken again', async () => {
    let loaded = (): void => undefined;
    epochs.loading = new Promise<void>((resolve) => (loaded = resolve));
    a.ownership.reload([1], new LtsError('STORE_FAILED', 'unknown'));
    await clock.advance(0);
    a.ownership.assign([0, 2, 3]);
    loaded();
    await clock.advance(100);
    expect([a.owned, a.dropped]).toEqual([[0, 2, 3], [[1]]]);
  });

  it('drops a partition at once that another tracker has taken over', async () => {
    await epochs.take([1], { nodeId: 'b', incarnation: 'b', pid: 1 });
    a.ownership.fenced([1]);
    expect(a.owned).toEqual([0, 2, 3]);
    await clock.advance(0);
    expect(a.warnings).toEqual([
      ['owner.fenced', { partitions: '1' }],
      ['owner.displaced', { owners: ['b'], partitions: '1' }],
    ]);
    expect(a.dropped).toEqual([[1]]);
    a.ownership.assign([0]);
    await clock.advance(100);
    expect(epochs.holders).toEqual(['a', 'b', '', '']);
  });

  it('counts its ownership from the time at which it asked the store, not from the answer', async () => {
    const confirmed = (): (number | undefined)[] =>
      [0, 1].map((partition) => a.groups.partitions.get(partition)?.confirmedAt);
    const taken = clock.monotonic();
    expect(confirmed()).toEqual([taken, taken]);
    await clock.advance(1_000);
    epochs.loading = clock.sleep(400);
    const checked = a.ownership.checkEpochs();
    await clock.advance(400);
    await checked;
    expect(confirmed()).toEqual([taken + 1_000, taken + 1_000]);
    epochs.loading = Promise.reject(new LtsError('STORE_FAILED', 'the store is away'));
    await a.ownership.checkEpochs();
    expect(confirmed()).toEqual([taken + 1_000, taken + 1_000]);
    await epochs.take([1], { nodeId: 'b', incarnation: 'b', pid: 1 });
    epochs.loading = Promise.resolve();
    await a.ownership.checkEpochs();
    expect(confirmed()).toEqual([taken + 1_400, undefined]);
  });

  it('has one call in flight to a store that does not answer, however often it wants to ask', async () => {
    epochs.loading = clock.sleep(5_000);
    const checked = [a.ownership.checkEpochs(), a.ownership.checkEpochs(), a.ownership.checkEpochs()];
    await clock.advance(5_000);
    await Promise.all(checked);
    expect(epochs.checks).toBe(1);
    await a.ownership.checkEpochs();
    expect(epochs.checks).toBe(2);
  });

  it('lets a poller learn that its attempt is over while an earlier check is in flight', async () => {
    const group = ['a', 'b', 'c', 'd'].find((name) => a.groups.partitions.has(a.groups.partitionOf(name)));
    const request = { node_group: group, attempt: 1, logs: [] } as unknown as Parameters<typeof extendTask>[1];
    epochs.loading = clock.sleep(400);
    void a.ownership.checkEpochs();
    await clock.advance(100);
    const [reply] = await Promise.all([
      extendTask({ groups: a.groups, ownership: a.ownership, clock } as unknown as PolledDeps, request),
      clock.advance(300),
    ]);
    expect(reply).toBe('STOP_REASON_OVER');
  });

  it('takes the other partitions when the row of one is missing, and reports that until the row is back', async () => {
    epochs.gone.add(2);
    live.delete('a');
    b.ownership.assign([1, 2, 3]);
    await clock.advance(100);
    expect(b.owned).toEqual([1, 3]);
    expect(b.ownership.trouble).toMatchObject({
      reason: 'STORE_DAMAGED',
      message: expect.stringContaining('no partition 2'),
    });
    expect(() => b.ownership.require(groupOf(2))).toThrow(
      expect.objectContaining({ reason: 'LOADING', message: expect.stringContaining('no partition 2') }),
    );
    epochs.gone.clear();
    await clock.advance(3_000);
    expect([b.owned, b.ownership.trouble]).toEqual([[1, 2, 3], undefined]);
  });

  it('logs a failure once, again every 30 s, and at once when it returns', async () => {
    epochs.gone.add(2);
    live.delete('a');
    b.ownership.assign([2]);
    await clock.advance(20_000);
    expect(b.warnings).toEqual([
      ['store.failed', { operation: 'take', reason: 'STORE_DAMAGED', why: expect.stringContaining('no partition 2') }],
    ]);
    await clock.advance(15_000);
    expect(b.warnings).toHaveLength(2);
    epochs.gone.clear();
    await clock.advance(3_000);
    epochs.gone.add(2);
    b.ownership.reload([2], new LtsError('STORE_FAILED', 'unknown'));
    await clock.advance(1_000);
    expect(b.warnings.map(([event]) => event)).toEqual([
      'store.failed',
      'store.failed',
      'owner.reload',
      'store.failed',
    ]);
  });

  it('forgets the problem with a partition that is assigned to another tracker', async () => {
    epochs.gone.add(1);
    a.ownership.reload([1], new LtsError('STORE_FAILED', 'unknown'));
    await clock.advance(500);
    expect(a.ownership.trouble).toBeDefined();
    a.ownership.assign([0, 2, 3]);
    await clock.advance(5_000);
    expect(a.ownership.trouble).toBeUndefined();
  });

  it('releases all its partitions when it shuts down', async () => {
    a.ownership.drain();
    expect(() => a.ownership.require(groupOf(0))).toThrow(expect.objectContaining({ reason: 'DRAINING' }));
    await a.ownership.release();
    expect(epochs.holders).toEqual(['', '', '', '']);
  });
});
