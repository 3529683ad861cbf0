import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { GroupLimits } from '../../store/group-limits.ts';
import { StartGate } from './start-gate.ts';

function open(limits: GroupLimits): { gate: StartGate; clock: VirtualClock; startAll: (executing?: number) => number } {
  const [gate, clock] = [new StartGate(), new VirtualClock()];
  gate.set(limits);
  const startAll = (executing = 0): number => {
    let started = 0;
    for (; started < 10_000 && gate.reachedLimit(executing, clock) === undefined; started++) gate.begin();
    return started;
  };
  return { gate, clock, startAll };
}

describe('StartGate', () => {
  it('allows all starts without limits', () => {
    expect(open({ backlog: 0 }).startAll()).toBe(10_000);
  });

  it('counts running attempts and starts that are being committed', () => {
    const { gate, startAll } = open({ maxRunning: 5 });
    expect(startAll(2)).toBe(3);
    gate.end(true);
    expect(startAll(3)).toBe(0);
    gate.end(false);
    expect(startAll(3)).toBe(1);
    expect(open({ maxRunning: 0 }).startAll()).toBe(0);
  });

  it('begins without saved starts, and saves those of at most one second', async () => {
    const { gate, clock, startAll } = open({ startsPerSecond: 5, burstMs: 1_000 });
    expect(startAll()).toBe(0);
    expect(gate.reachedLimit(0, clock)).toBe('startsPerSecond');
    await clock.advance(1_000);
    expect(startAll()).toBe(5);
    await clock.advance(60_000);
    expect(startAll()).toBe(5);
    await clock.advance(200);
    expect(startAll()).toBe(1);
  });

  it('knows when the next start is allowed, also below one per second', async () => {
    const { gate, clock, startAll } = open({ startsPerSecond: 0.5 });
    expect(startAll()).toBe(0);
    expect(gate.msToNext(clock)).toBe(2_000);
    await clock.advance(1_500);
    expect(gate.msToNext(clock)).toBe(500);
    expect(startAll()).toBe(0);
    await clock.advance(500);
    expect(startAll()).toBe(1);
    await clock.advance(60_000);
    expect(startAll()).toBe(1);
  });

  it('gives a failed start back', async () => {
    const { gate, clock, startAll } = open({ startsPerSecond: 2, burstMs: 1_000 });
    startAll();
    await clock.advance(1_000);
    expect(startAll()).toBe(2);
    gate.end(false);
    gate.end(true);
    expect(startAll()).toBe(1);
  });

  it('gives no start back that began under another rate', async () => {
    const { gate, clock, startAll } = open({ maxRunning: 3 });
    expect(startAll()).toBe(3);
    gate.set({ startsPerSecond: 1 });
    for (let i = 0; i < 3; i++) gate.end(false);
    expect(startAll()).toBe(0);
    await clock.advance(1_000);
    expect(startAll()).toBe(1);
    gate.end(false);
    expect(startAll()).toBe(1);
  });

  it('saves starts from zero again when a limit changes, whatever was started before', async () => {
    const { gate, clock, startAll } = open({});
    startAll();
    gate.set({ startsPerSecond: 10 });
    expect(startAll()).toBe(0);
    await clock.advance(1_000);
    gate.set({ startsPerSecond: 3, burstMs: 1_000 });
    expect(startAll()).toBe(0);
    await clock.advance(1_000);
    expect(startAll()).toBe(3);
  });

  it('is not affected when the wall clock is set', async () => {
    const { clock, startAll } = open({ startsPerSecond: 1 });
    startAll();
    clock.step(3_600_000);
    expect(startAll()).toBe(0);
    clock.step(-7_200_000);
    await clock.advance(1_000);
    expect(startAll()).toBe(1);
  });
});
