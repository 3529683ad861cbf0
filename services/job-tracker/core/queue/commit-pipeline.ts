import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { Histogram } from '../../../../shared/metrics/histogram.ts';
import { CommitPace } from './commit-pace.ts';
import { type Bundle, FairQueue, type Queued } from './fair-queue.ts';
import { withoutUnfairStarts } from './keyed-starts.ts';
import { CommitFailed } from '../../store/commit-failed.ts';
import type { HeldEpoch, QueueStore } from '../../store/queue-store.ts';
import type { Outcome, OutcomeOf, Promote, Transition } from '../../store/transitions.ts';

/** Called once, with the outcome or with the error that kept the transition from the store. */
export type Settle<T extends Transition> = (
  ...result: [outcome: OutcomeOf<T>, error: undefined] | [outcome: undefined, error: LtsError]
) => void;

/** A callback without its type: the store answers each transition with an outcome of its kind. */
type SettleAny = (outcome: Outcome | undefined, error: LtsError | undefined) => void;

/** A transition that waits for a commit. `bytes` is its approximate size, or that of its outcome. */
interface Pending extends Queued {
  transition: Transition;
  settle: SettleAny;
  /** A second transition for the same commit, directly after the first one. */
  second?: Pick<Pending, 'transition' | 'settle'>;
}

/** A transition that is appended to a commit, with its callback. */
export interface Trailer<T extends Transition> {
  transition: T;
  settle: Settle<T>;
}

/** A commit that was sent to the store. */
interface Sent {
  taken: Pending[];
  epochs: HeldEpoch[];
  outcomes: Promise<Outcome[]>;
  /** Monotonic time at which it was sent. */
  sentAt: number;
  /** Callers that wait until memory has followed this commit. */
  awaited: (() => void)[];
}

/** The component that owns the partitions and reacts to failed commits. */
export interface PipelineOwner {
  /** Returns the epoch under which a partition is owned, or undefined if it is not owned. */
  epochOf(partition: number): number | undefined;
  /** Explains why a partition is not owned: it has another owner, or is still being loaded. */
  notOwning(partition: number): LtsError;
  /** Called when the outcome of a commit is unknown, so that its partitions must be taken again. */
  onUnknown(partitions: readonly number[], error: LtsError): void;
  /** Called when at least one of these partitions has a higher epoch in the store. */
  onFenced(partitions: readonly number[], error: LtsError): void;
  /** Called when a commit was rolled back and its callers get the error. */
  onRolledBack(error: LtsError): void;
  /** Called when all callers of a commit have their outcomes, so that the resulting frames can be sent. */
  onCommitted(): void;
  /** Whether runs of the group wait for a slot or for their key. */
  hasBacklog?(nodeGroup: string): boolean;
}

const maxRowsPerCommit = 1_000;
const maxBytesPerCommit = 4 * 1024 * 1024;
const maxCommitsInStore = 2;
/** Minimum transitions for a second commit while the store still works on the first. */
const minForSecondCommit = 100;
/** Approximate size of a transition without a job. */
const smallBytes = 256;
const troubleHoldsMs = 60_000;

/**
 * Batches transitions into commits. It is the only writer of the queues.
 *
 * Transitions that arrive during a commit form the next one, across partitions, under the epochs held when it is sent.
 * The next commit is sent before the callers of the last one get their outcomes, and earlier if much waits, so the
 * store never waits for this process. If more waits than one commit takes, the groups take turns: however much floods
 * one group, the delay of another depends only on the number of waiting groups. Under a moderate load, `CommitPace`
 * lets small commits grow.
 *
 * Transitions of one group keep their order with one exception: if commit A is refused for a stale epoch, those of its
 * transitions whose partitions are still owned are sent again. Commit B, already sent after A, is then stored before
 * them. This is safe because no caller has an answer to either by then, and the store checks each transition against
 * its rows: the result is the same as if they had been given in that order.
 */
