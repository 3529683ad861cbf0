/*
 * A runner that is called again finds the parts that it had added after a wait. If that wait reported them, the runner would
 * take them for results of its earlier parts, and for example charge its own charges. But a runner may also go on elsewhere,
 * and expect all parts at its first wait.
 *
 * So a wait leaves the later parts out only if the runner seems to replay: it has added all earlier ones again, and cannot
 * resume from a checkpoint. That is a guess, so a runner that uses such results must confirm it, by adding one of the next
 * parts again. A further wait confirms it too, with a warning, and so does a new named part of the one type that was left
 * out. If it adds another new part, saves or ends before that, the run fails. A mark is stored before the runner gets the
 * results, so the next attempt owes that confirmation too, and a retry needs force.
 *
 * A runner's wait never leaves out parts from before a sleep: released runners rely on them in runs without any fault. The
 * Python library, which has no such runners, lacks this exception and has all other rules.
 *
 * These rules are frozen. Add no guard: some correct runner makes the same calls as each wrong one (`test/features/parts/waits/`).
 */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import { DoNotRetry } from '../../run/outcome.js';
import type { PartInput } from '../../run/runner.js';
import { OwnResults } from './own-results.js';
import type { PartsOwner } from '../parts-owner.js';
import type { Part } from '../send-parts.js';
import { factsOf, type PartFacts, type StoredPart, type StoredParts } from './stored-parts.js';

const allPartsWarning =
  'the runner may be resuming an earlier attempt, so the results also include the parts that the earlier attempt added after this wait; select them by name';

const unconfirmedError =
  'the runner may have skipped a wait: it has used results that lack the parts which an earlier attempt added next, and has not added those again; check what it did after the wait, make it add all its parts, and retry with --only-failed --force';

const ownResultsError = (name: string): string =>
  `part ${name} is new, and may be built from the results of parts of its own type that an earlier attempt added; select results by name; if the runner already does, make it skip the parts that it has added before`;

const passedPhaseWarning =
  'a wait has left out the parts that an earlier attempt added next, and the runner has not added them again; that is correct if the runner adds only unfinished work, but if it has skipped a wait, it has missed the results of those parts';

const outgrownWarning = (name: string): string =>
  `part ${name} gives its phase more parts than the previous phase has; unless the runner selects results by name, it may repeat the work of an earlier attempt`;

const shiftedError =
  'a part has no name, and the runner has not added all its earlier parts again, so it may have run under another number; name the parts';

/** The parts that an earlier attempt added right after the last wait, which has left them out. */
interface NextPhase {
  waitNumber: number;
  /** The type of all parts that were left out, if they have only one. */
  type?: string | undefined;
  /** Whether the runner may have used what the wait has reported. */
  isUsed: boolean;
}

/** A runner or a durable step. */
type ReplayOwner = Partial<Pick<PartsOwner, 'unconfirmedPhase' | 'markReplay' | 'mayResume' | 'warn'>> & {
  unconfirmedError?: string;
};

export class ReplayedWaits {
  /** Names of the parts that the runner has added in this attempt. */
  readonly added = new Set<string>();
  /** The wait from which the runner begins. It need not add the parts up to that one again. */
  firstWait = 0;
  readonly #owner: ReplayOwner;
  readonly #unconfirmedError: string;
  readonly #read: () => Promise<StoredParts>;
  #reading: Promise<StoredParts> | undefined;
  #stored: StoredParts = new Map();
  /** Whether no further wait can leave any parts out. */
  #isOver = false;
  #next: NextPhase | undefined;
  /** Wait number of the parts that an earlier attempt has left unconfirmed, or 0. */
  #owedPhase: number;
  #mark: { phase: number; stored?: Promise<void> | undefined };
  /** Set once a wait has reported parts that may have come after it. */
  #ownResults: OwnResults | undefined;
  #hasReadLater = false;
  /** Whether further parts would get other numbers than in the earlier attempt. */
  #isShifted = false;
  /** Parts that a wait of a durable step has reported before the step had added them again. */
  readonly #reportedEarly = new Set<string>();
  /** Whether it has added one of those after using results, so that it may have taken that part for its input. */
  #isReordered = false;
  #hasUsed = false;
  #hasWarnedOfSize = false;
  /** Stays set, because the runner may catch the error. */
  #refusal: string | undefined;

