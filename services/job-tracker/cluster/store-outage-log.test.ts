import { expect, it } from 'vitest';
import { type LogFields, type Logger, silentLogger } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { StoreOutageLog } from './store-outage-log.ts';

const [ok, away] = [{ state: 'OK', message: '' } as const, { state: 'AWAY', message: 'refused' } as const];

function setUp(): { outages: StoreOutageLog; clock: VirtualClock; lines: LogFields[]; fail: () => void } {
  const clock = new VirtualClock();
  const lines: LogFields[] = [];
  const record: Logger['warn'] = (event, fields) => void lines.push({ event, ...fields });
  const outages = new StoreOutageLog({ ...silentLogger, info: record, warn: record }, clock);
  return { outages, clock, lines, fail: () => outages.log.warn('store.failed', { operation: 'commit' }) };
}

it('logs one line at the start of each outage and one at its end', async () => {
  const { outages, clock, lines, fail } = setUp();
  outages.checked(ok, clock.monotonic());
  for (let round = 0; round < 2; round++) {
    const askedAt = clock.monotonic();
    await clock.advance(5);
    fail();
    outages.checked(ok, askedAt);
    outages.checked(away, clock.monotonic());
    fail();
    await clock.advance(1_000);
    outages.checked(away, clock.monotonic());
    outages.checked(ok, clock.monotonic());
    expect(lines.splice(0)).toEqual([
      { event: 'store.failed', operation: 'health', reason: 'STORE_FAILED', why: 'refused' },
      { event: 'store.recovered', outageMs: 1_000, failures: 4 },
    ]);
  }
});

it('logs each failure before the store has answered, while it is healthy, and at the stop', () => {
  const { outages, clock, lines, fail } = setUp();
  outages.checked(away, clock.monotonic());
  fail();
  expect(lines).toHaveLength(1);
  outages.checked(ok, clock.monotonic());
  fail();
  outages.checked(ok, clock.monotonic());
  expect(lines).toHaveLength(2);
  fail();
  outages.stop();
  fail();
  expect(lines).toEqual(Array.from({ length: 4 }, () => ({ event: 'store.failed', operation: 'commit' })));
});
