/*
 * The phases of one try of a durable step. Those of the run cannot tell which parts a step has added after its wait, because
 * concurrent steps raise them too. So each part of a step has an origin: a hash of the step's name, and the number of the
 * step's next wait.
 */
import { createHash } from 'node:crypto';
import { ReplayedWaits } from './replayed-waits.js';
import type { StoredParts } from './stored-parts.js';
import type { JournalWriter } from '../../durable/journal-writer.js';

export interface ListedPart {
  id: string;
  name: string;
  /** The phase of the run in which it was first added. */
  phase: number;
  hasFailed: boolean;
  /** Id of the part that has added it, or empty. */
  addedBy: string;
  /** Whether the durable function has added it. That is not so for the shards before the hook `after`. */
  isOwn: boolean;
  /** Label of the step that has added it, or `noStep`. Empty if that is unknown. */
  step: string;
  stepWait: number;
}

/** The origin of the parts that are added outside of steps. */
export const noStep = '0';

export function labelOfStep(name: string): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 12);
}

export function parseOrigin(origin = ''): Pick<ListedPart, 'step' | 'stepWait'> {
  const [step = '', wait = 0] = origin.split('.');
  return { step, stepWait: Number(wait) };
}

export class StepPhases {
  /** The function of a step may skip a wait like any runner, so it must confirm its replay in the same way. */
  readonly replay: ReplayedWaits;
  readonly label: string;
  readonly #mustConfirm: boolean;
  #waitNumber = 1;
  /** The parts as the last wait has listed them, which spares the replay a listing of its own. */
  #listed: readonly ListedPart[] | undefined;

  constructor(step: string, journal: JournalWriter, list: (label: string) => Promise<ListedPart[]>) {
    this.label = labelOfStep(step);
    this.#mustConfirm = !journal.mayChangeParts(step);
    this.replay = new ReplayedWaits(
      {
        unconfirmedPhase: journal.unconfirmedPhaseOf(step),
        markReplay: (phase) => journal.markReplay(step, phase),
        unconfirmedError: unconfirmedStepError(step),
      },
      async () => this.#asStored(this.#listed ?? (await list(this.label))),
    );
  }

  /** The origin of the parts that the step adds now. */
  get origin(): string {
    return `${this.label}.${this.#waitNumber}`;
  }

  /** Returns the number of a wait that begins. */
  beginWait(): number {
    return this.#waitNumber++;
  }

  /** Splits the step's own parts into those that a wait reports, and those that an earlier try has added after it. */
  async split(wait: number, listed: readonly ListedPart[]): Promise<Record<'earlier' | 'later', ListedPart[]>> {
    this.#listed = listed;
    const own = listed.filter((part) => this.#waitOf(part) > 0);
    // An earlier try may have added the same parts after more waits.
    const last = own.reduce((max, p) => (this.replay.added.has(p.name) ? Math.max(max, this.#waitOf(p)) : max), wait);
    this.#waitNumber = Math.max(this.#waitNumber, last + 1);
    const later = own.filter((part) => this.#waitOf(part) > last);
    const earlier = own.filter((part) => this.#waitOf(part) <= last);
    if (this.#mustConfirm) {
      this.replay.noteReported(earlier.flatMap(({ name, stepWait }) => (stepWait > 1 ? name : [])));
      await this.replay.expectPhase(later.reduce((min, part) => Math.min(min, this.#waitOf(part)), Infinity));
      if (later.some(({ hasFailed }) => hasFailed)) await this.replay.onUsed();
    }
    return { earlier, later };
  }

  /** Returns 0 for a part that this step has not added. */
  #waitOf({ step, stepWait }: ListedPart): number {
    return step === this.label ? stepWait : 0;
  }

  #asStored(listed: readonly ListedPart[]): StoredParts {
    const unused = { type: '', content: '', isOwn: true, isBeforeSleep: false };
    return new Map(listed.map((part) => [part.name, { ...unused, name: part.name, waitNumber: this.#waitOf(part) }]));
  }
}

export function unconfirmedStepError(step: string): string {
  return `step ${step} may have skipped a wait: it has used results of parts, and has not added the parts of an earlier try again in their order; check what it did after the wait, make it add all its parts, and retry with --only-failed --force; if it calls all its waits, also for empty batches, and selects results by name, --from-step skips this check`;
}
