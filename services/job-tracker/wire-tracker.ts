import type { Logger } from '../../shared/log/logger.js';
import { isGood, type Member, type Registry } from '../../shared/registry/registry.js';
import { Admission } from './core/admit/admission.js';
import { RequestIds } from './core/admit/request-ids.js';
import { Alerts } from './operations/alerts/alerts.js';
import { isListed } from './operations/problems/overview.js';
import { ProblemWatch } from './operations/problems/problem-watch.js';
import { AuditTrail } from './access/audit/audit-trail.js';
import { RevokedTokens } from './access/audit/revoked-tokens.js';
import { Definitions } from './features/definitions/apply-definitions.js';
import { FailureHandlers } from './features/failure-handlers/failure-handlers.js';
import { Catalog } from './store/catalog/catalog.js';
import { CatalogRequests } from './features/definitions/catalog-requests.js';
import { Cancellation } from './core/complete/cancellation.js';
import { DiskForecast } from './operations/status/disk-forecast.js';
import { OpenServers } from './operations/status/open-servers.js';
import { DiskGuard } from './core/queue/disk-guard.js';
import { checkIdTime, type IdCheck } from './core/admit/check-id.js';
import { Enrollment } from './features/schedules/admit/enrollment.js';
import { passMessages } from './core/admit/pass-messages.js';
import { AttemptSettlement } from './core/complete/settle-attempt.js';
import { SubmitStreams } from '../../shared/grpc/submit-streams.js';
import { Followers } from './features/schedules/followers/followers.js';
import { CancelledRuns, type RunName } from './core/complete/cancelled-runs.js';
import { KeyHolds } from './core/complete/keys/key-holds.js';
import { RunParts } from './core/complete/run-parts.js';
import { LogIntake } from './core/complete/take-logs.js';
import { ResultIntake } from './core/complete/take-results.js';
import { Dispatcher } from './core/dispatch/dispatcher.js';
import { Leases } from './core/dispatch/polling/leases.js';
import { PollingWorkers } from './core/dispatch/polling/polling-workers.js';
import { LimitSetting } from './operations/status/limit-setting.js';
import { WorkerDirectory } from './core/dispatch/worker-directory.js';
import { ClientMasters } from './core/feedback/client-masters.js';
import { FeedbackDelivery } from './core/feedback/feedback-delivery.js';
import { UnclaimedFeedback } from './core/feedback/unclaimed-feedback.js';
import { ClusterView } from './cluster/cluster-view.js';
import { DrainedNodes } from './cluster/drained-nodes.js';
import { NodeDrain } from './cluster/node-drain.js';
import { Ownership } from './core/ownership/ownership.js';
import type { OwnershipEvents } from './core/ownership/ownership-ports.js';
import { RewindWatch } from './core/ownership/rewind-watch.js';
import { LogThrottle } from '../../shared/log/log-throttle.js';
import { Backlog } from './core/queue/backlog.js';
import { roomForKey } from './core/dispatch/room-for-key.js';
import { RunEnds } from './core/reads/run-ends.js';
import { EndStreams } from '../../shared/grpc/end-streams.js';
import { CommitPipeline } from './core/queue/commit-pipeline.js';
import { FollowCommits } from './core/queue/follow-commits.js';
import { OldestReady } from './core/queue/oldest-ready.js';
import { type Execution, OwnedGroups } from './core/queue/owned-groups.js';
import { Searches } from './core/reads/searches.js';
import type { QueueStore } from './store/queue-store.js';
import { LostAttempts } from './core/complete/lost-attempts.js';
import { Repairs } from './core/recover/repairs.js';
import { SelfRepair } from './core/recover/self-repair.js';
import { LastRuns } from './features/schedules/upkeep/last-runs.js';
import { StoreChores } from './core/recover/store-chores.js';
import { RunCounter } from './operations/statistics/run-counter.js';
import { Releases } from './operations/statistics/releases.js';
import { DueTimer } from './core/queue/due-timer.js';
import { GuardedRuns } from './features/schedules/firing/guarded-runs.js';
import { RepairLocks } from './core/history/repair-locks.js';
import { PastReruns } from './features/reruns/past-reruns.js';
import { ScheduleControl } from './features/schedules/edits/schedule-control.js';
import { Calendars } from './features/schedules/calendars/calendars.js';
import { Scheduler, type SchedulerDeps } from './features/schedules/firing/scheduler.js';
import { StoreClock } from './core/queue/store-clock.js';
import { TrackerMetrics } from './metrics.js';
import type { TrackerPorts } from './tracker-ports.js';
import { type Users, wireUsers } from './access/users/wire-users.js';
import { SharedCoordinators } from './features/shards/shared-coordinators.js';
import { SignalRelay } from './features/waiting/signal-relay.js';
import { stateForTask, type TaskSignalDeps } from './core/dispatch/task-signals.js';
import { GatewayList } from './operations/status/nodes/gateway-list.js';
import { ShardLoads } from './features/shards/shard-loads.js';
import { WorkerStarts } from './features/schedules/edits/worker-starts.js';
import { ResultStreams, type WatchGroup } from '../../shared/grpc/result-streams.js';
import { ResultWatches } from './core/reads/watches/result-watches.js';
import { runSource } from './core/reads/find-instance.js';
import { Membership } from './cluster/membership/membership.js';
import { registryFaults } from './operations/problems/tracker-problems.js';
import { commitListener } from './core/commit-listener.js';
import { EndingRuns } from './core/complete/ending-runs.js';
import { ScheduleAdmission } from './features/schedules/admit/schedule-admission.js';
import { ScheduleCheck } from './features/schedules/upkeep/check-schedules.js';

