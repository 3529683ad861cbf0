import type { WaitCause } from '../../../../shared/grpc/generated/lts/v1/WaitCause.js';
import { counted } from '../../../../shared/text/counted.js';
import { roughDuration } from '../../../../shared/time/duration.js';
import { type KeyLimits, type KeyRow, limitsInForce, maxReadyPerKey } from '../../store/key-store.js';

/** Explains why a key holds a due run. `ofAll` are the limits for all keys of the group. */
export function explainKey(nodeGroup: string, row: KeyRow, ofAll: KeyLimits, now: number): WaitCause {
  const { running, ready, retrying, holder, wakeAt } = row;
  const { isPaused, inOrder, maxRunning = Infinity, startsPerSecond } = limitsInForce(row.ownLimits, ofAll);
  const key = `key ${row.key}`;
  // A key has no quotes, and no other character that a shell would read within them.
  const names = `${nodeGroup} ${row.key.includes(' ') ? `'${row.key}'` : row.key}`;
  if (isPaused)
    return {
      reason: 'WAIT_REASON_KEY_PAUSED',
      message: `${key} is paused; "lts key resume ${names}" lets it start jobs again`,
    };
  if (inOrder && holder !== undefined) {
    const doing = running > 0 ? 'is running' : ready > 0 ? 'waits for a worker' : 'waits for its retry';
    return {
      reason: running + retrying > 0 ? 'WAIT_REASON_KEY_RUNNING' : 'WAIT_REASON_KEY_TURN',
      message: `${key} runs its jobs one after the other, and run ${holder} ${doing}`,
    };
  }
  if (running + ready >= maxRunning)
    return {
      reason: ready === 0 ? 'WAIT_REASON_KEY_RUNNING' : 'WAIT_REASON_KEY_TURN',
      message: `${key} has ${running} of ${maxRunning} running${ready === 0 ? '' : ` and ${ready} ready`}, such as run ${holder}; change its limit with "lts key limit ${names} --max-running N"`,
    };
  if (startsPerSecond !== undefined && ready < Math.min(maxReadyPerKey, Math.max(1, Math.floor(startsPerSecond)))) {
    const until = Math.max(wakeAt ?? now, now);
    return {
      reason: 'WAIT_REASON_KEY_RATE',
      message: `${key} may start ${startsPerSecond} a second, and its next job in ${roughDuration(until - now)}`,
      until,
    };
  }
  return {
    reason: 'WAIT_REASON_KEY_TURN',
    message: `keys take turns, and ${counted(ready, 'earlier job')} of ${key} ${ready === 1 ? 'waits' : 'wait'} for a worker`,
  };
}
