import { beforeEach, describe, expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { FeedbackRow, FeedbackSettlement } from '../../store/log-and-feedback-rows.ts';
import { FeedbackDelivery, maxFailures } from './feedback-delivery.ts';
import type { Receiver } from './receiver.ts';

const row = (seq: number): FeedbackRow => ({
  type: 'mail',
  seq,
  id: `id-${seq}`,
  taskId: `t${seq}`,
  nodeGroup: 'g',
  submitNodeGroup: 'app',
  scheduledAt: 0,
  state: 'SUCCEEDED',
  outcome: 'SUCCESS',
  message: '',
  attempt: 1,
  endedAt: 0,
  deliveries: 0,
  dead: false,
  nextAt: 0,
  lastError: '',
});

const partitionOf = (group: string): number => (group === 'g1' ? 1 : 0);

/** Keeps the rows as the store does. */
class Rows {
  rows: FeedbackRow[] = [];
  readFeedback = (
    group: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): Promise<FeedbackRow[]> => {
    const due = this.rows.filter(
      (each) =>
        each.submitNodeGroup === group &&
        partitions.includes(partitionOf(each.nodeGroup)) &&
        each.seq > afterSeq &&
        !each.dead &&
        each.nextAt <= now,
    );
    return Promise.resolve(due.toSorted((a, b) => a.seq - b.seq).slice(0, limit));
  };
  settleFeedback = ({ taken, failed }: FeedbackSettlement): Promise<void> => {
    this.rows = this.rows.filter((each) => !taken.includes(each.id));
    for (const { id, nextAt, dead, message } of failed) {
      const found = this.rows.find((each) => each.id === id);
      if (found !== undefined)
        Object.assign(found, { nextAt, dead, lastError: message, deliveries: found.deliveries + 1 });
    }
    return Promise.resolve();
  };
}

class TestReceiver implements Receiver {
  readonly submitNodeGroup = 'app';
  readonly clientId = 'c';
  readonly address = '';
  readonly since = 0;
  readonly inFlight = new Set<string>();
  readonly got: string[] = [];
  clientTime = 0;
  readonly maxInFlight: number;
  ended: LtsError | undefined;
  constructor(maxInFlight = 10) {
    this.maxInFlight = maxInFlight;
  }
  master(): void {}

  ready(): boolean {
    return true;
  }
  send(rows: readonly FeedbackRow[]): void {
    this.got.push(...rows.map(({ id }) => id));
  }
  end(error: LtsError): void {
    this.ended = error;
  }
}

describe('FeedbackDelivery', () => {
  let clock: VirtualClock;
  let rows: Rows;
  let delivery: FeedbackDelivery;
  let owned: Map<number, object>;
  const second = async (): Promise<void> => {
    await clock.advance(1_000);
    delivery.sweep();
    await clock.advance(0);
  };

  beforeEach(() => {
    clock = new VirtualClock();
    rows = new Rows();
    owned = new Map([[0, {}]]);
    delivery = new FeedbackDelivery(
      rows,
      { partitions: owned as OwnedGroups['partitions'], partitionOf },
      clock,
      silentLogger,
    );
  });

  it('delivers waiting results in order, and forgets them once they are acknowledged', async () => {
    rows.rows = [row(1), row(2), row(3)];
    const receiver = new TestReceiver();
    delivery.add(receiver);
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-1', 'id-2', 'id-3']);
    delivery.settle(receiver, receiver.got, []);
    await second();
    await second();
    expect(rows.rows).toEqual([]);
    expect(receiver.got).toHaveLength(3);
  });

  /** Makes reads return the rows of their start, but only when the returned function is called. */
  const holdReads = (): (() => Promise<void>) => {
    const { readFeedback } = rows;
    const held: (() => void)[] = [];
    rows.readFeedback = (...args) => {
      const found = readFeedback(...args);
      return new Promise((resolve) => held.push(() => resolve(found)));
    };
    return async () => {
      rows.readFeedback = readFeedback;
      for (const answer of held) answer();
      await clock.advance(0);
    };
  };
  const commit = (seq: number): void => {
    rows.rows.push(row(seq));
    delivery.owed('app', { ...row(seq), seq: 0 });
  };

  it('delivers results from memory without a read, but not before older ones that are being read', async () => {
    rows.rows = [row(1)];
    const receiver = new TestReceiver();
    const answer = holdReads();
    delivery.add(receiver);
    commit(2);
    await answer();
    holdReads();
    commit(3);
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-1', 'id-2', 'id-3']);
  });

  it('delivers once what a slow read still shows, and what a read has shown before its commit was answered', async () => {
    const receiver = new TestReceiver();
    delivery.add(receiver);
    await clock.advance(0);
    commit(1);
    const answer = holdReads();
    await second();
    delivery.settle(receiver, ['id-1'], []);
    for (let i = 0; i < 5; i++) await second();
    await answer();
    rows.rows.push(row(2));
    await second();
    delivery.settle(receiver, ['id-2'], []);
    await clock.advance(0);
    delivery.owed('app', { ...row(2), seq: 0 });
    await second();
    expect([receiver.got, rows.rows]).toEqual([['id-1', 'id-2'], []]);
  });

  it('delivers each of many results once and in order, also when the receiver falls far behind', async () => {
    const receiver = new TestReceiver();
    delivery.add(receiver);
    const ids = Array.from({ length: 2_500 }, (_, i) => `id-${i + 1}`);
    for (let turn = 0; turn < 400; turn++) {
      if (turn < 100) for (let i = 1; i <= 25; i++) commit(turn * 25 + i);
      if (turn % 20 === 0) delivery.sweep();
      await clock.advance(50);
      delivery.settle(receiver, [...receiver.inFlight], []);
    }
    await second();
    expect([receiver.got, rows.rows]).toEqual([ids, []]);
  });

  describe('a result whose handler has failed comes again under a steady load', () => {
    /** Adds a result every 100 ms for 20 s. The receiver handles up to `atOnce` each time, and fails the first. */
    async function deliveriesOfFirst(receiver: TestReceiver, atOnce: number, isKnown: boolean): Promise<number> {
      delivery.add(receiver);
      await clock.advance(100);
      const owe = (seq: number): void => {
        rows.rows.push(row(seq));
        delivery.owed('app', isKnown ? { ...row(seq), seq: 0 } : undefined);
      };
      for (let seq = 1; seq <= 5; seq++) owe(seq);
      for (let step = 1; step <= 200; step++) {
        await clock.advance(100);
        const ids = [...receiver.inFlight].slice(0, atOnce);
        if (ids[0] === 'id-1' && receiver.got.lastIndexOf('id-1') === 0)
          delivery.settle(receiver, ids.slice(1), [{ id: 'id-1', message: 'no' }]);
        else delivery.settle(receiver, ids, []);
        owe(5 + step);
        await clock.advance(0);
        if (step % 10 === 0) delivery.sweep();
        if (step % 50 === 5) delivery.findPassedOver(() => undefined);
      }
      return receiver.got.filter((id) => id === 'id-1').length;
    }

    it('in which results from memory always wait for the receiver', async () => {
      expect(await deliveriesOfFirst(new TestReceiver(1), 1, true)).toBe(2);
    });

    it('in which the store is always being read', async () => {
      const read = rows.readFeedback;
      rows.readFeedback = (...args) => new Promise((resolve) => clock.after(130, () => resolve(read(...args))));
      expect(await deliveriesOfFirst(new TestReceiver(100), 100, false)).toBe(2);
    });
  });

  it('sends a receiver no more results than its limit', async () => {
    rows.rows = Array.from({ length: 5 }, (_, i) => row(i + 1));
    const receiver = new TestReceiver(2);
    delivery.add(receiver);
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-1', 'id-2']);
    delivery.settle(receiver, ['id-1'], []);
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-1', 'id-2', 'id-3']);
  });

  it('sends the results of a receiver that leaves to another one', async () => {
    rows.rows = [row(1)];
    const first = new TestReceiver();
    const other = new TestReceiver();
    delivery.add(first);
    await clock.advance(0);
    delivery.add(other);
    delivery.remove(first);
    await clock.advance(0);
    expect(other.got).toEqual(['id-1']);
  });

  it('sends again after a back-off when the handler failed, and after 30 s without an ack', async () => {
    rows.rows = [row(1)];
    const receiver = new TestReceiver();
    delivery.add(receiver);
    await clock.advance(0);
    delivery.settle(receiver, [], [{ id: 'id-1', message: 'no' }]);
    await clock.advance(0);
    expect(receiver.got).toHaveLength(1);
    for (let i = 0; i < 5; i++) await second();
    expect(receiver.got).toHaveLength(2);
    for (let i = 0; i < 40; i++) await second();
    expect(receiver.got).toHaveLength(3);
    expect(rows.rows[0]?.lastError).toContain('not acknowledged');
  });

  it('sends a result that one receiver did not ack to another one, although the first has room', async () => {
    rows.rows = [row(1)];
    const still = new TestReceiver();
    const other = new TestReceiver();
    delivery.add(still);
    await clock.advance(0);
    delivery.add(other);
    for (let i = 0; i < 40; i++) await second();
    expect([still.got, other.got]).toEqual([['id-1'], ['id-1']]);
  });

  it('gives up after the last allowed failure until it is resent', async () => {
    rows.rows = [{ ...row(1), deliveries: maxFailures - 1 }];
    const receiver = new TestReceiver();
    delivery.add(receiver);
    await clock.advance(0);
    delivery.settle(receiver, [], [{ id: 'id-1', message: 'no' }]);
    await clock.advance(400_000);
    await second();
    expect(rows.rows[0]?.dead).toBe(true);
    expect(receiver.got).toHaveLength(1);
  });

  it('delivers results that are owed later, also those of older instances', async () => {
    const receiver = new TestReceiver();
    delivery.add(receiver);
    await clock.advance(0);
    rows.rows.push(row(7));
    delivery.owed('app');
    await clock.advance(0);
    rows.rows.push(row(8));
    delivery.owed('app');
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-7', 'id-8']);
  });

  it('reads from the beginning when a partition is adopted, also during another read', async () => {
    rows.rows = [row(5), { ...row(1), nodeGroup: 'g1' }, { ...row(2), nodeGroup: 'g1' }];
    const receiver = new TestReceiver();
    delivery.add(receiver);
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-5']);
    rows.rows.push(row(7));
    delivery.owed('app');
    owned.set(1, {});
    delivery.adopted();
    await clock.advance(0);
    expect(receiver.got.toSorted()).toEqual(['id-1', 'id-2', 'id-5', 'id-7']);
  });

  it('forgets results in flight of a partition that it no longer owns: their acks change nothing', async () => {
    owned.set(1, {});
    rows.rows = [row(1), { ...row(2), nodeGroup: 'g1' }];
    const receiver = new TestReceiver(2);
    delivery.add(receiver);
    await clock.advance(0);
    expect(receiver.got).toEqual(['id-1', 'id-2']);
    owned.delete(1);
    delivery.dropped([], () => new LtsError('NOT_OWNER', ''));
    delivery.settle(receiver, ['id-1', 'id-2'], []);
    await second();
    expect(rows.rows.map(({ id }) => id)).toEqual(['id-2']);
    expect(receiver.inFlight.size).toBe(0);
    for (let i = 0; i < 40; i++) await second();
    expect(receiver.got).toEqual(['id-1', 'id-2']);
    expect(rows.rows[0]?.lastError).toBe('');
  });

  describe('a result that was skipped', () => {
    const found: string[] = [];
    const check = async (): Promise<void> => {
      delivery.findPassedOver((group, id) => found.push(`${group} ${id}`));
      await second();
    };
    beforeEach(() => void (found.length = 0));

    it('is found and logged by the second check, and delivered before later ones', async () => {
      rows.rows = [row(10), row(11), row(12), row(13)];
      const receiver = new TestReceiver(1);
      delivery.add(receiver);
      await second();
      rows.rows.push(row(5));
      await check();
      expect(found).toEqual([]);
      await check();
      expect(found).toEqual(['app id-5']);
      delivery.settle(receiver, ['id-10'], []);
      await second();
      expect(receiver.got).toEqual(['id-10', 'id-5']);
    });

    it('is not one that waits, is in flight, is being acknowledged, or has failed and waits for its next delivery', async () => {
      rows.rows = [row(10), row(11), row(12)];
      const receiver = new TestReceiver(1);
      delivery.add(receiver);
      await second();
      for (let i = 0; i < 3; i++) await check();
      delivery.settle(receiver, [], [{ id: 'id-10', message: 'no' }]);
      await clock.advance(5_000);
      for (let i = 0; i < 3; i++) await check();
      delivery.settle(receiver, ['id-11'], []);
      await second();
      expect(receiver.got).toEqual(['id-10', 'id-11', 'id-10']);
      expect(found).toEqual([]);
    });
  });
});
