import { EndStreams } from '../../../shared/grpc/end-streams.ts';
import { ResultStreams, type WatchGroup } from '../../../shared/grpc/result-streams.ts';
import { SubmitStreams } from '../../../shared/grpc/submit-streams.ts';
import { LogThrottle } from '../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { isGood, type Member, type Registry } from '../../../shared/registry/registry.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import type { DrainedNodes } from '../cluster/drained-nodes.ts';
import { Admission } from './admit/admission.ts';
import { checkIdTime, type IdCheck } from './admit/check-id.ts';
import { passMessages } from './admit/pass-messages.ts';
import { RequestIds } from './admit/request-ids.ts';
import { commitListener } from './commit-listener.ts';
import { Cancellation } from './complete/cancellation.ts';
import { CancelledRuns, type RunName } from './complete/cancelled-runs.ts';
import { EndingRuns } from './complete/ending-runs.ts';
import { KeyHolds } from './complete/keys/key-holds.ts';
import { LostAttempts } from './complete/lost-attempts.ts';
import { RunParts } from './complete/run-parts.ts';
import { AttemptSettlement } from './complete/settle-attempt.ts';
import { LogIntake } from './complete/take-logs.ts';
import { ResultIntake } from './complete/take-results.ts';
import type { CoreCallbacks } from './core-callbacks.ts';
import { Dispatcher } from './dispatch/dispatcher.ts';
import { Leases } from './dispatch/polling/leases.ts';
import { PollingWorkers } from './dispatch/polling/polling-workers.ts';
import { roomForKey } from './dispatch/room-for-key.ts';
import { TurnSlots } from './dispatch/turn-slots.ts';
import { stateForTask, type TaskSignalDeps } from './dispatch/task-signals.ts';
import { WorkerDirectory } from './dispatch/worker-directory.ts';
import { ClientMasters } from './feedback/client-masters.ts';
import { FeedbackDelivery } from './feedback/feedback-delivery.ts';
import { UnclaimedFeedback } from './feedback/unclaimed-feedback.ts';
import { RepairLocks } from './history/repair-locks.ts';
import { Ownership } from './ownership/ownership.ts';
import { RewindWatch } from './ownership/rewind-watch.ts';
import { Backlog } from './queue/backlog.ts';
import { CommitPipeline } from './queue/commit-pipeline.ts';
import { DiskGuard } from './queue/disk-guard.ts';
import { DueTimer } from './queue/due-timer.ts';
import { type CommitListener, FollowCommits } from './queue/follow-commits.ts';
import { OldestReady } from './queue/oldest-ready.ts';
import type { Execution, OwnedGroups } from './queue/owned-groups.ts';
import type { StoreClock } from './queue/store-clock.ts';
import { runSource } from './reads/find-instance.ts';
import { RunEnds } from './reads/run-ends.ts';
import { Searches } from './reads/searches.ts';
import { ResultWatches } from './reads/watches/result-watches.ts';
import { Repairs } from './recover/repairs.ts';
import { SelfRepair } from './recover/self-repair.ts';
import { StoreChores } from './recover/store-chores.ts';
import { Catalog } from '../store/catalog/catalog.ts';
import type { QueueStore } from '../store/queue-store.ts';
import type { TrackerLife, TrackerPorts } from '../tracker-ports.ts';

/** What the core is given. */
export interface CoreBasis {
  cluster: string;
  /** Returns the member, or undefined until the tracker has joined the election. */
  member: () => Member | undefined;
  registry: Registry;
  store: QueueStore;
  access: TrackerPorts['access'];
  log: Logger;
  /** The clock for all due times and timestamps. */
  clock: StoreClock;
  groups: OwnedGroups;
  view: ClusterView;
  drained: DrainedNodes;
  counter: CommitListener['counter'];
}

/** The ownership of partitions, and the commit pipeline. */
interface Foundation extends CoreBasis {
  catalog: Catalog;
  repairs: Repairs;
  searches: Searches;
  ownership: Ownership;
  rewinds: RewindWatch;
  pipeline: CommitPipeline;
}

