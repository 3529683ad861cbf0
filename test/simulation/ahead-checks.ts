import type { Outcome, Transition } from '../../services/job-tracker/store/transitions.ts';
import type { Row, Tables } from './store/rows.ts';

/** Checks which attempts are sent ahead, and that only those are undone which never run. */
export class AheadChecks {
  /** Numbers of attempts that were sent ahead, and of those that were returned or lost. */
  readonly counts = { sent: 0, returned: 0, lost: 0 };
  readonly #violate: (promise: number, message: string) => void;
  /** The fence of each run's attempt that is ahead now. */
  readonly #fences = new Map<string, number>();
  /** Attempts by run and fence. */
  readonly #begun = new Set<string>();
  readonly #returned = new Set<string>();

  constructor(violate: (promise: number, message: string) => void) {
    this.#violate = violate;
  }

  began(id: string, fence: number): void {
    this.#begun.add(`${id}/${fence}`);
    if (this.#returned.has(`${id}/${fence}`)) this.#violate(13, `${id} has begun after its task was returned`);
  }

  committed(transitions: readonly Transition[], outcomes: readonly Outcome[], tables: Tables): void {
    for (const [at, t] of transitions.entries()) {
      const outcome = outcomes[at];
      if (
        t.kind === 'admit' &&
        t.start?.isAhead &&
        outcome &&
        'placement' in outcome &&
        outcome.placement === 'started'
      )
        this.#sent(tables.byId.get(t.id), t.start.fence);
      if (t.kind === 'start' && t.isAhead && outcome?.kind === 'start' && outcome.started)
        this.#sent(tables.rows.get(t.seq), t.fence);
      if (t.kind !== 'finish' || outcome?.kind !== 'finish' || !outcome.applied) continue;
      const id = tables.rows.get(t.seq)?.id ?? '';
      const fence = this.#fences.get(id);
      this.#fences.delete(id);
      if ('state' in t.next) continue;
      if (t.next.isReturned) this.#wasReturned(id, fence ?? tables.rows.get(t.seq)?.fence ?? 0);
      if (fence === undefined || t.end.outcome !== 'LOST') continue;
      this.counts.lost++;
      if (t.next.lostTimes > 0) this.#violate(5, `the loss of ${id}, which was sent ahead, is counted`);
    }
  }

  #sent(row: Row | undefined, fence: number): void {
    if (row === undefined) return;
    const { id, policy, records } = row;
    this.counts.sent++;
    this.#fences.set(id, fence);
    if (policy.failOnLoss || (policy.limitKey ?? policy.placement ?? policy.startWithinMs) !== undefined)
      this.#violate(13, `${id} was sent ahead with the policy ${JSON.stringify(policy)}`);
    if (records.some(({ outcome }) => outcome === 'LOST')) this.#violate(13, `${id} was sent ahead after a loss`);
  }

  #wasReturned(id: string, fence: number): void {
    this.counts.returned++;
    this.#returned.add(`${id}/${fence}`);
    if (this.#begun.has(`${id}/${fence}`)) this.#violate(13, `an attempt of ${id} has begun, and counts as returned`);
  }
}
