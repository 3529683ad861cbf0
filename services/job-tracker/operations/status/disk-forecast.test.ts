import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { DiskForecast } from './disk-forecast.ts';

const gb = 1024 ** 3;
const hourMs = 3_600_000;

describe('the forecast of the disk', () => {
  /** The free space after each ten minutes; the oldest run is of an hour before the first. */
  async function after(
    freeGb: readonly number[],
    retentionMs = 168 * hourMs,
    maxBytes?: number,
    ownShare = 1,
  ): Promise<string[]> {
    const clock = new VirtualClock();
    const oldest = clock.now() - hourMs;
    let sizeGb = 0;
    const store = { status: { oldestArrival: async () => oldest, size: async () => sizeGb * gb } };
    const forecast = new DiskForecast({ store, clock, retentionMs, maxBytes, reserveBytes: gb });
    for (const free of freeGb) {
      sizeGb = 40 - ownShare * (free - (freeGb.at(-1) ?? 0));
      forecast.sample({ freeBytes: free * gb });
      await forecast.warnings();
      await clock.advance(hourMs / 6);
    }
    forecast.sample({ freeBytes: (freeGb.at(-1) ?? 0) * gb });
    return (await forecast.warnings()).map(({ message }) => message);
  }

  it('warns when the store will need more room than the disk has', async () => {
    expect(await after([100, 99, 98, 97])).toEqual([
      expect.stringMatching(/^the disk of the store will be full in 21h at .* before --retention 7d /),
    ]);
  });

  it('is silent while the disk lasts for the retention, or does not fill', async () => {
    expect(await after([100, 99, 98, 97], 12 * hourMs)).toEqual([]);
    expect(await after([100, 100, 100])).toEqual([]);
    expect(await after([100, 120])).toEqual([]);
  });

  it('does not blame the store for what other programs write, and warns of that only hours ahead', async () => {
    expect(await after([100, 99, 98, 97], undefined, undefined, 0.1)).toEqual([]);
    expect(await after([10, 9, 8, 7], undefined, undefined, 0.1)).toEqual([
      expect.stringMatching(/^other programs fill the disk of the store: it will be full in 80m /),
    ]);
  });

  it('does not look years ahead under a long retention', async () => {
    expect(await after([100, 99.999], 365_000 * 24 * hourMs)).toEqual([]);
  });

  it('says that new jobs are refused when no more than the reserve is free', async () => {
    expect(await after([0.5])).toEqual([
      expect.stringMatching(/^new jobs are refused: the disk of the store has 512MiB left/),
    ]);
  });

  it('warns about a limit by size only when the disk has no room for it', async () => {
    expect(await after([100, 99, 98, 97], undefined, 136 * gb)).toEqual([]);
    expect(await after([100, 99, 98, 97], undefined, 137 * gb)).toEqual([
      expect.stringMatching(/ before --retention-size 137GiB stops its growth; .* lower it$/),
    ]);
  });

  it('uses only the last hour', async () => {
    const fast = Array.from({ length: 6 }, (_, i) => 500 - 50 * i);
    expect(await after([...fast, 250, 250, 250, 250, 250, 250, 250])).toEqual([]);
  });
});
