import { describe, expect, it } from 'vitest';
import type { Clock } from './clock.ts';
import { ClockEstimate } from './clock-estimate.ts';

describe('ClockEstimate', () => {
  /** A host whose wall clock is so far ahead of its monotonic one. */
  const host = (aheadMs: number): Clock => ({ now: () => 1_000 + aheadMs, monotonic: () => 1_000 }) as Clock;

  it('has no estimate before the first answer', () => {
    expect(new ClockEstimate().offsetFrom(host(0))).toBeUndefined();
  });

  it('uses the quickest answer of the last minute, and follows a clock that was set', () => {
    const estimate = new ClockEstimate();
    estimate.addSample(50_005, 0, 10);
    expect(estimate.offsetFrom(host(0))).toBe(50_000);
    estimate.addSample(50_650, 500, 700);
    expect(estimate.offsetFrom(host(0))).toBe(50_000);
    estimate.addSample(90_900, 800, 1_000);
    expect(estimate.offsetFrom(host(0))).toBe(90_000);
    estimate.addSample(160_000, 69_000, 69_400);
    expect(estimate.offsetFrom(host(0))).toBe(90_800);
  });

  it('does not replace an old answer by a slow one, but follows a drift', () => {
    const estimate = new ClockEstimate();
    estimate.addSample(50_005, 0, 10);
    // This request has waited 880 ms for a connection.
    estimate.addSample(111_880, 61_000, 61_880);
    expect(estimate.offsetFrom(host(0))).toBe(50_000);
    estimate.addSample(112_030, 62_000, 62_020);
    expect(estimate.offsetFrom(host(0))).toBe(50_020);
  });

  it('is right at once when this host sets its own clock', () => {
    const estimate = new ClockEstimate();
    estimate.addSample(50_005, 0, 10);
    expect([estimate.offsetFrom(host(0)), estimate.offsetFrom(host(3_600_000))]).toEqual([50_000, 50_000 - 3_600_000]);
  });
});
