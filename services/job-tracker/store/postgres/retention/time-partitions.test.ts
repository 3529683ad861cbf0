import { describe, expect, it } from 'vitest';
import { partitionMs } from './time-partitions.ts';

const minuteMs = 60_000;

describe('stretches of the histories', () => {
  it('are as short as the greatest pace wants, and no shorter', () => {
    const days = 7 * 24 * 60 * minuteMs;
    const [hour, gigabyte] = [60 * minuteMs, 1e9];
    expect(partitionMs({ retentionMs: days })).toBe(24 * hour);
    // One hour fills a little more than a twentieth of the limit.
    expect(partitionMs({ retentionMs: days, maxBytes: 20 * gigabyte }, gigabyte / hour)).toBe(hour);
    expect(partitionMs({ retentionMs: days, maxBytes: 19 * gigabyte }, gigabyte / hour)).toBe(10 * minuteMs);
    expect(partitionMs({ retentionMs: days, maxBytes: 20 * gigabyte }, 0)).toBe(hour);
    // The pace of a new store is unknown.
    expect(partitionMs({ retentionMs: days, maxBytes: 20 * gigabyte })).toBe(minuteMs);
    expect(partitionMs({ retentionMs: minuteMs, maxBytes: 20 * gigabyte }, 0)).toBe(minuteMs);
  });
});
