import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { counted } from '../../../../../shared/text/counted.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import {
  depthOfCounter,
  isStepKey,
  type KeyLimits,
  type KeyRow,
  keyTextOf,
  limitsInForce,
  maxReadyPerKey,
} from '../../../store/key-store.ts';
import { shellWord } from '../../../../../shared/text/shell-word.ts';

/** Explains why a key holds a due run. `ofAll` are the limits for all keys of the group, and `main` is the row of its main key. */
export function explainKey(nodeGroup: string, row: KeyRow, ofAll: KeyLimits, now: number, main: KeyRow): WaitCause {
  const { running, ready, retrying, holder, waitingHolder, wakeAt } = row;
  const limits = isStepKey(row.key) ? {} : limitsInForce(main.ownLimits, ofAll);
  const { inOrder, maxRunning = Infinity, startsPerSecond } = limits;
  const {
    ownLimits: { isPaused },
    restsUntil = 0,
  } = main;
  const [wholeKey, depth] = [`key ${keyTextOf(row.key)}`, depthOfCounter(row.key)];
  const key = depth === 0 ? wholeKey : `${wholeKey} at depth ${depth}`;
  const names = `${nodeGroup} ${shellWord(keyTextOf(row.key))}`;
  if (isPaused)
    return {
      reason: 'WAIT_REASON_KEY_PAUSED',
      message: `${wholeKey} is paused; "lts key resume ${names}" lets it start jobs again`,
    };
  if (restsUntil > now)
    return {
      reason: 'WAIT_REASON_KEY_PAUSED',
      message: `an operator or a runner has asked ${wholeKey} to rest for another ${roughDuration(restsUntil - now)}; "lts key resume ${names}" ends that`,
      until: restsUntil,
    };
  const hold = explainHold(row, limits, key);
  if (hold !== undefined) return { reason: 'WAIT_REASON_KEY_RUNNING', message: hold };
  if (inOrder && holder !== undefined) {
    const isOnWorker = running > 0 && holder !== waitingHolder;
    const doing = isOnWorker ? 'is running' : ready > 0 ? 'waits for a worker' : 'waits for its retry';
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

/** Names the run whose hold keeps a key full, if there is one. In a key in order, a retry keeps its place without a hold too. */
function explainHold(row: KeyRow, { inOrder, maxRunning = Infinity }: KeyLimits, key: string): string | undefined {
  const { running, endedHolder, waitingHolder } = row;
  if (!inOrder && running < maxRunning) return undefined;
  if (endedHolder !== undefined)
    return `run ${endedHolder} has ended, but keeps its place in ${key} until its steps and parts have stopped`;
  if (waitingHolder === undefined || inOrder) return undefined;
  return `run ${waitingHolder} waits for its next attempt, and keeps its place in ${key} until its parts have ended`;
}
