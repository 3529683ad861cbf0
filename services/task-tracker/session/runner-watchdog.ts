import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { BlockedRunners } from './blocked-runners.ts';

const pulseIntervalMs = 500;
/** Time without an answer that is still normal. */
const maxSilenceMs = 1_000;

/** Pings the thread that runs tasks periodically, to detect that it is blocked. */
export class RunnerWatchdog {
  readonly #clock: Clock;
  readonly #ask: () => void;
  readonly #log: Logger;
  readonly #listener: BlockedRunners;
  #timer: Timer | undefined;
  /** Monotonic time of the unanswered ping. */
  #askedAt: number | undefined;
  #logged = false;

  constructor(clock: Clock, log: Logger, ask: () => void, listener: BlockedRunners) {
    this.#listener = listener;
    this.#clock = clock;
    this.#log = log;
    this.#ask = ask;
    this.#next();
  }

  /** Time without an answer in milliseconds. 0 while it answers. */
  get blockedMs(): number {
    if (this.#askedAt === undefined) return 0;
    const silentMs = this.#clock.monotonic() - this.#askedAt;
    return silentMs > maxSilenceMs ? Math.round(silentMs) : 0;
  }

  answered(): void {
    const { blockedMs } = this;
    this.#askedAt = undefined;
    this.#listener.answered(blockedMs > 0);
    if (blockedMs === 0) return;
    this.#logged = false;
    this.#log.info('runner.blocked', { what: 'it answers again', blockedMs });
  }

  close(): void {
    this.#timer?.cancel();
  }

  #next(): void {
    this.#timer = this.#clock.after(
      pulseIntervalMs,
      () => {
        this.#check();
        this.#next();
      },
      { unref: true },
    );
  }

  #check(): void {
    if (this.#askedAt === undefined) {
      this.#askedAt = this.#clock.monotonic();
      this.#ask();
    } else if (this.blockedMs > 0 && !this.#logged) {
      this.#logged = true;
      this.#log.warn('runner.blocked', {
        what: 'give the runner a thread of its own (thread: true)',
        blockedMs: this.blockedMs,
      });
    }
    if (this.blockedMs > 0) this.#listener.blocked();
  }
}
