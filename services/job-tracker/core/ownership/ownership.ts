import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../../shared/errors/reasons.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import { formatRanges } from '../../../../shared/ranges.ts';
import { backoffMs } from '../../../../shared/time/backoff.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../shared/time/deadline.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { HeldEpoch, LoadedPartition, OwnerIdentity, QueueStore, StoreIdentity } from '../../store/queue-store.ts';
import { Displacement } from './displacement.ts';
import type { OwnershipDeps } from './ownership-ports.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import { RunningTakeovers } from './running-takeovers.ts';

/** Errors of a store that a retry does not fix. */
const permanentErrors: ReadonlySet<Reason> = new Set([
  'STORE_FOREIGN',
  'STORE_NEWER',
  'STORE_DAMAGED',
  'STORE_UNSAFE',
  'CONFIG_INVALID',
  'TRACKERS_RUNNING',
]);
/** Interval between checks whether a live holder has released an assigned partition. */
const pollMs = 25;
/** The same interval while the registry is unreachable, which may name another owner by now. */
const offlinePollMs = 1_000;
const flushTimeoutMs = 1_000;
const reloadPauseMs = 1_000;

/**
 * The ownership of this tracker's partitions, fenced by the epoch in the store.
 *
 * States of a partition: not wanted → wanted (assigned; taken with epoch + 1, then loaded) → owned → leaving (assigned
 * to another; nothing starts any more, transitions under way are still committed) → released. A fenced partition is
 * dropped at once. After a commit of unknown outcome an owned partition becomes wanted again: taking it orders itself
 * after the old commit or fences it off. Takeover and reload are this same path.
 *
 * A live tracker keeps its partitions until it has released them, but no longer than the session time. The registry
 * says who lives, the store who holds. A wrong belief costs only time, because the epoch is the fence.
 *
 * If taking fails, it is tried again until the partition is no longer wanted, and status shows the store's error.
 * Partitions that can be taken do not wait for others. An idle owner reads its epochs every second (`checkEpochs`).
 */
export class Ownership {
  readonly #deps: OwnershipDeps;
  readonly #store: QueueStore;
  readonly #groups: OwnedGroups;
  readonly #clock: Clock;
  readonly #log: Logger;
  #identity: OwnerIdentity;
  readonly #wanted = new Set<number>();
  /** Epochs that the store has under this tracker's name, as far as is known: owned ones, and those being loaded. */
  readonly #epochs = new Map<number, number>();
  readonly #displacement: Displacement;
  /**
   * Partitions whose loss must still be announced. Any assigned partition may have workers, even before it is loaded.
   */
  readonly #attended = new Set<number>();
  /** Time of the last commit of unknown outcome, in monotonic milliseconds. */
  #reloadedAt = Number.NEGATIVE_INFINITY;
  /** Number of reloads of all partitions. A takeover that began before the last one does not count. */
  #round = 0;
  #opened: StoreIdentity | undefined;
  #running = false;
  readonly #taking = new RunningTakeovers();
  #checking: Promise<void> | undefined;
  #draining = false;
  #trouble: LtsError | undefined;
  readonly #failures: LogThrottle;

  constructor(deps: OwnershipDeps) {
    this.#deps = deps;
    this.#store = deps.store;
    this.#groups = deps.groups;
    this.#clock = deps.clock;
    this.#log = deps.log;
    this.#failures = new LogThrottle(deps.clock);
    this.#displacement = new Displacement(deps);
    this.#identity = { nodeId: '', ...deps.identity };
  }

  /**
   * Opens the store before any assignment, so that an unusable store stops the start. Rejects with STORE_FOREIGN,
   * STORE_NEWER, STORE_DAMAGED, STORE_UNSAFE, CONFIG_INVALID or TRACKERS_RUNNING. Other failures may pass, so the store
   * is opened again when it is needed, unless it is required now.
   */
  async open({ isRequired = false } = {}): Promise<void> {
    try {
      this.#opened = await this.#openStore();
    } catch (error) {
      if (isRequired || permanentErrors.has(toLtsError(error).reason)) throw error;
      this.#logFailure('open', error);
    }
  }

