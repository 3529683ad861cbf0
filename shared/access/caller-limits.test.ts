import { expect, it } from 'vitest';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { CallerLimits } from './caller-limits.ts';

it('limits the calls and streams that a caller has at once, and nobody else', () => {
  const limits = new CallerLimits({ callerCalls: 2, callerStreams: 1 }, new VirtualClock());
  const end = limits.begin('a', 'calls');
  limits.begin('a', 'calls');
  limits.begin('a', 'streams');
  expect(() => limits.begin('a', 'calls')).toThrow('a has 2 calls at this node, and its limit is 2');
  expect(() => limits.begin('a', 'streams')).toThrow('its limit is 1');
  limits.begin('b', 'calls');
  end();
  limits.begin('a', 'calls');
});

it('lets a caller submit its jobs per second on average, and says how long to wait', async () => {
  const clock = new VirtualClock();
  const limits = new CallerLimits({ callerJobsPerSecond: 100 }, clock);
  const submit = (jobs: number): void => limits.begin('a', 'calls', jobs)();
  submit(250);
  let refused: { reason?: string; retryAfterMs?: number } = {};
  try {
    submit(1);
  } catch (error) {
    refused = error as typeof refused;
  }
  expect(refused).toMatchObject({ reason: 'TOO_MANY_CALLS', retryAfterMs: 1_501 });
  await clock.advance(refused.retryAfterMs ?? 0);
  submit(1);
  expect(() => submit(1)).toThrow('100 jobs per second');
  await clock.advance(60_000);
  let taken = 0;
  for (; taken < 1_000; taken++)
    try {
      submit(1);
    } catch {
      break;
    }
  expect(taken).toBe(100);
});
