import { expect, it } from 'vitest';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { Leases } from './leases.ts';

it('renews a lease after the time limit, so that no retry starts beside code that is still stopping', () => {
  const now = systemClock.monotonic();
  const lease = { lengthMs: 5_000, timesOutAt: now, until: now, knowsTimeout: false };
  expect(new Leases(0, systemClock).renew(lease)).toBe(false);
  expect(lease.until).toBeGreaterThanOrEqual(now + 5_000);
});
