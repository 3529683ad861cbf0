import { LtsError, toLtsError } from '../../shared/errors/lts-error.ts';
import { isGood, type Member } from '../../shared/registry/registry.ts';
import type { Timer } from '../../shared/time/clock.ts';
import { withDeadline } from '../../shared/time/deadline.ts';
import { every } from '../../shared/time/every.ts';
import { Heartbeat } from './core/dispatch/heartbeat.ts';
import { GroupMasters } from './core/dispatch/group-masters.ts';
import { Lead } from './cluster/lead.ts';
import type { PartitionListener } from './core/ownership/ownership-ports.ts';
import { SharedTimelines } from './cluster/shared-timelines.ts';
import { agreeOnStore, storeName } from './cluster/store-identity.ts';
import { StoreOutageLog } from './cluster/store-outage-log.ts';
import { StoreReach } from './cluster/store-reach.ts';
import type { TrackerPorts } from './tracker-ports.ts';
import { storeCountsMs } from './operations/statistics/run-counter.ts';
import { type TrackerDeps, wireTracker } from './wire-tracker.ts';
import { EarlyErasure, erasureRoundMs } from './features/erasure/early-erasure.ts';
import type { Unready } from '../../shared/grpc/health.ts';
import { whyUnready } from './why-unready.ts';
import { adoptedAt, adoptionEntry } from './store/catalog/adoption.ts';
import { signalPassMs } from './features/waiting/signal-relay.ts';

const tickMs = 1_000;
const askAgainMs = 2_000;
/** Interval between polls of revoked tokens, and between records of submits. */
const accessRoundMs = 10_000;
/** Interval at which a tracker learns of the entries that others have stored, such as a first failure handler. */
const catalogRefreshMs = 10_000;
/** Maximum wait for the next owners in a graceful shutdown. */
const handOverTimeoutMs = 3_000;
/** Maximum wait for each of the last writes to the store and the registry. All fit into a grace time of 30 s. */
const lastWriteTimeoutMs = 3_000;

/**
 * The life cycle of a tracker: it joins the election, takes and loses partitions, ticks, and shuts down. Its server is
 * separate, so that a simulation can run it as well.
 */
export class Tracker {
  readonly deps: TrackerDeps;
  readonly #ports: TrackerPorts;
  /**
   * The components that work on partitions, in the order in which they adopt them. They drop them in the opposite
   * order.
   */
  readonly #listeners: readonly PartitionListener[];
  readonly #timers: Timer[] = [];
  readonly #servingListeners: ((serving: boolean) => void)[] = [];
  #member: Member | undefined;
  #lead: Lead | undefined;
  /** Called when the last partition is gone. */
  #emptied: () => void = () => undefined;
  #stopped = false;
  #isAdmitted = false;
  /** The result of the last check of the store, if that has failed. */
  #storeFault = '';
  #checking = false;
  #probing = false;
  /** `lastSentAt` of the store at the last tick. */
  #seenCall = 0;
  readonly #reach: StoreReach;
  /** Missing if the store has no server, since it is never away then. */
  readonly #outages: StoreOutageLog | undefined;
  /** Missing without ZooKeeper: a registry in the store goes back in time with it. */
  readonly #timelines: SharedTimelines | undefined;

