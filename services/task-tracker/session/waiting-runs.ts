import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Attempt } from './attempts.ts';

/**
 * Runs that only wait for their parts and need no slot. The tracker must know of them, or a group's limit could count
 * them and keep their parts from starting.
 */
export class WaitingRuns {
  readonly #runs = new Set<Attempt>();
  /** Runs that the tracker does not know of yet. */
  readonly #unreported = new Set<Attempt>();
  /** Runs whose wait another worker could go on with, and that were not asked to stop. */
  readonly #unstopped = new Set<Attempt>();

  /** Number of slots that these runs do not need. */
  get size(): number {
    return this.#runs.size;
  }

  add(attempt: Attempt | undefined, canHandOver: boolean): void {
    if (attempt?.running !== true) return;
    this.#runs.add(attempt);
    this.#unreported.add(attempt);
    if (canHandOver) this.#unstopped.add(attempt);
  }

  /** Gives a run whose own code goes on the grace time of a shutdown again. */
  hasWaited(attempt: Attempt | undefined): void {
    if (attempt !== undefined) this.#unstopped.delete(attempt);
  }

  /** Returns the runs to stop when the worker leaves, each once. */
  takeUnstopped(): Attempt[] {
    const runs = [...this.#unstopped];
    this.#unstopped.clear();
    return runs;
  }

  ended(attempt: Attempt): void {
    this.#runs.delete(attempt);
    this.#unstopped.delete(attempt);
    this.#unreported.delete(attempt);
  }

  /** Reports all runs again, because another tracker owns the group now. */
  reportAgain(): void {
    for (const attempt of this.#runs) this.#unreported.add(attempt);
  }

  nextFrame(): WorkRequest | undefined {
    if (this.#unreported.size === 0) return undefined;
    const waiting = Array.from(this.#unreported, ({ instanceId, attempt }) => ({ instance_id: instanceId, attempt }));
    this.#unreported.clear();
    return { progress: { waiting } };
  }
}
