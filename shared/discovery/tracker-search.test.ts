import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { type Logger, silentLogger } from '../log/logger.ts';
import { TrackerSearch } from './tracker-search.ts';

function search(): { clock: VirtualClock; logged: unknown[]; search: TrackerSearch } {
  const clock = new VirtualClock();
  const logged: unknown[] = [];
  const log: Logger = { ...silentLogger, warn: (event, fields) => void logged.push({ event, ...fields }) };
  return {
    clock,
    logged,
    search: new TrackerSearch({ log, clock, candidates: () => ['a:1', 'b:2'], registry: () => 'the registry: none' }),
  };
}

describe('the search for a tracker', () => {
  it('is logged after 3 s with the tried addresses, and again every 30 s', async () => {
    const { clock, logged, search: it } = search();
    it.begin();
    it.failed('a:1', 'it hangs');
    it.failed('a:1', 'it refuses');
    await clock.advance(2_900);
    expect(logged).toEqual([]);
    await clock.advance(200);
    expect(logged).toEqual([
      expect.objectContaining({
        event: 'tracker.missing',
        forMs: 3_000,
        tried: ['a:1: it refuses', 'b:2: not tried yet', 'the registry: none'],
      }),
    ]);
    it.failed('b:2', 'it hangs');
    await clock.advance(29_000);
    expect(logged).toHaveLength(1);
    await clock.advance(1_000);
    expect(logged.slice(1)).toEqual([
      expect.objectContaining({ forMs: 33_000, tried: ['a:1: it refuses', 'b:2: it hangs', 'the registry: none'] }),
    ]);
    await clock.advance(60_000);
    expect(logged).toHaveLength(4);
  });

  it('is no longer logged once a tracker is found, and starts again without old reasons', async () => {
    const { clock, logged, search: it } = search();
    it.begin();
    it.failed('a:1', 'it refuses');
    await clock.advance(1_000);
    it.end();
    await clock.advance(60_000);
    expect(logged).toEqual([]);
    it.begin();
    await clock.advance(3_000);
    expect(logged).toEqual([
      expect.objectContaining({
        forMs: 3_000,
        tried: ['a:1: not tried yet', 'b:2: not tried yet', 'the registry: none'],
      }),
    ]);
  });
});
