import { maxSleepMs } from '../../../../shared/job/run-state.ts';
import type { AttemptEnd } from '../../store/transitions.ts';

/** Maximum number of attempts of a run that sleeps. Each keeps its record as long as the run. */
const maxAttempts = 10_000;
/** Tolerance for the clock of a worker that asks for the longest sleep. */
const clockToleranceMs = 3_600_000;

/** Returns the end that an attempt gets in place of a sleep that is not allowed. A shorter sleep would run it too early. */
export function refuseSleep(attempt: number, sleepMs: number): Pick<AttemptEnd, 'outcome' | 'message'> | undefined {
  if (sleepMs > maxSleepMs + clockToleranceMs)
    return { outcome: 'FAILED', message: 'the run asked to sleep for more than 366 days; sleep in shorter stretches' };
  if (attempt >= maxAttempts)
    return { outcome: 'FAILED', message: 'the run has had 10,000 attempts and cannot sleep again; use a schedule' };
  return undefined;
}