  /** Returns the id of the store, which it opens if needed. Returns "" while the store cannot be opened. */
  async identify(): Promise<string> {
    if (this.#opened === undefined) await this.open();
    return this.storeId;
  }

  /** Sets the node id under which partitions are taken. */
  standAs(nodeId: string): void {
    this.#identity = { ...this.#identity, nodeId };
  }

  /** Id of the store, known once it is open. */
  get storeId(): string {
    return this.#opened?.storeId ?? '';
  }

  /** The error that has kept partitions from being taken. */
  get trouble(): LtsError | undefined {
    return this.#trouble;
  }

  /** Whether this node may accept work now. */
  get serving(): boolean {
    return !this.#draining && this.#groups.partitions.size > 0;
  }

  epochOf(partition: number): number | undefined {
    return this.#groups.partitions.get(partition)?.epoch;
  }

  /**
   * Returns the group's partition if this tracker owns it. Otherwise throws NOT_OWNER, LOADING or DRAINING.
   *
   * @param fence the fencing token of the attempt that calls
   */
  require(nodeGroup: string, fence?: number): number {
    this.#requireStaying();
    const partition = this.#groups.partitionOf(nodeGroup);
    if (!this.#groups.isOpen(partition)) throw this.notOwner(nodeGroup);
    // A tracker that has not noticed a takeover would call the attempts of its successor over.
    if (fence !== undefined && this.#groups.isBehind(partition, fence))
      throw new LtsError('LOADING', `fencing_token ${fence} is from a later owner of group ${nodeGroup}; call again`);
    return partition;
  }

  /**
   * Like `require`, but also accepts a partition that is still being taken over: workers connect early and start as
   * soon as it is loaded.
   */
  requireAssigned(nodeGroup: string): void {
    this.#requireStaying();
    if (!this.#wanted.has(this.#groups.partitionOf(nodeGroup))) throw this.notOwner(nodeGroup);
  }

  /** Throws if this tracker accepts no work at all. */
  requireAccepting(): void {
    this.#requireStaying();
    if (this.#groups.partitions.size > 0) return;
    throw this.notOwner('');
  }

  #requireStaying(): void {
    if (this.#draining)
      throw new LtsError('DRAINING', 'this tracker is shutting down; call the next owner with the same ids');
  }

  /** Returns the error for a group that is not served here. The empty group stands for all. */
  notOwner(nodeGroup: string): LtsError {
    const [first = 0] = this.#wanted;
    return this.notOwning(nodeGroup === '' ? first : this.#groups.partitionOf(nodeGroup));
  }

  /** Returns the error for a partition that is being taken over or has another owner. */
  notOwning(partition: number): LtsError {
    if (this.#wanted.has(partition)) {
      return new LtsError(
        'LOADING',
        `partition ${partition} is being taken over${this.#trouble === undefined ? '' : ` (${this.#trouble.message})`}; call again with the same ids`,
      );
    }
    const owner = this.#deps.ownerOf(partition);
    return new LtsError(
      'NOT_OWNER',
      `this tracker does not own partition ${partition}${owner === '' ? '; there is no owner yet' : `; its owner is ${owner}`}`,
      { owner },
    );
  }

  /** Follows an assignment. */
  assign(partitions: readonly number[]): void {
    this.#wanted.clear();
    if (!this.#draining) for (const partition of partitions) this.#wanted.add(partition);
    for (const partition of this.#attended) if (!this.#wanted.has(partition)) this.#displacement.over(partition);
    for (const partition of this.#wanted) this.#attended.add(partition);
    // Held partitions are announced when they are released.
    this.#announceDropped([...this.#attended].filter((partition) => !this.#epochs.has(partition)));
    void this.#settle();
  }

  /** Takes the partitions again after a commit of unknown outcome. */
  reload(partitions: readonly number[], error: LtsError): void {
    this.#log.warn('owner.reload', { partitions: formatRanges(partitions), error });
    this.#takeAgain(partitions);
  }

  /** Takes and loads every partition again, also those that are being taken now. */
  takeAgain(): void {
    this.#round++;
    this.#takeAgain([...this.#groups.partitions.keys()]);
  }

  #takeAgain(partitions: readonly number[]): void {
    for (const partition of partitions) this.#groups.drop(partition);
    const now = this.#clock.monotonic();
    const isAgain = now - this.#reloadedAt < reloadPauseMs;
    this.#reloadedAt = now;
    // A commit that fails each time must not keep the store busy with taking.
    if (isAgain) this.#clock.after(reloadPauseMs, () => void this.#settle(), { unref: true });
    else void this.#settle();
  }

  /** Drops the partitions at once, because a higher epoch is stored. */
  fenced(partitions: readonly number[]): void {
    const held = partitions.filter((partition) => this.#groups.partitions.has(partition));
    if (held.length === 0) return;
    this.#log.warn('owner.fenced', { partitions: formatRanges(held) });
    for (const partition of held) {
      this.#wanted.delete(partition);
      this.#epochs.delete(partition);
      this.#groups.drop(partition);
    }
    this.#announceDropped(held);
    this.#deps.events.fenced();
    void this.#logNewOwners(held);
  }

  /**
   * Asks the store whether the epochs are still current. Call this about every second; concurrent calls share one
   * query.
   */
  checkEpochs(): Promise<void> {
    return (this.#checking ??= this.#askEpochs().finally(() => (this.#checking = undefined)));
  }

  async #askEpochs(): Promise<void> {
    const held = this.#held();
    if (held.length === 0) return;
    const asked = this.#clock.monotonic();
    try {
      const stale = await this.#store.fenced(held);
      this.#groups.confirm(
        held.filter(({ partition }) => !stale.includes(partition)),
        asked,
      );
      this.fenced(
        stale.filter((partition) =>
          held.some((each) => each.partition === partition && each.epoch === this.epochOf(partition)),
        ),
      );
    } catch (error) {
      this.#logFailure('fenced', error);
    }
  }

  /** Stops accepting work. */
  drain(): void {
    this.#draining = true;
    this.#wanted.clear();
  }

  /** Releases all partitions. Pending commits must be stored by now. */
  async release(): Promise<void> {
    await this.#release([...this.#epochs.keys()]);
  }

  /** Logs the new owners, which reveals a tracker of another registry on the same store. */
  async #logNewOwners(partitions: readonly number[]): Promise<void> {
    try {
      const now = (await this.#store.owners()).filter(
        ({ partition, nodeId }) => nodeId !== '' && partitions.includes(partition),
      );
      if (now.length > 0)
        this.#log.warn('owner.displaced', {
          owners: [...new Set(now.map(({ nodeId }) => nodeId))],
          partitions: formatRanges(now.map(({ partition }) => partition)),
        });
    } catch (error) {
      this.#logFailure('owners', error);
    }
  }

  /** Logs a repeated failure once, and again every 30 s; in between only at debug level. */
  #logFailure(operation: string, error: unknown): void {
    const { reason, message } = toLtsError(error);
    const level = this.#failures.shouldLog(message) ? 'warn' : 'debug';
    this.#log[level](reason === 'STORE_LOCKED' ? 'store.locked' : 'store.failed', {
      operation,
      reason,
      ...(reason === 'INTERNAL' ? { error } : { why: message }),
    });
  }

  #held(): HeldEpoch[] {
    return [...this.#groups.partitions.values()].map(({ partition, epoch }) => ({ partition, epoch }));
  }

  /**
   * Makes the owned partitions equal to the wanted ones, one change at a time. Takes what it can while it waits for the
   * others.
   */
  async #settle(): Promise<void> {
    if (this.#running) return this.#taking.wake();
    this.#running = true;
    for (let tries = 0; !this.#draining;) {
      const unwanted = [...this.#epochs.keys()].filter(
        (partition) => !this.#wanted.has(partition) && !this.#taking.has(partition),
      );
      const unreleased = await this.#release(unwanted);
      const missing = [...this.#wanted].filter(
        (partition) => !this.#groups.partitions.has(partition) && !this.#taking.has(partition),
      );
      try {
        this.#taking.check();
        const { free, absent } = missing.length > 0 ? await this.#findTakeable(missing) : { free: [], absent: [] };
        if (free.length > 0) this.#taking.add(free, this.#take(free));
        if (absent.length > 0) throw noRow(absent);
        if (unreleased !== undefined) throw unreleased;
        if (this.#taking.size === 0) {
          this.#trouble = undefined;
          this.#failures.clear();
          tries = 0;
          if (unwanted.length + missing.length === 0) break;
        }
        if (free.length < missing.length)
          await this.#clock.sleep(this.#deps.reachesRegistry() ? pollMs : offlinePollMs);
        else await this.#taking.ended();
      } catch (error) {
        this.#trouble = toLtsError(error);
        if (error !== unreleased) this.#logFailure('take', error);
        await this.#clock.sleep(backoffMs(tries++, 100, 2_000));
      }
    }
    this.#running = false;
  }

  /** Returns partitions that are free or held for too long, and those of which the store has no row. */
  async #findTakeable(missing: readonly number[]): Promise<{ free: number[]; absent: number[] }> {
    this.#opened ??= await this.#openStore();
    const holders = new Map((await this.#store.owners()).map(({ partition, incarnation }) => [partition, incarnation]));
    const free = missing.filter((partition) => {
      const holder = holders.get(partition);
      return (
        this.#wanted.has(partition) &&
        (holder === '' ||
          holder === this.#identity.incarnation ||
          (holder !== undefined && this.#displacement.mayTake(partition, holder)))
      );
    });
    return { free, absent: missing.filter((partition) => !holders.has(partition)) };
  }

  /** Takes the partitions in one call of the store. */
  async #take(partitions: number[]): Promise<void> {
    this.#log.info('owner.taking', { partitions: formatRanges(partitions) });
    const begun = this.#clock.monotonic();
    const round = this.#round;
    const held = await this.#store.take(partitions, this.#identity, this.#clock.now());
    for (const { partition, epoch } of held) {
      this.#epochs.set(partition, epoch);
      this.#displacement.over(partition);
    }
    await this.#deps.checkRewind(held);
    await this.#deps.readCatalog?.();
    // The load already contains older commits, so their outcomes must arrive first: applied later, they would count
    // twice.
    const [loaded] = await Promise.all([this.#store.load(partitions), this.#deps.outcomesApplied()]);
    if (round !== this.#round) return;
    for (const [i, rows] of loaded.entries()) this.#adopt(held[i] as HeldEpoch, rows, begun);
    this.#log.info('owner.taken', {
      partitions: formatRanges(partitions),
      epoch: held[0]?.epoch,
      tookMs: Math.round(this.#clock.monotonic() - begun),
    });
  }

  #adopt(held: HeldEpoch, rows: LoadedPartition, takenAt: number): void {
    // A partition that was assigned to another tracker meanwhile is released without having been owned.
    if (!this.#wanted.has(held.partition)) return;
    this.#groups.adopt(held, rows);
    this.#groups.confirm([held], takenAt);
    this.#deps.events.adopted(held.partition, rows.schedules);
  }

  #announceDropped(partitions: readonly number[]): void {
    const dropped = partitions.filter((partition) => !this.#wanted.has(partition) && this.#attended.delete(partition));
    if (dropped.length > 0) this.#deps.events.dropped(dropped, (nodeGroup) => this.notOwner(nodeGroup));
  }

  async #openStore(): Promise<StoreIdentity> {
    await this.#deps.beforeOpen?.();
    const identity = await this.#store.open();
    this.#groups.total = identity.partitions;
    this.#log.info('store.opened', { ...identity });
    return identity;
  }

  /**
   * Releases partitions, and returns the store's error if that fails. Their next owner must then wait for the session
   * timeout.
   */
  async #release(partitions: readonly number[]): Promise<LtsError | undefined> {
    if (partitions.length === 0) return undefined;
    const owned = partitions.flatMap((partition) => this.#groups.partitions.get(partition) ?? []);
    const begun = this.#clock.monotonic();
    for (const partition of owned) partition.leaving = true;
    if (owned.length > 0)
      await withDeadline(this.#deps.flushed(), flushTimeoutMs, 'flushing what is on its way', this.#clock).catch(
        (error: unknown) => this.#log.warn('store.failed', { operation: 'flush', error }),
      );
    const held = partitions.flatMap((partition) => {
      const epoch = this.#epochs.get(partition);
      return epoch === undefined ? [] : [{ partition, epoch }];
    });
    for (const { partition } of held) this.#groups.drop(partition);
    const released = this.#store.release(held);
    this.#announceDropped(partitions);
    try {
      await released;
      for (const { partition, epoch } of held)
        if (this.#epochs.get(partition) === epoch) this.#epochs.delete(partition);
      this.#log.info('owner.released', {
        partitions: formatRanges(held.map(({ partition }) => partition)),
        tookMs: Math.round(this.#clock.monotonic() - begun),
      });
      return undefined;
    } catch (error) {
      this.#logFailure('release', error);
      return toLtsError(error);
    }
  }
}

/**
 * Makes the error for partitions without a row. They have no fence, so nobody may own them, and a new row could repeat
 * an epoch.
 */
function noRow(partitions: readonly number[]): LtsError {
  return new LtsError(
    'STORE_DAMAGED',
    `the store has no partition ${formatRanges(partitions)}: the row with its owner and epoch is missing, so nobody can own it; restore the store from a backup, or insert the row again with a higher epoch`,
  );
}
