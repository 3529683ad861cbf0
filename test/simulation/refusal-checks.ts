import type { CommitBatch } from '../../services/job-tracker/store/queue-store.ts';
import type { Outcome } from '../../services/job-tracker/store/transitions.ts';

/** Checks that no job is stored, before or afterwards, all of whose submissions were REJECTED without may_be_stored. */
export class RefusalChecks {
  readonly #violate: (message: string) => void;
  /** By id: the number of its submissions that were not surely refused. */
  readonly #mayStore = new Map<string, number>();
  readonly #stored = new Set<string>();

  constructor(violate: (message: string) => void) {
    this.#violate = violate;
  }

  submitted(id: string): void {
    this.#mayStore.set(id, (this.#mayStore.get(id) ?? 0) + 1);
  }

  /** A submission has ended unconfirmed and without the mark. */
  refused(id: string): void {
    this.#mayStore.set(id, (this.#mayStore.get(id) ?? 0) - 1);
    this.#check(id);
  }

  committed(transitions: CommitBatch['transitions'], outcomes: readonly Outcome[]): void {
    for (const [at, transition] of transitions.entries()) {
      if (transition.kind !== 'admit' && transition.kind !== 'enroll') continue;
      const outcome = outcomes[at];
      if (outcome === undefined || !('result' in outcome)) continue;
      if (outcome.result !== 'accepted' && outcome.result !== 'replaced') continue;
      this.#stored.add(transition.id);
      this.#check(transition.id);
    }
  }

  #check(id: string): void {
    if (this.#mayStore.get(id) === 0 && this.#stored.has(id))
      this.#violate(`${id} is stored, but was REJECTED without may_be_stored`);
  }
}
