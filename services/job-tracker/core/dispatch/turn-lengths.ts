import type { Clock } from '../../../../shared/time/clock.ts';

/** Ends are counted in windows of this length. */
const windowMs = 200;
const maxTurnLength = 8;

/**
 * Decides how many jobs in a row a worker of a large group gets. Jobs that go to one worker share a frame, which saves most
 * of their cost. But heavy jobs must spread, so a turn has only as many jobs of a type as each worker has lately ended in one window.
 */
export class TurnLengths {
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** Ended attempts by type, in the open window and in the one before it. */
  #ends = new Map<string, number>();
  #earlierEnds = new Map<string, number>();
  #openedAt = -Infinity;

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  ended(type: string): void {
    this.#moveWindow();
    this.#ends.set(type, (this.#ends.get(type) ?? 0) + 1);
  }

  lengthFor(type: string, workers: number): number {
    this.#moveWindow();
    return Math.min(maxTurnLength, Math.max(1, Math.ceil((this.#earlierEnds.get(type) ?? 0) / workers)));
  }

  #moveWindow(): void {
    const now = this.#clock.monotonic();
    const age = now - this.#openedAt;
    if (age < windowMs) return;
    this.#earlierEnds = age < 2 * windowMs ? this.#ends : new Map<string, number>();
    this.#ends = new Map();
    this.#openedAt = now;
  }
}