/** The components that know the workers and the receivers of results. */
interface Peers {
  directory: WorkerDirectory;
  leases: Leases;
  pollers: PollingWorkers;
  delivery: FeedbackDelivery;
  clientMasters: ClientMasters;
}

/** The components that take a run from ready to its result. */
interface RunPath {
  follow: FollowCommits;
  runParts: RunParts;
  dispatcher: Dispatcher;
  endingRuns: EndingRuns;
  dueTimer: DueTimer;
  oldestReady: OldestReady;
  repairLocks: RepairLocks;
  logs: LogIntake;
  lost: LostAttempts;
  results: ResultIntake;
}

/** The components that tell waiting callers of ends and results. */
interface Watches {
  runEnds: RunEnds;
  endStreams: EndStreams;
  resultWatches: ResultWatches;
  resultStreams: ResultStreams;
}

/** The components that accept and cancel jobs. */
interface Intake {
  submitStreams: SubmitStreams;
  checkId: IdCheck;
  disk: DiskGuard;
  backlog: Backlog;
  admission: Admission;
  requestIds: RequestIds;
  cancellation: Cancellation;
  cancelledRuns: CancelledRuns;
  keyHolds: KeyHolds;
}

/** The components for retention and self-repair. */
interface Upkeep {
  chores: StoreChores;
  unclaimed: UnclaimedFeedback;
  repair: SelfRepair;
}

type UpToRunPath = Foundation & Peers & RunPath;

/** The components of the core. */
export type Core = UpToRunPath & Watches & Intake & Upkeep;

/** The surroundings of each step of the wiring. */
interface Wiring extends CoreCallbacks {
  ports: TrackerPorts;
  /** Lets a callback reach a component that is created after its own. Throws while the core is being wired. */
  wired: () => Core;
}

/** Creates the components of the core. Each step gets those of the steps before it. */
export function wireCore(basis: CoreBasis, ports: TrackerPorts, life: TrackerLife, callbacks: CoreCallbacks): Core {
  const wiring: Wiring = { ...callbacks, ports, wired: () => core };
  const foundation = wireFoundation(basis, life, wiring);
  const withPeers = { ...foundation, ...wirePeers(foundation, wiring) };
  const withRunPath = { ...withPeers, ...wireRunPath(withPeers, wiring) };
  const withIntake = { ...withRunPath, ...wireWatches(withRunPath), ...wireIntake(withRunPath, wiring) };
  const core: Core = { ...withIntake, ...wireUpkeep(withIntake, wiring) };
  return core;
}

function wireFoundation(basis: CoreBasis, life: TrackerLife, wiring: Wiring): Foundation {
  const { store, registry, groups, view, clock, log } = basis;
  const { ports, wired } = wiring;
  const { config, incarnation } = ports;
  const catalog = new Catalog(store.catalog, clock);
  const ownership = new Ownership({
    store,
    beforeOpen: ports.beforeOpen,
    groups,
    identity: { incarnation, pid: process.pid },
    // The map may still name this tracker, which has lost or released the partition.
    ownerOf: (partition) => {
      const owner = view.ownerOf(partition);
      return owner === life.member()?.address ? '' : owner;
    },
    isLive: (each) => life.isLive(each),
    reachesRegistry: () => isGood(registry.state),
    // Gathered lines and acks would otherwise reach the next owner a second time.
    flushed: async () => {
      const { delivery, pipeline, logs } = wired();
      const settled = new Promise<void>((resolve) => delivery.whenSettled(resolve));
      await Promise.all([pipeline.barrier(), logs.flush(), settled]);
    },
    outcomesApplied: () => wired().pipeline.outcomesApplied(),
    checkRewind: (taken) => wired().rewinds.check(taken),
    readCatalog: () => catalog.refresh(),
    events: life,
    displaceAfterMs: config.sessionTimeout,
    clock,
    log,
  });
  const storeId = (): string => ownership.storeId;
  return {
    ...basis,
    catalog,
    repairs: new Repairs(clock, log),
    searches: new Searches(clock),
    ownership,
    rewinds: new RewindWatch({ ...basis, incarnation, storeId, onRewind: () => life.rewound() }),
    pipeline: wirePipeline(ownership, clock, wiring),
  };
}

