import { beforeEach, describe, expect, it, vi } from 'vitest';
import { type Logger, silentLogger } from '../log/logger.ts';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { MasterLease, type Mastership, notifyListeners } from './master-lease.ts';

it('all listeners hear of a change, although one fails', () => {
  const heard: string[] = [];
  const fail = (): void => {
    throw new Error('no');
  };
  const logged = vi.fn<Logger['error']>();
  const listeners = [fail, ({ nodeId }: Mastership) => void heard.push(nodeId)];
  notifyListeners(listeners, { master: false, nodeId: 'a', token: 1 }, { ...silentLogger, error: logged });
  expect([heard, logged.mock.calls.length]).toEqual([['a'], 1]);
});

describe('MasterLease', () => {
  let clock: VirtualClock;
  let changes: Mastership[];
  let lease: MasterLease;
  const hear = (self: boolean, nodeId: string, token: number, heard = 0): void =>
    lease.heard({ self, node_id: nodeId, token, lease: 1_000, heard });

  beforeEach(() => {
    clock = new VirtualClock();
    changes = [];
    lease = new MasterLease(clock, (mastership) => changes.push(mastership));
  });

  it('reports each change once', () => {
    hear(false, 'a', 5);
    hear(false, 'a', 5);
    hear(true, 'me', 6);
    hear(true, 'me', 6);
    hear(false, 'b', 7);
    expect(changes).toEqual([
      { master: false, nodeId: 'a', token: 5 },
      { master: true, nodeId: 'me', token: 6 },
      { master: false, nodeId: 'b', token: 7 },
    ]);
  });

  it('ends when no frame has renewed it for its length', async () => {
    hear(true, 'me', 6);
    await clock.advance(900);
    hear(true, 'me', 6);
    await clock.advance(999);
    expect(lease.token).toBe(6);
    await clock.advance(1);
    expect(changes.at(-1)).toEqual({ master: false, nodeId: '', token: 6 });
    expect(lease.token).toBe(0);
    hear(true, 'me', 6);
    expect(lease.token).toBe(6);
  });

  it('has ended after a pause of the process, before its timer fires', () => {
    hear(true, 'me', 6);
    clock.stand(1_000);
    expect(lease.token).toBe(0);
  });

  it('counts from the time of this node that the tracker returns, not from the arrival', async () => {
    await clock.advance(5_000);
    const sentAt = lease.time;
    hear(true, 'me', 6, sentAt);
    await clock.advance(600);
    hear(true, 'me', 6, sentAt);
    await clock.advance(399);
    expect(lease.token).toBe(6);
    await clock.advance(1);
    expect(lease.token).toBe(0);
    expect(changes.map(({ master }) => master)).toEqual([true, false]);
  });

  it('is not renewed by frames that arrived while the process was paused', () => {
    const sentAt = lease.time;
    hear(true, 'me', 6, sentAt);
    clock.stand(1_500);
    for (let i = 0; i < 3; i++) hear(true, 'me', 6, sentAt);
    expect([lease.token, lease.mastership.master]).toEqual([0, false]);
    hear(true, 'me', 6, lease.time);
    expect([lease.token, lease.mastership.master]).toEqual([6, true]);
  });

  it('takes over nothing from an earlier mastership', async () => {
    await clock.advance(1);
    const early = lease.time;
    await clock.advance(900);
    hear(true, 'me', 6, lease.time);
    hear(false, 'b', 7, lease.time);
    await clock.advance(500);
    hear(true, 'me', 8, early);
    expect(lease.token).toBe(0);
  });

  it('keeps its end when an older frame arrives later', async () => {
    await clock.advance(1);
    const early = lease.time;
    await clock.advance(500);
    hear(true, 'me', 6, lease.time);
    hear(true, 'me', 6, early);
    await clock.advance(999);
    expect(lease.token).toBe(6);
  });

  it('ignores former owners, and frames for other streams of the node', () => {
    hear(true, 'me', 6);
    hear(false, 'old', 5);
    hear(false, 'me', 6);
    expect(changes).toEqual([{ master: true, nodeId: 'me', token: 6 }]);
  });

  it('ends when the node leaves, whatever arrives after that', () => {
    hear(true, 'me', 6);
    lease.close();
    hear(true, 'me', 7);
    expect(changes.map(({ master }) => master)).toEqual([true, false]);
  });
});