  constructor(given: TrackerPorts) {
    this.#outages = given.store.continuity && new StoreOutageLog(given.log, given.clock);
    const ports = { ...given, log: this.#outages?.log ?? given.log };
    this.#ports = ports;
    const isRegistered = (incarnation: string): boolean => this.#lead?.isLive(incarnation) ?? false;
    const onChange = (): void => {
      this.#lead?.reassign();
      this.#servingChanged();
    };
    const sessionTimeoutMs = ports.config.sessionTimeout;
    this.#reach = new StoreReach({ ...ports, sessionTimeoutMs, tickMs, isRegistered, onChange });
    const timelines = ports.registry.kind === 'zookeeper' ? ports.store.continuity?.timelines : undefined;
    this.#timelines = timelines && new SharedTimelines(ports.registry, timelines);
    this.deps = wireTracker(ports, {
      member: () => this.#member,
      isLive: (incarnation) => isRegistered(incarnation) && !this.#reach.isExcluded(incarnation),
      clockJumped: (byMs) => this.#clockJumped(byMs),
      rewound: () => this.#rewound(),
      membersChanged: () => this.#lead?.reassign(),
      adopted: (partition, schedules) => {
        for (const listener of this.#listeners) listener.adopted(partition, schedules);
        this.#servingChanged();
      },
      dropped: (partitions, notOwner) => this.#dropped(partitions, notOwner),
      fenced: () => void ports.clock.after(askAgainMs, () => void this.#askAgain(), { unref: true }),
    });
    const { directory, delivery, clientMasters, dueTimer, scheduler, runParts, dispatcher, problems, alerts } =
      this.deps;
    this.#listeners = [
      directory,
      delivery,
      clientMasters,
      dueTimer,
      scheduler,
      runParts,
      this.deps.keyHolds,
      dispatcher,
      problems,
      alerts,
      this.deps.runEnds,
      this.deps.resultWatches,
    ];
  }

  /** Joins the election as this member. */
  start(member: Member): void {
    const { registry, config, spread, log } = this.#ports;
    const { ownership, view, drained, directory, membership, clock } = this.deps;
    this.#member = member;
    ownership.standAs(member.nodeId);
    const isExcluded = (incarnation: string): boolean => this.#reach.isExcluded(incarnation);
    const unreachedState = membership.unreachedState.bind(membership);
    const settings = { member, partitions: config.partitions, spread, isExcluded, unreachedState };
    const assigned = (partitions: number[]): void => ownership.assign(partitions);
    const lead = (this.#lead = new Lead(registry, { assigned }, settings, view, drained, clock, log));
    drained.follow(() => {
      directory.drainedChanged();
      lead.reassign();
      this.#servingChanged();
    });
    this.deps.openServers.follow();
    registry.onState(() => this.#judgeMap());
    const agreed = agreeOnStore(
      registry,
      () => this.#storeName(),
      clock,
      log,
      () => this.#stopped,
    );
    // No partition is taken before the store's clock is known, because due times would be guessed.
    Promise.all([agreed, this.#timelines?.follow()])
      .then(async ([name]) => {
        await clock.known(this.#ports.store, () => this.#stopped);
        await drained.restore(() => this.#stopped);
        if (!this.#stopped) await membership.join(member.address, name);
      })
      .then(
        () => this.#stopped || this.#register(lead),
        (error: unknown) => this.#ports.onFailed(toLtsError(error)),
      );
    this.#startTimers();
  }

  /** Returns '' while the store is away. A registry in the store is copied with it, and so needs no adoption. */
  async #storeName(): Promise<string> {
    const { registry, store } = this.#ports;
    const id = await this.deps.ownership.identify();
    if (id === '' || registry.kind !== 'zookeeper') return id;
    return store.catalog.findEntry(adoptionEntry.kind, adoptionEntry.name).then(
      (row) => storeName(id, adoptedAt(row)),
      () => '',
    );
  }

  /** Only from here on does this tracker tell the others about its store, which is now known to be theirs. */
  #register(lead: Lead): void {
    this.#isAdmitted = true;
    this.#ports.store.continuity?.timelines?.keep();
    this.#timelines?.share();
    if (this.#hasServer) this.#reach.follow();
    lead.start();
  }

  #startTimers(): void {
    const { config } = this.#ports;
    const { ownership, directory, clientMasters, chores, clock, audit, revoked, counter, users } = this.deps;
    const repeat = (periodMs: number, action: () => void): unknown => this.#timers.push(every(clock, periodMs, action));
    const heartbeat = new Heartbeat(directory, config.pingInterval, clock);
    repeat(config.pingInterval, () => heartbeat.beat());
    repeat(tickMs, () => this.#tick());
    repeat(Math.min(config.pingInterval, GroupMasters.leaseMs(config.grace) / 4), () => {
      // A lease is only renewed by an owner that has just been confirmed.
      void ownership.checkEpochs().then(() => {
        directory.masters.renew();
        clientMasters.renew();
      });
    });
    chores.start(repeat);
    const erasure = new EarlyErasure({ ...this.deps, log: this.#ports.log });
    repeat(erasureRoundMs, () => void erasure.round());
    repeat(signalPassMs, () => void this.deps.signalRelay.pass());
    repeat(tickMs, () => void this.deps.failureHandlers.pass());
    // The check of the store reports a failure.
    repeat(catalogRefreshMs, () => void this.deps.catalog.refresh().catch(() => undefined));
    repeat(tickMs, () => counter.settle());
    repeat(tickMs, () => this.deps.problems.tick());
    repeat(storeCountsMs, () => void counter.save().then(() => counter.forget()));
    repeat(accessRoundMs, () => {
      void audit.saveCounts();
      void revoked.refresh();
      void users.loginKeys.refresh();
    });
  }

  /** Calls at each change of whether this node may accept work. */
  onServing(listener: (serving: boolean) => void): void {
    this.#servingListeners.push(listener);
    listener(this.#isServing);
  }

  /** Why this tracker accepts no work, if it does not. */
  get unready(): Unready {
    return whyUnready(this.deps, this.#lostStoreBecause ?? (this.#storeFault || undefined));
  }

  /** Returns the first time up to `until` at which a run is due or a schedule fires. Undefined if there is none. */
  async nextDue(until: number): Promise<number | undefined> {
    let first = Number.POSITIVE_INFINITY;
    for (const { partition, nextDueAt = first } of this.deps.groups.partitions.values()) {
      const [schedule] = await this.#ports.store.readSchedules(partition, undefined, until + 1, 1);
      first = Math.min(first, nextDueAt, schedule?.nextAt ?? first);
    }
    return first <= until ? first : undefined;
  }

  /** Hands the partitions to other trackers one by one while still serving them: step 1 of a graceful shutdown. */
  async handOver(): Promise<void> {
    const { registry, clock, log } = this.#ports;
    if (this.deps.groups.partitions.size === 0 || !isGood(registry.state)) return;
    try {
      const empty = new Promise<void>((resolve) => (this.#emptied = resolve));
      const moved = Promise.resolve(this.#lead?.announceLeave()).then((hasHeirs) => (hasHeirs ? empty : undefined));
      await withDeadline(moved, handOverTimeoutMs, 'handing over', clock);
    } catch (error) {
      log.warn('registry.failed', { operation: 'leave', error });
    }
  }

  /** Stops admitting and dispatching: step 2 of a graceful shutdown. */
  stopTaking(): void {
    this.deps.admission.held.releaseAll();
    this.deps.ownership.drain();
    this.deps.dispatcher.stop();
    this.deps.submitStreams.endAll();
    this.deps.endStreams.endAll();
    this.deps.resultStreams.endAll();
    for (const { session } of this.deps.directory.all()) session?.drain('');
  }

  /** Resolves when all pending transitions are stored. */
  flushed(): Promise<void> {
    return this.deps.pipeline.idle();
  }

  /** Releases the remaining partitions: the last step of a graceful shutdown. */
  async leave(): Promise<void> {
    const { ownership, delivery } = this.deps;
    this.#stopped = true;
    this.deps.membership.leave();
    this.#outages?.stop();
    for (const timer of this.#timers) timer.cancel();
    const { clock, log } = this.#ports;
    const inTime = (event: 'store.failed' | 'registry.failed', write: unknown): Promise<unknown> =>
      withDeadline(Promise.resolve(write), lastWriteTimeoutMs, 'a write of the shutdown', clock).catch(
        (error: unknown) => log.warn(event, { operation: 'leave', error }),
      );
    const saved = Promise.all([
      this.deps.audit.saveCounts(Number.POSITIVE_INFINITY),
      this.deps.counter.save(),
      this.deps.problems.saveDepartures(),
      this.#ports.alone || this.#lead === undefined || inTime('store.failed', this.deps.problems.saveLeave()),
      new Promise<void>((resolve) => delivery.whenSettled(resolve)),
    ]);
    await inTime('store.failed', saved);
    await inTime('store.failed', ownership.release());
    delivery.dropAll(ownership.notOwner(''));
    await inTime('registry.failed', this.#lead?.leave());
  }

  /**
   * Asks again for fenced partitions. Of two trackers that know nothing of each other the newer one stays, because
   * taking partitions back and forth would be worse.
   */
  async #askAgain(): Promise<void> {
    const { alone, store, incarnation } = this.#ports;
    const taker = alone
      ? (await store.owners().catch(() => [])).find(
          (holder) => holder.incarnation !== '' && holder.incarnation !== incarnation,
        )
      : undefined;
    if (taker === undefined) this.deps.ownership.assign(this.#lead?.assigned() ?? []);
    else
      this.#ports.onFailed(
        new LtsError(
          'STORE_LOCKED',
          `tracker ${taker.nodeId} has taken the partitions over; without a ZooKeeper only one tracker can work on a store, unless all have --registry postgres: end one of them, or change the registry with lts store set-registry`,
        ),
      );
  }

  #tick(): void {
    const { lost, delivery, repair, dueTimer, scheduler } = this.deps;
    if (this.#hasServer) this.#tickReach();
    this.deps.membership.tick(this.#lostStoreBecause);
    if (this.#isAdmitted) this.#timelines?.share();
    if (!this.#checking) void this.#checkStore();
    lost.sweep();
    this.deps.pollers.sweep();
    this.deps.coordinators.sweep();
    this.deps.workerStarts.tick();
    this.deps.logs.sweep();
    this.deps.limits.sweep();
    this.deps.admission.knownResults.sweep();
    this.deps.runEnds.sweep();
    delivery.sweep();
    repair.tick();
    void this.deps.oldestReady.refresh();
    dueTimer.arm();
    scheduler.timer.arm();
  }

  /** A check can wait behind the reads of a busy tracker. Their replies then show that it has the store. */
  #tickReach(): void {
    const lastSentAt = this.#ports.store.continuity?.lastSentAt?.() ?? 0;
    if (this.#checking && lastSentAt !== this.#seenCall) this.#reach.reached(lastSentAt);
    this.#seenCall = lastSentAt;
    this.#reach.tick();
  }

  #dropped(partitions: readonly number[], notOwner: (nodeGroup: string) => LtsError): void {
    for (const listener of this.#listeners.toReversed()) listener.dropped?.(partitions, notOwner);
    if (this.deps.groups.partitions.size === 0) this.#emptied();
    this.#servingChanged();
  }

  /** Starts over like a new owner of the same partitions, to which workers and receivers connect again. */
  #rewound(): void {
    const { ownership, groups, catalog, admission, releases, users } = this.deps;
    if (this.#isAdmitted) this.#timelines?.share();
    ownership.takeAgain();
    this.#dropped([...Array(groups.total).keys()], (nodeGroup) => ownership.notOwner(nodeGroup));
    for (const cache of [catalog, admission.knownResults, releases, users.loginKeys]) cache.invalidate();
    // The raised epochs may have fenced some partitions already.
    ownership.assign(this.#lead?.assigned() ?? []);
  }

  #clockJumped(byMs: number): void {
    this.#ports.log.warn('clock.jumped', { byMs });
    // A takeover records its clock, and corrects the times that a clock that was ahead has postponed.
    this.deps.ownership.takeAgain();
  }

  async #checkStore(): Promise<void> {
    const { ownership, clock, disk, forecast, store } = this.deps;
    this.#checking = true;
    const askedAt = clock.monotonic();
    await ownership.checkEpochs();
    const health = await clock.measure(store);
    this.#outages?.checked(health, askedAt);
    if (health.state === 'OK' && this.#hasServer && !this.#stopped) {
      this.#reach.reached(askedAt);
      this.#probe();
    } else this.#reach.missed();
    this.#storeFault = health.state === 'OK' ? '' : health.message;
    if (disk.update(health)) this.#servingChanged();
    forecast.sample(health);
    this.deps.metrics.sample(health);
    if (health.state === 'FAILED' && !this.#stopped) this.#ports.onFailed(new LtsError('STORE_FAILED', health.message));
    this.#checking = false;
  }

  /** The probe waits behind the commits, so nothing waits for it. The health of the store shows why it fails. */
  #probe(): void {
    if (this.#probing) return;
    this.#probing = true;
    void this.deps.rewinds
      .check()
      .catch((error: unknown) => this.#ports.log.debug('store.failed', { operation: 'probe', error }))
      .then(() => (this.#probing = false));
  }

  /** Whether the store is on a server, which can change and which one tracker alone can lose. */
  get #hasServer(): boolean {
    return this.#ports.store.continuity !== undefined;
  }

  get #lostStoreBecause(): string | undefined {
    return this.#reach.isLost ? this.#storeFault || 'the store does not answer' : undefined;
  }

  get #isServing(): boolean {
    return this.deps.ownership.serving && !this.deps.disk.isLow && !this.#reach.isLost;
  }

  #servingChanged(): void {
    this.#judgeMap();
    for (const listener of this.#servingListeners) listener(this.#isServing);
  }

  #judgeMap(): void {
    this.deps.view.judge(isGood(this.#ports.registry.state), this.deps.groups.partitions.size > 0, !this.#reach.isLost);
  }
}