function wirePipeline(ownership: Ownership, clock: StoreClock, { ports, wired }: Wiring): CommitPipeline {
  const { config, store, log } = ports;
  const refusals = new LogThrottle(clock);
  return new CommitPipeline(
    store,
    {
      epochOf: (partition) => ownership.epochOf(partition),
      notOwning: (partition) => ownership.notOwning(partition),
      onUnknown: (partitions, error) => ownership.reload(partitions, error),
      onFenced: (partitions) => ownership.fenced(partitions),
      onRolledBack: (error) =>
        refusals.shouldLog(error.message) &&
        log.warn('store.failed', { operation: 'commit', reason: error.reason, why: error.message }),
      onCommitted: () => wired().directory.flush(),
      hasBacklog: (name) => {
        const group = wired().groups.groups.get(name);
        return group !== undefined && group.readyCount + group.heldByKey + group.held > 0;
      },
    },
    clock,
    config.worthSending,
  );
}

function wirePeers(deps: Foundation, { ports: { config }, wired, workerJoined: joined, workerLeft }: Wiring): Peers {
  const { store, groups, ownership, repairs, clock, log } = deps;
  const directory = new WorkerDirectory(
    groups,
    {
      slotsChanged: (name) => wired().dispatcher.slotsChanged(name),
      lost: (execution) => wired().lost.lost(execution),
      unstarted: (execution) => wired().lost.unstarted(execution),
      left: (worker, graceful) => (worker.coordinator ? undefined : workerLeft(worker, graceful)),
      repaired: repairs.count,
      joined,
    },
    {
      trackerId: () => deps.member()?.nodeId ?? '',
      storeId: () => ownership.storeId,
      isDrained: (nodeId, group) => deps.drained.has(nodeId, group),
      graceMs: config.grace,
      pingIntervalMs: config.pingInterval,
    },
    clock,
    log,
  );
  const leases = new Leases(config.grace, clock);
  const repeated = (execution: Execution, result: string): void => wired().lost.repeated(execution, result);
  const pollers = new PollingWorkers({ ...deps, directory, leases, repeated, joined, graceMs: config.grace });
  const delivery = new FeedbackDelivery(store, groups, clock, log);
  const clientMasters = new ClientMasters(groups, delivery, config.grace, clock);
  return { directory, leases, pollers, delivery, clientMasters };
}

