/*
 * A runner that is called again finds the parts that it had added after a wait. If that wait reported them, the runner would
 * take them for results of its earlier parts, and for example charge its own charges. But a runner may also go on elsewhere,
 * and expect all parts at its first wait.
 *
 * So a wait leaves the later parts out only if the runner seems to replay: it has added all earlier ones again, and cannot
 * resume from a checkpoint. That is a guess, so a runner that uses such results must confirm it, by adding one of the next
 * parts again before it adds another, saves or ends. Otherwise the run fails. The Python library has the same rules.
 */
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { DoNotRetry } from '../run/outcome.js';
import type { PartsOwner } from './parts-owner.js';
import type { Part } from './send-parts.js';

const allPartsWarning =
  'the runner may go on from an earlier attempt, so the results also have the parts that it added after its wait; select them by name';

const unconfirmedError =
  'the runner may have skipped a wait: it has used results that lack the parts which an earlier attempt added next, and has not added those again; check its last work, and retry with --only-failed';

const ownResultsError = (name: string): string =>
  `part ${name} is new, and may be built from the results of parts of its own type that an earlier attempt added; after a checkpoint, do not add the parts of earlier waits again, and select results by name`;

const shiftedError =
  'a part has no name, and the runner has not added all its earlier parts again, so it may have run under another number; name the parts';

interface StoredPart {
  name: string;
  type: string;
  waitNumber: number;
  /** Whether the run itself has added it. */
  isOwn: boolean;
}

/** The parts that an earlier attempt added right after the last wait. */
interface NextPhase {
  waitNumber: number;
  names: Set<string>;
  types: Set<string>;
  /** Whether the wait has left them out. */
  isHidden: boolean;
  /** Whether the runner may have used what the wait has reported. */
  isUsed: boolean;
}

export class ReplayedWaits {
  /** Names of the parts that the runner has added in this attempt. */
  readonly added = new Set<string>();
  /** The wait from which the runner begins. It need not add the parts up to that one again. */
  firstWait = 0;
  readonly #owner: PartsOwner;
  readonly #list: () => AsyncIterable<Instance__Output>;
  #stored: Promise<StoredPart[]> | undefined;
  #next: NextPhase | undefined;
  /** Whether a wait has reported parts that may have come after it, and the log does not say so yet. */
  #owesWarning = false;
  /** Whether further parts would get other numbers than in the earlier attempt. */
  #isShifted = false;
  /** Stays set, because the runner may catch the error. */
  #refusal: string | undefined;

  /** @param list lists all parts with their jobs */
  constructor(owner: PartsOwner, list: () => AsyncIterable<Instance__Output>) {
    this.#owner = owner;
    this.#list = list;
  }

  /** Returns the names of the parts that a wait must not report. Call it when all parts have ended. */
  async laterThan(waitNumber: number): Promise<ReadonlySet<string>> {
    if (this.#next && waitNumber >= this.#next.waitNumber) this.#leavePhase();
    this.#requireAccepted();
    const stored = await (this.#stored ??= this.#read());
    const own = stored.filter((part) => part.isOwn && part.waitNumber > this.firstWait);
    const last = own.reduce(
      (max, part) => (this.added.has(part.name) ? Math.max(max, part.waitNumber) : max),
      waitNumber,
    );
    const earlier = own.filter((part) => part.waitNumber <= last);
    const later = stored.filter((part) => part.waitNumber > last);
    const isFirst = waitNumber === this.firstWait;
    const hasAddedAll = earlier.every(({ name }) => this.added.has(name));
    if (later.length === 0 || !hasAddedAll || (earlier.length === 0 && !isFirst)) {
      if (later.length > 0 && !hasAddedAll) this.#owesWarning = this.#isShifted = true;
      // No further wait can leave any out.
      this.#stored = Promise.resolve([]);
      return new Set();
    }
    const isHidden = isFirst || !this.#owner.mayResume?.();
    this.#owesWarning ||= !isHidden;
    if (!isFirst) this.#next ??= firstPhaseOf(later, isHidden);
    return new Set(isHidden ? later.map(({ name }) => name) : []);
  }

  /** Notes that the runner reads results, or that a wait has left out a failure. */
  onUsed(): void {
    if (this.#next) this.#next.isUsed = true;
    if (this.#owesWarning) this.#owner.warn(allPartsWarning);
    this.#owesWarning = false;
  }

  /** Throws if the part may be built from the wrong results, or may have run under another name. */
  checkPart({ name, bytes }: Part, isNamed: boolean): void {
    const next = this.#next;
    if (!isNamed && this.#isShifted) this.#refusal ??= shiftedError;
    else if (next?.names.has(name)) {
      if (next.isHidden) this.#next = undefined;
    } else if (next?.isUsed) {
      if (next.isHidden) this.#leavePhase();
      else if (!this.added.has(name) && next.types.has(decodeJob(bytes).type || 'default'))
        this.#refusal ??= ownResultsError(name);
    }
    this.#requireAccepted();
  }

  /** Throws if a checkpoint may hold too few results. A later attempt would trust it. */
  checkSave(): void {
    if (this.#next?.isHidden && this.#next.isUsed) this.#leavePhase();
    this.#requireAccepted();
  }

  /** Returns why a runner must not succeed or sleep now, if it must not. */
  refusalOfEnd(): string | undefined {
    this.#leavePhase();
    return this.#refusal;
  }

  #leavePhase(): void {
    if (this.#next?.isHidden && this.#next.isUsed) this.#refusal ??= unconfirmedError;
    this.#next = undefined;
  }

  #requireAccepted(): void {
    if (this.#refusal) throw new DoNotRetry(this.#refusal);
  }

  async #read(): Promise<StoredPart[]> {
    const parts: StoredPart[] = [];
    for await (const { job } of this.#list()) {
      if (!job?.parent) continue;
      const { task_id: name, type, parent } = job;
      parts.push({ name, type: type || 'default', waitNumber: parent.wait_number, isOwn: !parent.added_by });
    }
    return parts;
  }
}

function firstPhaseOf(later: StoredPart[], isHidden: boolean): NextPhase {
  const waitNumber = later.reduce((min, part) => Math.min(min, part.waitNumber), Infinity);
  const parts = later.filter((part) => part.waitNumber === waitNumber);
  const [names, types] = [new Set(parts.map(({ name }) => name)), new Set(parts.map(({ type }) => type))];
  return { waitNumber, names, types, isHidden, isUsed: false };
}
