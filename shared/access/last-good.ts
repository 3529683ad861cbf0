import { messageOf } from '../errors/lts-error.ts';
import type { Clock } from '../time/clock.ts';

/** Interval at which the files of an access folder are read again. */
export const reloadIntervalMs = 10_000;

/** A value from files that may be replaced at any time. The last good value is kept while they are unusable. */
export class LastGood<T> {
  readonly #read: () => T;
  readonly #clock: Pick<Clock, 'monotonic'>;
  #value: T;
  #problem: string | undefined;
  #readAt: number;

  /** Throws the error of `read`, since there is no earlier value. */
  constructor(read: () => T, clock: Pick<Clock, 'monotonic'>) {
    this.#read = read;
    this.#clock = clock;
    this.#value = read();
    this.#readAt = clock.monotonic();
  }

  get value(): T {
    this.#refresh();
    return this.#value;
  }

  /** The reason why the present files are not used. */
  get problem(): string | undefined {
    this.#refresh();
    return this.#problem;
  }

  #refresh(): void {
    const now = this.#clock.monotonic();
    if (now - this.#readAt < reloadIntervalMs) return;
    this.#readAt = now;
    try {
      this.#value = this.#read();
      this.#problem = undefined;
    } catch (error) {
      this.#problem = messageOf(error);
    }
  }
}
