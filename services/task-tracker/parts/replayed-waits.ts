/*
 * A runner that is called again finds the parts that it had added after a wait. If that wait reported them, the runner would
 * take them for results of its earlier parts, and for example charge its own charges.
 *
 * But a runner may also go on elsewhere, and expect all parts at its first wait. So a wait leaves the later parts out only if
 * the runner is replaying: it has added all earlier ones again. Even then it may have skipped a wait, which shows in what it
 * does with the results. The Python library has the same rules.
 */
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { DoNotRetry } from '../run/outcome.js';
import type { PartsOwner } from './parts-owner.js';
import type { Part } from './send-parts.js';

const uncertainWarning =
  'the runner has not added its earlier parts again, so the results also have those that it added after its wait; select them by name';

const unconfirmedWarning =
  'the results of a wait lacked the parts that an earlier attempt added after it, and the runner has not added those again; check that it has not skipped a wait';

export const skippedWaitError =
  'the runner may have skipped a wait, and has used results that lack the parts which came after it; check its last work, and let it add and wait as in its first attempt';

interface StoredPart {
  name: string;
  type: string;
  waitNumber: number;
  /** Whether the run itself has added it. */
  isOwn: boolean;
}

/** The first parts that a wait has left out. A replay adds them next. */
interface NextPhase {
  waitNumber: number;
  names: Set<string>;
  types: Set<string>;
  /** Whether the runner has read results that lack them. */
  hasRead: boolean;
  /** Whether it has called `addParts` since the wait, even without parts. */
  hasCalledAdd: boolean;
}

export class ReplayedWaits {
  /** Names of the parts that the runner has added in this attempt. */
  readonly added = new Set<string>();
  /** The wait from which the runner begins. It need not add the parts up to that one again. */
  firstWait = 0;
  readonly #owner: PartsOwner;
  readonly #list: () => AsyncIterable<Instance__Output>;
  #stored: Promise<StoredPart[]> | undefined;
  /** Whether a wait has reported parts that may have come after it. */
  #isUncertain = false;
  #next: NextPhase | undefined;
  /** Stays set, because the runner may catch the error. */
  #isRefused = false;

  /** @param list lists all parts with their jobs */
  constructor(owner: PartsOwner, list: () => AsyncIterable<Instance__Output>) {
    this.#owner = owner;
    this.#list = list;
  }

  /** Returns the names of the parts that a wait must not report. Call it when all parts have ended. */
  async laterThan(waitNumber: number): Promise<ReadonlySet<string>> {
    if (this.#next && waitNumber >= this.#next.waitNumber) this.#passPhase();
    this.#requireAccepted();
    const stored = await (this.#stored ??= this.#read());
    const own = stored.filter((part) => part.isOwn && part.waitNumber > this.firstWait);
    const last = own.reduce(
      (max, part) => (this.added.has(part.name) ? Math.max(max, part.waitNumber) : max),
      waitNumber,
    );
    const earlier = own.filter((part) => part.waitNumber <= last);
    const isReplay =
      earlier.every(({ name }) => this.added.has(name)) && (earlier.length > 0 || waitNumber === this.firstWait);
    const candidates = stored.filter((part) => part.waitNumber > last);
    this.#isUncertain ||= !isReplay && earlier.length > 0 && candidates.length > 0;
    const later = isReplay ? candidates : [];
    if (later.length > 0 && waitNumber !== this.firstWait) this.#next ??= firstPhaseOf(later);
    // No further wait can leave any out.
    if (later.length === 0) this.#stored = Promise.resolve([]);
    return new Set(later.map(({ name }) => name));
  }

  /** Notes that the runner reads results. */
  onRead(): void {
    if (this.#next) this.#next.hasRead = true;
    if (this.#isUncertain) this.#owner.warn(uncertainWarning);
    this.#isUncertain = false;
  }

  /** Notes a call of `addParts`. */
  onAdd(): void {
    if (this.#next) this.#next.hasCalledAdd = true;
  }

  /** Throws if the part belongs to a later phase than the next one, and may be built from too few results. */
  checkPart({ name, bytes }: Part): void {
    const next = this.#next;
    if (next?.names.has(name)) this.#next = undefined;
    else if (next?.hasRead) this.#endPhase(next.types.has(decodeJob(bytes).type || 'default'));
    this.#requireAccepted();
  }

  /** Returns whether the outcome of a runner that has returned may count. */
  acceptsReturn(isSuccess: boolean): boolean {
    if (isSuccess && this.#next?.hasCalledAdd === false) this.#endPhase(false);
    else this.#passPhase();
    return !this.#isRefused;
  }

  /**
   * The runner goes on without having added a part. A checkpoint would make a replay skip the call, so an empty one comes
   * from too few results. Without a checkpoint, it is the usual way to add only the open work.
   */
  #passPhase(): void {
    this.#endPhase(!(this.#next?.hasCalledAdd && this.#owner.hasCheckpoint?.()));
  }

  #endPhase(mayBeReplay: boolean): void {
    const hasRead = this.#next?.hasRead;
    this.#next = undefined;
    if (!hasRead) return;
    if (mayBeReplay) this.#owner.warn(unconfirmedWarning);
    else this.#isRefused = true;
  }

  #requireAccepted(): void {
    if (this.#isRefused) throw new DoNotRetry(skippedWaitError);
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

function firstPhaseOf(later: StoredPart[]): NextPhase {
  const waitNumber = later.reduce((min, part) => Math.min(min, part.waitNumber), Infinity);
  const parts = later.filter((part) => part.waitNumber === waitNumber);
  const [names, types] = [new Set(parts.map(({ name }) => name)), new Set(parts.map(({ type }) => type))];
  return { waitNumber, names, types, hasRead: false, hasCalledAdd: false };
}
