import type { Clock } from '../../../../shared/time/clock.ts';
import { Pacer } from '../../../../shared/time/pacer.ts';
import type { Transition } from '../../store/transitions.ts';

const intervalMs = 5;
/** Number of transitions beyond which a larger commit saves little. */
const fullCommit = 20;
/** Minimum time from the first admit of a held commit to its last, which shows that they did not wait for each other. */
const minSpreadMs = 2;
/** Maximum number of held commits in a row without such admits. */
const maxMisses = 8;
/** Time without pacing after it has gathered nothing. */
const pauseMs = 500;

/**
 * Spaces out commits under a moderate load, where each would cost as much as a full one and hold two or three transitions.
 *
 * Waiting pays only if jobs arrive regardless of it. Callers who wait for each answer before their next submit would just get
 * slower. Their admits come together, soon after the last commit, so pacing pauses unless the admits are spread over the wait.
 */
export class CommitPace {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #pacer: Pacer;
  #hasUrgent = false;
  #wasHeld = false;
  /** Monotonic times of the first and the last admit of the next commit. */
  #firstAdmitAt = Infinity;
  #lastAdmitAt = -Infinity;
  #missesLeft = 0;
  #pausedUntil = -Infinity;

  /** @param wake called when a held commit may be sent */
  constructor(clock: Pick<Clock, 'monotonic' | 'after'>, wake: () => void) {
    this.#clock = clock;
    // Callers wait for a held commit, so its timer keeps the process alive.
    const keeping = {
      monotonic: () => clock.monotonic(),
      after: (ms: number, due: () => void) => clock.after(ms, due),
    };
    this.#pacer = new Pacer(keeping, intervalMs, wake);
  }

  /**
   * Notes a transition of the next commit. Only admits and ends may wait: a slot or a runner stands still for all others.
   *
   * @param hasBacklog whether runs of its group wait for the place that an end frees
   */
  added({ kind }: Transition, hasBacklog: boolean): void {
    this.#hasUrgent ||= hasBacklog || (kind !== 'admit' && kind !== 'finish');
    if (kind !== 'admit' || this.#hasUrgent) return;
    this.#lastAdmitAt = this.#clock.monotonic();
    this.#firstAdmitAt = Math.min(this.#firstAdmitAt, this.#lastAdmitAt);
  }

  /** Whether a commit of this many transitions may be sent now. If so, the caller must send it. */
  allows(transitions: number): boolean {
    if (!this.#hasUrgent && transitions < fullCommit && this.#clock.monotonic() >= this.#pausedUntil) {
      if (!this.#pacer.allows()) {
        this.#wasHeld = true;
        return false;
      }
      if (this.#wasHeld) this.#judgeWait();
    }
    this.#hasUrgent = this.#wasHeld = false;
    this.#firstAdmitAt = Infinity;
    this.#lastAdmitAt = -Infinity;
    return true;
  }

  #judgeWait(): void {
    if (this.#lastAdmitAt - this.#firstAdmitAt >= minSpreadMs)
      this.#missesLeft = Math.min(maxMisses, this.#missesLeft + 1);
    else if (this.#missesLeft > 0) this.#missesLeft--;
    else this.#pausedUntil = this.#clock.monotonic() + pauseMs;
  }
}