export class CommitPipeline {
  /** Durations of the commits that succeeded. */
  readonly durations = new Histogram();
  /** Number of commits that were refused for a stale epoch. */
  fencedCommits = 0;
  readonly #store: QueueStore;
  readonly #owner: PipelineOwner;
  readonly #clock: Pick<Clock, 'soon' | 'monotonic' | 'after'>;
  readonly #minForSecondCommit: number;
  readonly #queue = new FairQueue<Pending>(maxRowsPerCommit, maxBytesPerCommit);
  readonly #pace: CommitPace;
  /** The last failure, and when it came in monotonic milliseconds. */
  #trouble: { error: LtsError; at: number } | undefined;
  /** Commits that the store has not answered, in order. */
  readonly #sent: Sent[] = [];
  #running = false;
  #scheduled = false;
  /** Whether a commit has failed and its callers do not know it yet. */
  #failing = false;
  #idle: (() => void)[] = [];
  /** Number of transitions that were added so far. */
  #addedCount = 0;
  #barriers: { at: number; resolve: () => void }[] = [];
  /** The current bundles, by group and key. */
  readonly #bundles = new Map<string, Bundle>();
  readonly #listeners = new Set<(transition: Transition) => void>();

  #trailersOf: (groups: ReadonlySet<string>) => Trailer<Promote>[] = () => [];

  /** @param min for tests */
  constructor(
    store: QueueStore,
    owner: PipelineOwner,
    clock: Pick<Clock, 'soon' | 'monotonic' | 'after'>,
    min = minForSecondCommit,
  ) {
    this.#store = store;
    this.#owner = owner;
    this.#clock = clock;
    this.#minForSecondCommit = min;
    this.#pace = new CommitPace(clock, () => this.#schedule());
  }

  /** Number of transitions that wait for a commit. */
  get depth(): number {
    return this.#queue.length;
  }

  /** Total size of the transitions that wait for a commit. */
  get bytes(): number {
    return this.#queue.bytes;
  }

  /** The failure of the last commit, if it is less than a minute old and no commit has succeeded since. */
  get trouble(): LtsError | undefined {
    return this.#trouble !== undefined && this.#clock.monotonic() - this.#trouble.at < troubleHoldsMs
      ? this.#trouble.error
      : undefined;
  }

  /** Whether at least an average share of the waiting transitions belongs to the group. */
  isCrowdedBy(nodeGroup: string): boolean {
    return this.#queue.isLong(nodeGroup);
  }

  /**
   * Adds a transition to the next commit.
   *
   * @param bytes size of a job that the outcome is likely to contain
   * @param nodeGroup the group that the transition belongs to
   * @param bundle the bundle of an admit that was held before it came here
   */
  add<T extends Transition>(
    transition: T,
    settle: Settle<T>,
    bytes = transition.kind === 'admit'
      ? transition.job.length + (transition.runState?.earlier?.bytes ?? 0)
      : smallBytes,
    nodeGroup = groupOf(transition),
    bundle = this.bundleOf(transition),
  ): void {
    this.#push({ transition, settle: settle as SettleAny, bytes, lane: nodeGroup, order: this.#addedCount++, bundle });
  }

