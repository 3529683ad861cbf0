import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { WorkerDirectory } from './worker-directory.ts';

/** Pings every session and closes those that were silent for three intervals, which starts their grace time. */
export class Heartbeat {
  readonly #directory: WorkerDirectory;
  readonly #intervalMs: number;
  readonly #clock: Clock;
  #beatAt: number;

  constructor(directory: WorkerDirectory, intervalMs: number, clock: Clock) {
    this.#directory = directory;
    this.#intervalMs = intervalMs;
    this.#clock = clock;
    this.#beatAt = clock.monotonic();
  }

  /** Pings all sessions. Call this once per interval. */
  beat(): void {
    const now = this.#clock.monotonic();
    // After a pause of this process the workers' frames are still unread, so their silence means nothing.
    const paused = now - this.#beatAt > 2 * this.#intervalMs;
    this.#beatAt = now;
    for (const { session, polls } of this.#directory.all()) {
      if (session === undefined || polls) continue;
      if (paused) session.heardAt = now;
      const silentMs = session.paused ? 0 : now - session.heardAt;
      if (silentMs > 3 * this.#intervalMs)
        session.end(
          new LtsError(
            'DEADLINE_PASSED',
            `the tracker received nothing from this worker for ${Math.round(silentMs)} ms; reconnect`,
          ),
        );
      else session.ping(now);
    }
  }
}
