/*
 * The phases of one try of a durable step. Those of the run cannot tell which parts a step has added after its wait, because
 * concurrent steps raise them too. So each part of a step has an origin: a hash of the step's name, and the number of the
 * step's next wait.
 */
import { createHash } from 'node:crypto';
import type { PartPlace } from '../parts/part-encoder.js';
import { ReplayedWaits } from '../parts/replayed-waits.js';
import type { StoredParts } from '../parts/stored-parts.js';
import type { JournalWriter } from './journal-writer.js';

export interface ListedPart extends Pick<PartPlace, 'origin'> {
  name: string;
  /** The phase of the run in which it was first added. */
  phase: number;
  hasFailed: boolean;
}

export class StepPhases {
  /** The function of a step may skip a wait like any runner, so it must confirm its replay in the same way. */
  readonly replay: ReplayedWaits;
  readonly #prefix: string;
  readonly #mustConfirm: boolean;
  #waitNumber = 1;

  constructor(step: string, journal: JournalWriter, list: () => Promise<ListedPart[]>) {
    this.#prefix = `${createHash('sha256').update(step).digest('hex').slice(0, 12)}.`;
    this.#mustConfirm = !journal.mayChangeParts(step);
    this.replay = new ReplayedWaits(
      {
        unconfirmedPhase: journal.unconfirmedPhaseOf(step),
        markReplay: (phase) => journal.markReplay(step, phase),
        unconfirmedError: unconfirmedStepError(step),
      },
      async () => this.#asStored(await list()),
    );
  }

  /** The origin of the parts that the step adds now. */
  get origin(): string {
    return `${this.#prefix}${this.#waitNumber}`;
  }

  /** Returns the number of a wait that begins. */
  beginWait(): number {
    return this.#waitNumber++;
  }

  /** Splits the step's own parts into those that a wait reports, and those that an earlier try has added after it. */
  async split(wait: number, listed: readonly ListedPart[]): Promise<Record<'earlier' | 'later', ListedPart[]>> {
    const own = listed.filter((part) => this.#waitOf(part) > 0);
    // An earlier try may have added the same parts after more waits.
    const last = own.reduce((max, p) => (this.replay.added.has(p.name) ? Math.max(max, this.#waitOf(p)) : max), wait);
    this.#waitNumber = Math.max(this.#waitNumber, last + 1);
    const later = own.filter((part) => this.#waitOf(part) > last);
    if (this.#mustConfirm) {
      await this.replay.expectPhase(later.reduce((min, part) => Math.min(min, this.#waitOf(part)), Infinity));
      if (later.some(({ hasFailed }) => hasFailed)) await this.replay.onUsed();
    }
    return { earlier: own.filter((part) => this.#waitOf(part) <= last), later };
  }

  /** Returns 0 for a part that this step has not added. */
  #waitOf({ origin }: ListedPart): number {
    return origin.startsWith(this.#prefix) ? Number(origin.slice(this.#prefix.length)) : 0;
  }

  #asStored(listed: readonly ListedPart[]): StoredParts {
    const unused = { type: '', content: '', isOwn: true, isBeforeSleep: false };
    return new Map(listed.map((part) => [part.name, { ...unused, name: part.name, waitNumber: this.#waitOf(part) }]));
  }
}

export function unconfirmedStepError(step: string): string {
  return `step ${step} may have skipped a wait: it has used results that lack the parts which an earlier try added next, and has not added those again; check its last work, let it add all its parts, and retry with --only-failed --force; if it skips no wait, also name it in --from-step`;
}
