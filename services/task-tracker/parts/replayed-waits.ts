/*
 * A runner that is called again finds the parts that it had added after a wait. If that wait reported them, the runner would
 * take them for results of its earlier parts, and for example charge its own charges.
 *
 * But a runner may also go on elsewhere, and expect all parts at its first wait. So a wait leaves the later parts out only if
 * the runner is replaying: it has added all earlier ones again. The Python library has the same rule.
 */
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';

export const uncertainWarning =
  'the runner has not added its earlier parts again, so the results also have those that it added after its wait; select them by name';

export const skippedWaitError =
  'the runner may have skipped a wait, and has returned with results that lack the parts which came after it; check its last work, and let it wait as often as in its first attempt';

interface StoredPart {
  name: string;
  waitNumber: number;
  /** Whether the run itself has added it. */
  isOwn: boolean;
}

export class ReplayedWaits {
  /** Names of the parts that the runner has added in this attempt. */
  readonly added = new Set<string>();
  /** The wait from which the runner begins. It need not add the parts up to that one again. */
  firstWait = 0;
  /** Whether a wait has reported parts that may have come after it. */
  isUncertain = false;
  /** Whether the last wait has left parts out, and the runner has added none since. Then it may be no replay after all. */
  isUnconfirmed = false;
  /** Whether the runner has read results meanwhile. */
  hasReadUnconfirmed = false;
  readonly #list: () => AsyncIterable<Instance__Output>;
  #stored: Promise<StoredPart[]> | undefined;

  /** @param list lists all parts with their jobs */
  constructor(list: () => AsyncIterable<Instance__Output>) {
    this.#list = list;
  }

  /** Returns the names of the parts that a wait must not report. Call it when all parts have ended. */
  async laterThan(waitNumber: number): Promise<ReadonlySet<string>> {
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
    this.isUncertain ||= !isReplay && earlier.length > 0 && candidates.length > 0;
    const later = isReplay ? candidates : [];
    this.isUnconfirmed = later.length > 0 && waitNumber !== this.firstWait;
    this.hasReadUnconfirmed = false;
    // No further wait can leave any out.
    if (later.length === 0) this.#stored = Promise.resolve([]);
    return new Set(later.map(({ name }) => name));
  }

  /** Notes that the runner adds parts after a wait, as it did before. */
  confirm(): void {
    this.isUnconfirmed = this.hasReadUnconfirmed = false;
  }

  async #read(): Promise<StoredPart[]> {
    const parts: StoredPart[] = [];
    for await (const { job } of this.#list())
      if (job?.parent)
        parts.push({ name: job.task_id, waitNumber: job.parent.wait_number, isOwn: !job.parent.added_by });
    return parts;
  }
}
