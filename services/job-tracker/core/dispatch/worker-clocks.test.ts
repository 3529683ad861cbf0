import { describe, expect, it } from 'vitest';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { Worker } from './worker.ts';
import { WorkerClocks } from './worker-clocks.ts';

const hour = 3_600_000;

describe('the time at which a worker wants another try', () => {
  const clock = new VirtualClock();
  const clocks = new WorkerClocks(clock, silentLogger);
  const now = clock.now();
  /** A worker whose clock was measured to be ahead by this much. */
  const worker = (offsetMs: number): Worker =>
    ({ session: { clock: { against: () => offsetMs } } }) as unknown as Worker;

  it.each([
    ['right clocks', 0, { retry_at: now + 500, ended_at: now - 3 }, now + 500],
    [
      'a clock that is known to be an hour ahead',
      hour,
      { retry_at: now + hour + 500, ended_at: now + hour },
      now + 500,
    ],
    [
      'a clock that was set an hour ahead since the measurement',
      0,
      { retry_at: now + hour + 500, ended_at: now + hour },
      now + 500,
    ],
    [
      'a clock that was an hour ahead and was set back since the measurement',
      hour,
      { retry_at: now + 500, ended_at: now },
      now + 500 - hour,
    ],
    [
      'a result that the worker kept for an hour',
      0,
      { retry_at: now - hour + 500, ended_at: now - hour },
      now - hour + 500,
    ],
    ['a result without its end', 0, { retry_at: now + hour, ended_at: 0 }, now + hour],
    ['a retry from a clock that is a little behind', -800, { retry_at: now, ended_at: now - 800 }, now],
    [
      'a sleep from a clock that is a little behind',
      -800,
      { retry_at: now, ended_at: now - 800, outcome: 'ATTEMPT_OUTCOME_SLEEPS' as const },
      now + 800,
    ],
    ['no wish', hour, { retry_at: 0, ended_at: now }, 0],
  ])('%s', (_, offsetMs, told, expected) => {
    expect(clocks.retryAt(worker(offsetMs), told)).toBe(expected);
  });
});