/** Callbacks of a tracker's life cycle for its components. */
export interface TrackerLife extends OwnershipEvents {
  /** Returns the member, or undefined until the tracker has joined the election. */
  member: () => Member | undefined;
  /** Whether the process with this incarnation is in the registry. */
  isLive(incarnation: string): boolean;
  clockJumped(byMs: number): void;
  /** Called when the store has gone back in time, or may have. */
  rewound(): void;
  /** Called when a tracker may have become reachable or unreachable. */
  membersChanged(): void;
}

/** The ports, the ownership of partitions, and the commit pipeline. */
interface Foundation {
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
  repairs: Repairs;
  searches: Searches;
  ownership: Ownership;
  rewinds: RewindWatch;
  membership: Membership;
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
  /** Live runs of schedules that limit them. */
  guarded: GuardedRuns;
  counter: RunCounter;
  releases: Releases;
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

/** The components that accept, cancel and change jobs and schedules. */
interface Intake {
  submitStreams: SubmitStreams;
  disk: DiskGuard;
  backlog: Backlog;
  catalog: Catalog;
  calendars: Calendars;
  scheduler: Scheduler;
  admission: Admission;
  requestIds: RequestIds;
  cancellation: Cancellation;
  schedules: ScheduleControl;
}

/** The components that serve the other requests of clients, workers and operators. */
interface Requests {
  coordinators: SharedCoordinators;
  pastReruns: PastReruns;
  workerStarts: WorkerStarts;
  shardLoads: ShardLoads;
  limits: LimitSetting;
  catalogRequests: CatalogRequests;
  definitions: Definitions;
  failureHandlers: FailureHandlers;
  signalRelay: SignalRelay;
  cancelledRuns: CancelledRuns;
  keyHolds: KeyHolds;
  audit: AuditTrail;
  revoked: RevokedTokens;
  users: Users;
  drained: DrainedNodes;
  drain: NodeDrain;
}

/** The components for retention and self-repair. */
interface Upkeep {
  forecast: DiskForecast;
  openServers: OpenServers;
  lastRuns: LastRuns;
  chores: StoreChores;
  unclaimed: UnclaimedFeedback;
  repair: SelfRepair;
}

/** The components that find problems, send notices and report metrics. */
interface Monitoring {
  gateways: GatewayList;
  registryFaults: () => Map<string, string>;
  problems: ProblemWatch;
  alerts: Alerts;
  metrics: TrackerMetrics;
}

type UpToRunPath = Foundation & Peers & RunPath;
type UpToIntake = UpToRunPath & Watches & Intake;

/** All components of a tracker. */
export type TrackerDeps = UpToIntake & Requests & Upkeep & Monitoring;

/**
 * Returns all components. A callback uses it to reach a component that is created after its own. It throws while the
 * tracker is being wired, so a constructor cannot keep a component that does not exist yet.
 */
export type Wired = () => TrackerDeps;

/** Creates the components of a tracker. Each step gets those of the steps before it. None starts anything by itself. */
export function wireTracker(ports: TrackerPorts, life: TrackerLife): TrackerDeps {
  const wired: Wired = () => all;
  const foundation = wireFoundation(ports, life, wired);
  const withPeers = { ...foundation, ...wirePeers(foundation, ports, wired) };
  const withRunPath = { ...withPeers, ...wireRunPath(withPeers, ports, wired) };
  const withIntake = { ...withRunPath, ...wireWatches(withRunPath), ...wireIntake(withRunPath, ports, wired) };
  const withRequests = { ...withIntake, ...wireRequests(withIntake, ports) };
  const withUpkeep = { ...withRequests, ...wireUpkeep(withRequests, ports) };
  const all: TrackerDeps = { ...withUpkeep, ...wireMonitoring(withUpkeep, ports, life) };
  return all;
}

function wireFoundation(ports: TrackerPorts, life: TrackerLife, wired: Wired): Foundation {
  const { config, store, registry, access, incarnation, log } = ports;
  const clock = new StoreClock(ports.clock, (byMs) => life.clockJumped(byMs));
  const groups = new OwnedGroups(config.readyInMemory, config.fewRows);
  const view = new ClusterView();
  const repairs = new Repairs(clock, log);
  const searches = new Searches(clock);
  const base = {
    cluster: config.cluster,
    member: life.member,
    registry,
    store,
    access,
    log,
    clock,
    groups,
    view,
    repairs,
    searches,
  };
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
    readCatalog: () => wired().catalog.refresh(),
    events: life,
    displaceAfterMs: config.sessionTimeout,
    clock,
    log,
  });
  const storeId = (): string => ownership.storeId;
  const rewinds = new RewindWatch({ ...base, incarnation, storeId, onRewind: () => life.rewound() });
  const membership = new Membership(ports, {
    hasWorkers: () => [...wired().directory.all()].some(({ session, polls }) => session !== undefined || polls),
    onChange: () => life.membersChanged(),
  });
  return { ...base, ownership, rewinds, membership, pipeline: wirePipeline(ownership, clock, ports, wired) };
}

