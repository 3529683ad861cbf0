import type { Execution } from './owned-groups.ts';

/** Counts the parts of each run that are on workers, and those of each origin in it. */
export class RunningParts {
  readonly #counts = new Map<string, number>();
  readonly #waiting = new Map<string, (() => void)[]>();

  has(runId: string, origin = ''): boolean {
    return this.#counts.size > 0 && this.#counts.has(runId + origin);
  }

  add(runId: string | undefined, origin?: string): void {
    if (origin) this.add(runId + origin);
    if (runId !== undefined) this.#counts.set(runId, (this.#counts.get(runId) ?? 0) + 1);
  }

  remove(runId: string | undefined, origin?: string): void {
    if (runId === undefined) return;
    if (origin) this.remove(runId + origin);
    const count = (this.#counts.get(runId) ?? 0) - 1;
    if (count > 0) return void this.#counts.set(runId, count);
    this.#counts.delete(runId);
    for (const resolve of this.#waiting.get(runId) ?? []) resolve();
    this.#waiting.delete(runId);
  }

  /** Resolves when no part of the run is on a worker, or its partition is not owned any more. */
  stopped(runId: string): Promise<void> {
    if (!this.has(runId)) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.getOrInsert(runId, []).push(resolve));
  }
}

/** Whether parts that an attempt adds belong to its own run, and not to the run of which it is a part. */
export function ownsParts({ policy }: { policy: Pick<Execution['policy'], 'parent' | 'step'> }): boolean {
  return policy.parent === undefined || policy.step === true;
}