  /**
   * Puts two transitions into one commit, so that both are stored or none. The second one does not count towards the
   * size of the commit.
   */
  addPair<First extends Transition, Second extends Transition>(
    first: { transition: First; settle: Settle<First>; bytes: number },
    second: { transition: Second; settle: Settle<Second> },
  ): void {
    this.#push({
      transition: first.transition,
      settle: first.settle as SettleAny,
      bytes: first.bytes,
      second: { transition: second.transition, settle: second.settle as SettleAny },
      lane: groupOf(first.transition),
      order: this.#addedCount++,
    });
  }

  /**
   * Ends the current bundles. The admits of one submit call with one key form a bundle, which is never split between
   * commits: otherwise the later jobs could be stored while the first ones fail, and so overtake them.
   */
  endBundles(): void {
    if (this.#bundles.size > 0) this.#bundles.clear();
  }

  /** Returns the current bundle of an admit with a key. */
  bundleOf(transition: Transition): Bundle | undefined {
    if (transition.kind !== 'admit' || transition.policy.limitKey === undefined) return undefined;
    const key = `${transition.nodeGroup}\n${transition.policy.limitKey}`;
    return this.#bundles.getOrInsert(key, { lastOrder: -1 });
  }

  /** Calls the listener for each new transition before it is stored. The returned function removes the listener. */
  onAdded(listener: (transition: Transition) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Sets the source of the transitions that are appended to each commit of these groups. They do not count towards its size. */
  appendToEachCommit(trailersOf: (groups: ReadonlySet<string>) => Trailer<Promote>[]): void {
    this.#trailersOf = trailersOf;
  }

  #push(pending: Pending): void {
    if (this.#listeners.size > 0) for (const listener of this.#listeners) listener(pending.transition);
    this.#queue.push(pending);
    this.#pace.added(pending.transition, this.#owner.hasBacklog?.(pending.lane) === true);
    this.#schedule();
  }

  /** Resolves when nothing is queued and no commit runs. */
  idle(): Promise<void> {
    if (!this.#running && this.#queue.length === 0) return Promise.resolve();
    this.#schedule();
    return new Promise((resolve) => this.#idle.push(resolve));
  }

  /** Resolves when all earlier transitions are settled, whatever comes after them. */
  barrier(): Promise<void> {
    if (!this.#running && this.#queue.length === 0) return Promise.resolve();
    this.#schedule();
    return new Promise((resolve) => this.#barriers.push({ at: this.#addedCount, resolve }));
  }

  /** Resolves when memory has followed every commit that was sent before. */
  outcomesApplied(): Promise<void> {
    const last = this.#sent.at(-1);
    return last === undefined ? Promise.resolve() : new Promise((resolve) => last.awaited.push(resolve));
  }

  #schedule(): void {
    if (this.#scheduled || (this.#running && !this.#isWorthSending)) return;
    this.#scheduled = true;
    // Waits for one turn of the event loop, so that everything from one read of a socket forms one commit.
    this.#clock.soon(() => {
      this.#scheduled = false;
      if (this.#running) this.#sendNext();
      else void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#running = true;
    for (;;) {
      this.#sendNext();
      // Barriers pass after sending, because sending may refuse transitions.
      this.#passBarriers();
      const [first] = this.#sent;
      if (first === undefined) break;
      await this.#settle(first);
      for (const resolve of first.awaited) resolve();
    }
    this.#running = false;
    this.endBundles();
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  get #isWorthSending(): boolean {
    const min = this.#sent.length === 0 ? 1 : this.#minForSecondCommit;
    return !this.#failing && this.#sent.length < maxCommitsInStore && this.#queue.length >= min;
  }

  #sendNext(): void {
    const isAwaited = this.#idle.length + this.#barriers.length > 0;
    while (this.#isWorthSending && this.#pace.allows(isAwaited ? Infinity : this.#queue.length))
      this.#send(this.#queue.take());
  }

  #passBarriers(): void {
    if (this.#barriers.length === 0) return;
    let oldest = this.#queue.oldest;
    for (const { taken } of this.#sent) for (const { order } of taken) oldest = Math.min(oldest, order);
    while (this.#barriers[0] !== undefined && this.#barriers[0].at <= oldest) this.#barriers.shift()?.resolve();
  }

  #refuseUnlessOwned(pending: Pending): boolean {
    if (this.#owner.epochOf(pending.transition.partition) !== undefined) return true;
    for (const { settle } of unpaired(pending)) settle(undefined, this.#owner.notOwning(pending.transition.partition));
    return false;
  }

  #send(waiting: readonly Pending[]): void {
    const owned = waiting.filter((pending) => this.#refuseUnlessOwned(pending));
    if (owned.length === 0) return;
    const taken = owned.some(({ second }) => second !== undefined) ? owned.flatMap(unpaired) : owned;
    const touched = new Set<number>();
    const groups = new Set<string>();
    for (const { transition, lane } of taken) {
      touched.add(transition.partition);
      groups.add(lane);
    }
    const { order } = taken[0] as Pending;
    for (const { transition, settle } of this.#trailersOf(groups))
      taken.push({ transition, settle: settle as SettleAny, bytes: 0, lane: groupOf(transition), order });
    const epochs: HeldEpoch[] = Array.from(touched, (partition) => ({
      partition,
      epoch: this.#owner.epochOf(partition) as number,
    }));
    epochs.sort((a, b) => a.partition - b.partition);
    const transitions = withoutUnfairStarts(taken.map((pending) => pending.transition));
    const outcomes = this.#store.commit({ epochs, transitions });
    // The promise may reject while the commit before it is still awaited.
    outcomes.catch(() => undefined);
    this.#sent.push({ taken, epochs, outcomes, sentAt: this.#clock.monotonic(), awaited: [] });
  }

  /** Reports the outcomes of the first commit to its callers. */
  async #settle(first: Sent): Promise<void> {
    let outcomes: Outcome[];
    try {
      outcomes = await first.outcomes;
    } catch (error) {
      // Nothing is sent before memory has followed the failure.
      this.#failing = true;
      const again = await this.#failed(first, error);
      this.#failing = false;
      this.#sent.shift();
      return this.#send(again);
    }
    this.durations.observe(this.#clock.monotonic() - first.sentAt);
    this.#trouble = undefined;
    this.#sent.shift();
    // The next commit is sent first, so that the store works while the callers get their outcomes.
    this.#sendNext();
    for (let i = 0; i < first.taken.length; i++) this.#settleOne(first.taken[i] as Pending, outcomes[i] as Outcome);
    this.#owner.onCommitted();
  }

  #settleOne({ settle }: Pending, outcome: Outcome): void {
    if (outcome.kind !== 'refused') return settle(outcome, undefined);
    const failed = new CommitFailed('STORE_FAILED', outcome.message, true);
    this.#owner.onRolledBack(failed);
    settle(undefined, failed);
  }

  /** Handles a failed commit and returns the transitions that must be sent again. */
  async #failed({ taken, epochs }: Sent, cause: unknown): Promise<Pending[]> {
    const failed =
      cause instanceof CommitFailed ? cause : new CommitFailed('STORE_FAILED', 'the store failed', false, cause);
    // STALE_EPOCH without `rolledBack` means that a part of a split commit is stored. That is an unknown outcome below.
    if (failed.reason === 'STALE_EPOCH' && failed.rolledBack) return this.#fenced(taken, epochs, failed);
    this.#trouble = { error: failed, at: this.#clock.monotonic() };
    if (failed.rolledBack) this.#owner.onRolledBack(failed);
    else this.#reportToOwner(epochs, (partitions) => this.#owner.onUnknown(partitions, failed));
    for (const pending of taken) pending.settle(undefined, failed);
    this.#owner.onCommitted();
    return [];
  }

  /**
   * Handles a commit under an outdated epoch, of which nothing was stored. Refuses the transitions of partitions that
   * were taken over and returns the others, which are sent again.
   */
  async #fenced(taken: readonly Pending[], epochs: readonly HeldEpoch[], failed: CommitFailed): Promise<Pending[]> {
    this.fencedCommits++;
    const stale = await this.#store.fenced(epochs).catch(() => []);
    const gone = new Set(stale.length > 0 ? stale : epochs.map((held) => held.partition));
    this.#reportToOwner(
      epochs.filter(({ partition }) => gone.has(partition)),
      (partitions) => this.#owner.onFenced(partitions, failed),
    );
    for (const pending of taken)
      if (gone.has(pending.transition.partition))
        pending.settle(undefined, this.#owner.notOwning(pending.transition.partition));
    this.#owner.onCommitted();
    return taken.filter(({ transition }) => !gone.has(transition.partition));
  }

  /** Reports a failure only for partitions that were not taken again since the commit was sent. */
  #reportToOwner(epochs: readonly HeldEpoch[], report: (partitions: number[]) => void): void {
    const meant = epochs
      .filter(({ partition, epoch }) => this.#owner.epochOf(partition) === epoch)
      .map(({ partition }) => partition);
    if (meant.length > 0) report(meant);
  }
}

function unpaired({ second, ...first }: Pending): Pending[] {
  return second === undefined ? [first] : [first, { ...first, ...second }];
}

/** Returns the group whose turn the transition takes. Transitions without a group count by their partition. */
function groupOf(transition: Transition): string {
  return 'nodeGroup' in transition ? transition.nodeGroup : `/${transition.partition}`;
}