function wirePipeline(ownership: Ownership, clock: StoreClock, ports: TrackerPorts, wired: Wired): CommitPipeline {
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
    },
    clock,
    config.worthSending,
  );
}

function wirePeers(deps: Foundation, { config }: TrackerPorts, wired: Wired): Peers {
  const { store, groups, ownership, repairs, clock, log } = deps;
  const joined = (): void => wired().workerStarts.check();
  const directory = new WorkerDirectory(
    groups,
    {
      slotsChanged: (name) => wired().dispatcher.slotsChanged(name),
      lost: (execution) => wired().lost.lost(execution),
      unstarted: (execution) => wired().lost.unstarted(execution),
      left: (worker, graceful) => (worker.coordinator ? undefined : wired().problems.workerLeft(worker, graceful)),
      repaired: repairs.count,
      joined,
    },
    {
      trackerId: () => deps.member()?.nodeId ?? '',
      storeId: () => ownership.storeId,
      isDrained: (nodeId) => wired().drained.has(nodeId),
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

function wireRunPath(deps: Foundation & Peers, { config, incarnation }: TrackerPorts, wired: Wired): RunPath {
  const { store, groups, pipeline, directory, leases, clock, log } = deps;
  const guarded = new GuardedRuns((task) => wired().scheduler.runEnded(task));
  const counter = new RunCounter(deps, incarnation);
  const releases = new Releases(deps);
  const follow = new FollowCommits(groups, commitListener({ ...deps, guarded, counter }, wired));
  const runParts = new RunParts(groups, () => wired().endingRuns, follow, store, clock, config.maxParts);
  const signals: TaskSignalDeps = {
    store,
    groups,
    see: ({ id, nodeGroup }, seen) => wired().signalRelay.send({ id, nodeGroup, seen }),
    cancel: ({ id, nodeGroup }) => wired().signalRelay.send({ id, nodeGroup, cancel: true }),
  };
  const dispatcher = new Dispatcher({
    ...deps,
    follow,
    runParts,
    onSlotsLeft: (group) => wired().admission.held.slotsFreed(group),
    succeed: (execution, result) => wired().lost.repeated(execution, result),
    stateForTask: (execution, job, own) => stateForTask(signals, execution, job, own),
  });
  const dueTimer = new DueTimer(groups, pipeline, follow, clock, (group) =>
    roomForKey(group, directory.ofGroup(group.name).all),
  );
  const oldestReady = new OldestReady(groups, store);
  const repairLocks = new RepairLocks();
  const logs = new LogIntake(store, clock, log, groups.executions);
  const followers = new Followers({
    ...deps,
    repairLocks,
    schedules: () => wired().schedules,
    onMissing: (node_group, subject, { id, taskId }) =>
      wired().problems.followerMissed({ node_group, subject, instance_id: id, leader: taskId }),
  });
  const endingRuns = new EndingRuns({ ...deps, dispatcher, follow });
  const path = {
    endingRuns,
    guarded,
    counter,
    releases,
    follow,
    runParts,
    dispatcher,
    dueTimer,
    oldestReady,
    repairLocks,
    logs,
  };
  const settlement = new AttemptSettlement({
    ...deps,
    ...path,
    startFollowers: (run, end) => followers.before(run, end),
    passMessages: (run) => passMessages({ ...deps, follow }, run),
  });
  const lost = new LostAttempts(groups, settlement, directory, leases, clock, log);
  return { ...path, lost, results: new ResultIntake(groups, pipeline, settlement, directory, lost, log) };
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

function wireIntake(earlier: UpToRunPath, { config, newId }: TrackerPorts, wired: Wired): Intake {
  const { store, groups, pipeline, clock, log } = earlier;
  const checkId: IdCheck = (id, now, mayBeAhead = false, firstSentAt) =>
    checkIdTime(id, now, config.retention + clock.doubtedMs, mayBeAhead || clock.test !== undefined, firstSentAt);
  const disk = new DiskGuard(config.diskReserve, log);
  const backlog = new Backlog(config.backlogLimit);
  const catalog = new Catalog(store.catalog, clock);
  const calendars = new Calendars({ ...earlier, catalog });
  const deps = { ...earlier, disk, backlog, catalog, calendars, checkId, newId };
  const onChanged: SchedulerDeps['onChanged'] = (row) => {
    wired().workerStarts.scheduleChanged(row);
    for (const subject of row.policy.followers ?? [])
      wired().problems.followerMissed({ node_group: row.nodeGroup, subject, instance_id: '', leader: row.taskId });
  };
  const scheduler = new Scheduler({ ...deps, onChanged });
  const enrollment = new Enrollment(pipeline, scheduler, clock);
  const admission = new Admission({
    ...deps,
    minStartRate: config.minStartRate,
    admitSchedule: (submission, reply) => schedules.admit(submission, reply),
  });
  const schedules: ScheduleAdmission = new ScheduleAdmission({ ...deps, enrollment }, admission.checks, admission.held);
  const releaseHeld = (nodeGroup: string): void => admission.held.releaseGroup(groups.groups.get(nodeGroup));
  const cancellation = new Cancellation({
    ...deps,
    releaseHeld,
    scheduleStopped: (...task) => scheduler.stopped(...task),
  });
  return {
    submitStreams: new SubmitStreams(),
    disk,
    backlog,
    catalog,
    calendars,
    scheduler,
    admission,
    cancellation,
    requestIds: new RequestIds({ ...deps, admission }),
    schedules: new ScheduleControl({ ...deps, scheduler }),
  };
}

function wireRequests(deps: UpToIntake, { config, newId }: TrackerPorts): Requests {
  const { store, registry, view, directory, clock, log } = deps;
  const signalRelay = new SignalRelay(deps, log);
  const cancel = ({ id, nodeGroup }: RunName): Promise<void> => signalRelay.send({ id, nodeGroup, cancel: true });
  const catalogRequests = new CatalogRequests(deps);
  const revoked = new RevokedTokens(deps);
  const drained = new DrainedNodes(registry, clock, log, store.catalog);
  return {
    coordinators: new SharedCoordinators(deps),
    pastReruns: new PastReruns(store),
    workerStarts: new WorkerStarts({ ...deps, retentionMs: config.retention }),
    shardLoads: new ShardLoads(deps),
    limits: new LimitSetting(deps),
    catalogRequests,
    definitions: new Definitions({ ...deps, newId }),
    failureHandlers: new FailureHandlers(deps),
    signalRelay,
    cancelledRuns: new CancelledRuns({ ...deps, cancel }),
    keyHolds: new KeyHolds({ ...deps, cancel }),
    audit: new AuditTrail({ ...deps, catalogRequests }),
    revoked,
    users: wireUsers({ ...deps, revoked }),
    drained,
    drain: new NodeDrain(drained, {
      trackers: () => view.assignment?.trackers ?? [],
      workers: () => Array.from(directory.all(), (worker) => worker.identity.nodeId),
    }),
  };
}

function wireUpkeep(deps: UpToIntake & Requests, { config }: TrackerPorts): Upkeep {
  const { store, registry, groups, delivery, repairs, clock, log } = deps;
  const retention = { retentionMs: config.retention, maxBytes: config.retentionSize };
  const lastRuns = new LastRuns({ ...deps, ...retention });
  const check = new ScheduleCheck(groups, deps.scheduler, deps.guarded, store, clock, repairs);
  const unclaimed = new UnclaimedFeedback(store, delivery, clock, log);
  return {
    forecast: new DiskForecast({ ...deps, ...retention, reserveBytes: config.diskReserve }),
    openServers: new OpenServers(registry),
    lastRuns,
    chores: new StoreChores({
      ...deps,
      ...retention,
      lastRuns,
      auditMs: config.auditRetention,
      isMine: () => groups.hasChores,
    }),
    unclaimed,
    repair: new SelfRepair({ ...deps, unclaimed, checkSchedules: (partition) => check.check(partition) }, repairs),
  };
}

function wireMonitoring(earlier: UpToIntake & Requests & Upkeep, ports: TrackerPorts, life: TrackerLife): Monitoring {
  const { config, incarnation, newId, sendNotice, consoleUrl = () => '' } = ports;
  const { catalog, view, failureHandlers, signalRelay, clock } = earlier;
  const gateways = new GatewayList(clock);
  const findRegistryFaults = (): Map<string, string> => registryFaults(catalog, view, clock.now());
  const deps = { ...earlier, gateways, registryFaults: findRegistryFaults };
  const problems = new ProblemWatch({
    ...deps,
    stallMs: config.stallAfter,
    graceMs: config.grace,
    onRound: () => {
      alerts.round();
      void failureHandlers.pass();
      void signalRelay.pass();
    },
  });
  const isLive = (each: string): boolean => life.isLive(each);
  const alerts: Alerts = new Alerts({ ...deps, problems, incarnation, isLive, newId, sendNotice, consoleUrl });
  const metrics = new TrackerMetrics({
    ...deps,
    problems: () => problems.overview().problems.filter(isListed),
    notifications: () => alerts.sender.countsOf(catalog.entries('channel').keys()),
  });
  return { gateways, registryFaults: findRegistryFaults, problems, alerts, metrics };
}