function wireRunPath(deps: Foundation & Peers, wiring: Wiring): RunPath {
  const { store, groups, pipeline, directory, leases, clock, log } = deps;
  const { ports, wired, sendToOwner, startFollowers } = wiring;
  const follow = new FollowCommits(groups, commitListener(deps, wiring, wired));
  const runParts = new RunParts(groups, () => endingRuns, follow, store, clock, ports.config.maxParts);
  const signals: TaskSignalDeps = {
    store,
    groups,
    see: ({ id, nodeGroup }, seen) => sendToOwner({ id, nodeGroup, seen }),
    cancel: ({ id, nodeGroup }) => sendToOwner({ id, nodeGroup, cancel: true }),
  };
  const dispatcher = new Dispatcher({
    ...deps,
    follow,
    runParts,
    onSlotsLeft: (group) => wired().admission.held.slotsFreed(group),
    succeed: (execution, result) => lost.repeated(execution, result),
    heldUntil: (execution, job) => wiring.announcedHandlers().heldUntil(execution, job),
    postpone: (execution, until) => lost.returned(execution, until),
    stateForTask: (execution, job, own) => stateForTask(signals, execution, job, own),
  });
  const endingRuns: EndingRuns = new EndingRuns({ ...deps, dispatcher, follow });
  const turnSlots = new TurnSlots(groups, dispatcher);
  const dueTimer = new DueTimer(groups, pipeline, follow, clock, {
    roomOf: (group) => roomForKey(group, directory.ofGroup(group.name).all),
    slotsOf: (group) => turnSlots.take(group),
  });
  const oldestReady = new OldestReady(groups, store);
  const repairLocks = new RepairLocks();
  const logs = new LogIntake(store, clock, log, groups.executions);
  const path = { follow, runParts, dispatcher, endingRuns, dueTimer, oldestReady, repairLocks, logs };
  const settlement = new AttemptSettlement({
    ...deps,
    ...path,
    turnSlots,
    startFollowers,
    withdrawValues: wiring.withdrawValues,
    passMessages: (run) => passMessages({ ...deps, follow }, run),
  });
  const lost: LostAttempts = new LostAttempts(groups, settlement, directory, leases, clock, log);
  const sendsAhead = clock.test === undefined || ports.config.sendsAheadInPlayedTime === true;
  return { ...path, lost, results: new ResultIntake({ ...deps, settlement, lost, logs, sendsAhead }) };
}

function wireWatches(deps: UpToRunPath): Watches {
  const { view, clock, log } = deps;
  const runEnds = new RunEnds(deps);
  const resultWatches = new ResultWatches(deps);
  const runs = runSource({ ...deps, runEnds });
  const watchGroup: WatchGroup = (group, watcher) =>
    resultWatches.watch(group, watcher, view.ownersBeside(deps.member()?.nodeId ?? ''));
  return {
    runEnds,
    resultWatches,
    endStreams: new EndStreams(runs, clock, log),
    resultStreams: new ResultStreams(runs, watchGroup, clock, log),
  };
}

function wireIntake(earlier: UpToRunPath, { ports, admitSchedule, scheduleStopped, sendToOwner }: Wiring): Intake {
  const { groups, clock, log } = earlier;
  const { config, newId } = ports;
  const checkId: IdCheck = (id, now, mayBeAhead = false, firstSentAt) =>
    checkIdTime(id, now, config.retention + clock.doubtedMs, mayBeAhead || clock.test !== undefined, firstSentAt);
  const limits = { checkId, disk: new DiskGuard(config.diskReserve, log), backlog: new Backlog(config.backlogLimit) };
  const deps = { ...earlier, ...limits, newId };
  const admission = new Admission({ ...deps, admitSchedule, minStartRate: config.minStartRate });
  const releaseHeld = (nodeGroup: string): void => admission.held.releaseGroup(groups.groups.get(nodeGroup));
  const cancellation = new Cancellation({ ...deps, releaseHeld, scheduleStopped });
  const cancel = ({ id, nodeGroup }: RunName): Promise<void> => sendToOwner({ id, nodeGroup, cancel: true });
  return {
    ...limits,
    submitStreams: new SubmitStreams(),
    admission,
    requestIds: new RequestIds({ ...deps, admission }),
    cancellation,
    cancelledRuns: new CancelledRuns({ ...deps, cancel }),
    keyHolds: new KeyHolds({ ...deps, cancel }),
  };
}

function wireUpkeep(
  deps: UpToRunPath & Intake,
  { ports: { config }, keepLastRuns, checkSchedules, rewriteKey }: Wiring,
): Upkeep {
  const { store, groups, delivery, repairs, clock, log } = deps;
  const unclaimed = new UnclaimedFeedback(store, delivery, clock, log);
  const chores = new StoreChores({
    ...deps,
    retentionMs: config.retention,
    maxBytes: config.retentionSize,
    keepLastRuns,
    auditMs: config.auditRetention,
    isMine: () => groups.hasChores,
  });
  return { chores, unclaimed, repair: new SelfRepair({ ...deps, unclaimed, checkSchedules, rewriteKey }, repairs) };
}
