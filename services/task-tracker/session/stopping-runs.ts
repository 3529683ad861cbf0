import type { StoppingRun } from '../../../shared/grpc/generated/lts/v1/StoppingRun.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Attempt } from './attempts.ts';
import { Deadlines } from './deadlines.ts';

/**
 * Minimum wait for the end of a stopped run in milliseconds. By default it is the run's own time limit, if that is
 * longer.
 */
export const minStopWaitMs = 60_000;

/** The end of an attempt whose run was asked to stop. */
export interface StopOutcome {
  outcome: 'ATTEMPT_OUTCOME_EXCEPTION' | 'ATTEMPT_OUTCOME_CANCELLED';
  message: string;
  endCause?: 'END_CAUSE_TIMED_OUT';
}

interface StopState {
  end: StopOutcome;
  /** Monotonic time of the stop request. */
  since: number;
  waitMs: number;
  /** Whether this worker has reported the stop on its stream. */
  reported: boolean;
}

/**
 * Runs that were asked to stop, by their timeout or a cancel, and have not ended. No other run of their task may start
 * until their code ends, so the attempt's report is delayed, for a limited time. Code that continues after that keeps
 * its slot.
 */
export class StoppingRuns {
  readonly #clock: Clock;
  readonly #waitMs: number | undefined;
  readonly #runs = new Map<Attempt, StopState>();
  /** Runs whose attempts were reported although their code continues. */
  readonly #givenUp = new Set<Attempt>();
  readonly #deadlines: Deadlines<Attempt>;

  /**
   * @param waitMs maximum wait for their end @param onGivenUp called with the end of the attempt when the wait is over
   */
  constructor(clock: Clock, waitMs: number | undefined, onGivenUp: (attempt: Attempt, end: StopOutcome) => void) {
    this.#clock = clock;
    this.#waitMs = waitMs;
    this.#deadlines = new Deadlines(clock, (passed) => {
      for (const attempt of passed) {
        const stopping = this.#runs.get(attempt);
        if (stopping === undefined) continue;
        this.#runs.delete(attempt);
        this.#givenUp.add(attempt);
        const { end, waitMs: waited } = stopping;
        onGivenUp(attempt, {
          ...end,
          message: `${end.message}; its code did not stop within ${waited} ms and is still running`,
        });
      }
    });
  }

  /** Number of runs whose attempts have ended although their code continues. */
  get givenUp(): number {
    return this.#givenUp.size;
  }

  /** Registers a run that was asked to stop. The first reason counts. */
  add(attempt: Attempt, end: StopOutcome): void {
    if (this.#runs.has(attempt) || !attempt.running) return;
    const waitMs = this.#waitMs ?? Math.max(attempt.limit?.limitMs ?? 0, minStopWaitMs);
    this.#runs.set(attempt, { end, since: this.#clock.monotonic(), waitMs, reported: false });
    this.#deadlines.add(attempt, waitMs);
  }

  /** Returns how the attempt ends if its code ends now. Undefined means by its own result. */
  endOf(attempt: Attempt): StopOutcome | undefined {
    const end = this.#runs.get(attempt)?.end;
    // After a cancel the run's own result still counts.
    return end?.outcome === 'ATTEMPT_OUTCOME_EXCEPTION' ? end : undefined;
  }

  /** Removes a run whose code has ended. */
  ended(attempt: Attempt): void {
    if (this.#runs.delete(attempt)) this.#deadlines.remove(attempt);
    this.#givenUp.delete(attempt);
  }

  /** Reports all runs again, because another tracker owns the group now. */
  reportAgain(): void {
    for (const stopping of this.#runs.values()) stopping.reported = false;
  }

  nextFrame(): WorkRequest | undefined {
    const stopping: StoppingRun[] = [];
    const now = this.#clock.monotonic();
    for (const [{ instanceId, attempt }, run] of this.#runs) {
      if (run.reported) continue;
      run.reported = true;
      const forMs = Math.round(now - run.since);
      stopping.push({ instance_id: instanceId, attempt, since: forMs, within: Math.max(run.waitMs - forMs, 0) });
    }
    return stopping.length === 0 ? undefined : { progress: { stopping } };
  }

  close(): void {
    this.#deadlines.close();
  }
}
