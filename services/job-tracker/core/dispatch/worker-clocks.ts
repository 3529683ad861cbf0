import type { AttemptOutcome__Output } from '../../../../shared/grpc/generated/lts/v1/AttemptOutcome.ts';
import type { Pong__Output } from '../../../../shared/grpc/generated/lts/v1/Pong.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Worker } from './worker.ts';
import type { WorkerSession } from './worker-session.ts';

/** Offset from the store's clock above which a warning is logged. */
const clockWarningMs = 5_000;
/** Smaller differences between clocks are not corrected. */
const minCorrectionMs = 1_000;

interface TimedResult {
  retry_at: number;
  ended_at: number;
  outcome?: AttemptOutcome__Output;
}

/** The offsets between the workers' clocks and the store's clock. */
export class WorkerClocks {
  readonly #clock: Clock;
  readonly #log: Logger;

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Takes the worker's answer to a ping. */
  pong(worker: Worker, session: WorkerSession, pong: Pong__Output): void {
    session.pong(pong, this.#clock.monotonic());
    const offsetMs = session.clock.against(this.#clock) ?? 0;
    const isApart = Math.abs(offsetMs) > clockWarningMs;
    if (isApart && !worker.clockIsApart)
      this.#log.warn('clock.apart', {
        worker: worker.identity.nodeId,
        group: worker.group,
        host: worker.info.host,
        offsetMs,
      });
    worker.clockIsApart = isApart;
  }

  /**
   * Returns when the worker wants the retry, by the clock of the store. 0 means that the worker does not say. If the
   * run seems to have ended in the future, the worker's clock was set since the last ping, and the difference is
   * subtracted.
   */
  retryAt(worker: Worker, { retry_at: wantedAt, ended_at: endedAt, outcome }: TimedResult): number {
    if (wantedAt <= 0) return 0;
    const offsetMs = worker.session?.clock.against(this.#clock) ?? 0;
    // A run that wakes before its deadline by its own clock would sleep and wake in a tight loop until then.
    const wouldWakeEarly = outcome === 'ATTEMPT_OUTCOME_SLEEPS' && offsetMs < 0;
    const knownMs = wouldWakeEarly || Math.abs(offsetMs) > minCorrectionMs ? offsetMs : 0;
    const aheadMs = endedAt - knownMs - this.#clock.now();
    return Math.max(wantedAt - knownMs - (aheadMs > minCorrectionMs ? aheadMs : 0), 1);
  }
}
