import { describe, expect, it } from 'vitest';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { Retention } from './retention.ts';

const hourMs = 3_600_000;

describe('the retention', () => {
  /** Returns the calls that one round makes on a store with this many runs to remove each time. */
  async function round(
    maxBytes: number | undefined,
    { steadyMs = hourMs, isMine = true, expires = false, jumps = false, retentionMs = 2 * hourMs } = {},
  ): Promise<string[]> {
    const asked: string[] = [];
    const left = { purge: [10_000, 5], shrink: [10_000, 5] };
    const store = {
      purge: async (before: number) => (asked.push(`purge ${before}`), left.purge.shift() ?? 0),
      shrink: async (max: number, until: number) => (asked.push(`shrink ${max} ${until}`), left.shrink.shift() ?? 0),
      ...(expires && {
        expire: async (before: number, waitMs?: number) => void asked.push(`expire ${before} ${waitMs}`),
      }),
      forgetDeletedSchedules: async () => 0,
      audit: { forgetAudit: async () => 0 },
      status: { size: async () => 990, oldestArrival: async () => 0 },
    };
    await new Retention({
      store,
      keepLastRuns: () => Promise.resolve(),
      auditMs: Number.POSITIVE_INFINITY,
      retentionMs,
      maxBytes,
      clock: {
        now: () => 3 * hourMs,
        monotonic: () => 0,
        get steadyMs() {
          return jumps && asked.length > 0 ? 0 : steadyMs;
        },
      },
      log: silentLogger,
      isMine: () => isMine,
    }).round();
    return asked;
  }

  it('keeps the last runs before it deletes, and as often as runs go', async () => {
    let [now, sleptMs, shrunk, failure] = [0, 0, 0, undefined as Error | undefined];
    const asked: string[] = [];
    const retention = new Retention({
      store: {
        purge: async () => (asked.push('purge'), 0),
        shrink: async () => shrunk--,
        forgetDeletedSchedules: async () => 0,
        audit: { forgetAudit: async () => 0 },
        status: { size: async () => 0, oldestArrival: async () => now - hourMs },
      },
      keepLastRuns: async () => (failure ? Promise.reject(failure) : void asked.push('sweep')),
      auditMs: 0,
      retentionMs: 8 * hourMs,
      maxBytes: 1_000,
      clock: { now: () => now, monotonic: () => now - sleptMs, steadyMs: hourMs },
      log: silentLogger,
      isMine: () => true,
    });
    const at = async (hours: number): Promise<string> => {
      now = hours * hourMs;
      await retention.round().catch(() => undefined);
      return asked.splice(0).join();
    };
    expect([await at(0), await at(1.9), await at(2)]).toEqual(['sweep,purge', 'purge', 'sweep,purge']);
    shrunk = 1;
    expect([await at(2.5), await at(2.6), await at(2.7)]).toEqual(['purge', 'sweep,purge', 'purge']);
    sleptMs = 9 * hourMs;
    expect(await at(11.75)).toBe('sweep,purge');
    failure = new Error('the store is away');
    expect(await at(19)).toBe('');
  });

  const old = `purge ${hourMs}`;
  /** A little before the limit; a minute ago. */
  const tooMuch = `shrink 950 ${3 * hourMs - 60_000}`;

  it('deletes what is too old, then what is too much, until nothing of both is left', async () => {
    expect(await round(1_000)).toEqual([old, old, tooMuch, tooMuch, tooMuch]);
  });

  it('deletes by size only when a limit is set', async () => {
    expect(await round(undefined)).toEqual([old, old]);
  });

  it('deletes by size also while the clock is in doubt', async () => {
    expect(await round(1_000, { steadyMs: 0 })).toEqual([tooMuch, tooMuch, tooMuch]);
  });

  it('leaves the runs of one round to commits that can delete', async () => {
    const older = `purge ${hourMs - 10_000}`;
    expect(await round(undefined, { expires: true })).toEqual([older, older, `expire ${hourMs} ${hourMs}`]);
  });

  it.each([
    [60_000, 30_000],
    [3 * hourMs, hourMs],
  ])('of %i ms lets runs wait for %i ms', async (retentionMs, waitMs) => {
    expect(await round(undefined, { expires: true, retentionMs })).toContain(
      `expire ${3 * hourMs - retentionMs} ${waitMs}`,
    );
  });

  it('stops deleting when the clock jumps during a round', async () => {
    expect(await round(undefined, { jumps: true })).toEqual([old]);
    expect(await round(undefined, { jumps: true, expires: true })).toHaveLength(1);
  });

  it('is done by one tracker', async () => {
    expect(await round(1_000, { isMine: false })).toEqual([]);
  });
});