  constructor(owner: ReplayOwner, read: () => Promise<StoredParts>) {
    this.#owner = owner;
    this.#unconfirmedError = owner.unconfirmedError ?? unconfirmedError;
    this.#read = read;
    this.#owedPhase = owner.unconfirmedPhase ?? 0;
    this.#mark = { phase: this.#owedPhase };
  }

  get hasRefused(): boolean {
    return this.#refusal !== undefined;
  }

  /** Returns the names of the parts that a wait must not report. Call it when all parts have ended. */
  async laterThan(waitNumber: number): Promise<ReadonlySet<string>> {
    if (this.#next && waitNumber >= this.#next.waitNumber) this.#passPhase();
    this.#requireAccepted();
    await this.storeMark();
    if (this.#hasReadLater) this.#ownResults?.noteWait();
    if (this.#isOver) return new Set();
    await this.#load();
    const stored = [...this.#stored.values()];
    const isAdded = ({ name }: StoredPart): boolean => this.added.has(name);
    const own = stored.filter((part) => part.isOwn && part.waitNumber > this.firstWait);
    const last = own.reduce(
      (max, part) => (isAdded(part) && !part.isBeforeSleep ? Math.max(max, part.waitNumber) : max),
      waitNumber,
    );
    const earlier = own.filter((part) => part.waitNumber <= last);
    const following = stored.filter((part) => part.waitNumber > last);
    const isFirst = waitNumber === this.firstWait;
    const later = following.filter((part) => isFirst || !part.isBeforeSleep);
    const seemsReplay = (isFirst || earlier.some(isAdded)) && earlier.every((p) => p.isBeforeSleep || isAdded(p));
    const hidden = seemsReplay && (isFirst || !this.#owner.mayResume?.()) ? later : [];
    const reported = hidden.length > 0 ? following.filter((part) => part.isBeforeSleep) : following;
    if (reported.length > 0 && earlier.length > 0)
      this.#ownResults ??= new OwnResults(this.#stored, reported, seemsReplay);
    else this.#ownResults ??= this.#unnumberedResults();
    this.#isShifted = !seemsReplay && earlier.length > 0 && later.length > 0;
    this.#isOver = !seemsReplay || later.length === 0;
    if (hidden.length > 0 && !isFirst)
      this.#next ??= {
        waitNumber: hidden.reduce((min, part) => Math.min(min, part.waitNumber), Infinity),
        type: hidden.every(({ type }) => type === hidden[0]?.type) ? hidden[0]?.type : undefined,
        isUsed: false,
      };
    return new Set(hidden.map(({ name }) => name));
  }

  /** Notes that the wait of a durable step has left out the parts from this number on. Infinity means none. */
  async expectPhase(waitNumber: number): Promise<void> {
    if (waitNumber !== this.#next?.waitNumber) this.#leavePhase();
    this.#requireAccepted();
    await this.#load();
    if (waitNumber < Infinity) this.#next ??= { waitNumber, isUsed: false };
  }

  /** Notes parts that the wait of a durable step reports, and that an earlier try may have built from results. */
  noteReported(names: readonly string[]): void {
    for (const name of names) if (!this.added.has(name)) this.#reportedEarly.add(name);
  }

  /** Notes that the runner reads results, or that a wait has left out a failure. Resolves when it may go on. */
  async onUsed(): Promise<void> {
    this.#hasUsed = true;
    if (this.#next) this.#next.isUsed = true;
    if (this.#ownResults && !this.#hasReadLater) this.#owner.warn?.(allPartsWarning);
    this.#hasReadLater = this.#ownResults !== undefined;
    await this.storeMark();
  }

  /** Stores which confirmation the run owes now. After a refusal the mark stays. */
  async storeMark(): Promise<void> {
    const phase = Math.max(this.#owedPhase, this.#unconfirmedPhase);
    if (phase !== this.#mark.phase && !this.#refusal) this.#mark = { phase, stored: this.#owner.markReplay?.(phase) };
    await this.#mark.stored;
  }

  /** Returns a promise if parts cannot be checked yet. */
  prepare(): Promise<void> | undefined {
    return this.#owedPhase > 0 ? this.#load() : undefined;
  }

  /** Looks at a whole list before its parts are checked, so that their order does not matter. */
  previewParts(parts: readonly PartInput[]): void {
    for (const { name, type } of parts) {
      if (name === undefined) continue;
      this.#confirmBy(name);
      this.#ownResults?.note({ name, type: type || 'default' });
    }
    for (const { name, type } of parts) if (name !== undefined) this.#confirmByType(name, type || 'default');
  }

  /** Throws if the part may be built from the wrong results, or may have run under another name. */
  checkPart({ name, bytes }: Part, isNamed: boolean): void {
    const facts = (this.#ownResults ?? this.#next) && factsOf(decodeJob(bytes));
    if (facts && isNamed) this.#confirmByType(name, facts.type);
    if (facts) this.#ownResults?.note(facts);
    if (!isNamed && this.#isShifted) this.#refusal ??= shiftedError;
    else if (this.#stored.has(name) || this.added.has(name)) this.#confirmBy(name);
    else if (this.#isReordered || this.#owedPhase > 0 || this.#unconfirmedPhase > 0)
      this.#refusal ??= this.#unconfirmedError;
    else if (facts && this.#hasReadLater) this.#checkOwnResults(facts);
    this.#requireAccepted();
  }

  /** Throws if a checkpoint may hold too few results. A later attempt would trust it. */
  checkSave(): void {
    if (this.#unconfirmedPhase > 0) this.#leavePhase();
    this.#requireAccepted();
  }

  /** Returns why a runner must not succeed or sleep now, if it must not. */
  refusalOfEnd(): string | undefined {
    this.#leavePhase();
    return this.#owedPhase > 0 ? this.#unconfirmedError : this.#refusal;
  }

  /** Wait number of the parts that this attempt must add again, or 0. */
  get #unconfirmedPhase(): number {
    return this.#next?.isUsed ? this.#next.waitNumber : 0;
  }

  /** No wait leaves out parts without a wait number. Those that the runner has not added again may be later ones. */
  #unnumberedResults(): OwnResults | undefined {
    const own = [...this.#stored.values()].filter((part) => part.isOwn && part.waitNumber === 0);
    const guessed = own.map((part) => ({ ...part, waitNumber: this.added.has(part.name) ? 1 : 2 }));
    const later = guessed.filter((part) => part.waitNumber > 1);
    if (later.length === 0 || later.length === own.length) return undefined;
    return new OwnResults(new Map(guessed.map((part) => [part.name, part])), later, false);
  }

  #confirmBy(name: string): void {
    this.#isReordered ||= this.#reportedEarly.delete(name) && this.#hasUsed;
    const part = this.#stored.get(name);
    if (part === undefined || part.isBeforeSleep) return;
    if (part.waitNumber === this.#owedPhase) this.#owedPhase = 0;
    if (part.waitNumber === this.#next?.waitNumber) this.#next = undefined;
  }

  #confirmByType(name: string, type: string): void {
    if (type === this.#next?.type && !this.#stored.has(name)) this.#passPhase();
  }

  #checkOwnResults(part: PartFacts): void {
    const verdict = this.#ownResults?.judge(part);
    if (verdict === 'refuse') this.#refusal ??= ownResultsError(part.name);
    if (verdict === 'warn' && !this.#hasWarnedOfSize) this.#owner.warn?.(outgrownWarning(part.name));
    this.#hasWarnedOfSize ||= verdict === 'warn';
  }

  /** Accepts the replay although the runner has added no part of the next phase again. */
  #passPhase(): void {
    const isOwed = this.#owedPhase === this.#next?.waitNumber;
    if (isOwed || this.#unconfirmedPhase > 0) this.#owner.warn?.(passedPhaseWarning);
    if (isOwed) this.#owedPhase = 0;
    this.#next = undefined;
  }

  #leavePhase(): void {
    if (this.#unconfirmedPhase > 0) this.#refusal ??= this.#unconfirmedError;
    this.#next = undefined;
  }

  #requireAccepted(): void {
    if (this.#refusal) throw new DoNotRetry(this.#refusal);
  }

  async #load(): Promise<void> {
    this.#stored = await (this.#reading ??= this.#read());
  }
}
