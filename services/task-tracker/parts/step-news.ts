import type { EndedStep__Output } from '../../../shared/grpc/generated/lts/v1/EndedStep.ts';

/**
 * Called with the end of a step. Undefined means that the parts must be listed, because they changed or reports may
 * have been missed.
 */
type Listener = (step: EndedStep__Output | undefined) => void;

/** Notifies the runs of this worker that their steps or parts have ended. */
export class StepNews {
  /** Listeners by id of the waiting run. */
  readonly #listeners = new Map<string, Set<Listener>>();

  /** Number of runs that wait for reports. */
  get size(): number {
    return this.#listeners.size;
  }

  /** Whether this run waits for reports. */
  has(runId: string): boolean {
    return this.#listeners.has(runId);
  }

  /** Calls the listener at each end, until the returned function is called. */
  listen(runId: string, listener: Listener): () => void {
    const listeners = this.#listeners.getOrInsert(runId, new Set()).add(listener);
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(runId);
    };
  }

  take(steps: readonly EndedStep__Output[]): void {
    for (const step of steps)
      for (const listener of this.#listeners.get(step.parent) ?? [])
        listener(step.instance_id === '' ? undefined : step);
  }

  /** Makes all listeners poll, because reports may have been lost with the stream. */
  requestPoll(): void {
    for (const listeners of this.#listeners.values()) for (const listener of listeners) listener(undefined);
  }
}
