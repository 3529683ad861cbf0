import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';

/**
 * Incarnations whose FailStore this worker has taken over since its Hello. They are reported once all of their results
 * are settled: their unfinished work is then certainly lost and need not wait for the grace time.
 */
export class TakenOver {
  readonly #predecessors: () => readonly string[];
  readonly #owes: (incarnation: string) => boolean;
  #named: ReadonlySet<string> = new Set();
  readonly #unreported = new Set<string>();

  /** @param owes whether results of the incarnation are not settled yet */
  constructor(predecessors: () => readonly string[], owes: (incarnation: string) => boolean) {
    this.#predecessors = predecessors;
    this.#owes = owes;
  }

  /** Returns the incarnations for the Hello of a new stream. */
  named(): string[] {
    const all = [...this.#predecessors()];
    this.#named = new Set(all);
    this.#unreported.clear();
    return all;
  }

  /** Checks for newly taken-over incarnations. */
  checkPredecessors(): void {
    for (const each of this.#predecessors()) if (!this.#named.has(each)) this.#unreported.add(each);
  }

  nextFrame(): WorkRequest | undefined {
    const ended = [...this.#unreported].filter((each) => !this.#owes(each));
    for (const each of ended) this.#unreported.delete(each);
    // The frame has no results, so its ack settles nothing, whatever its number.
    return ended.length === 0 ? undefined : { results: { sequence: 0, results: [], ended } };
  }
}
