import { LtsError } from '../../../shared/errors/lts-error.ts';

/** Ends the wait for calls at shutdown, however long their own timeouts are. */
export class Cutoff {
  readonly #waiting = new Set<(error: LtsError) => void>();
  #error: LtsError | undefined;

  get isOver(): boolean {
    return this.#error !== undefined;
  }

  /** Settles like the call, or rejects with DEADLINE_PASSED at the cutoff. No call begins after it. */
  run<T>(call: () => Promise<T>): Promise<T> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    return new Promise((resolve, reject) => {
      call()
        .then(resolve, reject)
        .finally(() => this.#waiting.delete(reject));
      this.#waiting.add(reject);
    });
  }

  cut(): void {
    this.#error = new LtsError('DEADLINE_PASSED', 'no JobTracker answered before this JobClient stopped');
    for (const reject of this.#waiting) reject(this.#error);
  }
}
